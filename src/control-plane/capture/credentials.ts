// Decides which changes to key material, certificates and kubeconfigs `capture --update` may take in.

import { describeFault } from "../../certificates/fault-text";
import { issuedFault } from "../../certificates/plan/issued";
import { altNameOf, checkNames } from "../../certificates/rules";
import type { DeclaredFiles, FileDeclaration } from "../../nodes/files/declaration";
import { observedNode, valueIn } from "../../nodes/observation";
import { issuedFactsOf } from "../plan/certificates/declared-credentials";
import { findReplacedCas } from "../plan/certificates/replaced-cas";
import { planKeyFiles } from "../plan/keys/files";
import { type KeyFacts, storedKeyScans } from "../plan/keys/sources";
import { allKeyStates, matches, partnersOf } from "../plan/keys/states";
import { objectToEncryption } from "./encryption";
import { hostsLeadingTo } from "./hosts";

/** Returns why the live file may not replace its declared entry, or undefined if it may. */
export function objectToUpdate(facts: KeyFacts, node: string, path: string): string | undefined {
  const { controlPlane, observations, history } = facts;
  const seen = valueIn(observedNode(observations, node)?.certificates);
  const entry = controlPlane.nodes[node]?.files?.[path];
  if (seen === undefined) return "the node's certificates could not be read";
  const { replaced, states } = planKeyFiles(facts, node);
  const [identity] = [
    ...findReplacedCas(seen.authorities, controlPlane, observations, history.lastAuthorities),
    ...replaced,
  ];
  // guard: capture-replaced-identity
  if (identity !== undefined)
    return `${identity.path} was replaced; \`quorate preview\` shows how to undo or accept that`;
  if (entry?.kind === "issued") {
    // Without its CA, the new entry would name no issuer, and `up` could never issue the file again.
    // guard: capture-without-issuer
    if (entry.authority !== undefined && !seen.authorities.some((ca) => ca.path === entry.authority))
      return `its CA ${entry.authority} is missing or damaged`;
    // A certificate may lose a name that no client uses.
    const used = hostsLeadingTo(facts, node)?.filter((host) => checkNames(entry.names ?? [], [host]) === undefined);
    const needed = used === undefined ? entry : { ...entry, names: used.map(altNameOf) };
    const fault = issuedFault(path, needed, issuedFactsOf(controlPlane, node, seen));
    // The owner may have changed the endpoint or renamed the node.
    const isDamage = fault !== undefined && !["kubeconfig-wrong-server", "wrong-subject"].includes(fault.kind);
    return isDamage ? `it ${describeFault(fault)}` : undefined;
  }
  const file = states.find((key) => key.path === path);
  if (file?.state === "lost") return `it ${file.fault}`;
  if (file?.state !== "changed") return undefined;
  const other = partnersOf(file, states).find(
    (partner) => "live" in partner && !partner.live.ids.some((id) => file.live.ids.includes(id)),
  );
  return other && `it does not match ${other.path}`;
}

/** Returns new entries for the node's lost key files that were rotated on other nodes, so that `up` copies the current version. */
export function rotatedOnPeers(facts: KeyFacts, node: string): DeclaredFiles {
  const { controlPlane, observations } = facts;
  const all = allKeyStates(controlPlane, observations);
  const entries: Record<string, FileDeclaration> = {};
  for (const { path, entry } of all.filter((file) => file.node === node && file.state === "lost")) {
    const [version] = all
      .filter((peer) => peer.path === path && matches(entry, { ids: peer.entry.fingerprint.split(",") }))
      .filter((peer) => peer.state === "changed")
      .filter((peer) => !objectToUpdate(facts, peer.node, path) && !objectToEncryption(facts, peer.node, path))
      .flatMap((peer) => ("live" in peer ? [peer.live] : []))
      // Half-way through a rotation, the file with the most keys can read what any node writes.
      .sort((a, b) => (b.keyNames?.length ?? 0) - (a.keyNames?.length ?? 0));
    if (version === undefined) continue;
    // etcd's free pages keep the name of a removed key long after the rotation.
    const stored = [...new Set(storedKeyScans(observations).flat())];
    const retiredKeys = stored.filter((name) => version.keyNames?.includes(name) === false);
    const { keyDigests: _keyDigests, otherResources: _otherResources, retiredKeys: _retiredKeys, ...rest } = entry;
    const { ids, keyDigests = [], otherResources } = version;
    entries[path] = {
      ...rest,
      fingerprint: ids.join(","),
      ...(keyDigests.length > 0 && { keyDigests }),
      ...(otherResources && { otherResources }),
      ...(retiredKeys.length > 0 && { retiredKeys }),
    };
  }
  return entries;
}
