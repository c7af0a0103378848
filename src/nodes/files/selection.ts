// Decides which of the files that a search finds may be declared, and says why not. A file that a program rewrites would drift on a
// healthy node.

import { type JsonObject, objectsAt, textAt } from "../../core/json";
import { cniDirectory, settingsIn } from "./known-readers";
import type { LeftOutFile, ObservedFile } from "./observation";

export type Exclusion = Omit<LeftOutFile, "path">;

export function writtenBy(writer: string): Exclusion {
  return { reason: `it is written by ${writer}`, writtenBy: writer };
}

/** By the word that templates/nodes/parts/file-references.hbs and the search print. */
export const exclusions = {
  runtime: writtenBy("a program at each boot, because /run is cleared"),
  bundle: writtenBy("the system's tool for CA certificates"),
  system: { reason: "it belongs to the operating system, or is a setting of the whole host" },
  log: { reason: "it is a log" },
  bosh: writtenBy("the BOSH agent"),
  own: { reason: "it is a manifest, a log, a CNI file, etcd's data or an archived file, which are handled separately" },
  large: { reason: "it is too large, or cannot be read" },
  program: { reason: "it is a program that is not the unit's main one" },
  writable: { reason: "its pod can write to it, and is not known to only read it" },
  proxy: writtenBy("kubespray, for its load balancer pod"),
} as const satisfies Readonly<Record<string, Exclusion>>;

const undeclarable: readonly (readonly [RegExp, Exclusion])[] = [
  [/^\/(var\/)?run\//, exclusions.runtime],
  [/^\/var\/lib\/kubelet\/(pki|pods|plugins|device-plugins)\//, writtenBy("the kubelet")],
  [/\/kubelet-(client|server)-(current|[\d-]+)\.pem$/, writtenBy("the kubelet")],
  [/^\/var\/lib\/(containerd|containers|docker)\//, writtenBy("the container runtime")],
  [/^\/var\/lib\/cloud\//, writtenBy("cloud-init")],
  [/^\/var\/(tmp|cache|lock)\/|[._](state|pid|lock|db|checkpoint)$/, { reason: "it is a program's state" }],
  [/\/bootstrap-kubelet\.conf$/, { reason: "it is needed only until the node has joined" }],
  [/^\/var\/vcap\//, exclusions.bosh],
  [/\/\d\d-quorate-[^/]*$/, writtenBy("Quorate, to keep etcd from starting")],
  [/\/systemd\/system\/service\.d\//, exclusions.system],
  [
    /^\/etc\/(environment|fstab|profile|nsswitch\.conf|sysctl\.conf|(sysctl|modules-load|modprobe|profile)\.d\/.*)$/,
    exclusions.system,
  ],
  [
    /\.d\/[^/]*(~|\.(bak|old|orig|rpm(new|save)|dpkg-\w+))$/,
    { reason: "it is a copy that an editor or a package manager has left" },
  ],
];

export function exclusionOf(path: string): Exclusion | undefined {
  return undeclarable.find(([pattern]) => pattern.test(path))?.[1];
}

export function isDeclarable(path: string): boolean {
  return exclusionOf(path) === undefined;
}

/** Returns the writer of each path that a unit, a script or a daemon writes, as far as `files` show it. */
export function rewrittenPaths(files: readonly ObservedFile[]): ReadonlyMap<string, string> {
  const output =
    /(?:>|\btee(?: -a)?|=(?:file|append|truncate):|PIDFile=|-(?:lock|log|state)-file[= ]) *["']?(\/[\w./+@-]+)/g;
  const outputs = files.flatMap((file) =>
    [...settingsIn(file).matchAll(output)].map(([, path = ""]) => [path, `a command in ${file.path}`] as const),
  );
  const networks = files.filter(({ path }) => path.startsWith(`${cniDirectory}/`));
  // A mirror that runs in the cluster, such as Spegel, writes its own node port into the registry settings.
  const mirrors = files.filter(({ path, text = "" }) => path.endsWith("/hosts.toml") && /:3[0-2]\d{3}\b/.test(text));
  return new Map([
    ...outputs,
    ...(networks.every(isStaticNetwork) ? [] : networks).map(({ path }) => [path, "a network daemon"] as const),
    ...mirrors.map(({ path }) => [path, "a registry mirror in the cluster"] as const),
  ]);
}

/** The CNI project's own plugins, which come without a daemon. */
const staticPlugins = ["bridge", "ptp", "macvlan", "ipvlan", "loopback", "portmap", "firewall", "tuning", "bandwidth"];

/** Checks for a CNI configuration that no daemon writes. A few daemons use only the static plugins, and are known by the file's name. */
function isStaticNetwork({ path, text = "" }: ObservedFile): boolean {
  try {
    const network: JsonObject = JSON.parse(text);
    const plugins = "plugins" in network ? objectsAt(network, "plugins") : [network];
    const hasDaemon = /kindnet|kube-?router|kilo|containerd-net|gke/.test(path);
    return !hasDaemon && plugins.every((plugin) => staticPlugins.includes(textAt(plugin, "type") ?? ""));
  } catch {
    return false;
  }
}

/** Returns the hosts of the URLs and of the `host:port` pairs in a text, in lower case. */
export function hostNamesIn(text: string): readonly string[] {
  return text.toLowerCase().match(/(?<=:\/\/)[\w.-]+|(?<![\w.-])[\w.-]+(?=:\d)/g) ?? [];
}
