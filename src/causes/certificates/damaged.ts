// Detects a certificate or key file that is empty or is not valid PEM, which a power failure or a full disk can leave behind.

import { type Advice, advice, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import type { Cause, CauseFinding } from "../cause";
import { matchServerErrors, matchUnitErrors } from "../log-search";
import type { NodeFacts } from "../node-facts";
import { kubeadmNameOf } from "./expired";
import { certificatesOf } from "./uses";

/** Sources: Go crypto/tls, client-go util/cert and util/keyutil, apiserver pkg/server/dynamiccertificates. */
const unparsable =
  /failed to find (?:any|certificate|"CERTIFICATE") PEM|data does not contain (?:any|a) valid|missing content for|x509: malformed|tls: failed to parse/;
const kubeletServingErrors = new RegExp(
  `${unparsable.source}|private key does not match public key|kubelet\\.(?:crt|key)\\b.{0,100}?must be supplied as a pair`,
);

export const certificateDamaged: Cause = {
  code: "certificate-damaged",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "A program exits, because a certificate or key file is empty or is not valid PEM.",
    cause: "A power failure or a full disk interrupted a write, or the file was edited.",
    act: "Move the file aside, and restore it from a backup (`quorate restore --files-only --path FILE`). The kubelet creates a new serving certificate if you move `kubelet.crt` and `kubelet.key` aside.",
    avoid: "Do not generate a new CA or a new `sa.key`: the cluster's certificates and tokens depend on them.",
  },
  find: (node) => [...findInKubelet(node), ...findInServers(node)],
};

function findInKubelet(node: NodeFacts): readonly CauseFinding[] {
  const [found] = matchUnitErrors(node, ["kubelet"], kubeletServingErrors);
  // The client certificate has its own cause.
  if (found === undefined || /kubelet-client|bootstrap|kubeconfig/.test(found.line)) return [];
  const ca = /client CA file (\/[\w./+-]+)/.exec(found.line)?.[1];
  if (ca !== undefined)
    return [
      {
        about: "kubelet",
        path: ca,
        cause: `${ca} is empty or damaged`,
        evidence: found.line,
        nextStep: restoreAdvice(ca),
      },
    ];
  return [
    {
      about: "kubelet",
      cause: "the kubelet cannot start because /var/lib/kubelet/pki/kubelet.crt or kubelet.key is empty or damaged",
      evidence: found.line,
      nextStep:
        'run `mv /var/lib/kubelet/pki/kubelet.* "$(mktemp -d)" && systemctl restart kubelet`; the kubelet creates a new pair',
    },
  ];
}

function findInServers(node: NodeFacts): readonly CauseFinding[] {
  const { certificates } = node.clues;
  if (certificates === undefined) return [];
  const isDamaged = (path: string) => {
    if (node.file(path)?.kind !== "file") return false;
    if (path.endsWith(".crt")) return (certificatesOf(node).get(path) ?? []).length === 0;
    if (path.endsWith("/sa.pub")) return certificates.publicKeys?.some((file) => file.path === path) === false;
    // The key of a certificate has its own cause.
    const isUsable = certificates.keys.some((key) => key.path === path && key.publicKey !== "");
    return /\/(sa|ca)\.key$/.test(path) && certificates.hasKeys && !isUsable;
  };
  return matchServerErrors(node, unparsable).flatMap(({ server, line }) => {
    const paths = server.args.flatMap((word) => server.onHost(word.slice(word.indexOf("=") + 1)) ?? []);
    return [...new Set(paths)].filter(isDamaged).map((path) => ({
      about: server.name,
      path,
      cause: `${path} is ${node.file(path)?.bytes === 0 ? "empty" : "not valid PEM"}`,
      evidence: line,
      nextStep: restoreAdvice(path),
    }));
  });
}

/** The keys that all control-plane nodes share. They cannot be generated again. */
const sharedFile = /(\/sa\.(key|pub)|ca\.(crt|key))$/;

/** Returns the action of {@link restoreAdvice}, if its only command is the restore. */
export function restoreActions(node: string, path: string): Pick<CauseFinding, "nextActions"> {
  return sharedFile.test(path) ? { nextActions: [{ kind: "restore-pki", node, paths: [path] }] } : {};
}

/** Returns the next step for a lost file of kubeadm's PKI or a lost kubeconfig. */
export function restoreAdvice(path: string): Advice {
  const kubeconfig = /^\/etc\/kubernetes\/(scheduler|controller-manager)\.conf$/.exec(path)?.[1];
  if (kubeconfig !== undefined)
    return `move what is left of ${path} aside, then run \`kubeadm init phase kubeconfig ${quoteWord(kubeconfig)}\` (with --config if the API server does not use the default address)`;
  if (sharedFile.test(path))
    return advice`copy ${path} from another control-plane node, where it is the same, or move what is left of it aside and restore it with ${restorePaths(path)}; do not generate a new one`;
  const name = kubeadmNameOf(path.replace(/\.key$/, ".crt"));
  if (name === undefined) return `restore ${path} from a backup`;
  const pair = path.replace(/\.(crt|key)$/, "");
  return advice`move what is left of ${pair}.crt and ${pair}.key aside; then restore them with ${restorePaths(`${pair}.crt`, `${pair}.key`)}, or run \`kubeadm init phase certs ${quoteWord(name)} --config FILE\` with the cluster's configuration`;
}

/** Only missing files are written, so the command needs no node. */
function restorePaths(...paths: readonly string[]): Advice {
  return quorate("restore", "--files-only", ...paths.flatMap((path) => ["--path", path]));
}
