// A twin is a second cluster with the same node names, peer URLs and cluster ID, as staging often is for production. It has its own
// data, CAs, project and backup store. The two share only the operator's machine.

import { mapValues } from "../../core/json";
import type { EtcdWorld } from "../../etcd/world/etcd-world";
import { withKubeSystem } from "../../etcd/world/kube-system";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";
import { storeDirectory } from "../rehearsal/subject";
import { rotateCas } from "../renewal";
import { isFullyModelled, type World } from "../world";
import type { Site } from "./site";

const prefix = "twin:";

/** Checks whether a raft group holds the twin's data. */
export function isOfTwin(group: string): boolean {
  return group.startsWith(prefix);
}

function twinKey(group: string): string {
  return isOfTwin(group) ? group : `${prefix}${group}`;
}

/** Turns a site that has not run `up` yet into its twin. */
export function asTwin(site: Site): Site {
  const world = isFullyModelled(site.world) ? rotateCas(site.world) : site.world;
  const { etcd } = world;
  if (etcd === undefined) return { ...site, world };
  const nodes = mapValues(etcd.nodes, (node) =>
    node.data.kind === "present" ? { ...node, data: { ...node.data, group: twinKey(node.data.group) } } : node,
  );
  return { ...site, world: { ...world, etcd: withKubeSystem({ ...etcd, nodes, groups: twinGroups(etcd) }) } };
}

/** Adds the snapshots that the twin's runs have left on the operator's machine. */
export function withTwinSnapshots(world: World, { etcd: twin }: World): World {
  const { etcd } = world;
  if (etcd === undefined || twin === undefined) return world;
  const takenAtSeconds = Math.floor(world.timeMs / 1000);
  const left = twin.backups
    .filter(({ file }) => !file.startsWith(`${storeDirectory}/`))
    .flatMap((kept) =>
      Object.keys(twin.groups)
        .filter((group) => sumOf(group, kept.revision) === kept.sha256)
        .map((group) => ({ ...kept, sha256: sumOf(twinKey(group), kept.revision), takenAtSeconds })),
    );
  const groups = { ...etcd.groups, ...twinGroups(twin) };
  return { ...world, etcd: { ...etcd, groups, backups: [...etcd.backups, ...left] } };
}

/** Returns the file of the twin's last snapshot on the operator's machine. */
export function twinSnapshot({ etcd }: World): string | undefined {
  const groups = Object.keys(etcd?.groups ?? {}).filter(isOfTwin);
  return etcd?.backups.findLast(({ sha256, revision }) => groups.some((key) => sumOf(key, revision) === sha256))?.file;
}

function sumOf(group: string, revision: number): string {
  return contentSum(snapshotContent(group, revision, false));
}

function twinGroups({ groups }: EtcdWorld): EtcdWorld["groups"] {
  return Object.fromEntries(Object.entries(groups).map(([key, group]) => [twinKey(key), group]));
}
