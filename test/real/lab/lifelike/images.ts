// Builds the images of the lifelike lab, and installs the Debian packages that they are made of.

import { minutesLeft } from "../../../runner/time-limit";
import {
  type Built,
  buildComponent,
  buildImages,
  buildLifelikeArchives,
  installKubeProxy,
  isCached,
} from "../binaries";
import { type KubernetesRelease, type ReleasePrograms, releases } from "../kubeadm-releases";
import { installPrograms, type LabSkipped, skipped } from "../requirements";

/** An upper estimate on two cores, with empty Go caches. */
const corednsBuildMinutes = 4;

/** Returns a containerd root with the release's images, and those of kube-proxy, CoreDNS, haproxy, keepalived and the workload. */
export async function buildLifelikeImages(
  release: KubernetesRelease,
  { kubernetes, etcd, pause }: ReleasePrograms,
): Promise<Built | LabSkipped> {
  if (corednsBuildMinutes > minutesLeft() && !(await isCached("coredns")))
    return skipped(`no time to build CoreDNS: it takes up to ${corednsBuildMinutes} minutes`);
  const unfit = await installPrograms([["/usr/sbin/keepalived", "keepalived"]]);
  if (unfit !== undefined) return unfit;
  const kubeProxy = await installKubeProxy(releases[release].kubeProxyVersion);
  if (kubeProxy.kind === "skipped") return kubeProxy;
  const coredns = await buildComponent("coredns");
  if (coredns.kind === "skipped") return coredns;
  const workload = await buildComponent("workload");
  if (workload.kind === "skipped") return workload;
  const archives = await buildLifelikeArchives(kubernetes, kubeProxy, coredns, workload);
  return archives.kind === "skipped" ? archives : buildImages(kubernetes, etcd, pause, archives);
}
