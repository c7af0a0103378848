// Compares the members' data with the source of a restore, for the planner. A member's data is downloaded only if neither its cluster ID
// nor its revision shows that the restore would lose writes.

import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { isDiskFull } from "../../adapters/disk-full";
import { scratchDirectory } from "../../adapters/private-directory";
import type { NodeAccess } from "../../control-plane/node-access";
import { isRecoveryError } from "../../core/errors";
import type { ObservedView } from "../../etcd/assessment";
import { hasClusterId, restoreFileName } from "../../etcd/cluster-id";
import type { EtcdDeclaration, EtcdRestore } from "../../etcd/declaration";
import { answered, clusterHeldBy, mayRun, revisionHeldBy } from "../../etcd/observation";
import { hasDamagedData, hasUsableData } from "../../etcd/plan/restore/held-data";
import { isUnread } from "../../etcd/plan/restore/sources";
import { kubeSystemKey, kubeSystemOf } from "../../etcd/probe/kube-system";
import type { DataRelation, MemberComparison, SourceComparison } from "../../etcd/source-comparison";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot, type Snapshot } from "../../etcd-data/snapshot";
import { decryptCopy, plainPathOf } from "../snapshot/copies";
import { identityOfFile, readLabel } from "../snapshot/label";
import { idsOf, membersOf } from "../snapshot/members";
import { compareDamagedMember } from "./damaged-data";
import { readStoppedMember, saveMemberSnapshot } from "./member-data";

/** Keeps what it has read for one run. */
export class DataComparison {
  private readonly known = new Map<string, MemberComparison>();
  private readonly histories = new Map<string, boolean>();

  /** `etcd` lists the retired members that can be reached, too. */
  constructor(
    private readonly etcd: EtcdDeclaration,
    private readonly source: EtcdRestore["source"],
    private readonly readIdentities: () => readonly string[] = () => [],
  ) {}

  async compare(views: readonly ObservedView[], nodes: NodeAccess): Promise<SourceComparison> {
    try {
      return await this.compareAll(views, nodes);
    } catch (error) {
      if (!isRecoveryError(error) || error.code !== "input" || this.source.kind !== "snapshot") throw error;
      // A damaged file in the declaration must not keep `up` from starting the members.
      return { snapshot: { revision: this.source.revision, kubeSystem: {} }, isUnreadable: true, members: {} };
    }
  }

  private async compareAll(views: readonly ObservedView[], nodes: NodeAccess): Promise<SourceComparison> {
    const { etcd, source } = this;
    const holders = views.filter(
      (view) => view.node in etcd.members && hasUsableData(view.etcd) && !isUnread(view.etcd),
    );
    const { file, obstacle } = source.kind === "snapshot" ? await this.decrypt(source.file) : {};
    // A missing file is either still on a node, or fails its delivery before any data is moved.
    const snapshot = file === undefined ? undefined : openSnapshot(file);
    try {
      const isRollBack = source.kind === "snapshot" && source.replacesClusters !== undefined;
      const members: Record<string, MemberComparison> = isRollBack
        ? {}
        : await this.compareDamaged(views, nodes, snapshot);
      for (const view of holders) {
        const [clusterId, revision] = [clusterHeldBy(view.etcd), revisionHeldBy(view.etcd)];
        const hasSameClusterId = snapshot && clusterId && hasClusterId(idsOf(membersOf(snapshot)), clusterId);
        // The log of a member that has crashed may be ahead of its database. The restore's own stops are clean.
        const mayHaveCrashed = source.kind === "survivor" && !mayRun(view.etcd) && !view.etcd.service.isPaused;
        const isOpen =
          mayHaveCrashed || (!isRollBack && hasSameClusterId !== false && (revision ?? 0) <= (snapshot?.revision ?? 0));
        const found = isOpen ? await this.readOnce(view, nodes, snapshot) : {};
        members[view.node] = { hasSameClusterId, ...found };
        // guard: restore-past-unread-log
        if (mayHaveCrashed && found.revision === undefined) members[view.node] = { content: "unknown" };
      }
      const kubeSystem = kubeSystemOf(snapshot?.get(kubeSystemKey(etcd)));
      const labeled = source.kind === "snapshot" ? readLabel(source.file)?.identity : undefined;
      const identity = file === undefined ? labeled : identityOfFile(file, etcd, labeled);
      const bytes = file === undefined ? undefined : statSync(file).size;
      const isAnonymous = kubeSystem.uid === undefined && (identity?.marks ?? []).length === 0;
      const relatives = holders.filter(({ node }) => members[node]?.hasSameClusterId !== false);
      const sharesHistory = snapshot && isAnonymous && (await this.findSharedHistory(relatives, nodes, snapshot));
      const summary = snapshot && { revision: snapshot.revision, kubeSystem, bytes };
      return { snapshot: summary, identity, ...(sharesHistory && { sharesHistory }), obstacle, members };
    } finally {
      snapshot?.close();
    }
  }

  /** Reads each member at most once in a run. */
  private async findSharedHistory(views: readonly ObservedView[], nodes: NodeAccess, snapshot: Snapshot) {
    const isFound = () => this.histories.values().some(Boolean);
    for (const view of views) {
      if (isFound() || this.histories.has(view.node)) continue;
      const isShared = await this.read(view, nodes, (keys) => areOneHistory(snapshot, keys));
      this.histories.set(view.node, isShared === true);
    }
    return isFound();
  }

  private async compareDamaged(views: readonly ObservedView[], nodes: NodeAccess, snapshot: Snapshot | undefined) {
    const { etcd } = this;
    const members: Record<string, MemberComparison> = {};
    const survivor = views.find(
      (view) => this.source.kind === "survivor" && view.node === this.source.node && hasUsableData(view.etcd),
    );
    const source = snapshot ?? survivor;
    if (source === undefined) return members;
    const ownFile = etcd.restore && `/${restoreFileName(etcd.restore)}`;
    const isUnderWay = views.some((view) =>
      answered(view.etcd.snapshots)?.files.some(({ path }) => ownFile && path.endsWith(ownFile)),
    );
    for (const member of views.filter((view) => view.node in etcd.members && hasDamagedData(view.etcd))) {
      // The restore has judged this member before it stopped it, and may have moved a part of its files since.
      if (isUnderWay && member.etcd.service.isPaused) continue;
      const clusterId = clusterHeldBy(member.etcd);
      const hasSameClusterId = snapshot && clusterId && hasClusterId(idsOf(membersOf(snapshot)), clusterId);
      const ofSurvivor = survivor && clusterHeldBy(survivor.etcd);
      const isSameCluster = hasSameClusterId ?? (ofSurvivor ?? clusterId) === (clusterId ?? ofSurvivor);
      const state = [member.node, "damaged", clusterId, survivor && revisionHeldBy(survivor.etcd)].join();
      const found =
        this.known.get(state) ?? (await compareDamagedMember({ nodes, etcd, member, source, isSameCluster }));
      this.known.set(state, found);
      members[member.node] = { hasSameClusterId, ...found };
    }
    return members;
  }

  /** Returns the file with the plain data, if this machine has it. */
  private async decrypt(stored: string): Promise<{ readonly file?: string; readonly obstacle?: string }> {
    if (!existsSync(stored)) return {};
    const file = plainPathOf(stored);
    try {
      if (!existsSync(file)) await decryptCopy(stored, file, this.readIdentities());
      return { file };
    } catch (error) {
      if (!isRecoveryError(error) || error.code !== "input") throw error;
      const keys = readLabel(stored)?.recipients?.join(" or ");
      return { obstacle: `${error.message}${keys === undefined ? "" : `; it needs the private key of ${keys}`}` };
    }
  }

  private async readOnce(view: ObservedView, nodes: NodeAccess, snapshot: Snapshot | undefined) {
    const { node, etcd } = view;
    const state = [
      node,
      clusterHeldBy(etcd),
      revisionHeldBy(etcd) ?? etcd.data.writtenAtSeconds,
      snapshot?.revision,
    ].join();
    // A member whose API has failed can still be read once it is stopped.
    const attempt = `${state} ${etcd.status.kind}`;
    const compare = (keys: KeySpace) => ({ revision: keys.revision, content: snapshot && relationTo(snapshot, keys) });
    // The planner treats data that was not compared as newer.
    const found: MemberComparison =
      this.known.get(state) ?? this.known.get(attempt) ?? (await this.read(view, nodes, compare)) ?? {};
    this.known.set(found.revision === undefined ? attempt : state, found);
    return found;
  }

  /** Returns undefined if the member's data cannot be read. */
  private async read<T>({ node, etcd }: ObservedView, nodes: NodeAccess, compare: (keys: KeySpace) => T) {
    const directory = scratchDirectory();
    const file = join(directory.path, "member.db");
    let keys: KeySpace | undefined;
    try {
      if (etcd.status.kind !== "seen") return await readStoppedMember(nodes, this.etcd, node, directory.path, compare);
      if (!(await saveMemberSnapshot(nodes, node, file))) return undefined;
      keys = openSnapshot(file);
      return compare(keys);
    } catch (error) {
      if (isRecoveryError(error) && error.code !== "invariant" && !isDiskFull(error)) return undefined;
      throw error;
    } finally {
      keys?.close();
      directory.remove();
    }
  }
}

/** Checks whether the member's data is an earlier state of the snapshot: every write up to the member's revision must be the same in both. */
function relationTo(snapshot: Snapshot, member: KeySpace): DataRelation {
  if (member.revision > snapshot.revision) return "newer";
  const isExact = member.revision >= snapshot.compactedRevision;
  let shared = 0;
  for (const entry of snapshot.entriesAt(Math.max(member.revision, snapshot.compactedRevision))) {
    if (entry.createRevision > member.revision) continue;
    const own = member.get(entry.key);
    const isSameWrite = own?.modRevision === entry.modRevision && own.value.equals(entry.value);
    const isRewritten = entry.modRevision > member.revision && own?.createRevision === entry.createRevision;
    // guard: restore-over-other-history
    if (!isSameWrite && !isRewritten) return "foreign";
    if (isSameWrite) shared += 1;
  }
  if (!isExact) return shared > 0 ? "contained" : "unknown";
  let count = 0;
  for (const _entry of member.entries()) count += 1;
  return count === shared ? "contained" : "foreign";
}

/** Checks whether one state follows from the other: they share a write, and the earlier has every key that the later dates before it. */
function areOneHistory(a: KeySpace, b: KeySpace): boolean {
  const [earlier, later] = a.revision <= b.revision ? [a, b] : [b, a];
  let shared = 0;
  for (const entry of later.entries()) {
    if (entry.createRevision > earlier.revision) continue;
    const own = earlier.get(entry.key);
    if (own?.createRevision !== entry.createRevision) return false;
    if (entry.modRevision > earlier.revision) continue;
    if (own.modRevision !== entry.modRevision || !own.value.equals(entry.value)) return false;
    shared += 1;
  }
  return shared > 0;
}
