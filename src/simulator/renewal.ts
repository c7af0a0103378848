// Simulates certificate expiry and renewal, and their effect on the programs that use the certificates.

import type { ObservedCertificate } from "../certificates/observation";
import { mapValues } from "../core/json";
import { injectEtcdFault } from "../etcd/simulated/etcd-fault";
import { isKubelet } from "../nodes/declaration";
import type { NodeStep } from "../nodes/steps";
import { removeManifestFile } from "../nodes/world/manifest-files";
import { withService } from "../nodes/world/services";
import { terminateProgram } from "./containers";
import { memberOn, withEtcd } from "./etcd-on-nodes";
import { eraseFiles, etcdCaOn } from "./node-archive";
import { powerOff, powerOn } from "./power";
import { nodeNames, nodeOf, nodeTimeMs, type World, withNode } from "./world";

/** Error from a kubelet that starts with an expired certificate, as observed in the lab. */
const kubeletExpiredError =
  "unable to load bootstrap kubeconfig: stat /etc/kubernetes/bootstrap-kubelet.conf: no such file or directory";

export const isKubeletCertificate = ({ holder, path }: Pick<ObservedCertificate, "holder" | "path">) =>
  holder === "bundle" || path === "/etc/kubernetes/kubelet.conf";

/** Expires the certificate at `path`, or all of the node's certificates. etcd keeps serving over its open connections. */
export function expireCertificates(world: World, name: string, path?: string): World {
  const { certificates: all } = nodeOf(world, name);
  if (all === undefined) return world;
  const expiredAtSeconds = Math.floor(nodeTimeMs(world, name) / 1000) - 60;
  const isSelected = (file: Pick<ObservedCertificate, "path">) => path === undefined || file.path === path;
  const certificates = all.certificates.map((file) =>
    isSelected(file) ? { ...file, notAfterSeconds: expiredAtSeconds } : file,
  );
  const next = withNode(world, name, { certificates: { ...all, certificates } });
  const expired = all.certificates.filter(isSelected);
  const withKubelet = expired.some(isKubeletCertificate) ? withKubeletFault(next, name, kubeletExpiredError) : next;
  return expired.some(isMemberCertificate) ? withMemberCertificates(withKubelet, name, "lapsed") : withKubelet;
}

/** Gives a node its own CAs, which sign all its certificates. The other etcd members then reject this node's member. */
export function regenerateCas(world: World, name: string): World {
  const { certificates: all } = nodeOf(world, name);
  if (all === undefined) return world;
  const authorities = all.authorities.map((ca) => ({
    ...ca,
    fingerprints: ca.fingerprints.map((print) => `${print}, made on ${name}`),
  }));
  return withMemberCertificates(withNode(world, name, { certificates: { ...all, authorities } }), name, "foreign");
}

/** Gives every node the same new CAs, as an owner does who rotates them without an outage. */
export function rotateCas(world: World): World {
  const rotate = (prints: readonly string[]) => prints.map((print) => `${print}, rotated at ${world.timeMs}`);
  return withLoadedCas(
    nodeNames(world).reduce((next, name) => {
      const { certificates: all } = nodeOf(next, name);
      if (all === undefined) return next;
      const authorities = all.authorities.map((ca) => ({ ...ca, fingerprints: rotate(ca.fingerprints) }));
      const certificates = all.certificates.map(({ kubeconfig, ...leaf }) =>
        kubeconfig ? { ...leaf, kubeconfig: { ...kubeconfig, trusts: rotate(kubeconfig.trusts) } } : leaf,
      );
      return withNode(next, name, { certificates: { ...all, authorities, certificates } });
    }, world),
  );
}

/** Lets every member run with the CA on its disk. */
export function withLoadedCas(world: World): World {
  const { etcd } = world;
  if (etcd === undefined) return world;
  const nodes = mapValues(etcd.nodes, (member) => ({ ...member, loadedCa: etcdCaOn(world, member.name) }));
  return { ...world, etcd: { ...etcd, nodes } };
}

/** The files that `kubeadm reset` deletes. Source: kubeadm cmd/phases/reset/cleanupnode.go. */
const resetPath = /^\/var\/lib\/kubelet\/|^\/etc\/kubernetes\/(pki\/|[\w-]+\.conf$)/;

/** Reinstalls a node, keeping only its runtime, its kubelet and its images. A reset also keeps the site's own configuration files. */
export function reinstallNode(given: World, name: string, wasReset = false): World {
  const world =
    given.backups === undefined
      ? given
      : withMemberCertificates(eraseFiles(given, name, wasReset ? resetPath : undefined), name, "foreign");
  const { certificates, manifests } = nodeOf(world, name);
  const gone = Object.keys(manifests).reduce(
    (next, file) => removeManifestFile(next, name, file),
    powerOff(world, name),
  );
  const bare = withNode(gone, name, {
    archive: {},
    staged: {},
    ...(wasReset && { wasReset }),
    ...(certificates === undefined ? {} : { certificates: { ...certificates, authorities: [], certificates: [] } }),
  });
  const { etcd } = bare;
  const lost =
    etcd === undefined || memberOn(bare, name) === undefined
      ? bare
      : withEtcd(bare, injectEtcdFault(etcd, { kind: "disk-lost", node: name }));
  return powerOn(withKubeletFault(lost, name, "no configuration"), name);
}

/** Updates the containers, the kubelet and the etcd member after one action (`effect`) of a certificate renewal step. */
export function followRenewal(world: World, step: NodeStep, effect: string | undefined): World {
  if (step.kind !== "renewCertificates") return world;
  if (effect === "stopCertificateUsers")
    return (step.restarted?.programs ?? []).reduce(
      (next, program) => terminateProgram(next, step.node, program),
      world,
    );
  if (effect !== "installCertificates") return world;
  const renewed = step.certificates.some(isKubeletCertificate) ? withKubeletFault(world, step.node, undefined) : world;
  return step.certificates.some(isMemberCertificate) ? withMemberCertificates(renewed, step.node, "good") : renewed;
}

/** Checks whether this is the server or peer certificate of the node's etcd member. */
export function isMemberCertificate({ path }: Pick<ObservedCertificate, "path">): boolean {
  return /\/etcd\/(server|peer)\.crt$/.test(path);
}

export function withMemberCertificates(world: World, node: string, state: "good" | "lapsed" | "foreign"): World {
  if (world.etcd === undefined || memberOn(world, node) === undefined) return world;
  return withEtcd(world, injectEtcdFault(world.etcd, { kind: "certificates", node, state }));
}

/** Sets or clears the kubelet's startup error. A running kubelet is not affected. */
export function withKubeletFault(world: World, node: string, fault: string | undefined): World {
  const [name, kubelet] = Object.entries(nodeOf(world, node).services).find(([service]) => isKubelet(service)) ?? [];
  if (name === undefined || kubelet === undefined) return world;
  const { fault: _old, ...rest } = kubelet;
  return withService(world, node, name, fault === undefined ? rest : { ...rest, fault });
}
