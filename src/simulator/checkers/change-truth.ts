// The conditions that justify each refusal about versions and irreversible flags. The conditions use the true simulated state, not the
// planner's output.

import { isEqualJson, type JsonObject } from "../../core/json";
import { compareVersions, minorsAhead, parseVersion, type Version } from "../../core/version";
import { memberData, worldNodes } from "../../etcd/world/etcd-world";
import { clusterVersion } from "../../etcd/world/versions";
import type { ChangeReason } from "../../nodes/change-reasons";
import type { FileDeclaration } from "../../nodes/files/declaration";
import { versionedImage } from "../../nodes/image";
import { containersIn } from "../../nodes/pod";
import { apiReferences } from "../../nodes/pod-references";
import { fileAt } from "../../nodes/world/disk";
import { commandOf } from "../container-start";
import { pausedEtcdPod } from "../etcd-on-nodes";
import { encryptionOn } from "../owner-changes";
import type { Subject } from "../rehearsal/subject";
import type { World } from "../world";

type IsGiven = (world: World, node: string, subject: Subject) => boolean;

const hasNewerVersion: IsGiven = (world, _node, subject) => hasVersion(world, subject, (order) => order > 0);
const hasOtherVersion: IsGiven = (world, _node, subject) => hasVersion(world, subject, (order) => order !== 0);

const hasUndeclaredFlag: IsGiven = (world, node, subject) =>
  encryptionOn(world, node) !== undefined ||
  livePairs(world, subject).some(([live, declared]) =>
    commandOf(live).some((word) => !commandOf(declared).includes(word)),
  );

const hasNewerData: IsGiven = (world, node, subject) => {
  const { etcd } = world;
  const declared = versionOf(containersIn(subject.controlPlane.nodes[node]?.staticPods.etcd ?? {})[0]);
  if (etcd === undefined || declared === undefined) return false;
  const groups = worldNodes(etcd).flatMap((member) => memberData(member)?.group ?? []);
  return groups.some((group) => minorsAhead(parseVersion(clusterVersion(etcd, group)) ?? declared, declared) > 0);
};

export const changeTruths: Readonly<Record<ChangeReason, IsGiven>> = {
  "version-newer-than-declared": hasNewerVersion,
  "setting-not-revertible": hasUndeclaredFlag,
  "etcd-data-moved": ({ idleData }, node) => idleData?.[node] !== undefined,
  "file-changed-by-upgrade": (world, node, { controlPlane }) =>
    Object.entries(controlPlane.nodes[node]?.files ?? {}).some(
      ([path, file]) =>
        file.kind === "configuration" && (file.absent === true || fileAt(world, node, path).text !== file.content),
    ),
  "file-has-other-writer": (world, node) =>
    Object.values(world.nodes[node]?.disk?.files ?? {}).some(
      (file) => (file.writtenBy ?? file.changedBack) !== undefined,
    ),
  "revert-needs-consent": (world, node, { controlPlane }) =>
    Object.entries(controlPlane.nodes[node]?.files ?? {}).some(([path, file]) => isChanged(world, node, path, file)) ||
    Object.entries(controlPlane.nodes[node]?.staticPods ?? {}).some(([name, pod]) => {
      const content = world.nodes[node]?.manifests[`${name}.yaml`]?.content;
      return content !== undefined && "pod" in content && !isEqualJson(content.pod as JsonObject, pod);
    }),
  "rollback-needs-consent": (_world, _node, { lastApplied }) => lastApplied !== undefined,
  // A newer version on any node also justifies this refusal. If that member does not respond, the planner cannot confirm that the cluster
  // version is still the old one.
  "etcd-downgrade": (world, node, subject) =>
    hasNewerData(world, node, subject) || hasNewerVersion(world, node, subject),
  "upgrade-skips-minor": hasOtherVersion,
  "version-skew": hasOtherVersion,
  "upgrade-not-ready": hasOtherVersion,
  "static-pod-api-reference": ({ nodes }, node, { controlPlane }) =>
    nodes[node]?.rejectsApiReferences === true &&
    Object.values(controlPlane.nodes[node]?.staticPods ?? {}).some((pod) => apiReferences(pod).length > 0),
};

function isChanged(world: World, node: string, path: string, file: FileDeclaration): boolean {
  const { text, owner, mode } = fileAt(world, node, path);
  if (file.kind === "shared") return true;
  const hasOtherText = file.kind === "configuration" && (file.absent === true || text !== file.content);
  return hasOtherText || (file.owner ?? owner) !== owner || (file.mode ?? mode) !== mode;
}

function hasVersion(world: World, subject: Subject, isWanted: (order: number) => boolean): boolean {
  return livePairs(world, subject).some(([live, declared]) => {
    const [left, right] = [versionOf(live), versionOf(declared)];
    return left !== undefined && right !== undefined && isWanted(compareVersions(left, right));
  });
}

/** Pairs each container in a manifest or a container runtime with the declared container of the same name. */
function livePairs({ nodes }: World, { controlPlane }: Subject): readonly (readonly [JsonObject, JsonObject])[] {
  return Object.entries(nodes).flatMap(([name, node]) => {
    const declared = Object.values(controlPlane.nodes[name]?.staticPods ?? {}).flatMap(containersIn);
    const pods = Object.values(node.manifests).flatMap(({ content }) => ("pod" in content ? (content.pod ?? []) : []));
    const written = [...pods, pausedEtcdPod(node) ?? {}].flatMap((pod) => containersIn(pod as JsonObject));
    const started = node.containers.map(({ name, image, command }) => ({ name, image, command }));
    return [...written, ...started].flatMap((live) =>
      declared.filter((container) => container.name === live.name).map((container) => [live, container] as const),
    );
  });
}

function versionOf(container: JsonObject | undefined): Version | undefined {
  return versionedImage(container?.image)?.version;
}
