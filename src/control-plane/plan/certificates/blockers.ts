// Builds the blockers for certificates that cannot be renewed on their node.

import { kubeadmNameOf } from "../../../causes/certificates/expired";
import type { FaultyCertificate } from "../../../certificates/plan/renewals";
import { type CertificateRequest, isSignable, type Unsignable } from "../../../certificates/renewal";
import { renderRequest } from "../../../certificates/request";
import { type Advice, advice, commandFor, quorate, scriptBelow } from "../../../core/advice";
import { unreachable } from "../../../core/errors";
import { quoteWord } from "../../../core/quote";
import { aboutNode, type Blocker } from "../../control-plane-plan";

/** Returns one blocker per reason, because a single missing CA key affects many certificates. */
export function certificateBlockers(node: string, faulty: readonly FaultyCertificate[]): readonly Blocker[] {
  const refused = faulty.flatMap(({ path, remedy, request }) =>
    isSignable(remedy) ? [] : [{ ...remedy, path, request }],
  );
  return [...new Set(refused.map(({ why }) => why))].map((why) => {
    const affected = refused.filter((certificate) => certificate.why === why);
    const requests = affected.map(({ request }) => request);
    const needs = affected[0]?.needs ?? "signature";
    return {
      reason: "certificates-not-signable",
      where: node,
      ...aboutNode(node, `cannot renew ${affected.map(({ path }) => path).join(", ")}: ${why}`),
      nextStep: needs === "signature" ? signingStep(node, requests) : nextStepOf(node, needs, affected),
    };
  });
}

function signingStep(node: string, requests: readonly CertificateRequest[]): Advice {
  const script = scriptBelow([...new Set(requests.map(renderRequest))].join("\n"));
  return advice`temporarily restore the CA key on ${node} and run ${quorate("up")} again; or create a signing request for each certificate on ${node} and have the CA sign it${script}`;
}

function nextStepOf(
  node: string,
  needs: Exclude<Unsignable["needs"], "signature">,
  affected: readonly (Unsignable & Pick<FaultyCertificate, "path" | "request">)[],
): Advice {
  switch (needs) {
    case "openssl":
      return advice`install openssl on ${node}, then run ${quorate("preview")} again`;
    case "copy": {
      const paths = affected.flatMap(({ path, request }) => (path === request.path ? [path, request.keyPath] : [path]));
      return advice`put the CA and its key on ${node}; or move what is left of these files aside, and restore them from a backup with ${commandFor({ kind: "restore-pki", node, paths: [...new Set(paths)] })}; then run ${quorate("up")} again`;
    }
    case "key":
      return advice`move what is left of the key aside, and restore it from a backup with ${commandFor({ kind: "restore-pki", node, paths: [...new Set(affected.map(({ request }) => request.keyPath))] })}`;
    case "authority":
      return adviseCaRenewal(affected[0]?.renewableCa);
    case "clock":
      return adviseOnClock(node, affected);
    case "restart":
      return `stop the process on ${node} so that the kubelet restarts it: \`pkill -x 'kube-controller|kube-scheduler'\``;
    case "another-node":
      return advice`move what is left of the kubeconfig aside, and restore it from a backup with ${commandFor({ kind: "restore-pki", node, paths: affected.map(({ path }) => path) })}, or generate it with \`kubeadm init phase kubeconfig\``;
    default:
      return unreachable(needs);
  }
}

/** Without another node, only the operator can tell whether the clock is wrong now, or was wrong then. */
function adviseOnClock(node: string, affected: readonly Pick<FaultyCertificate, "path">[]): Advice {
  const names = affected.map(({ path }) => kubeadmNameOf(path));
  const command = names.map((name = "") => `kubeadm certs renew ${quoteWord(name)}`).join(" && ");
  const renew = names.includes(undefined) ? "have these certificates signed again" : `run \`${command}\` there`;
  return advice`check \`date -u\` on ${node}, and correct the clock if it is wrong; if it is right, ${renew}; then run ${quorate("up")}`;
}

function adviseCaRenewal(ca: Unsignable["renewableCa"]): Advice {
  const guide = advice`${quorate("explain", "certificates-not-signable")} links to`;
  if (ca === undefined) return advice`renew the CA with its existing key, on all nodes at once: ${guide} the commands`;
  const [file, key, staged] = [ca.path, ca.keyPath, `${ca.path}.new`].map(quoteWord);
  const command = [
    // This fails for an intermediate CA, which only its issuer can renew.
    `openssl verify -no_check_time -no-CApath -CAfile ${file} ${file}`,
    `cp -p ${file} ${staged}`,
    `openssl x509 -in ${file} -signkey ${key} -sha256 -days 3650 -out ${staged}`,
    `mv --backup=numbered ${staged} ${file}`,
  ].join(" && ");
  return advice`if the node's clock is right, renew the CA with its existing key: run \`${command}\` on one control-plane node, copy that file to the others, and run ${quorate("up")}; ${guide} the steps for etcd, workers and users`;
}

/** Returns the blocker for a CA that is lost on all nodes. A new CA would not help: no worker or kubeconfig would trust it. */
export function lostCaBlocker(node: string): Blocker {
  return {
    reason: "certificates-lost",
    where: node,
    message: `node ${node} has no CA, and the cluster's CA was not found on any other control-plane node`,
    nextStep: advice`bring another control-plane node back, or restore the CA from a backup: ${quorate("restore")}, or ${commandFor({ kind: "restore-pki", node, paths: ["/"] })} if etcd still has its data; then run ${quorate("up")} again`,
  };
}

/** Returns the blocker for conflicting CAs. Only the operator or a backup can show which CA belongs to the cluster. */
export function disputedCaBlockers(node: string, paths: readonly string[]): readonly Blocker[] {
  if (paths.length === 0) return [];
  return [
    {
      reason: "certificates-disputed",
      where: node,
      ...aboutNode(
        node,
        `no other control-plane node has the same ${paths.join(", ")}, and no two other nodes agree on a replacement`,
      ),
      nextStep: advice`take the CAs from a backup with ${commandFor({ kind: "restore-pki", node, replaceAuthorities: true })}; then run ${quorate("up")} again`,
      nextActions: [
        { kind: "fix-node", node, problem: "certificates" },
        { kind: "restore-pki", node, replaceAuthorities: true },
      ],
    },
  ];
}
