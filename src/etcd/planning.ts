// The input that the etcd planner and its step builders share, and helpers for querying it.

import type { Blocker } from "../core/blocker";
import type { Consents } from "../core/consent";
import { invariantError } from "../core/errors";
import type { JsonObject } from "../core/json";
import type { ChangeBlocker } from "../nodes/change-reasons";
import type { AssessedMember, EtcdAssessment, EtcdHistory, EtcdNodeView, EtcdQuorum } from "./assessment";
import type { etcdReasons } from "./blocker-reasons";
import { largestDatabaseBytes } from "./database-size";
import type { EtcdDeclaration } from "./declaration";
import type { EtcdWriter } from "./declared-fields";
import type { MemberId } from "./member-id";
import { isSameId } from "./member-id";
import { answered, type EtcdObservation, type EtcdObstacle, isStartable } from "./observation";
import { isRetired, withRetiredMembers } from "./retired";
import { type EtcdRunner, etcdRunnerKinds } from "./runners";
import type { EtcdRunnerKind } from "./runners/runner-kind";
import { type EtcdMemberSettings, resolveMember, resolveMembers, withPodManifests, withRestoreImage } from "./settings";
import { type EtcdFileTool, fileToolFor } from "./version";

/** A refusal that was decided outside the etcd planner. */
type GivenBlocker = Blocker<ChangeBlocker["reason"] | keyof typeof etcdReasons>;

export interface EtcdPlanInput {
  readonly etcd: EtcdDeclaration;
  /** One view for every declared member. */
  readonly views: readonly EtcdNodeView[];
  readonly history: EtcdHistory;
  /** The highest revision that the nodes' record of a restore has. */
  readonly recordedRevision?: number | undefined;
  /** Absent: no risk is accepted. */
  readonly consents: Consents;
  /** The members whose data counts as damaged, because the operator has accepted their replacement. */
  readonly damagedIds?: readonly MemberId[] | undefined;
  /** The probe timeout that was used, for the advice in timeout messages. Absent: the default. */
  readonly probeTimeoutSeconds?: number | undefined;
  /** How many days before its expiry a certificate is reported. Absent: the default. */
  readonly renewBeforeDays?: number | undefined;
  readonly manifestDirectory: string;
  /** The control plane's archive directory. A manifest is moved into it to keep its pod from starting. */
  readonly archiveDirectory: string;
  /** Node -> the declared Pod of etcd, when it runs as a static pod. */
  readonly pods: Readonly<Record<string, JsonObject>>;
  /** Node -> how its etcd manifest differs from the declaration. Contains only drifted nodes. */
  readonly definitionDrifts: Readonly<Record<string, string>>;
  /** Node -> the quota that its member gets from declared files that it has not loaded yet. */
  readonly comingQuotas?: Readonly<Record<string, number>>;
  /** Node -> why its member must not be started as declared. For example, the declared etcd is older than the etcd that wrote the data. */
  readonly heldStarts?: Readonly<Record<string, GivenBlocker>>;
  /** Set while an upgrade of etcd or Kubernetes is declared. `members`: the nodes whose member gets a newer version. */
  readonly upgrade?: { readonly members: readonly string[] };
  /** Node -> a short summary of what writing the declared Pod changes. Contains only nodes whose manifest differs. */
  readonly manifestChanges?: Readonly<Record<string, string>>;
  /** The nodes whose kubelet is expected to replace the container of etcd, because its manifest has just changed. */
  readonly pendingRestarts?: readonly string[];
  /** Absent if no node is retired (marked for removal in `etcd.retired`). */
  readonly retirement?: Retirement | undefined;
  readonly separateWriters?: readonly SeparateWriters[];
  /** The nodes whose API server must not start while a restore replaces its keys, even if it is between two attempts now. */
  readonly rekeyedWriters?: readonly string[];
  /** Node -> why no step's script can run on it. */
  readonly hostObstacles?: Readonly<Record<string, readonly EtcdObstacle[]>>;
}

/** The API servers that may be running on a node without an etcd member. */
export interface SeparateWriters {
  readonly node: string;
  readonly writers: readonly EtcdWriter[];
  readonly isReachable: boolean;
}

/** What was observed of the nodes in `etcd.retired`. */
interface Retirement {
  /** One view for every retired node that has `access`. */
  readonly views: readonly EtcdNodeView[];
  /** Retired nodes whose kubelet could still start an API server. */
  readonly withWriterManifest: readonly string[];
  /** Retired node -> why it is still needed. */
  readonly inUse: Readonly<Record<string, GivenBlocker>>;
}

/** The planner's input and its assessment. */
export interface Planning {
  readonly input: EtcdPlanInput;
  readonly settings: readonly EtcdMemberSettings[];
  readonly assessment: EtcdAssessment;
}

/** The planning context for a cluster that has quorum. */
export interface QuorumPlanning extends Planning {
  readonly quorum: EtcdQuorum;
}

/** Combines the input with its assessment. */
export function planningOf(input: EtcdPlanInput, assessment: EtcdAssessment): Planning {
  const settings = resolveMembers(input.etcd).map((member) =>
    withRestoreImage(withPodManifests(member, input), input.etcd, input.pods[member.node]),
  );
  return { input, settings, assessment };
}

export function settingsOf(planning: Planning, node: string): EtcdMemberSettings {
  const found = planning.settings.find((member) => member.node === node);
  if (found !== undefined) return found;
  const retired = resolveMember(withRetiredMembers(planning.input.etcd), node);
  if (retired === undefined) throw invariantError(`no etcd member is declared on ${node}`);
  return withPodManifests(retired, planning.input);
}

/** Returns the assessed members that will stay in the cluster. Retired members are left out, even if they have not been removed yet. */
export function keptMembers({ input, assessment }: Planning): readonly AssessedMember[] {
  return assessment.members.filter(({ node }) => !isRetired(input.etcd, node));
}

/** Returns the behavior that depends on the runner (how etcd runs: under monit, under systemd or as a static pod). */
export function runnerOf({ input }: Planning): EtcdRunnerKind<EtcdRunner> {
  return etcdRunnerKinds[input.etcd.runner.kind];
}

/** Returns a node's etcd observation, or undefined if it was not observed. */
export function etcdOf(planning: Pick<Planning, "input">, node: string): EtcdObservation | undefined {
  const isOfNode = (candidate: EtcdNodeView) => candidate.node === node;
  const view = planning.input.views.find(isOfNode) ?? planning.input.retirement?.views.find(isOfNode);
  return view?.kind === "observed" ? view.etcd : undefined;
}

/** Returns the healthy voters in order of preference for requests: followers, then the leader, then retired members. */
export function healthyVoters(planning: Planning, except?: string): readonly AssessedMember[] {
  const rank = ({ node, isLeader }: AssessedMember) =>
    2 * Number(isRetired(planning.input.etcd, node)) + Number(isLeader);
  return planning.assessment.members
    .filter((member) => member.state === "voting" && member.node !== except)
    .sort((a, b) => rank(a) - rank(b) || (a.node < b.node ? -1 : 1));
}

/** Checks whether the member is running or could start automatically. */
export function canRun(etcd: EtcdObservation): boolean {
  return etcd.service.hasProcess || (!etcd.service.isPaused && isStartable(etcd.definition));
}

/** Checks whether the data directory has nothing that etcd would treat as data. */
export function isBlank(etcd: EtcdObservation): boolean {
  return ["empty", "missing", "member-directory-only"].includes(etcd.data.state);
}

/**
 * Checks whether the member has never joined the cluster. A failed join leaves a database without a WAL. Such a member is started
 * again under its existing ID instead of being removed and added on every run.
 */
export function hasNeverJoined(etcd: EtcdObservation): boolean {
  return isBlank(etcd) || (etcd.data.state === "incomplete" && etcd.data.identity === undefined);
}

/** Checks whether the data belongs to this member of the quorum's cluster. */
export function isOwnData(etcd: EtcdObservation, quorum: EtcdQuorum, member: AssessedMember): boolean {
  const { identity, state } = etcd.data;
  return (
    state === "present" &&
    isSameId(identity?.clusterId, quorum.clusterId) &&
    isSameId(identity?.memberId, member.entry?.id)
  );
}

/** Checks whether a running member has lost its files, and its directory has a copy or a part of them. Such a member may never exit. */
export function runsBesideCopy(etcd: EtcdObservation | undefined): boolean {
  return etcd?.data.isDeletedUnderProcess === true && etcd.data.state === "incomplete";
}

/** Returns the size in bytes of the largest database among the responding members, or 0 if none responds. */
export function databaseBytes(planning: Planning): number {
  const sizes = planning.settings.flatMap(({ node }) => databaseBytesOn(planning, node) ?? []);
  return Math.max(0, ...sizes);
}

/** Returns the size that timeouts allow for. Unlike `databaseBytes`, it includes the files of members that do not respond. */
export function timedDatabaseBytes(planning: Planning): number {
  return largestDatabaseBytes(planning.settings.map(({ node }) => etcdOf(planning, node)));
}

/** Returns the database size in bytes that a node's member reports, if any. */
export function databaseBytesOn(planning: Planning, node: string): number | undefined {
  return answered(etcdOf(planning, node)?.status)?.dbSizeBytes;
}

/** Returns the etcd version to plan for, taken from the server, the declaration or a tool. */
export function versionOn(planning: Pick<Planning, "input">, node: string): string {
  const etcd = etcdOf(planning, node);
  const version = answered(etcd?.status)?.version;
  const { server, etcdctl, etcdutl } = etcd?.tools ?? {};
  // A reinstalled machine may have only the restore tool.
  return version ?? server ?? planning.input.etcd.version ?? etcdctl ?? etcdutl ?? "";
}

/** Returns the tool for database files on a node. Defaults to etcdctl. */
export function fileToolOn(planning: Planning, node: string): EtcdFileTool {
  const tools = etcdOf(planning, node)?.tools;
  return (tools && fileToolFor(versionOn(planning, node), tools)) ?? "etcdctl";
}
