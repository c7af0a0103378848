// Lists the files that the declared pods and settings name as input, and that have no entry of their own. Only their existence is checked.
// A path counts only if its flag or key shows that the program reads it: a healthy node lacks many other paths that its settings name.

import { keyPathOf } from "../../certificates/key-paths";
import { type JsonObject, objectsAt, textAt } from "../../core/json";
import { manifestFileName, type NodeDeclaration } from "../declaration";
import { commandLineOf, containersIn, hostPathOf } from "../pod";
import type { FileDeclaration } from "./declaration";
import { settingsIn } from "./known-readers";
import { withoutUnitSuffix } from "./readers";
import { mayBeState, namedPaths, usablePaths } from "./references";

export interface InputFile {
  readonly path: string;
  /** The manifest or the declared file that names it. */
  readonly namedBy: string;
  readonly readers: readonly string[];
}

const inputFlag = /^(-f|--?[\w-]*(file|config|-conf|certificate|certificate-authority|-key))$/i;
/** The program creates these files, needs them only once, or is not the one that reads them. */
const otherName = /(^|[-_])(log|pid|lock|state|output|bootstrap|etcdctl)/i;
/** In lower case, and without dashes and underscores. */
const inputKey =
  /(ca|cert|key|token|crl)file$|certificateauthority$|^(client|ssl)(cert|certificate|certificatekey|key)$|^(cabundle|crt|resolvconf|environmentfile|execstartpre)$/;
/** kubeadm's drop-in names these also on a node whose kubelet is standalone. */
const kubeadmDefaults = ["/etc/kubernetes/kubelet.conf", "/var/lib/kubelet/config.yaml"];

type Declared = Pick<NodeDeclaration, "files" | "staticPods">;

const cache = new WeakMap<Declared, readonly InputFile[]>();

export function undeclaredInputs(declared: Declared): readonly InputFile[] {
  const inputs = cache.get(declared) ?? findInputs(declared);
  cache.set(declared, inputs);
  return inputs;
}

/** Returns the paths that a command line names as files to read. */
export function inputArguments(args: readonly string[]): readonly string[] {
  return namedPaths(args)
    .filter(({ flag, path }) => isInputFlag(flag) && !/[,:$]/.test(path))
    .map(({ path }) => path);
}

function isInputFlag(flag: string): boolean {
  return inputFlag.test(flag) && !otherName.test(flag);
}

function findInputs({ files = {}, staticPods }: Declared): readonly InputFile[] {
  const all = [
    ...Object.entries(staticPods).flatMap(([name, pod]) =>
      inputsOfPod(pod).map((path) => ({ path, namedBy: manifestFileName(name), reader: name })),
    ),
    ...Object.entries(files).flatMap(([namedBy, file]) => {
      const settings = inputsOfFile(file);
      const paths = settings.map(({ path }) => path);
      const ofPods = (file.pods ?? []).flatMap((reader) =>
        onHost(staticPods[reader] ?? {}, paths).map((path) => ({ path, namedBy, reader })),
      );
      const ofServices = (file.services ?? []).flatMap((service) => {
        const own = Object.values(files).filter(({ services }) => services?.includes(service));
        const used = settings.filter((setting) => !isOverridden(setting, own)).map(({ path }) => path);
        return outsideContainer(used, own).map((path) => ({ path, namedBy, reader: withoutUnitSuffix(service) }));
      });
      return [...ofPods, ...ofServices];
    }),
  ];
  const keys = Object.entries(files).flatMap(([path, file]) => (file.kind === "issued" ? keyPathOf(path, file) : []));
  const inputs = new Map<string, InputFile>();
  for (const { path, namedBy, reader } of all) {
    if (path in files || keys.includes(path)) continue;
    const earlier = inputs.get(path) ?? { path, namedBy, readers: [] };
    inputs.set(path, { ...earlier, readers: [...new Set([...earlier.readers, reader])] });
  }
  return [...inputs.values()];
}

function inputsOfPod(pod: JsonObject): readonly string[] {
  const named = containersIn(pod).flatMap((container) => [
    ...inputArguments(commandLineOf(container)),
    ...objectsAt(container, "env")
      .filter((variable) => isInputKey(textAt(variable, "name") ?? ""))
      .flatMap((variable) => textAt(variable, "value") ?? []),
  ]);
  // The kubelet does not start a pod without these.
  const mounted = objectsAt(pod, "spec", "volumes")
    .filter((volume) => textAt(volume, "hostPath", "type") === "File")
    .flatMap((volume) => textAt(volume, "hostPath", "path") ?? []);
  return [...onHost(pod, named), ...usablePaths(mounted)];
}

function onHost(pod: JsonObject, paths: readonly string[]): readonly string[] {
  return usablePaths(paths.flatMap((path) => hostPathOf(pod, path) ?? [])).filter((path) => !mayBeState(pod, path));
}

function plainName(key: string): string {
  return key.toLowerCase().replace(/[-_]/g, "");
}

function isInputKey(key: string): boolean {
  return inputKey.test(plainName(key)) && !otherName.test(key);
}

function textOf(file: FileDeclaration): string {
  return settingsIn({ text: file.kind === "configuration" ? file.content : "" });
}

interface Setting {
  /** A flag, a key or a variable. */
  readonly key: string;
  readonly path: string;
}

function pathSettingsOf(file: FileDeclaration): readonly Setting[] {
  const pattern = /(?<![\w-])([\w-]+)["']?(?:[ \t]*[=:][ \t]*|[ \t]+)["']?(\/[\w./+@-]+)(?=["'\s,;]|$)/g;
  return [...textOf(file).matchAll(pattern)].map(([, key = "", path = ""]) => ({ key, path }));
}

function inputsOfFile(file: FileDeclaration): readonly Setting[] {
  // A script may test for the files that it names.
  if (file.kind !== "configuration" || file.content?.startsWith("#!")) return [];
  const isOfKubernetesPod = file.pods !== undefined && /^apiVersion: .*\.k8s\.io\//m.test(textOf(file));
  return pathSettingsOf(file).filter(({ key, path }) => {
    if (key.startsWith("--")) return isInputFlag(key) && !kubeadmDefaults.includes(path);
    // Admission plugins and the scheduler name their files with these keys.
    return isInputKey(key) || (isOfKubernetesPod && /^(path|kubeconfig(file)?)$/i.test(key));
  });
}

/** Checks whether another of a service's files has another path for the setting, so that this one may be unused. */
function isOverridden({ key, path }: Setting, files: readonly FileDeclaration[]): boolean {
  const nameOf = (other: string): string => plainName(other.replace(/^ETCD_/, ""));
  if (/^(EnvironmentFile|ExecStartPre)$/.test(key)) return false;
  const others = files.map(pathSettingsOf).filter((settings) => !settings.some((other) => other.path === path));
  // With a configuration file, etcd ignores its variables.
  const isIgnored =
    key.startsWith("ETCD_") && files.some((file) => /--config-file|ETCD_CONFIG_FILE/.test(textOf(file)));
  const rivals = others.flat().filter((other) => other.key.startsWith("--") || !key.startsWith("--"));
  return isIgnored || rivals.some((other) => nameOf(other.key) === nameOf(key));
}

/** Maps the paths of a service that runs in a container or has its own mounts to the host. Skips a path without a known mount. */
function outsideContainer(paths: readonly string[], files: readonly FileDeclaration[]): readonly string[] {
  const text = files.map(textOf).join("\n");
  if (!/\b(docker|podman|nerdctl|ctr)\b.* run\b|^(Bind(ReadOnly)?Paths|Root(Directory|Image))=/m.test(text))
    return usablePaths(paths);
  const mounts = [...text.matchAll(/(?<=[\s="'])(\/[\w./-]+):(\/[\w./-]*[\w.-])/g)];
  return usablePaths(
    paths.flatMap((path) => {
      const [, source, target = ""] = mounts.findLast(([, , inside]) => `${path}/`.startsWith(`${inside}/`)) ?? [];
      return source === undefined ? [] : [source + path.slice(target.length)];
    }),
  );
}
