// Decides which changes to files, keys and manifests are made now. A change that cannot break anything is made at once. The others go to
// one node at a time, broken nodes first.

import type { Consents } from "../../../core/consent";
import type { Finding } from "../../../core/finding";
import type { NodeDrift } from "../../../nodes/drift";
import { type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import type { LastApplied } from "../../../nodes/live-change";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import { mergeAttributes } from "../../../nodes/steps/set-file-attributes";
import type { Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { IgnoredParts } from "../scope/ignored-parts";
import { ignoredStepBlocker } from "../scope/leave-alone";
import { choiceFor, declaredAt, type FileChoice, type FileWrite, readersAt, valuable, wantedChanges } from "./changes";
import {
  affectedBy,
  type FileChange,
  type FileNode,
  fileNodes,
  hasManifestDrift,
  isWorking,
  memberOf,
  openRecords,
  statusOf,
  worksOnPeers,
} from "./components";
import { awaitsRestore } from "./during-restore";
import { noteNewerFiles } from "./loaded";
import { refuseLostAddress } from "./lost-address";
import { awaitsApiServers } from "./manifests";
import { changesOfMember, comingQuota, refuseMemberSettings } from "./member-settings";
import { forecastChanges, type NodeFileSteps, planNodeFiles } from "./node-plan";
import {
  dueRestarts,
  lostPrograms,
  packageBlockers,
  refuseRejected,
  refuseUnloadable,
  refuseWithoutKeys,
  refuseWithoutPeers,
  unreadBlockers,
} from "./refusals";
import { noTrials, planTrials, type Trials } from "./untested";
import { refuseMemberEntry } from "./without-restart";

export interface FileLimits {
  readonly consents: Consents;
  readonly fileChoices?: readonly FileChoice[] | undefined;
  /** The nodes selected with `--node`. Only they get a turn. */
  readonly onlyNodes?: readonly string[] | undefined;
  /** True if the declared files are the ones that the nodes had before, so that they need no test by the owner. */
  readonly isUndo?: boolean | undefined;
}

interface FileFacts extends FileLimits {
  readonly observations: readonly NodeObservation[];
  readonly drifts: Readonly<Record<string, readonly NodeDrift[]>>;
  readonly lastApplied: LastApplied | undefined;
  readonly certificates: Readonly<
    Record<
      string,
      | {
          readonly steps: readonly NodeStep[];
          readonly drifts: readonly NodeDrift[];
          readonly writes?: readonly FileWrite[];
        }
      | undefined
    >
  >;
}

export interface NodeFilePlan extends NodeFileSteps {
  readonly blockers: readonly Blocker[];
  readonly notes: readonly Finding[];
  /** The steps that wait for another node, and the blockers to report if the plan does nothing for that node. */
  readonly deferred: { readonly steps: readonly NodeStep[]; readonly blockers: readonly Blocker[] };
  /** The working readers that must not restart, because a file that they would load is not repaired yet. */
  readonly keptRunning: readonly string[];
  /** The pods whose manifest only the rollout may write. */
  readonly pods: readonly string[];
  /** The quota that the node's etcd member gets from files that it has not loaded yet. */
  readonly memberQuotaBytes?: number | undefined;
  /** The damaged or missing program of a working etcd member. */
  readonly lostMemberProgram?: string | undefined;
}

export type FilePlans = Readonly<Record<string, NodeFilePlan | undefined>>;

/** Returns the plan of each observed node that declares files, or whose records were read. */
export function planFiles(controlPlane: ControlPlaneDeclaration, facts: FileFacts): FilePlans {
  const nodes = fileNodes(controlPlane, facts.observations, (name) => facts.drifts[name] ?? []);
  const ordered = nodes
    .filter(({ declared, node }) => (declared.files ?? node.files) !== undefined)
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.node.node < b.node.node ? -1 : 1));
  const ignored = new IgnoredParts(controlPlane);
  const isManaged = (node: string, path: string): boolean =>
    !ignored.hasFile(node, path) && !choiceFor(facts, node, path).isHeld;
  const scope = { isManaged, isSelected: (at: FileNode) => isSelected(at, facts), consents: facts.consents };
  const trials = facts.isUndo === true ? noTrials : planTrials(ordered, facts.lastApplied, scope);
  const candidates = ordered.map((at) => candidateOf(at, nodes, facts, trials));
  const ready = candidates.filter(({ at, unmet }) => isSelected(at, facts) && unmet.length === 0);
  // The gate may refuse a manifest whose pod is down elsewhere. That must not keep the turn from other changes.
  const isClear = (change: FileChange): boolean => !isOfManifest(change) || worksOnPeers(change.readers, nodes);
  const turn =
    ready.find(({ at, risky }) => isVerifying(at) || risky.some(isClear)) ??
    ready.find(({ risky }) => risky.length > 0);
  return Object.fromEntries(
    candidates.map((candidate) => [candidate.at.node.node, planOf(candidate, candidate === turn, facts)]),
  );
}

interface Candidate {
  readonly at: FileNode;
  readonly isUnknown: boolean;
  readonly wanted: readonly FileChange[];
  readonly allowed: readonly FileChange[];
  /** The allowed changes that need the node's turn. */
  readonly risky: readonly FileChange[];
  /** The allowed changes that wait for a restore, an upgrade or an earlier change. */
  readonly postponed: readonly FileChange[];
  /** The pods that keep their manifest, because a file that came with it was rejected. */
  readonly keptPods: readonly string[];
  /** The changes that are refused although the live file may be damaged. */
  readonly refused: readonly FileChange[];
  readonly blockers: readonly Blocker[];
  /** Why the risky changes cannot be made yet. */
  readonly unmet: readonly Blocker[];
  /** Why edits wait for a test on another node, and the note for the node that gets them first. */
  readonly trial: Pick<NodeFilePlan, "blockers" | "notes">;
}

function candidateOf(at: FileNode, nodes: readonly FileNode[], facts: FileFacts, trials: Trials): Candidate {
  const name = at.node.node;
  const { consents } = facts;
  // The steps of another node are dropped later, so they need no consent.
  const isAsked = isSelected(at, facts);
  const { writes = [], steps: renewals = [], drifts: keyDrifts = [] } = facts.certificates[name] ?? {};
  const ignored = new IgnoredParts(at.controlPlane);
  const keyWrites = writes.filter(({ path }) => !ignored.hasFile(name, path));
  const drifts = at.drifts.filter(isFileDrift).filter((drift) => !ignored.hasDrift(drift));
  const isHeld = ({ kind, path }: FileDrift): boolean =>
    kind !== "file-attributes" && choiceFor(facts, name, path).isHeld === true;
  const unheld = drifts.filter((drift) => !isHeld(drift));
  const wanted = wantedChanges(at, unheld, { ...facts, keyWrites });
  const isRepaired = (path: string) =>
    keyWrites.some((write) => write.path === path) ||
    (declaredAt(at, path)?.kind !== "packaged" && renewals.length > 0);
  const faulty = keyDrifts.flatMap((drift) =>
    drift.kind === "certificate" &&
    !writes.some(({ path }) => path === drift.path) &&
    !ignored.hasFile(name, drift.path)
      ? [drift.path]
      : [],
  );
  const unread = unreadBlockers(at);
  const isUnknown = at.node.files?.kind !== "seen" || at.node.services.kind !== "seen";
  const blockers = [...unread, ...packageBlockers(at, drifts)];
  const allowed: FileChange[] = [];
  const refused: FileChange[] = [];
  const keptPods: string[] = [];
  const untested: Blocker[] = [];
  const untried = new Map(trials.held.filter(({ node }) => node === name).map((held) => [held.path, held]));
  const harm = refuseMemberSettings(at, wanted, facts);
  for (const change of isUnknown ? [] : wanted) {
    const rejection = isAsked ? refuseRejected(at, change, nodes, consents) : undefined;
    const refusal =
      rejection ??
      (changesOfMember(at, [change]).length > 0 ? harm : undefined) ??
      refuseUnloadable(at, change, isRepaired) ??
      refuseWithoutKeys(at, change, faulty) ??
      refuseLostAddress(at, change.path) ??
      refuseMemberEntry(at, change.path, facts) ??
      refuseIgnored(at, change, ignored);
    if (refusal !== undefined) blockers.push(refusal);
    const held = untried.get(change.path);
    if (refusal === undefined && held !== undefined) {
      untested.push(held.blocker);
      if (held.mayBeDamaged) refused.push(change);
    } else if (refusal === undefined && !isBlind(at, change, unread.length > 0)) allowed.push(change);
    else if (rejection === undefined) refused.push(change);
    else if (!isOfManifest(change)) keptPods.push(...change.readers.filter((pod) => keepsManifest(at, pod)));
  }
  // The gate may yet refuse a manifest, which must not keep an earlier change from being loaded, finished or taken back.
  const awaitsRecord = (change: FileChange): boolean =>
    isOfManifest(change) && openRecords(at).length > 0 && !openRecords(at).some(({ path }) => path === change.path);
  const postponed = allowed.filter(
    (change) =>
      awaitsRecord(change) ||
      awaitsRestore(at, change, nodes, facts.lastApplied) ||
      awaitsApiServers(at, change.restart, nodes),
  );
  const risky = [...new Set(allowed).difference(new Set(postponed))].filter(({ atRisk }) => atRisk.length > 0);
  const restarts = isAsked ? [...risky, ...dueRestarts(at)] : [];
  const unmet = restarts.flatMap((change) => refuseWithoutPeers(at, change, nodes, consents) ?? []);
  const trial = { blockers: untested, notes: trials.notes.filter(({ where }) => where === name) };
  return {
    at,
    isUnknown,
    wanted,
    allowed,
    risky,
    postponed,
    refused,
    keptPods,
    blockers,
    unmet: unmet.slice(0, 1),
    trial,
  };
}

function isOfManifest({ step }: FileChange): boolean {
  return step.kind === "writeManifest";
}

/** The declared manifest may need a rejected file. It is still written if the pod has failed for another reason. */
function keepsManifest(at: FileNode, pod: string): boolean {
  const isTakenBack = openRecords(at).some(({ manifests }) => manifests?.[pod]?.old !== undefined);
  return hasManifestDrift(at, pod) && (isTakenBack || isWorking(at, pod));
}

/** Checks whether the change would restart a reader that may work, without knowing what must work afterwards. */
function isBlind(at: FileNode, { restart }: FileChange, hasUnreadFiles: boolean): boolean {
  const isUnknown = (name: string) => statusOf(at, name).state === "unknown";
  if (restart.some(isUnknown)) return true;
  if (!restart.some((reader) => isWorking(at, reader))) return false;
  // A runtime that refuses requests may need this very file. One that timed out may be healthy.
  return hasUnreadFiles || (at.node.timedOut !== undefined && affectedBy(at, restart).some(isUnknown));
}

function refuseIgnored(at: FileNode, change: FileChange, ignored: IgnoredParts): Blocker | undefined {
  if (ignored.isEmpty) return undefined;
  const where = at.node.node;
  const restartsMember = change.restart.includes(memberOf(at) ?? "") && ignored.hasMember(where);
  if (!restartsMember && !forecastChanges(at, [change]).some((step) => ignored.hasStep(step))) return undefined;
  return ignoredStepBlocker(where, `Change and load ${change.path}`);
}

function isSelected({ node }: FileNode, { onlyNodes = [] }: FileLimits): boolean {
  return onlyNodes.length === 0 || onlyNodes.includes(node.node);
}

function isVerifying(at: FileNode): boolean {
  return openRecords(at).some(({ worked }) => valuable(at, worked).length > 0);
}

/** A change in progress comes first, then a broken node, then the node where an earlier attempt was taken back. */
function rankOf(at: FileNode): number {
  if (isVerifying(at)) return 0;
  if (at.drifts.some(({ kind }) => kind === "service-not-running" || kind === "pod-not-running")) return 1;
  return (valueIn(at.node.files)?.records?.length ?? 0) > 0 ? 2 : 3;
}

function planOf(
  candidate: Candidate,
  isTurn: boolean,
  { lastApplied, certificates, fileChoices = [], isUndo }: FileFacts,
): NodeFilePlan {
  const { at, allowed, risky, refused, blockers, unmet, trial } = candidate;
  let waiting: readonly FileChange[] = candidate.postponed;
  // guard: change-files-on-two-nodes
  if (!isTurn || unmet.length > 0) waiting = [...risky, ...waiting];
  const unloaded = unmet.length === 0 ? [] : dueRestarts(at).flatMap(({ restart }) => restart);
  const lost = lostPrograms(at).filter((drift) => !new IgnoredParts(at.controlPlane).hasDrift(drift));
  const untried = fileChoices.filter(({ node, isUntried }) => node === at.node.node && isUntried);
  const member = memberOf(at) ?? "";
  const now = [...new Set(allowed).difference(new Set(waiting))];
  const steps: NodeFileSteps = candidate.isUnknown
    ? { writes: [], loads: [], endings: [], forecasts: [], pending: [] }
    : planNodeFiles(at, now, (certificates[at.node.node]?.steps.length ?? 0) > 0);
  return {
    ...steps,
    // An undo selects its steps by their file.
    writes: isUndo === true ? steps.writes : mergeAttributes(steps.writes),
    memberQuotaBytes: comingQuota(at, allowed, steps.memberDrift !== undefined),
    blockers,
    notes: [...noteNewerFiles(at.node, at.declared, lastApplied), ...trial.notes],
    deferred: { steps: forecastChanges(at, waiting), blockers: [...unmet, ...trial.blockers] },
    lostMemberProgram: lost.find(({ readers }) => readers.includes(member) && isWorking(at, member))?.path,
    pods: candidate.wanted.filter(isOfManifest).flatMap(({ readers }) => readers),
    keptRunning: [...[...waiting, ...refused].filter((change) => !isOfManifest(change)), ...lost]
      .flatMap(({ readers }) => readers)
      .concat(
        unloaded,
        untried.flatMap(({ path }) => readersAt(at, path)),
      )
      .filter((reader) => isWorking(at, reader))
      .concat(candidate.keptPods),
  };
}
