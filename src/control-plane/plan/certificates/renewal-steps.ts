// Builds the steps that renew a node's certificates, and chooses the programs that they restart.

import { isRejected } from "../../../certificates/fault";
import { describeFault } from "../../../certificates/fault-text";
import type { FaultyCertificate } from "../../../certificates/plan/renewals";
import { isSignable } from "../../../certificates/renewal";
import { isKubelet } from "../../../nodes/declaration";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { isRestartable, livePods, mountsDirectly, podsMounting } from "../../../nodes/files/mounts";
import type { ObservedNode } from "../../../nodes/observation";
import { containerFlag, controlPlaneComponents, hostPathOf } from "../../../nodes/pod";
import { type RenewCertificatesStep, replacedPaths } from "../../../nodes/steps/renew-certificates";
import type { ControlPlaneDeclaration } from "../../declaration";
import { IgnoredParts } from "../scope/ignored-parts";
import { moveOf } from "./names";

/**
 * Returns nothing while etcd would reject the restarted API server, which may still have an open connection. The key of an external
 * etcd's CA is usually on another host.
 */
export function renewableWithRestart(
  { nodes }: ControlPlaneDeclaration,
  name: string,
  faulty: readonly FaultyCertificate[],
) {
  const pod = nodes[name]?.staticPods["kube-apiserver"] ?? {};
  const flag = containerFlag(pod, "--etcd-certfile");
  const client = faulty.find(({ path }) => flag !== undefined && path === (hostPathOf(pod, flag) ?? flag));
  // guard: restart-api-server-without-etcd-client
  if (client !== undefined && isRejected(client.fault) && !isSignable(client.remedy)) return [];
  return faulty;
}

export function renewal(
  controlPlane: ControlPlaneDeclaration,
  observed: ObservedNode,
  faulty: readonly FaultyCertificate[],
  ofEtcd: boolean,
  hasStaleMount = false,
): readonly RenewCertificatesStep[] {
  const { node } = observed;
  const signable = faulty.filter(({ remedy }) => isSignable(remedy));
  const [first] = signable;
  if (first === undefined) return [];
  const more = signable.length - 1;
  const reason = `${first.path} ${describeFault(first.fault)}${more > 0 ? `, and ${more} more` : ""}`;
  const remedies = signable.map(({ remedy }) => remedy).filter(isSignable);
  // A new kubeconfig comes with the certificate that it refers to.
  const certificates = remedies.filter(
    ({ path, isNew }) => isNew?.kubeconfig ?? !remedies.some((other) => other.path === path && other.isNew?.kubeconfig),
  );
  const moved = ofEtcd ? undefined : moveOf(controlPlane, node);
  const replaced = certificates.flatMap(replacedPaths);
  const isMountedByEtcd = livePods(observed).some(
    (pod) => isEtcdPod(pod) && isRestartable(observed, pod) && replaced.some((path) => mountsDirectly(pod, path)),
  );
  const restarted = ofEtcd
    ? restartedMember(controlPlane, node, signable, hasStaleMount || isMountedByEtcd)
    : restartedComponents(controlPlane, observed, signable, replaced);
  const { archiveDirectory } = controlPlane;
  return [
    {
      kind: "renewCertificates",
      node,
      reason,
      certificates,
      archiveDirectory,
      isOfEtcd: ofEtcd,
      ...(restarted === undefined ? {} : { restarted }),
      ...(moved === undefined ? {} : { moved }),
    },
  ];
}

/**
 * Restarts the declared readers, or else every component, and the pods that mount a replaced file. The kubelet's restart also ends a
 * pod's crash back-off.
 */
function restartedComponents(
  controlPlane: ControlPlaneDeclaration,
  observed: ObservedNode,
  faulty: readonly FaultyCertificate[],
  replaced: readonly string[],
): RenewCertificatesStep["restarted"] {
  const name = observed.node;
  const { services = {}, staticPods = {}, files = {} } = controlPlane.nodes[name] ?? {};
  const service = Object.keys(services).find(isKubelet);
  if (service === undefined) return undefined;
  const programs = Object.keys(staticPods).filter((pod) => controlPlaneComponents.includes(pod));
  const mayAffectAll = faulty.some(({ path, isOfAnother }) => isOfAnother || files[path] === undefined);
  const ignored = new IgnoredParts(controlPlane);
  const mounting = replaced
    .flatMap((path) => podsMounting(observed, path))
    .filter((pod) => !ignored.leavesPod(name, pod));
  const restart = (pods: readonly string[]) => ({ service, programs: [...new Set([...pods, ...mounting])] });
  if (mayAffectAll || moveOf(controlPlane, name) !== undefined) return restart(programs);
  const readers = faulty.flatMap(({ path }) => [...(files[path]?.pods ?? []), ...(files[path]?.services ?? [])]);
  return readers.length + mounting.length === 0 ? undefined : restart(programs.filter((pod) => readers.includes(pod)));
}

/** A member needs a restart only if it cannot see the new files, or if its CA changes: etcd reads the trusted CA at startup. */
function restartedMember(
  { nodes, etcd }: ControlPlaneDeclaration,
  name: string,
  faulty: readonly FaultyCertificate[],
  hasStaleMount: boolean,
): RenewCertificatesStep["restarted"] {
  if (!hasStaleMount && !faulty.some(({ isOfAnother }) => isOfAnother)) return undefined;
  if (etcd?.runner.kind === "systemd") return { service: etcd.runner.unit, programs: [] };
  const service = Object.keys(nodes[name]?.services ?? {}).find(isKubelet);
  return service === undefined ? undefined : { service, programs: ["etcd"] };
}
