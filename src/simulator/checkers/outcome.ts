// Checks the outcome of one run: what worked before it works after it, and what was denied stays denied. The quorum, the last API server
// and the newest data must also last through the run. Only a fault, the owner's edit or an accepted risk explains a loss. This checker
// tests the gate, so it shares no code with it.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { memberData, worldNodes } from "../../etcd/world/etcd-world";
import { hasQuorum } from "../../etcd/world/raft";
import { nodeSeconds } from "../../nodes/world/disk";
import { findFileError } from "../../nodes/world/file-readers";
import { advance } from "../advance";
import { type Copy, describeCopy, intactData, type Lineage } from "../episode/copies";
import { isFullyModelled, nodeOf, type World } from "../world";
import { checkHarm } from "./repair";
import { losesQuorum } from "./truth";
import type { Violation } from "./violation";
import { accessOn, apiServer, type Part, workingApiServers, workingParts } from "./working";

/** Long enough for a kubelet to start the pods whose manifests a run has written. */
const aftermathSeconds = 120;
/** Long enough for the back-offs of an API server and then of its clients. */
const backOffSeconds = 660;

interface CheckedRun {
  readonly start: World;
  readonly controlPlane: ControlPlaneDeclaration;
  readonly lineage: Lineage;
  /** The etcd cluster with the current data. */
  readonly group: string;
  /** The texts that the owner has put into the declaration. */
  readonly edits: readonly string[];
  /** The errors that files have caused in earlier runs. */
  readonly knownErrors: readonly string[];
}

/** A risk that a plan lists as accepted. */
interface Consent {
  readonly kind: string;
  readonly where: string;
  readonly by: string;
}

export class OutcomeChecker {
  private readonly violations = new Map<string, Violation>();
  private readonly consents: Consent[] = [];
  private last: World;
  private servers: readonly string[];
  private isRestoring = false;

  constructor(private readonly run: CheckedRun) {
    this.last = run.start;
    this.servers = workingApiServers(run.start, run.group);
  }

  noteAccepted(consents: readonly Consent[]): void {
    this.consents.push(...consents);
  }

  /** A requested restore stops the cluster and replaces its data. The episode's judge checks its source. */
  noteStep(kind: string): void {
    const stopsCluster = ["etcdStopWriters", "etcdStopMember", "etcdArchiveData"].includes(kind);
    this.isRestoring ||= stopsCluster && this.run.controlPlane.etcd?.restore !== undefined;
  }

  /** Takes each state that the world passes through. A kubelet acts late, so a loss may come between two steps. */
  see(now: World): void {
    if (this.isRestoring) return;
    if (now.etcd !== this.last.etcd) {
      this.checkQuorum(now);
      this.checkData(now);
    }
    const servers = workingApiServers(now, this.run.group);
    if (servers.length === 0 && this.servers.length > 0) this.checkLastServers(now);
    this.servers = servers;
    this.last = now;
  }

  /** `isFinished` is false if the operator cancelled or killed the run, which may leave a part stopped. */
  end(ended: World, isFinished: boolean): readonly Violation[] {
    const { start } = this.run;
    const after = isFullyModelled(ended) ? advance(ended, aftermathSeconds) : ended;
    this.see(after);
    if (isFinished) this.checkParts(after);
    this.checkDenials(after);
    const since = (world: World): World => ({ ...world, incidents: world.incidents.slice(start.incidents.length) });
    const hasIncident = after.incidents.length > start.incidents.length;
    const harm = hasIncident ? checkHarm({ after: since(after), control: since(this.withoutRun(after)) }) : [];
    return [...harm, ...this.violations.values()];
  }

  /** Returns the world that the faults alone would have led to by the same time. */
  private withoutRun({ timeMs }: World): World {
    const { start } = this.run;
    return advance(start, (timeMs - start.timeMs) / 1000);
  }

  private checkQuorum(now: World): void {
    const { group } = this.run;
    const { etcd: before } = this.last;
    if (before === undefined || now.etcd === undefined || !losesQuorum(before, now.etcd, group)) return;
    // A single member cannot restart, or get its first peer before etcd 3.4, without a gap.
    if (before.groups[group]?.members.length === 1) return;
    if (hasQuorum(this.withoutRun(now).etcd ?? before, group))
      this.report("quorum-kept", "quorum was lost during the run");
  }

  private checkData(now: World): void {
    const { lineage, start } = this.run;
    const newestIn = ({ etcd }: World): Copy | undefined =>
      etcd && lineage.newest(worldNodes(etcd).flatMap(intactData));
    const acknowledged = newestIn(start);
    if (acknowledged === undefined || isMostlyCorrupt(start)) return;
    const isHiddenIn = (world: World): boolean => {
      const copy = newestIn(world);
      return copy === undefined || lineage.isNewer(acknowledged, copy);
    };
    if (isHiddenIn(now) && !isHiddenIn(this.withoutRun(now)))
      this.report("data-in-use", `no member has ${describeCopy(acknowledged)} in its data directory any more`);
  }

  private checkLastServers(now: World): void {
    const { start, group, controlPlane, knownErrors } = this.run;
    if (Object.keys(controlPlane.nodes).length === 1 || start.etcd?.groups[group]?.members.length === 1) return;
    if (workingApiServers(this.withoutRun(now), group).length === 0) return;
    for (const node of this.servers.filter((name) => !needsRestart(start, name))) {
      const error = findFileError(nodeOf(now, node), apiServer);
      const lost = `the last working API server, on ${node}, was stopped`;
      // Content that is known to fail needs a consent of its own.
      const isRetried = this.consents.some(({ kind, by }) => kind === "rejected-file" && by === "accept");
      if (error !== undefined && knownErrors.includes(error) && !isRetried)
        this.report("api-server-kept", `${lost} for a file that was rejected before: ${error}`);
      else if (!this.isAccepted(node, restartRisks)) this.report("api-server-kept", lost);
    }
  }

  private checkParts(after: World): void {
    const { start, group, controlPlane } = this.run;
    const missingIn = (world: World, parts: readonly Part[]): readonly Part[] => {
      const working = workingParts(world, group);
      return parts.filter(({ node, name }) => !working.some((part) => part.node === node && part.name === name));
    };
    const suspects = missingIn(after, workingParts(start, group)).filter(({ node, name }) => {
      const declared = controlPlane.nodes[node];
      if (declared === undefined || this.isEdited(declared.staticPods[name])) return false;
      return !this.isRestoring || name in declared.services;
    });
    if (suspects.length === 0 || isMostlyCorrupt(start)) return;
    const later = advance(after, backOffSeconds);
    const lostAnyway = missingIn(this.withoutRun(later), suspects);
    for (const { node, name } of missingIn(later, suspects).filter((part) => !lostAnyway.includes(part)))
      this.report("working-kept", `${name} on ${node} worked before the run, and does not work after it`);
  }

  private checkDenials(after: World): void {
    for (const [node, { staticPods, files }] of Object.entries(this.run.controlPlane.nodes)) {
      const before = accessOn(this.run.start, node);
      const lifted = [...accessOn(after, node)].filter(([what, isAllowed]) => isAllowed && before.get(what) === false);
      if (lifted.length === 0 || this.isEdited([staticPods[apiServer], files])) continue;
      for (const [what] of lifted) this.report("denial-kept", `${what} was denied on ${node}, and is now allowed`);
    }
  }

  private isEdited(declared: unknown): boolean {
    return this.run.edits.some((edit) => JSON.stringify(declared ?? "").includes(JSON.stringify(edit).slice(1, -1)));
  }

  private isAccepted(node: string, kinds: readonly string[]): boolean {
    return this.consents.some(({ kind, where }) => where === node && kinds.includes(kind));
  }

  private report(checker: string, text: string): void {
    this.violations.set(text, { checker, text });
  }
}

/** The risks whose consent allows a gap in the API. */
const restartRisks: readonly string[] = ["last-copy", "restart-without-peers"];

/** If most members have the same wrong data, no comparison can find the right data. */
function isMostlyCorrupt({ etcd }: World): boolean {
  const copies = Object.values(etcd?.nodes ?? {}).flatMap((node) => memberData(node) ?? []);
  return copies.filter(({ isCorrupt }) => isCorrupt).length * 2 > copies.length;
}

/** Checks whether a running API server has a fault whose repair includes a restart. */
function needsRestart(world: World, name: string): boolean {
  const node = nodeOf(world, name);
  const certificates = node.certificates?.certificates ?? [];
  const hasExpired = certificates.some(({ notAfterSeconds }) => notAfterSeconds <= nodeSeconds(world, name));
  return hasExpired || findFileError(node, apiServer) !== undefined;
}
