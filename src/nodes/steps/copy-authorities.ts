// The step that replaces a node's CAs and service account keys with copies from another node.

import { sharesFingerprint } from "../../certificates/observation";
import { onNode } from "../../core/disturbance";
import { replaceWordEdit } from "../../core/quote";
import type { NodeWorld } from "../simulated-node";
import { nodeOf, withNode } from "../world/node-world";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

export interface CopyAuthoritiesStep extends NodeStepBase {
  readonly kind: "copyAuthorities";
  /** The source node. */
  readonly from: string;
  readonly authorities: readonly {
    readonly path: string;
    readonly keyPath: string;
    /** SHA-256 of the certificate that the other nodes agree on. Any other certificate is rejected. */
    readonly fingerprint: string;
  }[];
  /** Other keys and certificates to copy, if the source node has them. */
  readonly others: readonly string[];
  /** Kubelet configuration files to copy, if the target node lacks them. */
  readonly added: readonly string[];
  /** Replacements to make in the `added` files: the source node's name and address become the target node's. */
  readonly replaced: readonly { readonly from: string; readonly to: string }[];
  /** Files that server flags reference. They are copied unchanged if the target node lacks them, and may contain keys. */
  readonly settings: readonly string[];
  readonly archiveDirectory: string;
}

/** The directory on the node where the files are staged before installation. Readable only by root. */
const stageDirectory = "/var/lib/quorate/authorities-staged";

/**
 * Returns all files to copy. CA certificates come last: if the step is interrupted, the node still lacks a correct CA, so the next plan
 * repeats the step.
 */
export function filesToCopy({ authorities, others, added, settings }: CopyAuthoritiesStep): readonly string[] {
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
  needs: ["clues-certificates"],
  subject: () => "authorities",
  disturbs: (step) => onNode(step, "access", ...filesToCopy(step)),
  describe: ({ from, authorities }) =>
    `copy ${authorities[0]?.path}${authorities.length > 1 ? " and related files" : ""} from ${from}`,
  variables: (step) => {
    const files = filesToCopy(step);
    return {
      stageDirectory,
      pathList: files.join(" "),
      relativePaths: files.map((path) => path.slice(1)).join(" "),
      checked: step.authorities.map(({ path, keyPath, fingerprint }) => {
        return {
          fingerprint,
          staged: stagedAt(path),
          stagedKey: stagedAt(keyPath),
          lacking: `the archive does not contain both ${path} and its key`,
          strange: `${path} in the archive is not the CA that the other nodes agree on`,
          unpaired: `the key in the archive does not match ${path}`,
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
    title: `Install the CAs from ${from}`,
    expected: "No output. The script reads the archive from standard input; its first lines show how to send it.",
    verification: { command: `sha256sum ${authorities[0]?.path}`, shows: `the same checksum as on ${from}` },
    stop: `Stop if ${from} is not a healthy node.`,
  }),
  act: (world, step, effect) => ({ world: effect === "installAuthorities" ? install(world, step) : world }),
};

function stagedAt(path: string): string {
  return `${stageDirectory}${path}`;
}

function install<W extends NodeWorld>(world: W, { node, from, authorities: copied }: CopyAuthoritiesStep): W {
  const [own, others] = [nodeOf(world, node).certificates, nodeOf(world, from).certificates];
  if (own === undefined || others === undefined) return world;
  const isCopied = ({ path }: { readonly path: string }) => copied.some((ca) => ca.path === path);
  const authorities = [...own.authorities.filter((ca) => !isCopied(ca)), ...others.authorities.filter(isCopied)];
  const fingerprintsAt = (path: string, all: typeof own.authorities) =>
    all.find((ca) => ca.path === path)?.fingerprints ?? [];
  const isKept = (path: string) =>
    sharesFingerprint(fingerprintsAt(path, own.authorities), fingerprintsAt(path, authorities));
  const certificates = own.certificates.map((certificate) => {
    const { authority, ...rest } = certificate;
    return authority === undefined || isKept(authority) ? certificate : rest;
  });
  return withNode(world, node, { certificates: { ...own, authorities, certificates } });
}
