// Lets discovery see a node as a backup has it, where the node has lost its manifests or etcd's settings.

import { posix } from "node:path";
import { knownFields } from "../../core/known-fields";
import { type EffectiveSettings, effectiveSettingsOf } from "../../etcd/effective-settings";
import { settingsOfUnit } from "../../etcd/file-settings";
import type { EtcdInstallation } from "../../etcd/installation";
import { hasOwnUrls } from "../../etcd/launch";
import { mainEtcdPod } from "../../etcd/pod-launch";
import { etcdRunnerKinds } from "../../etcd/runners";
import { systemdSchema } from "../../etcd/runners/systemd";
import { kubeadmManifestOwner } from "../../nodes/declaration";
import { parseManifest } from "../../nodes/manifest-reader";
import { intendedPods, type ManifestFile, type ObservedNode, seen, valueIn } from "../../nodes/observation";
import { controlPlaneComponents } from "../../nodes/pod";

/** Absolute path on the node -> content. */
type NodeFiles = ReadonlyMap<string, Buffer>;

/** What the node still has is kept. A section that could not be read stays unknown. */
export function withBackupFiles(node: ObservedNode, files: NodeFiles, manifestDirectory: string): ObservedNode {
  const own = valueIn(node.manifests);
  const filled = own === undefined ? node : { ...node, manifests: seen(fillManifests(own, files, manifestDirectory)) };
  const settings = effectiveSettingsOf(valueIn(node.etcdInstallation));
  const hasSettings = mainEtcdPod(intendedPods(filled)) !== undefined || isSetUp(settings);
  const unit = hasSettings || node.etcdInstallation?.kind === "unknown" ? undefined : unitIn(files, node);
  return unit === undefined ? filled : { ...filled, etcdInstallation: seen(unit) };
}

/** Adds the manifests of another observation of the node, where it has none with that name. */
export function withManifestsOf(node: ObservedNode, other: ObservedNode | undefined): ObservedNode {
  const own = valueIn(node.manifests);
  const added = (valueIn(other?.manifests) ?? []).filter(
    ({ fileName, content }) => content.kind === "pod" && !own?.some((file) => file.fileName === fileName),
  );
  if (own === undefined) return node;
  const filled = { ...node, manifests: seen([...own, ...added]) };
  // Without etcd's manifest, the search may have found a unit that is not in use.
  const getsEtcd = mainEtcdPod(intendedPods(node)) === undefined && mainEtcdPod(intendedPods(filled)) !== undefined;
  return getsEtcd ? { ...filled, ...knownFields({ etcdInstallation: other?.etcdInstallation }) } : filled;
}

/** A unit that has lost its environment file has no name and no URLs. */
function isSetUp(settings: EffectiveSettings | undefined): boolean {
  return settings?.name !== undefined && settings.peerUrls.length > 0 && hasOwnUrls(settings);
}

function fillManifests(own: readonly ManifestFile[], files: NodeFiles, directory: string): ManifestFile[] {
  const usable = own.filter(({ content }) => content.kind === "pod" || content.kind === "unread");
  // A node that still has manifests may have lost its other pods on purpose.
  const isWanted = (name: string): boolean =>
    usable.length === 0 || [...controlPlaneComponents, "etcd"].some((pod) => name === `${pod}.yaml`);
  const added = [...files].flatMap(([path, bytes]): readonly ManifestFile[] => {
    const fileName = posix.basename(path);
    if (posix.dirname(path) !== directory || !fileName.endsWith(".yaml") || !isWanted(fileName)) return [];
    if (usable.some((file) => file.fileName === fileName)) return [];
    return [
      { fileName, owner: kubeadmManifestOwner, mode: "0600", modifiedAtSeconds: 0, content: parseManifest(bytes) },
    ];
  });
  return [...own.filter((file) => !added.some(({ fileName }) => fileName === file.fileName)), ...added];
}

/** Returns the etcd that a systemd unit among the files would start. */
function unitIn(files: NodeFiles, { node, etcdInstallation }: ObservedNode): EtcdInstallation | undefined {
  const texts = new Map([...files].map(([path, bytes]) => [path, bytes.toString("utf8")]));
  const usual = systemdSchema.parse({ kind: "systemd" });
  const units = [...texts.keys()].map((path) => posix.basename(path)).filter((name) => /etcd.*\.service$/.test(name));
  // A package's own unit is not in a backup.
  for (const unit of new Set([...units, usual.unit])) {
    const { effective, given } = settingsOfUnit(unit, usual.environmentFile, {
      texts,
      unread: [],
      configurationFile: undefined,
    });
    if (unit.includes("events") || !isSetUp(effective)) continue;
    const environmentFile = effective.files.find((path) => /^ETCD_NAME=/m.test(texts.get(path) ?? ""));
    const user = /^User=(\S+)/m.exec(effective.files.map((path) => texts.get(path)).join("\n"))?.[1] ?? "root";
    const { defaults } = etcdRunnerKinds.systemd;
    const client = { certificate: defaults.certificate(node), key: defaults.key(node) };
    const clients = files.has(client.certificate) ? [client] : [];
    return {
      // The node may still have etcd's programs and account.
      files: { account: `${user}:${user}`, ...valueIn(etcdInstallation)?.files, clients },
      runner: { kind: "systemd", unit, ...knownFields({ environmentFile }) },
      settings: { configured: effective },
      flags: [...given].map(([flag, value]) => `--${flag}=${value}`),
    };
  }
  return undefined;
}
