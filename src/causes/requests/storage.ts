// Detects an API server that cannot read what etcd stores, or cannot use etcd although the member is healthy.

import { advice, quorate } from "../../core/advice";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { restartCommand } from "./commands";
import { rejectionAt } from "./rejections";

const about = "kube-apiserver";
const encryptionFlag = "encryption-provider-config";

export const encryptionKeyMissing: Cause = {
  code: "encryption-key-missing",
  explanation: {
    meaning: "etcd holds encrypted objects, usually Secrets, and the API server does not have their key.",
    cause:
      "kubeadm rewrote the manifest without a hand-made `--encryption-provider-config`, a key was replaced before the objects were rewritten, or the nodes have different keys.",
    act: "Put the flag, its volume and the old key back. If a stack declares the manifest, `quorate up` restores it.",
    avoid: "Do not delete the unreadable objects: they are intact, and readable again with their key.",
  },
  find: (node, peers) =>
    rejectionAt(node, "encryption").map(({ text }) => {
      const server = node.server(about);
      const file = server?.flag(encryptionFlag);
      const working = peers.find((peer) => peer.isHealthy && peer.server(about)?.flag(encryptionFlag) !== undefined);
      const source = working === undefined ? "a backup" : working.node;
      if (file === undefined)
        return {
          about,
          cause: `etcd holds encrypted data, but kube-apiserver runs without --${encryptionFlag}`,
          blames: [{ settings: [`--${encryptionFlag}`] }],
          evidence: text,
          nextStep: `put the flag and its volume back in ${server?.fileName}, from ${source}; delete nothing`,
        };
      const path = server?.onHost(file) ?? file;
      return {
        about,
        path,
        cause: `etcd holds data that none of the keys in ${path} can decrypt`,
        evidence: text,
        nextStep: `add the missing key to ${path} under its old name, from ${source}, then run \`${restartCommand(about)}\`; delete nothing`,
      };
    }),
};

export const kmsUnavailable: Cause = {
  code: "kms-unavailable",
  explanation: {
    meaning: "The API server cannot read or write encrypted objects, because its KMS plugin does not respond.",
    cause: "The plugin is not running, its socket is not mounted into the pod, or it cannot reach the key service.",
    act: "Start the plugin, and read its log.",
    avoid: "Do not remove the kms provider from the encryption configuration: its objects would be unreadable.",
  },
  find: (node) =>
    rejectionAt(node, "kms").map(({ text }) => ({
      about,
      cause: "kube-apiserver cannot use its KMS plugin",
      evidence: text,
      nextStep: `start the plugin that serves the \`endpoint\` in ${node.server(about)?.flag(encryptionFlag) ?? "the encryption configuration"}, and check that it reaches its key service`,
    })),
};

export const objectUnreadable: Cause = {
  code: "object-unreadable",
  explanation: {
    meaning: "etcd holds a value that the API server cannot decode, so it cannot list that kind of object.",
    cause: "The value was written directly to etcd, or damaged on disk.",
    act: "Take a snapshot. Then delete the one key with etcdctl, and create the object again.",
    avoid: "Do not delete the key if its value starts with `k8s:enc:`: it only needs its encryption key.",
  },
  isClusterWide: true,
  find: (node) =>
    (isEncryptionFault(node) ? [] : rejectionAt(node, "decoding")).map(({ text }) => {
      const resource = /cacher \(([\w.]+)\)/.exec(text)?.[1];
      const key = /\/registry\/[\w./:-]*\w/.exec(text)?.[0];
      return {
        about,
        cause: `kube-apiserver cannot decode ${key ?? `one of the ${resource ?? "objects"}`} in etcd`,
        evidence: text,
        nextStep: `take an etcd snapshot, then delete ${key === undefined ? "the key of the object that `kubectl get` cannot read by name" : "that key"} with \`etcdctl del\`, and create the object again`,
      };
    }),
};

export const etcdRequestsFail: Cause = {
  code: "etcd-requests-fail",
  explanation: {
    meaning: "The API server's requests to etcd fail, although no fault of the member was found.",
    cause:
      "`--etcd-servers` or the etcd client certificate is wrong, a firewall is in between, or an external etcd is down.",
    act: "Read the error in the finding. If etcd runs on other machines, run `quorate doctor` on them.",
  },
  find: (node) =>
    rejectionAt(node, "etcd").map(({ text }) => ({
      about,
      cause: `kube-apiserver's requests to etcd at ${node.server(about)?.flag("etcd-servers") ?? "its configured address"} fail`,
      evidence: text,
      nextStep: advice`run ${quorate("doctor")} with every etcd machine as a --node, and check the --etcd-* flags of kube-apiserver`,
    })),
};

/** Data that is decrypted with the wrong key often fails only when it is decoded. */
function isEncryptionFault(node: NodeFacts): boolean {
  return rejectionAt(node, "encryption").length > 0;
}
