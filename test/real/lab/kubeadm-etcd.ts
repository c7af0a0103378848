// Declares the stacked etcd of a kubeadm lab in a project, and injects faults into it.

import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { declare, declareEtcd } from "./etcd-project";
import { labTools } from "./kubeadm-lab";
import { type KubeadmLab, type LabHost, waitUntil } from "./lab";
import { expectExit, Project } from "./project";

/** Where the stacked etcd keeps its data. */
const dataDirectory = "/var/lib/etcd";
const manifest = "/etc/kubernetes/manifests/etcd.yaml";

/** Captures the lab into a new project with an empty stack. */
export async function kubeadmProject(lab: KubeadmLab): Promise<Project> {
  const project = new Project("lab");
  await project.capture(lab.sshConfig, ...lab.hosts.map(({ name }) => `${name}=root@${name}`));
  await project.succeed("stack", "init", "lab");
  return project;
}

/** Declares the lab's etcd; `etcd` adds to it. */
export function declareStackedEtcd(project: Project, lab: KubeadmLab, etcd: object = {}): void {
  const members = lab.hosts.map(({ name, address }) => {
    return [name, { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` }] as const;
  });
  declareEtcd(project, {
    runner: { kind: "static-pod" },
    members: Object.fromEntries(members),
    storedSnapshots: path.join(project.folder, "snapshots"),
    ...etcd,
  });
}

/** Creates a project that declares etcd and certificates, and runs the first `up`. */
export async function projectWithCertificates(lab: KubeadmLab): Promise<Project> {
  const project = await kubeadmProject(lab);
  declareStackedEtcd(project, lab);
  declare(project, { "quorate:certificates": {} });
  expectExit(await project.up(), 0);
  return project;
}

/** Reissues all of a node's certificates, either already expired or from new CAs. */
export function signCertificates(host: LabHost, how: "expired" | "anew"): Promise<string> {
  return host.run(`bash -s ${how}`, {
    input: fs.readFileSync(path.join(__dirname, "shell/sign-certificates.sh"), "utf8"),
  });
}

/** Gives a node new CAs, as `kubeadm init` would, and restarts the components so that they load them. */
export async function regenerateCas(host: LabHost): Promise<void> {
  await signCertificates(host, "anew");
  await host.run("systemctl stop kubelet; pkill -KILL -x etcd; pkill -KILL kube-; systemctl start kubelet");
}

/** The ids of the members that the first host lists, sorted. */
export async function memberIds({ hosts: [first], etcdctl }: KubeadmLab): Promise<readonly string[]> {
  if (first === undefined) throw new Error("a lab has at least one host");
  return (await etcdctl("member list", first)).replace(/,.*$/gm, "").split("\n").sort();
}

/** How a member loses its data. */
export type Loss =
  /** The process keeps running. */
  | "running"
  /** The process is killed, and the kubelet restarts it with no data. */
  | "restarted"
  /** With the kubelet stopped. */
  | "stopped";

/** Deletes a member's data. */
export async function loseData(host: LabHost, loss: Loss): Promise<void> {
  if (loss === "stopped") await host.run("systemctl stop kubelet");
  const [before = ""] = (await host.run("pgrep -x etcd")).split("\n");
  await host.run(`rm -rf ${dataDirectory}/member`);
  if (loss === "running") return;
  // etcd may exit by itself first, because its files are missing.
  await host.run(`kill -KILL ${before} || [ ! -e /proc/${before} ]`);
  await waitUntil(`${host.name}: etcd has exited`, async () => {
    const { stdout } = await host.ssh("pgrep -x etcd");
    return !stdout.split("\n").includes(before);
  });
}

/** Misspells the command of the etcd manifest. */
export async function breakManifest(host: LabHost): Promise<void> {
  await host.run(`sed -i 's/- etcd$/- etcdddd/' ${manifest}`);
}

/** Saves a snapshot on a host, copies it to this machine, and returns it as a restore source. */
export async function fetchSnapshot(lab: KubeadmLab, host: LabHost, folder: string) {
  await lab.etcdctl("snapshot save /root/kept.db", host);
  const { revision } = JSON.parse(await host.run(`${labTools}/etcdutl snapshot status /root/kept.db -w json`)) as {
    readonly revision: number;
  };
  const file = path.join(folder, "kept.db");
  fs.copyFileSync(path.join(host.diskDirectory, "root/kept.db"), file);
  const sha256 = createHash("sha256").update(fs.readFileSync(file)).digest("hex");
  return { kind: "snapshot", file, sha256, revision } as const;
}
