// Resolves the etcd declaration into per-node settings with all defaults applied, for the probe, the planner and the templates.

import type { JsonObject } from "../core/json";
import { memoized } from "../core/memoized";
import { includesUrl } from "../core/url";
import { manifestFileName, pausedDirectoryOf } from "../nodes/declaration";
import { etcdContainer } from "../nodes/etcd/pod";
import type { EtcdDeclaration } from "./declaration";
import type { EtcdWriter } from "./declared-fields";
import { separateWalOf } from "./directories";
import { etcdRunnerKinds, podNameOf } from "./runners";

/** One member's settings with all defaults applied. */
export type EtcdMemberSettings = Readonly<NonNullable<ReturnType<typeof resolveMember>>> & {
  /**
   * The two possible paths of the static pod's manifest. It is normally in the manifest directory, and is moved to the second path to
   * keep etcd from starting.
   * The manifest names the image that contains etcd's tools.
   */
  readonly podManifests?: readonly string[];
  /** The declared Pod's image. During a restore, etcd's tools run from it on a reinstalled machine, which has no manifest yet. */
  readonly restoreImage?: string;
};

export type EtcdClient = EtcdMemberSettings["client"];

/** Returns the settings of every member, sorted by node. Cached, because every part of the planner needs them. */
export const resolveMembers = memoized((etcd: EtcdDeclaration): readonly EtcdMemberSettings[] =>
  Object.keys(etcd.members)
    .sort()
    .flatMap((node) => resolveMember(etcd, node) ?? []),
);

/** Returns the settings of a node's member, or undefined if the node has no member. */
export function resolveMember(etcd: EtcdDeclaration, node: string) {
  const member = etcd.members[node];
  if (member === undefined) return undefined;
  const { defaults } = etcdRunnerKinds[etcd.runner.kind];
  const dataDirectory = member.dataDirectory ?? etcd.dataDirectory ?? defaults.dataDirectory;
  const isTls = member.clientUrl.startsWith("https:");
  const client = { ...etcd.client, ...member.client };
  return {
    node,
    /** The member's name in etcd. */
    name: member.name,
    peerUrl: member.peerUrl,
    otherPeerUrls: member.otherPeerUrls,
    formerPeerUrl: member.formerPeerUrl,
    clientUrl: member.clientUrl,
    runner:
      etcd.runner.kind === "systemd" && member.unit !== undefined ? { ...etcd.runner, unit: member.unit } : etcd.runner,
    dataDirectory,
    /** Undefined if the write-ahead log is in its default place. */
    walDirectory: separateWalOf({ dataDirectory, walDirectory: member.walDirectory ?? etcd.walDirectory }),
    archiveDirectory: etcd.archiveDirectory ?? `${dataDirectory}-archive`,
    snapshotDirectory: etcd.snapshotDirectory ?? `${dataDirectory}-snapshots`,
    /** user:group of the data directory. */
    owner: etcd.owner ?? defaults.owner,
    client: {
      /** The command that runs etcdctl. */
      command: client.command ?? [client.etcdctl ?? defaults.command],
      /** The command that runs etcdutl, for versions that have it. */
      fileCommand: client.fileCommand ?? [client.etcdutl ?? client.etcdctl?.replace(/[^/]*$/, "etcdutl") ?? "etcdutl"],
      /** Programs that are declared by absolute path. Their owner is not checked. Any other program must be writable only by root. */
      declaredPrograms: [client.command?.[0], client.fileCommand?.[0]].filter(
        (program): program is string => program?.startsWith("/") === true,
      ),
      // The user that logs in with a password. The password itself must not get into a plan.
      ...((client.user ?? client.password) !== undefined && { user: client.user ?? "root" }),
      /** The endpoint to query, which is the node's own. */
      endpoint: member.clientUrl,
      /** Undefined if TLS is off, or if the command is a wrapper that sets the TLS flags. */
      ca: client.ca ?? (isTls ? defaults.ca : undefined),
      certificate: client.certificate ?? (isTls ? defaults.certificate(node) : undefined),
      key: client.key ?? (isTls ? defaults.key(node) : undefined),
    },
    certificates: member.certificates ?? etcd.certificates ?? (isTls ? defaults.certificates(node) : []),
  };
}

/** Checks whether Quorate's own client can query the member. It needs TLS, and does not know the options of a declared command. */
export function isQueriedDirectly(etcd: EtcdDeclaration, node: string): boolean {
  const member = etcd.members[node] ?? etcd.retired?.[node];
  const command = member?.client?.command ?? etcd.client?.command;
  return member?.clientUrl?.startsWith("https:") === true && command === undefined;
}

/** Checks whether the peer URLs include the member's current or former peer URL. */
export function isListedAt(
  peerUrls: readonly string[],
  { peerUrl, formerPeerUrl }: Pick<EtcdDeclaration["members"][string], "peerUrl" | "formerPeerUrl">,
): boolean {
  return includesUrl(peerUrls, peerUrl) || includesUrl(peerUrls, formerPeerUrl);
}

/** Adds the manifest paths to the settings if the member is a static pod. */
export function withPodManifests(
  settings: EtcdMemberSettings,
  controlPlane: { readonly manifestDirectory: string; readonly archiveDirectory: string },
): EtcdMemberSettings {
  const pod = podNameOf(settings.runner);
  if (pod === undefined) return settings;
  const fileName = manifestFileName(pod);
  return {
    ...settings,
    podManifests: [`${controlPlane.manifestDirectory}/${fileName}`, `${pausedDirectoryOf(controlPlane)}/${fileName}`],
  };
}

/** Adds the image of the member's declared Pod to the settings if a restore is declared. */
export function withRestoreImage(
  settings: EtcdMemberSettings,
  { restore, runner }: EtcdDeclaration,
  pod: JsonObject | undefined,
): EtcdMemberSettings {
  if (restore === undefined || pod === undefined) return settings;
  const image = etcdContainer(pod, podNameOf(runner) ?? "")?.image;
  return typeof image === "string" ? { ...settings, restoreImage: image } : settings;
}

/** Returns the API servers to stop while a lost cluster is restored. */
export function writersOf(etcd: EtcdDeclaration): readonly EtcdWriter[] {
  return etcd.writers ?? etcdRunnerKinds[etcd.runner.kind].defaults.writers;
}
