// Advises on a cluster whose members have all lost their data: first the newest intact copy, then the backup, and the empty cluster last.

import { dirname } from "node:path/posix";
import { type Advice, advice, commandFor, joinAdvice, quorate } from "../../../core/advice";
import { objectsAt, textAt } from "../../../core/json";
import { type RestoreAction, restoreNewestBackup } from "../../../core/next-action";
import { quoteWord } from "../../../core/quote";
import { manifestFileName } from "../../../nodes/declaration";
import { podName } from "../../../nodes/pod";
import { type EtcdQuorum, observedViews } from "../../assessment";
import { ownershipOf } from "../../identity";
import { hasNeverJoined, type Planning } from "../../planning";
import { isEmptyStore } from "../adopt";
import { whyEmptied } from "../assess/emptied";
import { minimumRevisionOf } from "../assess/minimum-revision";
import { findOlderCopy } from "../assess/moved-data";
import { identityOfUnused, ownIdentity } from "../assess/own-identity";
import { asRollBack } from "../assess/roll-back";
import { describeUnused, restoreOf, type UnusedData, unusedDataOf } from "../assess/unused-data";
import { servingClusters } from "../assess/votes";
import { type AdoptionAdvice, adviseAdoption } from "./adoption-advice";
import { ownStoredState } from "./newest-stored";

/** More directories would only distract during an outage. */
const directoriesMax = 3;

interface LostDataAdvice {
  readonly text: Advice;
  readonly risks: AdoptionAdvice["risks"] | undefined;
  readonly restores: readonly RestoreAction[];
  /** The running cluster, if it has writes that these restores discard. */
  readonly discarded: EtcdQuorum | undefined;
}

/** Returns undefined if a member may still have the data, or if there is neither an emptied cluster nor an unused directory. */
export function adviseOnLostData(planning: Planning): LostDataAdvice | undefined {
  const { etcd, history } = planning.input;
  const views = observedViews(planning.input.views);
  const serving = servingClusters(etcd, views);
  const emptied = serving.filter((quorum) => whyEmptied({ etcd, views, history }, quorum) !== undefined);
  const hasLostData = (quorum: EtcdQuorum): boolean =>
    emptied.includes(quorum) ||
    isEmptyStore(quorum.revision, 0) ||
    views.some((view) => findOlderCopy(etcd, view.node, view.etcd) !== undefined) ||
    (quorum.clusterId === history.lastClusterId && quorum.revision < (minimumRevisionOf(etcd, history) ?? 0));
  const lostNodes = serving.filter(hasLostData).flatMap(({ nodes }) => nodes);
  // guard: advise-roll-back-over-survivor
  if (views.some((view) => !lostNodes.includes(view.node) && !hasNeverJoined(view.etcd))) return undefined;
  const cluster = ownIdentity(planning.input);
  const unused = unusedDataOf(planning)
    .filter((data) => ownershipOf(identityOfUnused(views, data), cluster).kind !== "foreign")
    .slice(0, directoriesMax);
  if (emptied.length + unused.length === 0) return undefined;

  // An unobserved node may have the data, and a rollback would discard it once the node is back.
  const isAllSeen = views.length === planning.input.views.length;
  const discarded = isAllSeen ? serving.find(({ revision }) => !isEmptyStore(revision, 0)) : undefined;
  // Without any record, even an empty cluster may be the wanted one.
  const { clusterState } = planning.assessment;
  const isUnrecorded = isAllSeen && clusterState.kind === "unknown" && clusterState.reason === "no-recorded-revision";
  const isRollBack = discarded !== undefined || isUnrecorded;
  const way = (restore: RestoreAction, what: string) => ({
    restore: isRollBack ? asRollBack(restore, views) : restore,
    what,
  });
  const offers = unused.map((data) => way(restoreOf(data), describeUnused(data)));
  const backups = [way(restoreNewestBackup, "the backup policy's newest backup")];
  const inStoreSeconds = ownStoredState(planning.input)?.takenAtSeconds;
  const [stored] = history.backups.toSorted((a, b) => b.takenAtSeconds - a.takenAtSeconds);
  if (stored !== undefined) {
    const own = way(
      { kind: "restore", source: { kind: "snapshot", file: stored.file } },
      `revision ${stored.revision}`,
    );
    backups.splice(stored.takenAtSeconds > (inStoreSeconds ?? Infinity) ? 0 : 1, 0, own);
  }
  const isStoredNewer = Math.max(stored?.takenAtSeconds ?? 0, inStoreSeconds ?? 0) > (unused[0]?.writtenAtSeconds ?? 0);
  const ways = isStoredNewer ? [...backups, ...offers] : [...offers, ...backups];
  const text = joinAdvice(
    ways.map(({ restore, what }) => advice`run ${commandFor(restore)} to restore ${what}`),
    "; or ",
  );
  const adoption = adviseAdoption(planning, serving[0]?.nodes[0]);
  const keep = adoption && advice`; only to keep the running cluster without that data, ${adoption.text}`;
  const restores = ways.map(({ restore }) => restore);
  // No restore starts a member whose settings name another directory than the declared one.
  const left = unused.find(({ isDeclared }) => isDeclared);
  const back = left && advice`${adviseWayBack(planning, left)}; if data is still missing, `;
  return { text: advice`${back ?? ""}${text}${keep ?? ""}`, risks: adoption?.risks, restores, discarded };
}

/**
 * Returns how to start etcd on its declared directory again. An API server that keeps running goes on to answer lists from its cache
 * of the other data. On a single node whose Pod mounts the directory itself, one command does it all.
 */
function adviseWayBack({ input }: Planning, { node, path }: UnusedData): Advice {
  const declared = dirname(path);
  const goal = `set etcd's data directory on ${node} back to ${declared}, and restart etcd and then Kubernetes' components, which have cached the other data`;
  const pod = input.pods[node] ?? {};
  const used = observedViews(input.views).find((view) => view.node === node)?.etcd.settings?.configured?.dataDirectory;
  // While the manifest is held, as after an upgrade, this is the live Pod.
  const mounted = objectsAt(pod, "spec", "volumes").map((volume) => textAt(volume, "hostPath", "path"));
  const isMounted = mounted.includes(declared) || mounted.includes(used);
  if (input.views.length > 1 || !isMounted || used === undefined || !/^[\w./-]+$/.test(used + declared))
    return advice`${goal}; then run ${quorate("up")}`;
  const edit = `s#path: "?${used.replaceAll(".", "[.]")}/?"?$#path: ${declared}#`;
  const manifest = `${input.manifestDirectory}/${manifestFileName(podName(pod))}`;
  const kill = "pkill -KILL -x 'etcd|kube-(apiserver|controller|scheduler)'";
  const command = `systemctl stop kubelet && sed -i -E ${quoteWord(edit)} ${quoteWord(manifest)} && ${kill}; systemctl start kubelet`;
  return advice`${goal}: run \`${command}\` on that node, then ${quorate("up")}`;
}
