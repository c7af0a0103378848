// Checks that no two members of a declaration share a name or a URL, in any spelling.

import { canonicalUrl } from "../core/url";

interface Member {
  readonly name: string;
  readonly peerUrl: string;
  readonly otherPeerUrls?: readonly string[] | undefined;
  readonly formerPeerUrl?: string | undefined;
  readonly clientUrl?: string | undefined;
}

type Members = Readonly<Record<string, Member>>;

export function checkUniqueMembers(
  { members, retired = {} }: { readonly members: Members; readonly retired?: Members | undefined },
  refuse: (path: string[], message: string) => void,
): void {
  const declared = claimsOf(members);
  for (const node of Object.keys(retired)) {
    if (Object.hasOwn(members, node))
      refuse(["retired", node], "is also in members: a node is either a member or retired");
  }
  for (const { node, field, value } of claimsOf(retired)) {
    const owner = declared.find((other) => other.node !== node && other.value === value);
    if (owner !== undefined && field !== "clientUrl")
      refuse(
        ["retired", node, field],
        `is also used by ${owner.node}: finish the removal with \`quorate up\` and delete this entry before you reuse the value`,
      );
  }
  const owners = new Map<string, string>();
  for (const { node, field, value } of declared) {
    const earlier = owners.get(value);
    if (earlier !== undefined) refuse(["members", node, field], `is also used by ${earlier}: it must be unique`);
    owners.set(value, node);
  }
  for (const [node, { formerPeerUrl }] of Object.entries(members)) {
    const owner = formerPeerUrl === undefined ? undefined : owners.get(peerClaim(formerPeerUrl));
    if (owner !== undefined && owner !== node)
      refuse(
        ["members", node, "formerPeerUrl"],
        `is the current peer URL of ${owner}: to swap two addresses, move one member to a third address first`,
      );
  }
}

/** Returns the values that must be unique. A prefix keeps names, peer URLs and client URLs apart. */
function claimsOf(members: Members) {
  return Object.entries(members).flatMap(([node, { name, peerUrl, otherPeerUrls = [], clientUrl = "" }]) => [
    { node, field: "name", value: `name ${name}` },
    { node, field: "peerUrl", value: peerClaim(peerUrl) },
    ...otherPeerUrls.map((url) => ({ node, field: "otherPeerUrls", value: peerClaim(url) })),
    { node, field: "clientUrl", value: `client ${canonicalUrl(clientUrl)}` },
  ]);
}

function peerClaim(url: string): string {
  return `peer ${canonicalUrl(url)}`;
}
