// Takes live changes over into a declaration, and nothing else: a typo in the same manifest stays drift.

import { isJsonList, type JsonObject, type JsonValue, mapValues, objectAt, objectsAt } from "../../../core/json";
import { imageSetting, type LiveChange } from "../../../nodes/live-change";
import { type NodeObservation, observedNode } from "../../../nodes/observation";
import { containersIn } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";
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

function adoptChange(pod: JsonObject, change: LiveChange, observations: readonly NodeObservation[]): JsonObject {
  const withContainer = (edit: (container: JsonObject) => JsonObject, more: JsonObject = {}): JsonObject => {
    const containers = containersIn(pod).map((one) => (one.name === change.container ? edit(one) : one));
    return { ...pod, spec: { ...objectAt(pod, "spec"), containers, ...more } };
  };
  if (change.setting === imageSetting) return withContainer((one) => ({ ...one, image: change.live[0] ?? "" }));
  const node = observedNode(observations, change.seenOn);
  const source = (node && manifestPod(node, change.pod)) ?? podMountingFiles(pod, change);
  // An encryption configuration can name more files and sockets, so every added mount is kept.
  const liveMounts = objectsAt(containerNamed(source, change.container), "volumeMounts");
  const volumes = objectsAt(pod, "spec", "volumes");
  const added = objectsAt(source, "spec", "volumes").filter(
    ({ name }) => !volumes.some((volume) => volume.name === name) && liveMounts.some((mount) => mount.name === name),
  );
  const mounts = liveMounts.filter((mount) => added.some(({ name }) => name === mount.name));
  if (added.length === 0) return withContainer((one) => withFlag(one, change));
  return withContainer(
    (one) => {
      const kept = objectsAt(one, "volumeMounts").filter(
        (old) => !mounts.some((mount) => mount.mountPath === old.mountPath),
      );
      return { ...withFlag(one, change), volumeMounts: [...kept, ...mounts] };
    },
    { volumes: [...volumes, ...added] },
  );
}

/** Stands in for a lost manifest: mounts each file that the flag names and that the declared Pod cannot see. */
function podMountingFiles(declared: JsonObject, { container, setting, live }: LiveChange): JsonObject {
  const mounted = objectsAt(containerNamed(declared, container), "volumeMounts").map(({ mountPath }) => mountPath);
  const isMounted = (path: string): boolean => mounted.some((mount) => `${path}/`.startsWith(`${mount}/`));
  const paths = /-(file|config)$/.test(setting) ? live.filter((path) => path.startsWith("/") && !isMounted(path)) : [];
  const nameOf = (index: number): string => `${setting.slice(2)}-${index}`;
  const volumeMounts = paths.map((mountPath, index) => ({ name: nameOf(index), mountPath, readOnly: true }));
  const volumes = paths.map((path, index) => ({ name: nameOf(index), hostPath: { path, type: "File" } }));
  return { spec: { containers: [{ name: container, volumeMounts }], volumes } };
}

/** Sets a flag at the place where it is, or else at the end of the command line. */
function withFlag(container: JsonObject, { setting: flag, live }: LiveChange): JsonObject {
  const isFlag = (word: JsonValue): boolean => word === flag || String(word).startsWith(`${flag}=`);
  const wordsAt = (key: string): readonly JsonValue[] => (isJsonList(container[key]) ? container[key] : []);
  const keys = ["args", "command"];
  const key = keys.find((one) => wordsAt(one).some(isFlag)) ?? keys.find((one) => wordsAt(one).length > 0) ?? "args";
  const words = wordsAt(key);
  const others = words.filter((word, index) => !isFlag(word) && words[index - 1] !== flag);
  const index = words.some(isFlag) ? words.findIndex(isFlag) : others.length;
  const flags = live.map((value) => `${flag}=${value}`);
  return { ...container, [key]: [...others.slice(0, index), ...flags, ...others.slice(index)] };
}
