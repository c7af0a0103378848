// Puts the certificate authorities of another node in place of a node's own, with what was signed for service accounts.

import { sharesOne } from "../../certificates/observation";
import { replaceWordEdit } from "../../core/quote";
import type { NodeWorld } from "../simulated-node";
import { nodeOf, withNode } from "../world/node-world";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

export interface CopyAuthoritiesStep extends NodeStepBase {
  readonly kind: "copyAuthorities";
  /** The node that they come from. */
  readonly from: string;
  readonly authorities: readonly {
    readonly path: string;
    readonly keyPath: string;
    /** SHA-256 of the certificate that the other nodes agree on: no other is taken. */
    readonly fingerprint: string;
  }[];
  /** Keys and certificates that go along where the other node has them. */
  readonly others: readonly string[];
  /** Files that go along where the node has none of its own: how its kubelet is set up. */
  readonly added: readonly string[];
  /** What in those is another here: the name and the address of the other node. */
  readonly replaced: readonly { readonly from: string; readonly to: string }[];
  /** Files that go along unchanged where the node has none: what flags of its servers name. They may hold keys. */
  readonly settings: readonly string[];
  readonly archiveDirectory: string;
}

/** Where they lie until they are installed. On the node, readable by root only. */
const stageDirectory = "/var/lib/quorate/authorities-staged";

/** All that comes from the other node. An authority's certificate is last: while that is the old one, the step is planned again. */
export function carriedFiles({ authorities, others, added, settings }: CopyAuthoritiesStep): readonly string[] {
  return [
    ...others,
    ...added,
    ...settings,
    ...authorities.map(({ keyPath }) => keyPath),
    ...authorities.map(({ path }) => path),
  ];
}

export const copyAuthorities: NodeStepKind<CopyAuthoritiesStep, "receiveAuthorities" | "installAuthorities"> = {
  kind: "copyAuthorities",
  effects: ["receiveAuthorities", "installAuthorities"],
  subject: () => "authorities",
  reach: () => ({ kind: "nothing" }),
  describe: ({ from, authorities }) =>
    `take over ${authorities[0]?.path}${authorities.length > 1 ? " and what belongs to it" : ""} from ${from}`,
  variables: (step) => {
    const files = carriedFiles(step);
    return {
      stageDirectory,
      pathList: files.join(" "),
      relativePaths: files.map((path) => path.slice(1)).join(" "),
      checked: step.authorities.map(({ path, keyPath, fingerprint }) => {
        return {
          fingerprint,
          staged: stagedAt(path),
          stagedKey: stagedAt(keyPath),
          lacking: `the archive has no ${path} with its key`,
          strange: `${path} in the archive is not the authority that the other nodes agree on`,
          unpaired: `the key in the archive is not that of ${path}`,
        };
      }),
      files: files.map((path) => ({
        path,
        staged: stagedAt(path),
        mode: /\.(crt|pub|yaml)$/.test(path) && !step.settings.includes(path) ? "0644" : "0600",
        isAdded: [...step.added, ...step.settings].includes(path),
        edits: step.added.includes(path) ? step.replaced.map(replaceWordEdit).join(";") : "",
      })),
    };
  },
  guide: ({ from, authorities }) => ({
    title: `Take over the certificate authorities of ${from}`,
    expected: "Nothing. The archive comes on standard input: the first lines say how.",
    verification: { command: `sha256sum ${authorities[0]?.path}`, shows: `the same sum as on ${from}` },
    stop: `Stop if ${from} is not one of the nodes that work.`,
  }),
  act: (world, step, effect) => ({ world: effect === "installAuthorities" ? install(world, step) : world }),
};

function stagedAt(path: string): string {
  return `${stageDirectory}${path}`;
}

function install<W extends NodeWorld>(world: W, { node, from, authorities: copied }: CopyAuthoritiesStep): W {
  const [own, others] = [nodeOf(world, node).certificates, nodeOf(world, from).certificates];
  if (own === undefined || others === undefined) return world;
  const isCopied = ({ path }: { readonly path: string }) => copied.some((one) => one.path === path);
  const authorities = [...own.authorities.filter((one) => !isCopied(one)), ...others.authorities.filter(isCopied)];
  const printsAt = (path: string, all: typeof own.authorities) =>
    all.find((one) => one.path === path)?.fingerprints ?? [];
  const isKept = (path: string) => sharesOne(printsAt(path, own.authorities), printsAt(path, authorities));
  const certificates = own.certificates.map((one) => {
    const { authority, ...rest } = one;
    return authority === undefined || isKept(authority) ? one : rest;
  });
  return withNode(world, node, { certificates: { ...own, authorities, certificates } });
}
