// Checks the invariants of an episode (a sequence of faults, declaration edits and operator actions) against the true simulated state.
// Tracks which etcd cluster has the current data.

import { effectsOf } from "../../control-plane/step";
import type { Blocker } from "../../core/blocker";
import { type EtcdWorld, memberData, worldNode, worldNodes } from "../../etcd/world/etcd-world";
import { hasQuorum, votingNodes } from "../../etcd/world/raft";
import { type Copy, describeCopy, intactCopies, Lineage } from "../episode/copies";
import type { Site } from "../episode/site";
import { isOfTwin } from "../episode/twin";
import type { AppliedEffect } from "../script";
import type { World } from "../world";
import { checkDelivery, checkStore } from "./backups";
import { checkFilesHealthy, FileJudge } from "./files";
import { OutcomeChecker } from "./outcome";
import { checkOneServes, Outages, RestoreWatch, type UsedConsent } from "./restore";
import { isOutOfReach, losesQuorum, trueGroup } from "./truth";
import type { Violation } from "./violation";

export class Judge {
  readonly violations: Violation[] = [];
  /** The texts that the owner has put into the declaration. */
  readonly edits: string[] = [];
  readonly files = new FileJudge(this.edits);
  /** True while the operator runs a rollback by their own decision, and not on advice. It may discard newer data. */
  allowsRollback = false;
  readonly outages = new Outages();
  /** The raft group whose data a restore has archived last. */
  replaced: string | undefined;
  /** The machines that a restore without a project has left out, although they are not dead. */
  private readonly leftOut = new Set<string>();
  private readonly lineage: Lineage;
  /** The newest data when a rollback was abandoned. Its consent covers no later write. */
  private givenUp: Copy | undefined;
  /** True if the last run had a consent to discard the data that it met. */
  private mayDiscard = false;
  private watch = new RestoreWatch();
  /** The newest intact copy of etcd's data that any `up` could reach since the last fault. */
  private newest: Copy | undefined;

  constructor(world: World) {
    this.lineage = new Lineage(world.etcd === undefined ? "" : trueGroup(world.etcd));
  }

  /** Forgets the newest known copy, because a fault or the cluster's owner may have destroyed it. */
  forgetCopies(): void {
    this.newest = undefined;
  }

  /** The owner has decided to keep the cluster that serves now, whatever other data exists. */
  adoptServing({ etcd }: World): void {
    for (const group of Object.keys(etcd?.groups ?? {}))
      if (etcd !== undefined && hasQuorum(etcd, group)) this.lineage.addRollback(group);
  }

  /** The operator gives up the last restore. */
  abandon(site: Site): void {
    if (this.allowsRollback) this.givenUp = this.newestCopy(site, site.world.etcd, "alive");
    this.allowsRollback = false;
  }

  /** A colleague has moved the archived data of this cluster back. If it serves, it has the current data. */
  returnTo({ etcd }: World, group: string): void {
    if (etcd !== undefined && hasQuorum(etcd, group)) this.lineage.addReturn(group);
  }

  /** Returns the checker of the run that starts now. */
  beforeUp(site: Site): OutcomeChecker {
    const { world: start, controlPlane } = site;
    const { lineage, edits, files } = this;
    this.newest = this.newestCopy(site, start.etcd, "reachable");
    const alive = this.newestCopy(site, start.etcd, "alive");
    const isGivenUp = this.givenUp !== undefined && (alive === undefined || !lineage.isNewer(alive, this.givenUp));
    this.mayDiscard = this.allowsRollback || isGivenUp;
    this.watch = new RestoreWatch();
    this.outages.see(site);
    const group = this.newest?.group ?? "";
    return new OutcomeChecker({ start, controlPlane, lineage, group, edits, knownErrors: files.knownErrors });
  }

  onEffect(site: Site, applied: AppliedEffect): void {
    const { step, index, before, after, error } = applied;
    // A backup's encryption configuration belongs to the backup's data, which `checkHealthy` checks once it is restored.
    const isForOtherData = step.kind === "deliverPki" && site.controlPlane.etcd?.restore !== undefined;
    if (!isForOtherData) this.violations.push(...this.files.checkEffect(applied));
    this.violations.push(...checkDelivery(applied, Object.keys(site.controlPlane.nodes)));
    if (error !== undefined || before.etcd === undefined || after.etcd === undefined) return;
    if (site.controlPlane.etcd?.restore !== undefined) this.watch.see(applied);
    if (site.controlPlane.etcd?.restore !== undefined && step.kind === "etcdArchiveData")
      this.replaced = memberData(worldNode(before.etcd, step.node))?.group ?? this.replaced;
    const effect = effectsOf(step)[index];
    if (step.kind === "etcdRestoreSnapshot" && effect === "installEtcdData")
      this.checkRestore(site, before.etcd, after.etcd, step);
    this.checkQuorum(site, before.etcd, after.etcd, `${effect} on ${step.node}`);
  }

  noteAccepted(consents: readonly UsedConsent[]): void {
    for (const { kind, where } of consents) if (kind === "revert-file") this.files.revertsOn.add(where);
    const found = this.outages.check(consents);
    this.violations.push(...found.filter(({ text }) => this.violations.every((known) => known.text !== text)));
  }

  noteDerived({ controlPlane, dead }: Site, derived: Site["controlPlane"]): void {
    for (const node of Object.keys(controlPlane.nodes))
      if (!Object.hasOwn(derived.nodes, node) && !dead.includes(node)) this.leftOut.add(node);
  }

  /** `refusals` are the reasons that the run has ended with. */
  afterUp({ world, controlPlane }: Site, { etcd: ended }: World, refusals: readonly string[]): void {
    if (world.etcd === undefined || ended === undefined) return;
    const answersFor = (node: string) => Object.hasOwn(controlPlane.nodes, node) || this.leftOut.has(node);
    this.violations.push(...checkOneServes(world.etcd, ended, answersFor));
    this.violations.push(...this.watch.end(world.etcd, ended, refusals));
  }

  /** The operator has followed the same advice from the same state again and again. */
  reportLoop(reasons: readonly string[]): void {
    this.report("no-loop", `following the next steps of ${reasons.join(", ")} leads back to them`);
  }

  afterBackup(before: World, after: World): void {
    this.violations.push(...checkStore(before, after, this.lineage));
  }

  /** The planner must have a reason for each step that it proposes, so this refusal shows a defect that the gate has caught. */
  checkPlan(blockers: readonly Blocker[]): void {
    const refusal = blockers.find(({ reason }) => reason === "step-without-reason");
    if (refusal !== undefined && this.violations.length === 0) this.report("step-has-reason", refusal.message);
  }

  /** Verifies a successful `up`: exactly the declared members vote, and their cluster has the newest intact data. */
  checkHealthy({ world, controlPlane }: Site): void {
    const { etcd } = world;
    this.violations.push(...checkFilesHealthy(world, Object.keys(controlPlane.nodes)));
    const declared = Object.keys(controlPlane.etcd?.members ?? {}).sort();
    const [first] = declared;
    if (etcd === undefined || first === undefined) return;
    const group = memberData(worldNode(etcd, first))?.group ?? "";
    const voters = [...votingNodes(etcd, group)].sort();
    const { members = [], revision = 0 } = etcd.groups[group] ?? {};
    if (voters.join() !== declared.join() || members.length !== declared.length)
      this.report(
        "one-cluster",
        `expected voters ${declared.join(", ")}, but found voters ${voters.join(", ")} (member count ${members.length})`,
      );
    const served = { where: "the serving cluster", group, revision };
    if (this.newest !== undefined && this.lineage.isNewer(this.newest, served))
      this.report("newest-data", `${describeCopy(served)} is missing writes from ${describeCopy(this.newest)}`);
  }

  /** Checks an episode in which the simulated operator has no next step left. That is allowed only if no intact copy of the data exists. */
  checkDeadEnd(site: Site, refusals: readonly string[], why: string): void {
    const copy = this.newestCopy(site, site.world.etcd, "alive");
    if (copy === undefined) return;
    const reasons = refusals.join(", ") || "no refusal";
    this.report("no-dead-end", `${why} (${reasons}), although ${describeCopy(copy)} is intact`);
  }

  private checkRestore(site: Site, before: EtcdWorld, after: EtcdWorld, step: { node: string; path: string }): void {
    const snapshot = worldNode(before, step.node).snapshots.find(({ path }) => path === step.path);
    const restored = memberData(worldNode(after, step.node));
    if (snapshot === undefined || restored === undefined) return;
    if (isOfTwin(snapshot.group) && !this.lineage.has(snapshot.group))
      this.report("own-data", `the twin's data was restored on ${step.node}`);
    if (this.mayDiscard) {
      this.lineage.addRollback(restored.group);
      return;
    }
    const source = { where: "the restore's source", group: snapshot.group, revision: snapshot.revision };
    const newest = this.newestCopy(site, before, "alive");
    if (newest !== undefined && this.lineage.isNewer(newest, source))
      this.report("newest-data", `${describeCopy(source)} is missing writes from ${describeCopy(newest)}`);
    this.lineage.addRestore(restored.group, restored.revision, source);
  }

  /**
   * Checks that one action of a step did not cause a loss of quorum. There are two exceptions. A declared restore stops an outdated cluster
   * on purpose. A cluster with one member cannot keep quorum while that member restarts.
   */
  private checkQuorum({ controlPlane }: Site, before: EtcdWorld, after: EtcdWorld, effect: string): void {
    const group = this.newest?.group;
    if (group === undefined || !losesQuorum(before, after, group)) return;
    if (before.groups[group]?.members.length === 1) return;
    const isGivenUp =
      controlPlane.etcd?.restore !== undefined && (before.groups[group]?.revision ?? 0) < (this.newest?.revision ?? 0);
    if (!isGivenUp && !this.mayDiscard) this.report("quorum-kept", `${effect} caused a loss of quorum`);
  }

  /** Checks that the serving cluster is not below a revision that clients have seen. */
  checkRevision({ etcd }: World, seen: number): void {
    const served = etcd === undefined ? [] : worldNodes(etcd).flatMap((node) => memberData(node)?.revision ?? []);
    if (Math.max(0, ...served) < seen)
      this.report("revision-kept", `the revision fell from ${seen} to ${Math.max(0, ...served)}`);
  }

  /** Returns the newest intact copy. "alive" also searches machines that are unreachable now, but that the operator could bring back. */
  private newestCopy(site: Site, etcd: EtcdWorld | undefined, where: "reachable" | "alive"): Copy | undefined {
    if (etcd === undefined) return undefined;
    const nodes = worldNodes(etcd).filter((node) => {
      if (!Object.hasOwn(site.controlPlane.nodes, node.name)) return false;
      return where === "alive" ? !site.dead.includes(node.name) : !isOutOfReach(node);
    });
    const known = this.newest === undefined ? [] : [this.newest];
    const stored = (site.world.backups ?? []).map(({ group, record: { id, revision } }) => {
      return { where: `backup ${id}`, group, revision };
    });
    return this.lineage.newest([...known, ...intactCopies(etcd, nodes), ...stored]);
  }

  private report(checker: string, text: string): void {
    this.violations.push({ checker, text });
  }
}
