// Finds the settings that are wrong whether or not their reader has failed with them yet.

import { posix } from "node:path";
import { misleadsProbe } from "../../../causes/pods/probe-elsewhere";
import { kubeletDriver } from "../../../causes/runtime/cgroup-driver";
import { objectAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { hostOfUrl } from "../../../core/url";
import { identityFlags } from "../../../etcd/disagreements";
import { isMembershipChange } from "../../../nodes/files/formats";
import { observedUnit } from "../../../nodes/files/readers";
import { valueIn } from "../../../nodes/observation";
import { moveOf } from "../certificates/names";
import { mainContainer, manifestPod } from "../changes/live-pod";
import { declaredAt, readersAt } from "../files/changes";
import { type FileNode, isWorking, memberOf } from "../files/components";
import type { Difference } from "./difference";
import { names } from "./naming";
import { settingName, valuesOf } from "./stakes";

export function isFatal(change: PropertyChange, { at, part, subject, readers }: Difference): boolean {
  const { etcd, nodes } = at.controlPlane;
  if (namesFormerHost(change, at) || splitsCgroupDrivers(change, at)) return true;
  if (part === "content" && declaredAt(at, subject)?.kind === "shared") {
    const members = Object.values(etcd?.members ?? {}).flatMap(({ peerUrl, clientUrl }) =>
      [peerUrl, clientUrl].map(hostOfUrl),
    );
    const isOfNode = [...members, ...Object.keys(nodes), "localhost"].some(
      (host) => host && names(host, { ...change, observed: undefined }),
    );
    return isOfNode || String(change.observed ?? "") === "";
  }
  if (isMembershipChange(change) || (part === "manifest" && failsOwnProbe(change, at, subject))) return true;
  const member = memberOf(at) ?? "etcd";
  if (!readers.includes(member)) return false;
  const name = settingName(change).replace(/^(service-environment-)?etcd-/, "");
  const isOfData = /(data|wal)-dir$/.test(name) || (/-volume/.test(name) && change.desired !== undefined);
  return isOfData || (identityFlags.some((flag) => flag === name) && !isWorking(at, member));
}

/** The kubelet ends a container whose liveness probe keeps failing, although it may work until then. HTTP probes are anonymous. */
function failsOwnProbe(change: PropertyChange, { node }: FileNode, pod: string): boolean {
  const live = manifestPod(node, pod) ?? {};
  if (misleadsProbe(pod, live, change.flag)) return true;
  if (change.flag !== "--anonymous-auth" || valuesOf(change)[0] !== "false") return false;
  const request = objectAt(mainContainer(live, pod), "livenessProbe", "httpGet");
  return request.path !== undefined && request.httpHeaders === undefined;
}

/** The running pods keep working when the kubelet and containerd use different drivers, but no new pod does. */
function splitsCgroupDrivers(change: PropertyChange, at: FileNode): boolean {
  if (!/(systemd-cgroup|cgroup-driver)$/.test(settingName(change))) return false;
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
    settingName(change).endsWith("cgroup-driver") &&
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
