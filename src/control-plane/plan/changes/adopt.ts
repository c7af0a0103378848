// Copies live changes (images and flags that were changed on the nodes) into a declaration. Other differences, such as a typo in the
// same manifest, remain drift.

import { isJsonList, type JsonObject, type JsonValue, mapValues, objectAt, objectsAt } from "../../../core/json";
import { imageSetting, type LiveChange } from "../../../nodes/live-change";
import { type NodeObservation, observedNode } from "../../../nodes/observation";
import { containersIn } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";
import { flagValues } from "./flag-rules";
import { containerNamed, manifestPod } from "./live-pod";

/** Returns the declaration with the live images and flags, and with the volumes that those flags may need. */
export function adoptLiveChanges(
  controlPlane: ControlPlaneDeclaration,
  changes: readonly LiveChange[],
  observations: readonly NodeObservation[],
): ControlPlaneDeclaration {
  return mapPods(controlPlane, (declared, node, pod) =>
    changes
      .filter((change) => change.node === node && change.pod === pod)
      .reduce((adopted, change) => adoptChange(adopted, change, observations), declared),
  );
}

export function mapPods(
  controlPlane: ControlPlaneDeclaration,
  change: (declared: JsonObject, node: string, pod: string) => JsonObject,
): ControlPlaneDeclaration {
  const nodes = mapValues(controlPlane.nodes, (declared, node) => ({
    ...declared,
    staticPods: mapValues(declared.staticPods, (pod, name) => change(pod, node, name)),
  }));
  return { ...controlPlane, nodes };
}

export function adoptChange(pod: JsonObject, change: LiveChange, observations: readonly NodeObservation[]): JsonObject {
  const withContainer = (edit: (container: JsonObject) => JsonObject, more: JsonObject = {}): JsonObject => {
    const containers = containersIn(pod).map((container) =>
      container.name === change.container ? edit(container) : container,
    );
    return { ...pod, spec: { ...objectAt(pod, "spec"), containers, ...more } };
  };
  if (change.setting === imageSetting)
    return withContainer((container) => ({ ...container, image: change.live[0] ?? "" }));
  const node = observedNode(observations, change.seenOn);
  const source = (node && manifestPod(node, change.pod)) ?? podMountingFiles(pod, change);
  // Keep every mount that the live Pod adds, because a flag's file (such as an encryption configuration) can name more files and sockets.
  const liveMounts = objectsAt(containerNamed(source, change.container), "volumeMounts");
  const volumes = objectsAt(pod, "spec", "volumes");
  const added = objectsAt(source, "spec", "volumes").filter(
    ({ name }) => !volumes.some((volume) => volume.name === name) && liveMounts.some((mount) => mount.name === name),
  );
  const mounts = liveMounts.filter((mount) => added.some(({ name }) => name === mount.name));
  if (added.length === 0) return withContainer((container) => withFlag(container, change));
  return withContainer(
    (container) => {
      const kept = objectsAt(container, "volumeMounts").filter(
        (old) => !mounts.some((mount) => mount.mountPath === old.mountPath),
      );
      return { ...withFlag(container, change), volumeMounts: [...kept, ...mounts] };
    },
    { volumes: [...volumes, ...added] },
  );
}

/** Checks whether the Pod already has the live value. */
export function hasLiveValue(pod: JsonObject, { container, setting, live }: LiveChange): boolean {
  const own = containerNamed(pod, container) ?? {};
  return String(setting === imageSetting ? own.image : flagValues(own, setting)) === String(live);
}

/** Builds a substitute for a lost manifest. It mounts each file that the flag names, unless the declared Pod already mounts that file. */
function podMountingFiles(declared: JsonObject, { container, setting, live }: LiveChange): JsonObject {
  const mounted = objectsAt(containerNamed(declared, container), "volumeMounts").map(({ mountPath }) => mountPath);
  const isMounted = (path: string): boolean => mounted.some((mount) => `${path}/`.startsWith(`${mount}/`));
  const paths = /-(file|config)$/.test(setting) ? live.filter((path) => path.startsWith("/") && !isMounted(path)) : [];
  const nameOf = (index: number): string => `${setting.slice(2)}-${index}`;
  const volumeMounts = paths.map((mountPath, index) => ({ name: nameOf(index), mountPath, readOnly: true }));
  const volumes = paths.map((path, index) => ({ name: nameOf(index), hostPath: { path, type: "File" } }));
  return { spec: { containers: [{ name: container, volumeMounts }], volumes } };
}

/** Replaces a flag in place, or appends it to the command line. */
function withFlag(container: JsonObject, { setting: flag, live }: LiveChange): JsonObject {
  const isFlag = (arg: JsonValue): boolean => arg === flag || String(arg).startsWith(`${flag}=`);
  const argsAt = (key: string): readonly JsonValue[] => (isJsonList(container[key]) ? container[key] : []);
  const keys = ["args", "command"];
  const key = keys.find((name) => argsAt(name).some(isFlag)) ?? keys.find((name) => argsAt(name).length > 0) ?? "args";
  const args = argsAt(key);
  const others = args.filter((arg, index) => !isFlag(arg) && args[index - 1] !== flag);
  const index = args.some(isFlag) ? args.findIndex(isFlag) : others.length;
  const flags = live.map((value) => `${flag}=${value}`);
  return { ...container, [key]: [...others.slice(0, index), ...flags, ...others.slice(index)] };
}
