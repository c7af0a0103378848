// Finds the settings that are wrong whether or not their reader has failed with them yet.

import { posix } from "node:path";
import { misleadsProbe } from "../../../causes/pods/probe-elsewhere";
import { kubeletDriver } from "../../../causes/runtime/cgroup-driver";
import { editDistance } from "../../../core/edit-distance";
import { type JsonObject, objectAt, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { hostOfUrl } from "../../../core/url";
import { identityFlags } from "../../../etcd/disagreements";
import { podSettings } from "../../../etcd/pod-launch";
import { isMembershipChange } from "../../../nodes/files/formats";
import { observedUnit } from "../../../nodes/files/readers";
import { containersOf, valueIn } from "../../../nodes/observation";
import { typoEditsMax } from "../../../nodes/plan/pod-diff";
import { containerFlag, controlPlaneComponents } from "../../../nodes/pod";
import { moveOf } from "../certificates/names";
import { mainContainer, manifestPod } from "../changes/live-pod";
import { declaredAt, readersAt } from "../files/changes";
import { type FileNode, isWorking, memberOf } from "../files/components";
import type { Difference } from "./difference";
import { keysOf, settingName, valuesOf } from "./setting";

export function isFatal(change: PropertyChange, { at, part, subject, readers }: Difference): boolean {
  const { etcd, nodes } = at.controlPlane;
  if (namesFormerHost(change, at) || splitsCgroupDrivers(change, at) || hidesManifests(change, at)) return true;
  if (part === "content" && declaredAt(at, subject)?.kind === "shared") {
    const members = Object.values(etcd?.members ?? {}).flatMap(({ peerUrl, clientUrl }) =>
      [peerUrl, clientUrl].map(hostOfUrl),
    );
    const isOfNode = [...members, ...Object.keys(nodes), "localhost"].includes(keysOf(change).at(-1));
    return isOfNode || String(change.observed ?? "") === "";
  }
  if (part === "content" && isSavedOnWindows(change)) return true;
  if (isMembershipChange(change) || (part === "manifest" && failsOwnProbe(change, at, subject))) return true;
  if (part === "manifest" && (mistypesProgram(change, at, subject) || renamesPod(change, at, subject))) return true;
  const member = memberOf(at) ?? "etcd";
  if (!readers.includes(member)) return false;
  const name = settingName(change).replace(/^--/, "");
  if (part === "manifest" && remountsData(change, at, subject)) return false;
  const isOfData = /^(data|wal)-dir$/.test(name) || (/\.volume/.test(name) && change.desired !== undefined);
  return isOfData || (identityFlags.some((flag) => flag === name) && !isWorking(at, member));
}

/** kubeadm mounts the data at the host's own path. etcd has the same files wherever its container sees them. */
function remountsData({ flag, path, desired }: PropertyChange, { node, declared }: FileNode, pod: string): boolean {
  const [live = {}, wanted = {}] = [manifestPod(node, pod), declared.staticPods[pod]];
  const isOfMount = path.endsWith(".mountPath") && desired === containerFlag(wanted, "--data-dir");
  const directory = podSettings(live).effective.dataDirectory;
  const isSame = directory !== undefined && directory === podSettings(wanted).effective.dataDirectory;
  return (flag === "--data-dir" || isOfMount) && isSame;
}

/** The images of the control plane have one server each, so "etcdddd" is wrong even if a stopped kubelet has not tried it. */
function mistypesProgram(
  { path, observed, desired }: PropertyChange,
  { node, declared }: FileNode,
  pod: string,
): boolean {
  if (!path.endsWith(".command[0]") || desired !== pod || !["etcd", ...controlPlaneComponents].includes(pod))
    return false;
  const imageOf = (own: JsonObject = {}) => mainContainer(own, pod)?.image;
  const isSameImage = imageOf(manifestPod(node, pod)) === imageOf(declared.staticPods[pod]);
  const hasRun = containersOf(node, pod)?.some(
    ({ state, command }) => state === "running" && command?.[0] === observed,
  );
  return isSameImage && hasRun !== true && editDistance(String(observed), pod) <= typoEditsMax;
}

/** Under another name, the declared pod never runs. A search and replace has put that name into the image and the command too. */
function renamesPod({ observed, desired }: PropertyChange, { node }: FileNode, pod: string): boolean {
  const name = textAt(manifestPod(node, pod), "metadata", "name") || pod;
  return name !== pod && typeof observed === "string" && observed.replaceAll(name, () => pod) === desired;
}

/** The kubelet ends a container whose liveness probe keeps failing, although it may work until then. HTTP probes are anonymous. */
function failsOwnProbe(change: PropertyChange, { node }: FileNode, pod: string): boolean {
  const live = manifestPod(node, pod) ?? {};
  if (misleadsProbe(pod, live, change.flag)) return true;
  if (change.flag !== "--anonymous-auth" || valuesOf(change)[0] !== "false") return false;
  const request = objectAt(mainContainer(live, pod), "livenessProbe", "httpGet");
  return request.path !== undefined && request.httpHeaders === undefined;
}

/** A script does not run with a byte order mark or CRLF. A format that allows them shows no difference. */
function isSavedOnWindows({ observed, desired }: PropertyChange): boolean {
  return typeof observed === "string" && observed.replace(/^\uFEFF|\r$/g, "") === desired;
}

/** A kubelet that reads another directory runs none of the declared pods. */
function hidesManifests(change: PropertyChange, { controlPlane }: FileNode): boolean {
  const [live, declared] = valuesOf(change).map((path) => posix.resolve("/", path));
  const isPodPath = ["staticPodPath", "--pod-manifest-path"].includes(settingName(change));
  return isPodPath && live !== declared && declared === posix.resolve(controlPlane.manifestDirectory);
}

/** The running pods keep working when the kubelet and containerd use different drivers, but no new pod does. */
function splitsCgroupDrivers(change: PropertyChange, at: FileNode): boolean {
  if (!/(systemd_?cgroup|cgroup-?driver)$/i.test(settingName(change))) return false;
  const settingsOf = (reader: string): string =>
    (valueIn(at.node.files)?.files ?? [])
      .filter(({ path }) => readersAt(at, path).includes(reader))
      .map(({ text = "" }) => text)
      .join("\n");
  const [kubelet, containerd] = ["kubelet", "containerd"].map((unit) => observedUnit(at.node, unit)?.version);
  const own = kubeletDriver(settingsOf("kubelet"), `v${kubelet}`, containerd);
  const config = settingsOf("containerd");
  const runtime = /^\s*default_runtime_name *= *["']([\w.-]+)/m.exec(config)?.[1] ?? "runc";
  const isOfOtherRuntime = (text: string): boolean =>
    /^[^\n]*runtimes[.[]/.test(text) &&
    !text
      .split("\n", 1)[0]
      ?.split(/[.[\]"']+/)
      .includes(runtime);
  // Outside the declaration, an imported file may give containerd the kubelet's new driver.
  const imports = /^\s*imports *= *\[([^\]]*)/m.exec(config)?.[1]?.match(/[^\s"',]+/g) ?? [];
  const mayFollow =
    /driver$/i.test(settingName(change)) &&
    imports.some((path) => declaredAt(at, posix.resolve("/etc/containerd", path)) === undefined);
  if (own === undefined || mayFollow || isOfOtherRuntime(change.path)) return false;
  const values = config
    .split(/^\s*\[/m)
    .flatMap((table) =>
      isOfOtherRuntime(table) ? [] : (/^\s*SystemdCgroup *= *(true|false)/im.exec(table)?.[1] ?? []),
    );
  return values.length > 0 && values.every((on) => (on === "true") !== (own === "systemd"));
}

/** Checks for the former address of a node that has moved, or the address of a retired member. */
function namesFormerHost(change: PropertyChange, { controlPlane }: FileNode): boolean {
  const former = [
    ...Object.keys(controlPlane.nodes).map((name) => moveOf(controlPlane, name)?.from),
    ...Object.values(controlPlane.etcd?.retired ?? {}).map(({ peerUrl }) => hostOfUrl(peerUrl)),
  ];
  const [live, declared] = valuesOf(change).map((value) => value.split(/[^\w.-]+/));
  return former.some((host) => host !== undefined && live?.includes(host) && !declared?.includes(host));
}
