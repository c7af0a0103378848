// The Kubernetes releases of the kubeadm lab, each with the container runtime, etcd and crictl of its time.

import { minutesLeft } from "../../runner/time-limit";
import { type Built, buildComponent, buildImages, type Component, installKubernetes, isCached } from "./binaries";
import { type LabSkipped, skipped } from "./requirements";

/** The current release, and the oldest one that the tests cover. */
export type KubernetesRelease = "1.37" | "1.33";

interface Release {
  /** The exact Kubernetes version, without the leading "v". */
  readonly version: string;
  /** The Go module to build Kubernetes from. Without one, the programs come from conda-forge. */
  readonly kubernetes?: Component;
  /** The Go module to build containerd from. Without one, the nodes run Debian's containerd. */
  readonly containerd?: Component;
  /** The directory under `files/` with containerd's configuration. */
  readonly containerdTree: string;
  readonly etcd: Component;
  readonly crictl: Component;
  /** The lifelike lab's kube-proxy, from conda-forge. It may be up to three minor versions older than the API server. */
  readonly kubeProxyVersion: string;
}

export const releases: Readonly<Record<KubernetesRelease, Release>> = {
  "1.37": {
    version: "1.37.2",
    kubernetes: "kubernetes-1.37",
    containerd: "containerd-2",
    containerdTree: "containerd-2",
    etcd: "etcd-3.7",
    crictl: "crictl-1.37",
    kubeProxyVersion: "1.34.3",
  },
  "1.33": {
    version: "1.33.4",
    containerdTree: "containerd-1",
    etcd: "etcd-3.5",
    crictl: "crictl",
    kubeProxyVersion: "1.33.4",
  },
};

/** Returns the release that QUORATE_TEST_KUBERNETES names, or the current release. */
export function chosenRelease(): KubernetesRelease {
  const wanted = process.env.QUORATE_TEST_KUBERNETES ?? "1.37";
  if (wanted === "1.37" || wanted === "1.33") return wanted;
  throw new Error(`invalid QUORATE_TEST_KUBERNETES '${wanted}': must be one of ${Object.keys(releases).join(", ")}`);
}

/** The cache entries of a release. */
export interface ReleasePrograms {
  readonly kind: "built";
  readonly kubernetes: Built;
  /** Undefined if the nodes run Debian's containerd. */
  readonly containerd: Built | undefined;
  readonly etcd: Built;
  readonly crictl: Built;
  readonly pause: Built;
  readonly images: Built;
}

/** An upper estimate of each build on two cores, with empty Go caches. */
const buildMinutes: readonly (readonly [Component, number])[] = [
  ["kubernetes-1.37", 12],
  ["containerd-2", 3],
  ["etcd-3.7", 2],
  ["etcd-3.5", 2],
  ["crictl-1.37", 2],
  ["crictl", 2],
];

async function minutesToBuild({ kubernetes, containerd, etcd, crictl }: Release): Promise<number> {
  let total = 0;
  for (const [component, minutes] of buildMinutes) {
    if ([kubernetes, containerd, etcd, crictl].includes(component) && !(await isCached(component))) total += minutes;
  }
  return total;
}

/**
 * Returns the programs and images of a release, and builds or installs those that are not cached. Skips if the builds would end after
 * the run's time limit.
 */
export async function buildRelease(name: KubernetesRelease): Promise<ReleasePrograms | LabSkipped> {
  const release = releases[name];
  const minutes = await minutesToBuild(release);
  if (minutes > minutesLeft())
    return skipped(`no time to build the Kubernetes ${name} lab: it takes up to ${minutes} minutes`);
  const kubernetes =
    release.kubernetes === undefined
      ? await installKubernetes(release.version)
      : await buildComponent(release.kubernetes);
  if (kubernetes.kind === "skipped") return kubernetes;
  const containerd = release.containerd === undefined ? undefined : await buildComponent(release.containerd);
  if (containerd?.kind === "skipped") return containerd;
  const etcd = await buildComponent(release.etcd);
  if (etcd.kind === "skipped") return etcd;
  const crictl = await buildComponent(release.crictl);
  if (crictl.kind === "skipped") return crictl;
  const pause = await buildComponent("pause");
  if (pause.kind === "skipped") return pause;
  const images = await buildImages(kubernetes, etcd, pause);
  if (images.kind === "skipped") return images;
  return { kind: "built", kubernetes, containerd, etcd, crictl, pause, images };
}
