// Lab hosts as kubespray finds them after its package, container engine and download roles: no etcd, no kubelet and no certificates.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildImages, buildNginxImage, cacheEntry, installKubernetes } from "../../lab/binaries";
import { haproxyConfiguration } from "../../lab/kubeadm-cluster";
import { buildRelease } from "../../lab/kubeadm-releases";
import { installPrograms, prepareMachine } from "../../lab/requirements";
import { outputOf } from "../../lab/run-process";
import { type HostToFurnish, openSite } from "../../lab/site";

/** The roles of a site's hosts. */
export interface Layout {
  readonly controlPlane: readonly string[];
  readonly etcd: readonly string[];
  readonly workers: readonly string[];
  /** A host outside the inventory that runs haproxy. Without it, the workers run nginx-proxy. */
  readonly loadBalancer?: string;
  /** If true, a host named `bastion` is the operator's only way to the others. */
  readonly hasBastion?: boolean;
  /** More variables for group_vars. */
  readonly variables?: Readonly<Record<string, unknown>>;
}

/** Two control-plane hosts, an etcd-only host and a worker. */
export const plainLayout: Layout = {
  controlPlane: ["node1", "node2"],
  etcd: ["node1", "node2", "node3"],
  workers: ["node4"],
};

/** Three control-plane hosts behind a load balancer. One has no etcd member, and the worker has one. */
export const balancedLayout: Layout = {
  controlPlane: ["node1", "node2", "node3"],
  etcd: ["node1", "node2", "node4"],
  workers: ["node4"],
  loadBalancer: "lb",
};

const masters = ["node1", "node2", "node3"];

/** Three masters as in kubespray's sample, and a worker that needs an etcd certificate, behind a bastion. */
export const sampleLayout: Layout = {
  controlPlane: masters,
  etcd: masters,
  workers: ["node4"],
  hasBastion: true,
  variables: { cilium_deploy_additionally: true },
};

/** Three masters whose etcd members are static pods. */
export const stackedLayout: Layout = {
  controlPlane: masters,
  etcd: masters,
  workers: ["node4"],
  variables: { etcd_deployment_type: "kubeadm", etcd_image_repo: "registry.k8s.io/etcd", etcd_image_tag: "3.5.21-0" },
};

/** kubespray 2.31 and 2.32 both support it. site-vars.yml has the same version. */
const kubeVersion = "1.34.3";

const etcdDirectory = "etcd-v3.5.21-linux-amd64";

/** Returns the hosts of a layout's inventory. */
function inventoryHosts({ controlPlane, etcd, workers }: Layout): readonly string[] {
  return [...new Set([...controlPlane, ...etcd, ...workers])];
}

/** Opens the blank hosts, and takes the lab's snapshot of them. */
export async function openBlankHosts(layout: Layout) {
  const unfit =
    (await prepareMachine()) ??
    (await installPrograms([["/usr/lib/nginx/modules/ngx_stream_module.so", "libnginx-mod-stream"]]));
  if (unfit !== undefined) return unfit;
  const built = await buildRelease("1.33");
  if (built.kind === "skipped") return built;
  const kubernetes = await installKubernetes(kubeVersion);
  if (kubernetes.kind === "skipped") return kubernetes;
  const images = await buildImages(kubernetes, built.etcd, built.pause);
  if (images.kind === "skipped") return images;
  const nginx = await buildNginxImage();
  if (nginx.kind === "skipped") return nginx;
  const etcdArchive = await packEtcd(built.etcd.directory);
  const site = await openSite({
    slot: 50,
    hostNames: [
      ...inventoryHosts(layout),
      ...[layout.loadBalancer ?? []].flat(),
      ...(layout.hasBastion ? ["bastion"] : []),
    ],
    trees: ["containerd-1", "kubespray"],
    programs: [
      ...["kubeadm", "kubelet", "kubectl"].map((name) => ({
        from: join(kubernetes.directory, name),
        to: `opt/releases/${name}-${kubeVersion}-amd64`,
      })),
      { from: join(kubernetes.directory, "kubeadm"), to: "usr/local/bin/kubeadm" },
      { from: join(built.crictl.directory, "crictl"), to: "usr/local/bin/crictl" },
      { from: etcdArchive, to: "opt/releases/etcd-3.5.21-linux-amd64.tar.gz" },
      { from: built.etcd.directory, to: `opt/releases/${etcdDirectory}` },
      { from: join(nginx.directory, "image.tar"), to: "opt/releases/nginx.tar" },
    ],
    furnish: (host) => furnish(layout, host),
    images: images.directory,
  });
  await site.hosts.find(({ name }) => name === layout.loadBalancer)?.run("systemctl enable --now haproxy");
  await site.snapshot();
  const etcdChecksum = `sha256:${createHash("sha256").update(readFileSync(etcdArchive)).digest("hex")}`;
  return { kind: "blank" as const, site, etcdChecksum };
}

/** Packs etcd's programs like a release archive. */
async function packEtcd(programs: string): Promise<string> {
  const archive = cacheEntry("etcd-archive", [programs]);
  if (existsSync(archive)) return archive;
  const partial = `${archive}.${process.pid}`;
  await outputOf("tar", ["-czf", partial, "-C", programs, `--transform=s,^[.],${etcdDirectory},`, "."]);
  renameSync(partial, archive);
  return archive;
}

async function furnish(layout: Layout, { name, index, disk }: HostToFurnish): Promise<void> {
  const place = (path: string): string => {
    mkdirSync(dirname(join(disk, path)), { recursive: true });
    return join(disk, path);
  };
  const hidden = ["usr/bin/etcd", "usr/bin/etcdctl", "usr/lib/systemd/system/etcd.service"];
  if ([...layout.controlPlane, ...layout.workers].includes(name)) {
    const network = readFileSync(join(__dirname, "../../lab/files/pod-network.json"), "utf8");
    writeFileSync(place("etc/cni/net.d/10-lab.conflist"), network.replace("NODE_INDEX", String(index)));
  } else {
    hidden.push("usr/bin/containerd", "usr/bin/ctr", "usr/lib/systemd/system/containerd.service");
    hidden.push("usr/local/bin/crictl", "usr/local/bin/kubeadm");
    for (const path of ["multi-user.target.wants/containerd.service", "containerd.service.d"])
      rmSync(join(disk, "etc/systemd/system", path), { recursive: true });
  }
  // In overlayfs, a 0:0 character device is a whiteout.
  for (const path of hidden) await outputOf("mknod", [place(path), "c", "0", "0"]);
  if (name === layout.loadBalancer)
    writeFileSync(place("etc/haproxy/haproxy.cfg"), haproxyConfiguration(layout.controlPlane));
}
