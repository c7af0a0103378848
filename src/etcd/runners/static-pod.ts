// kubeadm: etcd is a static pod, declared under the same name in every member's `staticPods`.

import { dirname } from "node:path";
import { z } from "zod";
import { advice, configKey, quorate } from "../../core/advice";
import { name } from "../declared-fields";
import type { EtcdManifestLocation, EtcdRunnerKind } from "./runner-kind";

export const staticPodSchema = z
  .strictObject({
    kind: z.literal("static-pod"),
    pod: name.default("etcd").describe("The Pod's name."),
  })
  .meta({ id: "EtcdByStaticPod", description: "etcd as a static pod, as installed by kubeadm." });

const keys = "/etc/kubernetes/pki/etcd";

// Source: kubeadm app/constants and phases (etcd backups of an upgrade go to /etc/kubernetes/tmp).
export const staticPod: EtcdRunnerKind<z.infer<typeof staticPodSchema>> = {
  defaults: {
    dataDirectory: "/var/lib/etcd",
    owner: "root:root",
    command: "etcdctl",
    ca: `${keys}/ca.crt`,
    certificate: () => `${keys}/healthcheck-client.crt`,
    key: () => `${keys}/healthcheck-client.key`,
    certificates: () => [
      { role: "ca", path: `${keys}/ca.crt` },
      { role: "server", path: `${keys}/server.crt` },
      { role: "peer", path: `${keys}/peer.crt` },
      { role: "client", path: `${keys}/healthcheck-client.crt` },
    ],
    writers: [{ kind: "static-pod", pod: "kube-apiserver" }],
  },
  pki: {
    paths: ["/etc/kubernetes", "/var/lib/kubelet/pki", "/var/lib/kubelet/config.yaml"],
    excluded: ["/etc/kubernetes/tmp"],
  },
  isPod: true,
  // Restarts cannot be disabled while the pod keeps running. The only way to disable them is to move the manifest out, which stops the pod.
  canPause: false,
  keepsPause: true,
  joinsByMemberDirectory: false,
  growsFromFirst: true,
  mayBeContained: true,
  stoppedState: "stopped",
  isMember: () => false,
  isStartedBy: () => false,
  renewal: advice`set ${configKey("certificates", "{}")} to enable certificate renewal and run ${quorate("up")}, or renew the certificates on the node (\`for name in server peer healthcheck-client; do kubeadm certs renew etcd-$name; done\`), or correct the node's clock`,
  renewalCommand: "for name in server peer healthcheck-client; do kubeadm certs renew etcd-$name; done",
  issuing: "`kubeadm init phase certs etcd-server`, and the same for etcd-peer and etcd-healthcheck-client",
  installing: "set the host name, install the container runtime, the kubelet and openssl, and do not run kubeadm",
  writtenPaths: (_runner, manifests) => ({ definition: manifests, pod: ["/var/lib/kubelet/pods", "/var/log/pods"] }),
  flag: "isStaticPod",
  variables: (_runner, place) => (place === undefined ? {} : placeVariables(place)),
  membershipVariables: () => ({}),
};

function placeVariables({ manifestDirectory, pausedDirectory, fileName }: EtcdManifestLocation): object {
  return {
    pausedDirectory,
    pausedManifest: `${pausedDirectory}/${fileName}`,
    manifestDirectory,
    manifest: `${manifestDirectory}/${fileName}`,
    stagedManifest: `${manifestDirectory}/.quorate-staged.${fileName}`,
    // The manifests that a new one replaces: the one in the manifest directory, and the one that was moved out to keep etcd stopped.
    replacedManifests: [manifestDirectory, pausedDirectory].map((directory) => ({
      target: `${directory}/${fileName}`,
      archiveDirectory: dirname(pausedDirectory),
      fileName,
    })),
  };
}
