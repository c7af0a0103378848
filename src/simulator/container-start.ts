// Determines what happens when the kubelet starts a container, based on the Pod and the node's contents.
// Modelled: images, executables, hostPath volumes, and the files named in the flags of kubeadm's four components.
// Not modelled: resources, probes of other kinds, unknown flags.

import { isDeepStrictEqual } from "node:util";
import { isJsonList, isJsonObject, type JsonObject, type JsonValue, objectsAt } from "../core/json";
import { hostOfUrl } from "../core/url";
import { containersIn, mountsIn, podName } from "../nodes/pod";
import { findFileError } from "../nodes/world/file-readers";
import { hasFilledFile, hasPath, isDirectory, withDirectory, withEmptyFile } from "./paths";
import type { SimulatedNode } from "./world";

type Paths = SimulatedNode["files"];

type ContainerFate =
  | { readonly kind: "runs" }
  /** The runtime cannot start the process. */
  | { readonly kind: "start-error"; readonly message: string }
  /** The process exits one second after it starts. */
  | { readonly kind: "exits"; readonly message: string }
  /** The kubelet cannot create the container and keeps retrying. */
  | { readonly kind: "stuck"; readonly reason: string; readonly message: string };

/** A container as declared in a Pod or as reported by the runtime. */
type Commanded = Readonly<{ command?: JsonValue; args?: JsonValue }>;

export function commandOf({ command, args }: Commanded): readonly string[] {
  const wordsOf = (list: JsonValue | undefined): readonly string[] => (isJsonList(list) ? list.map(String) : []);
  return wordsOf(command).concat(wordsOf(args));
}

/** Returns the file name of the container's program, or an empty string if it uses the image's entrypoint. */
export function programOf(container: Commanded): string {
  return commandOf(container)[0]?.split("/").at(-1) ?? "";
}

/**
 * Checks whether a program is running on this node. The controller manager and the scheduler need an API server on their own node,
 * because kubeadm points them to the local one.
 */
export function runsProgram({ containers }: SimulatedNode, program: string): boolean {
  return containers.some((container) => container.state === "running" && programOf(container) === program);
}

/** Returns the value of a `--flag=value` argument, or undefined if the flag is not set. */
export function flagOf(container: JsonObject, flag: string): string | undefined {
  const argument = commandOf(container).find((candidate) => candidate.startsWith(`${flag}=`));
  return argument?.slice(flag.length + 1);
}

/** Returns the host paths that a container mounts, sorted. */
export function hostPathsOf(pod: JsonObject, container: JsonObject): readonly string[] {
  return mountsOf(pod, container)
    .map((mount) => mount.hostPath)
    .sort();
}

/** Mounts a Pod's volumes. Returns the node's paths, including any that the mount created, and the error if it failed. */
export function mountVolumes(paths: Paths, pod: JsonObject): { readonly paths: Paths; readonly problem?: string } {
  let next = paths;
  for (const { path, type } of hostPathVolumes(pod)) {
    if (type === "DirectoryOrCreate") next = withDirectory(next, path);
    if (type === "FileOrCreate") next = withEmptyFile(next, path);
    const isRight =
      type === "" ||
      type.endsWith("OrCreate") ||
      (type === "Directory" ? isDirectory(next, path) : hasPath(next, path));
    if (!isRight) return { paths: next, problem: `hostPath type check failed: ${path} is not a ${type.toLowerCase()}` };
  }
  return { paths: next };
}

/** Returns the outcome of starting a container, once its Pod's volumes are mounted. */
export function containerStartOutcome(node: SimulatedNode, pod: JsonObject, container: JsonObject): ContainerFate {
  const images = node.images.filter(({ name }) => name === container.image);
  if (images.length === 0) {
    const message = `Back-off pulling image "${String(container.image)}": no registry can be reached`;
    return { kind: "stuck", reason: "ImagePullBackOff", message };
  }
  const failure = images.find((image) => isDeepStrictEqual(image.failure?.command, commandOf(container)))?.failure;
  if (failure !== undefined) return { kind: "exits", message: failure.message };
  const [command] = commandOf(container);
  if (command === undefined) return { kind: "runs" };
  const isPath = command.includes("/");
  const isFound = images
    .flatMap(({ executables }) => executables)
    .some((path) => path === command || (!isPath && path.endsWith(`/${command}`)));
  if (!isFound) {
    const why = isPath ? `stat ${command}: no such file or directory` : "executable file not found in $PATH";
    return { kind: "start-error", message: `${startErrorPrefix}exec: ${JSON.stringify(command)}: ${why}: unknown` };
  }
  const message =
    missingFile(node, pod, container) ?? findFileError(node, podName(pod)) ?? lostAddress(node, container);
  return message === undefined ? { kind: "runs" } : { kind: "exits", message };
}

// The error prefix from containerd and runc, as recorded in a real incident and in the lab.
const startErrorPrefix =
  "failed to create containerd task: failed to create shim task: OCI runtime create failed: " +
  "runc create failed: unable to start container process: ";

interface NeededFile {
  readonly flag: string;
  /** Go's error message: `stat` if the program checks for the file first, `open` if it reads it directly. */
  readonly error: (path: string) => string;
}

const opened = (path: string) => `open ${path}: no such file or directory`;
const kubeconfig: NeededFile = {
  flag: "--kubeconfig",
  error: (path) => `"command failed" err="stat ${path}: no such file or directory"`,
};
const clientCa: NeededFile = {
  flag: "--client-ca-file",
  error: (path) => `"command failed" err="unable to load client CA provider: ${opened(path)}"`,
};
const plain = (flag: string): NeededFile => ({ flag, error: (path) => `"command failed" err="${opened(path)}"` });

// Listed in the order in which each program reads them. The program exits at the first missing file.
const neededFiles: Readonly<Record<string, readonly NeededFile[]>> = {
  "kube-scheduler": [kubeconfig, plain("--authentication-kubeconfig"), plain("--authorization-kubeconfig")],
  "kube-controller-manager": [
    kubeconfig,
    clientCa,
    ...["--requestheader-client-ca-file", "--root-ca-file", "--service-account-private-key-file"].map(plain),
    ...["--cluster-signing-cert-file", "--cluster-signing-key-file"].map(plain),
  ],
  "kube-apiserver": [
    ...["--service-account-key-file", "--service-account-signing-key-file", "--tls-cert-file"].map(plain),
    plain("--encryption-provider-config"),
    clientCa,
    ...["--tls-private-key-file", "--etcd-cafile", "--etcd-certfile", "--etcd-keyfile"].map(plain),
    ...["--requestheader-client-ca-file", "--proxy-client-cert-file", "--proxy-client-key-file"].map(plain),
  ],
  etcd: ["--cert-file", "--key-file", "--trusted-ca-file", "--peer-cert-file", "--peer-key-file"].map(plain),
};

/** Returns the host paths that a Pod needs: the files named by its containers' flags, and its mounts. */
export function pathsNeededBy(pod: JsonObject): Paths {
  const named = containersIn(pod).flatMap((container) =>
    (neededFiles[programOf(container)] ?? []).flatMap(({ flag }) => {
      const path = flagOf(container, flag);
      return (path === undefined ? undefined : hostPathFor(pod, container, path)) ?? [];
    }),
  );
  const mounted = hostPathVolumes(pod).filter(({ type }) => !type.endsWith("OrCreate"));
  const paths = [...named.map((path) => ({ path, type: "File" })), ...mounted];
  return Object.fromEntries(
    paths.map(({ path, type }) => [path, type === "File" ? { kind: "file", isEmpty: false } : { kind: "directory" }]),
  );
}

function missingFile(node: SimulatedNode, pod: JsonObject, container: JsonObject): string | undefined {
  for (const { flag, error } of neededFiles[programOf(container)] ?? []) {
    const path = flagOf(container, flag);
    if (path === undefined) continue;
    const hostPath = hostPathFor(pod, container, path);
    if (hostPath === undefined || !hasPath(node.files, hostPath)) return error(path);
    if (hasFilledFile(node.files, hostPath)) continue;
    return flag.endsWith("kubeconfig")
      ? '"command failed" err="invalid configuration: no configuration has been provided"'
      : `"command failed" err="${path} contains no certificate or key"`;
  }
  return undefined;
}

/**
 * Returns etcd's error if it is configured to listen on an address that the machine no longer has.
 * Source: etcd server/etcdmain/etcd.go, startEtcdOrProxyV2.
 */
function lostAddress({ formerAddresses = [] }: SimulatedNode, container: JsonObject): string | undefined {
  if (programOf(container) !== "etcd") return undefined;
  const urls = ["--listen-peer-urls", "--listen-client-urls"].flatMap((flag) =>
    (flagOf(container, flag) ?? "").split(","),
  );
  const lost = urls.find((url) => formerAddresses.includes(hostOfUrl(url) ?? ""));
  if (lost === undefined) return undefined;
  const place = lost.replace(/^https?:\/\//, "");
  return `{"level":"fatal","msg":"discovery failed","error":"listen tcp ${place}: bind: cannot assign requested address"}`;
}

/** Returns the host directory in which an etcd container stores its data. Undefined if no volume contains it. */
export function hostDataDirectory(pod: JsonObject, container: JsonObject): string | undefined {
  return hostPathFor(pod, container, flagOf(container, "--data-dir") ?? "");
}

/** Maps a container path to its host path. Returns undefined if no volume contains it. */
function hostPathFor(pod: JsonObject, container: JsonObject, path: string): string | undefined {
  const mount = mountsOf(pod, container)
    .filter(({ mountPath }) => path === mountPath || path.startsWith(`${mountPath}/`))
    .sort((a, b) => b.mountPath.length - a.mountPath.length)[0];
  return mount === undefined ? undefined : mount.hostPath + path.slice(mount.mountPath.length);
}

function mountsOf(pod: JsonObject, container: JsonObject) {
  return mountsIn(pod, container).flatMap(({ mountPath, hostPath }) => (hostPath ? [{ mountPath, hostPath }] : []));
}

function hostPathVolumes(pod: JsonObject) {
  return objectsAt(pod, "spec", "volumes").flatMap(({ name, hostPath }) =>
    isJsonObject(hostPath)
      ? [{ name: String(name), path: String(hostPath.path), type: String(hostPath.type ?? "") }]
      : [],
  );
}
