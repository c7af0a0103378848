// A project with a backup policy, whose real etcd member serves a real API server and controller manager.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { runInProcess } from "../../cli/in-process";
import type { Kubectl } from "../../undelete/shop";
import { installKubernetes } from "../lab/binaries";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { expectExit } from "../lab/project";
import { outputOf } from "../lab/run-process";
import { type LoopbackKubernetes, startKubernetes } from "./loopback-kubernetes";
import { SingleMemberSite } from "./single-member-site";
import { useEtcd } from "./use-etcd";

/** Opens the site for the tests of the current suite. */
export function useUndeleteSite() {
  const binaries = useEtcd("3.5");
  let site: SingleMemberSite;
  let kubernetes: LoopbackKubernetes;
  let programs: string;
  let folder: string;
  let snapshots = 0;
  before(async function () {
    this.timeout(openTimeoutMs);
    programs = labOrSkip(this, await installKubernetes("1.33.4")).directory;
    site = await SingleMemberSite.open(binaries());
    folder = join(site.cluster.folder, "kubernetes");
    mkdirSync(folder);
    kubernetes = await startKubernetes(programs, site.cluster.member("cp-0").clientUrl, folder);
    // Quorate finds the encryption keys through the manifest.
    const path = join(folder, "encryption.yaml");
    const command = ["kube-apiserver", `--encryption-provider-config=${path}`];
    const volumeMounts = [{ name: "keys", mountPath: path }];
    const containers = [{ name: "kube-apiserver", image: "kube-apiserver:v1.33.4", command, volumeMounts }];
    const metadata = { name: "kube-apiserver", namespace: "kube-system" };
    const spec = { containers, volumes: [{ name: "keys", hostPath: { path } }] };
    const manifest = stringify({ apiVersion: "v1", kind: "Pod", metadata, spec });
    writeFileSync(join(site.manifestDirectory, "kube-apiserver.yaml"), manifest);
  });
  after(async () => {
    await kubernetes?.close();
    await site?.close();
  });
  const kubectl: Kubectl = (command, input) => kubernetes.kubectl(command, input);
  const etcdctl = (...args: readonly string[]) => outputOf(site.etcdctl[0] ?? "", [...site.etcdctl.slice(1), ...args]);
  const saveSnapshot = async (): Promise<string> => {
    snapshots += 1;
    const file = join(site.cluster.folder, `${snapshots}.db`);
    await etcdctl("snapshot", "save", file);
    return file;
  };
  /** Runs the command in a directory without a project. */
  const withKubeconfig = async (exitCode: number, args: readonly string[], kubeconfig = kubernetes.kubeconfig) => {
    const env = { PATH: `${programs}:${process.env.PATH}` };
    const all = ["undelete", "--kubeconfig", kubeconfig, "--yes", ...args];
    return expectExit(await runInProcess(folder, env, all), exitCode);
  };
  return {
    site: () => site,
    folder: () => folder,
    programs: () => programs,
    kubernetes: () => kubernetes,
    kubectl,
    saveSnapshot,
    withKubeconfig,
    field: (object: string, path: string) => kubectl(`get ${object} -o jsonpath='{${path}}'`),
    compact: async () => {
      const [{ Status }] = JSON.parse(await etcdctl("endpoint", "status", "-w", "json"));
      await etcdctl("compact", "--physical", String(Status.header.revision));
    },
    /** Runs the command on a snapshot that is taken now. */
    fromSnapshot: async (exitCode: number, ...args: readonly string[]) =>
      withKubeconfig(exitCode, ["--snapshot", await saveSnapshot(), "--encryption-config", "encryption.yaml", ...args]),
    inProject: async (exitCode: number, ...args: readonly string[]) => {
      const access = ["--stack", "site", "--identity", site.keyFile, "--node-kubeconfig", kubernetes.kubeconfig];
      return expectExit(await site.project.run("undelete", ...access, "--yes", ...args), exitCode);
    },
  };
}
