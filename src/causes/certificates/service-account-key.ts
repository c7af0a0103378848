// Detects a service account signing key whose tokens an API server cannot verify.

import type { KeyObject } from "node:crypto";
import { readPublicKey } from "../../certificates/pem";
import { advice, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { certificatesOf } from "./uses";

const publicKeyBlock = /-----BEGIN PUBLIC KEY-----[^-]*-----END PUBLIC KEY-----/g;

export const serviceAccountKeyMismatch: Cause = {
  code: "service-account-key-mismatch",
  explanation: {
    meaning:
      "Pods and controllers get 401 Unauthorized, because an API server cannot verify the service account tokens that this node signs.",
    cause: "`sa.key` or `sa.pub` was regenerated or restored on one node, or without the other file.",
    act: "Use the same `sa.key` and `sa.pub` on all control-plane nodes. Then restart the API server and the controller manager on the node that you changed.",
    avoid: "Do not generate a new pair: every token in the cluster would be rejected until its pod is restarted.",
  },
  find: (node, peers) => {
    const signing = signingKeyOf(node);
    if (signing === undefined) return [];
    const { path, key } = signing;
    const restart = "then restart kube-apiserver and kube-controller-manager on this node";
    const others = peers.filter((peer) => verificationKeysOf(peer) !== undefined);
    const accepts = (other: NodeFacts) => verificationKeysOf(other)?.keys.some((known) => known.equals(key));
    const own = verificationKeysOf(node);
    const [source] = others;
    if (source !== undefined && !others.some(accepts)) {
      const names = others.map((peer) => peer.node).join(" and ");
      // A peer that also rejects its own key has its own finding.
      const isPeerBroken = others.every(isSelfRejecting);
      if (!isPeerBroken)
        return [
          {
            about: "kube-apiserver",
            path,
            cause: `${path} differs from the service account key on ${names}, so the tokens of this node are rejected there`,
            nextStep: `${others.length > 1 ? "" : `if ${source.node} has the cluster's original key, `}copy sa.key and sa.pub from ${source.node} to this node, ${restart}`,
          },
        ];
    }
    if (own === undefined || accepts(node) === true) return [];
    const publicPath = `${path.replace(/\.key$/, "")}-derived.pub`;
    const derive = `\`openssl pkey -in ${quoteWord(path)} -pubout -out ${quoteWord(publicPath)}\``;
    return [
      {
        about: "kube-apiserver",
        path,
        cause: `${path} does not match ${own.paths.join(" or ")}, so the API server rejects the service account tokens that it signs`,
        nextStep: advice`restore the file that was changed from a backup (${quorate("restore", "--files-only", "--replace-authorities")}), or run ${derive} and pass that file as one more --service-account-key-file; ${restart}, and restart the pods that are still rejected`,
      },
    ];
  },
};

function isSelfRejecting(node: NodeFacts): boolean {
  const signing = signingKeyOf(node);
  return signing !== undefined && verificationKeysOf(node)?.keys.some((key) => key.equals(signing.key)) === false;
}

function signingKeyOf(node: NodeFacts) {
  const server = node.server("kube-apiserver");
  const flag = server?.flag("service-account-signing-key-file");
  const path = flag === undefined ? undefined : server?.onHost(flag);
  const key = readPublicKey(node.clues.certificates?.keys.find((file) => file.path === path)?.publicKey ?? "");
  return path === undefined || key === undefined ? undefined : { path, key };
}

/** Returns the keys that the node's API server verifies tokens with. Undefined unless all of its key files were read. */
function verificationKeysOf(node: NodeFacts) {
  const server = node.server("kube-apiserver");
  // The flag may be repeated, which is how a key is rotated.
  const given = server?.args.flatMap((word) => /^--service-account-key-file=(.*)$/.exec(word)?.[1] ?? []) ?? [];
  const paths = given.map((path) => server?.onHost(path) ?? "");
  const keys = paths.map((path) => publicKeysIn(node, path));
  return keys.length === 0 || keys.some(({ length }) => length === 0) ? undefined : { paths, keys: keys.flat() };
}

/** Returns the public keys in a file, which may contain public keys, a private key or certificates. */
function publicKeysIn(node: NodeFacts, path: string): readonly KeyObject[] {
  const { publicKeys = [], keys = [] } = node.clues.certificates ?? {};
  const blocks = publicKeys.find((file) => file.path === path)?.pem.match(publicKeyBlock) ?? [];
  const derived = keys.find((file) => file.path === path)?.publicKey ?? "";
  return [
    ...[...blocks, derived].flatMap((pem) => readPublicKey(pem) ?? []),
    ...(certificatesOf(node).get(path) ?? []).map(({ publicKey }) => publicKey),
  ];
}
