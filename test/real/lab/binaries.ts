// Builds the lab's programs from Go modules and caches them outside the work tree. A cache entry's name is a hash of its inputs,
// so it never needs to be invalidated.

import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import type { EtcdVersion } from "./etcd-lab";
import { type LabSkipped, lastLine, skipped } from "./requirements";
import { runProcess } from "./run-process";

const buildDirectory = join(__dirname, "build");

/** A directory under `build/`: one Go module, built into one cache entry. */
export type Component =
  | "kubernetes-1.37"
  | "containerd-2"
  | "etcd-3.3"
  | "etcd-3.5"
  | "etcd-3.6"
  | "etcd-3.7"
  | "crictl"
  | "crictl-1.37"
  | "pulumi"
  | "pause"
  | "coredns"
  | "workload";

/** The location of a cache entry. */
export interface Built {
  readonly kind: "built";
  readonly directory: string;
}

/** Returns a component's programs, and builds them if they are not cached (minutes for kubernetes, seconds for etcd). */
export async function buildComponent(component: Component): Promise<Built | LabSkipped> {
  const directory = await directoryOf(component);
  if (directory === undefined) return skipped("no Go compiler on PATH");
  return builtBy(directory, ["build.sh", component, directory]);
}

/** Checks whether `buildComponent` would return without building. */
export async function isCached(component: Component): Promise<boolean> {
  const directory = await directoryOf(component);
  return directory !== undefined && existsSync(directory);
}

/** Returns a component's cache entry, which depends on the Go version. Undefined if there is no Go compiler. */
async function directoryOf(component: Component): Promise<string | undefined> {
  const goVersion = await runProcess("go", ["env", "GOVERSION"]);
  if (goVersion.exitCode !== 0) return undefined;
  const inputs = ["build.sh", ...["go.mod", "go.sum", "main.go"].map((name) => join(component, name))];
  return cacheEntry(component, [goVersion.stdout, ...inputs.map(inputText)]);
}

/** A containerd root directory holding the images of a kubeadm control plane, and those in the directory `archives`. */
export async function buildImages(
  kubernetes: Built,
  etcd: Built,
  pause: Built,
  archives?: Built,
): Promise<Built | LabSkipped> {
  const more = archives === undefined ? [] : [archives.directory];
  const parts = [kubernetes, etcd, pause].map((part) => part.directory);
  const directory = cacheEntry("images", [
    ...["images.sh", "image-archive.sh"].map(inputText),
    ...[...parts, ...more].map((part) => basename(part)),
  ]);
  return builtBy(directory, ["images.sh", ...parts, directory, ...more]);
}

/** Archives of the images that the lifelike lab adds. */
export function buildLifelikeArchives(
  kubernetes: Built,
  kubeProxy: Built,
  coredns: Built,
  workload: Built,
): Promise<Built | LabSkipped> {
  const parts = [kubernetes, kubeProxy, coredns, workload].map((part) => part.directory);
  const scripts = ["lifelike-images.sh", "image-archive.sh"].map(inputText);
  const directory = cacheEntry("lifelike", [...scripts, ...parts.map((part) => basename(part))]);
  return builtBy(directory, ["lifelike-images.sh", ...parts, directory]);
}

/** kube-proxy from conda-forge. The program is bin/kube-proxy. */
export function installKubeProxy(version: string): Promise<Built | LabSkipped> {
  return installPackage("kube-proxy", `kubernetes-node=${version}`);
}

/** An archive, image.tar, of the image registry.local/nginx:1 with this machine's nginx. */
export function buildNginxImage(): Promise<Built | LabSkipped> {
  const directory = cacheEntry("nginx", ["nginx-image.sh", "image-archive.sh"].map(inputText));
  return builtBy(directory, ["nginx-image.sh", directory]);
}

/** kubeadm of a newer Kubernetes release from conda-forge, and archives of its control-plane images with etcd 3.6. */
export async function buildUpgrade(version: string): Promise<Built | LabSkipped> {
  const etcd = await buildComponent("etcd-3.6");
  if (etcd.kind === "skipped") return etcd;
  const scripts = ["upgrade.sh", "image-archive.sh"].map(inputText);
  const directory = cacheEntry("upgrade", [version, basename(etcd.directory), ...scripts]);
  return installedBy(directory, ["upgrade.sh", version, etcd.directory, directory]);
}

/** The programs of a Kubernetes release from conda-forge. */
export function installKubernetes(version: string): Promise<Built | LabSkipped> {
  const directory = cacheEntry("kubernetes", [version, inputText("conda-kubernetes.sh")]);
  return installedBy(directory, ["conda-kubernetes.sh", version, directory]);
}

/** An openssl release from conda-forge. The program is bin/openssl. */
export function installOpenssl(version: string): Promise<Built | LabSkipped> {
  return installPackage("openssl", `openssl=${version}`);
}

/** The conda-forge package of each tool, as NAME=VERSION. */
export const backupTools = { seaweedfs: "seaweedfs=4.18", minio: "minio-server=2025.01.20.14.49.07", age: "age=1.3.1" };

/** An S3 server or age from conda-forge. The programs are bin/weed, bin/minio, bin/age and bin/age-keygen. */
export function installBackupTool(name: keyof typeof backupTools): Promise<Built | LabSkipped> {
  return installPackage(name, backupTools[name]);
}

function installPackage(name: string, spec: string): Promise<Built | LabSkipped> {
  const directory = cacheEntry(name, [spec, inputText("conda-package.sh")]);
  return installedBy(directory, ["conda-package.sh", spec, directory]);
}

/** The programs of a Rust crate, in bin/. */
export function buildCrate(name: string, version: string, ...flags: readonly string[]): Promise<Built | LabSkipped> {
  const directory = cacheEntry(name, [version, ...flags, inputText("crate.sh")]);
  return installedBy(directory, ["crate.sh", directory, `${name}@${version}`, ...flags], "cargo");
}

/** The files of Debian packages, to copy over a host's /usr. */
export function unpackDebian(...packages: readonly string[]): Promise<Built | LabSkipped> {
  const directory = cacheEntry("debian", [...packages, inputText("debian-files.sh")]);
  return installedBy(directory, ["debian-files.sh", directory, ...packages], "apt-get");
}

async function installedBy(
  directory: string,
  command: readonly [string, ...string[]],
  installer = "micromamba",
): Promise<Built | LabSkipped> {
  const hasInstaller = (await runProcess("sh", ["-c", `command -v ${installer}`])).exitCode === 0;
  return existsSync(directory) || hasInstaller ? builtBy(directory, command) : skipped(`no ${installer} on PATH`);
}

/** Returns the files of an etcd release to copy to a host. `to` is a directory on the host, without a leading slash. */
export async function etcdPrograms(version: EtcdVersion, to: string): Promise<EtcdPrograms | LabSkipped> {
  if (version === "3.4") {
    const copies = ["etcd", "etcdctl"].map((name) => ({ from: `/usr/bin/${name}`, to: join(to, name) }));
    return { kind: "built", copies };
  }
  const built = await buildComponent(`etcd-${version}`);
  return built.kind === "skipped" ? built : { kind: "built", copies: [{ from: built.directory, to }] };
}

/** Files and directories on this machine, and their destinations on a host's disk. */
export interface EtcdPrograms {
  readonly kind: "built";
  readonly copies: readonly { readonly from: string; readonly to: string }[];
}

function inputText(name: string): string {
  const path = join(buildDirectory, name);
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

/** Returns the path of the cache entry that is made from these inputs. */
export function cacheEntry(name: string, inputs: readonly string[]): string {
  const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache");
  const key = createHash("sha256").update(JSON.stringify(inputs)).digest("hex").slice(0, 12);
  return join(cache, "quorate", "lab", `${name}-${key}`);
}

async function builtBy(
  directory: string,
  [script, ...args]: readonly [string, ...string[]],
): Promise<Built | LabSkipped> {
  if (existsSync(directory)) return { kind: "built", directory };
  const build = await runProcess("bash", [join(buildDirectory, script), ...args]);
  if (build.exitCode === 0) return { kind: "built", directory };
  // An unavailable registry or an old compiler is a problem of this machine, so skip. A compile error is our bug, so fail.
  if (
    /disabled by GOPROXY|requires go >= |\b(403|404|410|50[0-9]) |dial tcp|no such host|connection refused|i\/o timeout|x509:|Download error/.test(
      build.stderr,
    )
  ) {
    return skipped(`${basename(directory)} cannot be built here: ${lastLine(build.stderr)}`);
  }
  throw new Error(`${script} ${args.join(" ")} failed: ${build.stderr.slice(-2000)}`);
}
