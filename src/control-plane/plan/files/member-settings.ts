// Judges the settings that a node's etcd member would have once its files are changed. A restart cannot test these: etcd starts well
// with a quota that is too small, and a start in another directory must never be tried.

import { type Advice, advice, configKey, quorate } from "../../../core/advice";
import type { JsonObject } from "../../../core/json";
import { defaultQuotaBytes, parseQuota, type QuotaShortfall, quotaShortfall } from "../../../etcd/database-size";
import { directoryMismatch } from "../../../etcd/directories";
import { changeByHand, findNewDisagreement, identityFlags } from "../../../etcd/disagreements";
import { type FileSettings, isUnitOf, settingsOfPod, settingsOfUnit } from "../../../etcd/file-settings";
import { type EtcdMemberSettings, resolveMember } from "../../../etcd/settings";
import { mustBeAbsent, observedFile } from "../../../nodes/files/readers";
import type { LastApplied } from "../../../nodes/live-change";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import { declaredAt } from "./changes";
import { type FileChange, type FileNode, isWorking, memberOf } from "./components";
import { flagsInDoubt, type Launches } from "./unknown-effect";
import { isEdited } from "./without-restart";

const quotaFlag = "quota-backend-bytes";

interface Facts {
  readonly observations: readonly NodeObservation[];
  readonly lastApplied: LastApplied | undefined;
}

interface Problem {
  /** What would be wrong after the change. */
  readonly detail: string;
  /** The next step for an operator who wants the change. */
  readonly intent: Advice;
  /** What must be corrected along with the file. */
  readonly alsoRevert?: Advice;
  readonly shortfall?: QuotaShortfall;
}

/** Returns the changes to the content of the member's files. */
export function changesOfMember(at: FileNode, changes: readonly FileChange[]): readonly FileChange[] {
  const runner = settingsOfMember(at)?.runner;
  if (runner === undefined) return [];
  const isNamed = (path: string): boolean =>
    runner.kind === "systemd" && (path === runner.environmentFile || isUnitOf(runner.unit, path));
  return changes.filter(
    ({ path, step, readers }) =>
      step.kind !== "setFileAttributes" &&
      declaredAt(at, path)?.kind === "configuration" &&
      (readers.includes(memberOf(at) ?? "") || isNamed(path) || usedFiles(at).includes(path)),
  );
}

/** Refuses all changes to the member's files if it would lose its data, its identity or room for its database. */
// guard: write-harmful-etcd-settings
export function refuseMemberSettings(at: FileNode, wanted: readonly FileChange[], facts: Facts): Blocker | undefined {
  const changes = changesOfMember(at, wanted);
  const problem = findProblem(at, changes, facts);
  if (problem === undefined) return undefined;
  const isCause = (change: FileChange): boolean =>
    findProblem(
      at,
      changes.filter((other) => other !== change),
      facts,
    )?.detail !== problem.detail;
  const { path, step } = changes.find(isCause) ?? changes[0] ?? {};
  const where = at.node.node;
  const revert =
    step?.kind === "archiveFile"
      ? `declare the content of ${path} instead of \`absent\``
      : `correct the declared ${path}`;
  const nextStep = problem.shortfall
    ? advice`set quota-backend-bytes to at least ${problem.shortfall.leastBytes} in the declared ${path ?? "file"}, then run ${quorate("up")}`
    : advice`${revert}${problem.alsoRevert ?? ""}, then run ${quorate("up")}`;
  return {
    reason: "file-not-loadable",
    where,
    message: `node ${where}: not changing ${path}: ${problem.detail}`,
    nextStep: advice`${nextStep}; if the change is intended, ${problem.intent}`,
    nextActions: [{ kind: "update-declaration" }],
  };
}

/** Returns the quota that the member gets from these changes, or from files that it has yet to load. Undefined if it gets none. */
export function comingQuota(at: FileNode, allowed: readonly FileChange[], mustLoad: boolean): number | undefined {
  const changes = changesOfMember(at, allowed);
  if (changes.length === 0 && !mustLoad) return undefined;
  return quotaAfter(settingsAfter(at, []), settingsAfter(at, changes));
}

function findProblem(at: FileNode, changes: readonly FileChange[], facts: Facts): Problem | undefined {
  const member = settingsOfMember(at);
  if (member === undefined || changes.length === 0) return undefined;
  const [before, after] = [settingsAfter(at, []), settingsAfter(at, changes)];
  const unknownEffect = findUnknownEffect(at, changes, { before, after, pod: podOfMember(at) }, facts);
  if (before === undefined || after === undefined) return unknownEffect;
  const removed = changes.filter(({ step }) => step.kind === "archiveFile").map(({ path }) => path);
  if (removed.some((path) => path === after.missingFile || isOnlyUnit(at, member, path))) {
    const intent = advice`first run ${quorate("retire")} for this node, or make etcd start from another file`;
    return { detail: "etcd cannot start without this file", intent };
  }
  const changed = findNewDisagreement(member, before.effective, after.effective, "etcd");
  if (changed !== undefined) return { detail: `after this change, ${changed.detail}`, intent: changed.nextStep };
  // The unit or script that supplies the other value is unknown. Removing a stray file only returns to what worked before.
  const isEdit = changes.some(({ path }) => at.declared.files?.[path] && isEdited(at, path, facts) !== false);
  const dropped = identityFlags.find(
    (flag) => before.read(flag) && !after.given.get(flag) && after.effective.unresolved?.includes(flag),
  );
  const isRepair = findNewDisagreement(member, after.effective, before.effective, "etcd") !== undefined;
  if (isEdit && !isRepair && dropped !== undefined)
    return { detail: `after this change, no declared file sets etcd's ${dropped}`, intent: changeByHand };
  // A damaged file may have lost its quota, so etcd's default counts as the present quota only for an edit.
  const present = isEdit || before.given.get(quotaFlag) ? presentQuota(before) : undefined;
  const quota = quotaAfter(before, after);
  const isKept = quota === presentQuota(before);
  return (
    findStrandedData(at, member) ??
    findShortfall(at, quota, isKept ? quota : present, facts) ??
    (isRepair ? undefined : unknownEffect)
  );
}

/**
 * Finds an edit that cannot be judged. Putting back the last applied file, or removing a stray one, is not an edit. Before the first
 * `up`, nothing tells an edit from a repair.
 */
// guard: edit-etcd-file-with-unknown-effect
function findUnknownEffect(
  at: FileNode,
  changes: readonly FileChange[],
  launches: Launches,
  facts: Facts,
): Problem | undefined {
  for (const { path, step } of changes) {
    const live = observedFile(at.node, path);
    if (!at.declared.files?.[path] || isEdited(at, path, facts) === false) continue;
    const newText = step.kind === "writeFile" && step.source.kind === "text" ? step.source.text : "";
    const flags = flagsInDoubt({ path, oldText: live?.text ?? "", newText }, launches);
    if (flags.length > 0)
      return { detail: `could not work out etcd's ${flags.join(", ")} after this change`, intent: changeByHand };
  }
  return undefined;
}

/** Finds a working member whose data has not been moved to the declared directories. */
function findStrandedData(at: FileNode, member: EtcdMemberSettings): Problem | undefined {
  const { data, settings: { running } = {} } = valueIn(at.node.etcd) ?? {};
  if (running === undefined || data?.state === "present" || !isWorking(at, memberOf(at) ?? "")) return undefined;
  const { dataDirectory, walDirectory, unresolved = [] } = running;
  const used = { dataDirectory, walDirectory: unresolved.includes("wal-dir") ? member.walDirectory : walDirectory };
  const mismatch = directoryMismatch("the running etcd", used, member);

  return (
    mismatch && {
      detail: `${mismatch.detail}, and the data has not been moved`,
      intent: changeByHand,
      alsoRevert: advice` and the directory in ${configKey("etcd")}`,
    }
  );
}

function findShortfall(
  { node, controlPlane }: FileNode,
  quota: number | undefined,
  present: number | undefined,
  { observations }: Facts,
): Problem | undefined {
  const names = Object.keys(controlPlane.etcd?.members ?? {});
  const members = names.map((name) => valueIn(observedNode(observations, name)?.etcd));
  const shortfall = quota === undefined ? undefined : quotaShortfall(quota, valueIn(node.etcd), members, present);
  const intent = shortfall?.isSizeKnown
    ? "first delete data, then compact and defragment the database"
    : "make it once etcd works again";
  return shortfall && { detail: shortfall.detail, intent, shortfall };
}

/** Returns the quota that the live files give. */
function presentQuota({ read }: FileSettings): number {
  return parseQuota(read(quotaFlag)) ?? defaultQuotaBytes;
}

/** A quota that only an unknown file could set is unknown, unless the change removes the known one. */
function quotaAfter(before: FileSettings | undefined, after: FileSettings | undefined): number | undefined {
  const given = after?.given.get(quotaFlag);
  // etcd exits with a value that is not a number.
  if (given) return Number.isNaN(Number(given)) ? undefined : (parseQuota(given) ?? defaultQuotaBytes);
  const isKnown = after !== undefined && !after.effective.unresolved?.includes(quotaFlag);
  return isKnown || before?.given.get(quotaFlag) ? defaultQuotaBytes : undefined;
}

function isOnlyUnit({ declared }: FileNode, { runner }: EtcdMemberSettings, path: string): boolean {
  if (runner.kind !== "systemd" || !isUnitOf(runner.unit, path)) return false;
  return !Object.entries(declared.files ?? {}).some(
    ([other, file]) => isUnitOf(runner.unit, other) && !mustBeAbsent(file),
  );
}

function settingsAfter(at: FileNode, changes: readonly FileChange[]): FileSettings | undefined {
  const live = valueIn(at.node.files)?.files ?? [];
  const texts = new Map(live.flatMap(({ path, text }) => (text === undefined ? [] : [[path, text] as const])));
  for (const { path, step } of changes) {
    if (step.kind === "writeFile" && step.source.kind === "text") texts.set(path, step.source.text);
    else texts.delete(path);
  }
  const isUnread = (path: string): boolean =>
    observedFile(at.node, path)?.text === undefined && declaredAt(at, path)?.kind !== "configuration";
  const configurationFile = valueIn(at.node.etcd)?.definition.configurationFile;
  const files = { texts, unread: usedFiles(at).filter(isUnread), configurationFile };
  const runner = settingsOfMember(at)?.runner;
  if (runner?.kind === "systemd") return settingsOfUnit(runner.unit, runner.environmentFile, files);
  const pod = podOfMember(at);
  const settings = pod && settingsOfPod(pod, files);
  // Without a configuration file, a Pod has its settings in its manifest, which the etcd plan judges.
  return settings?.configuration === undefined ? undefined : settings;
}

function podOfMember(at: FileNode): JsonObject | undefined {
  const runner = settingsOfMember(at)?.runner;
  return runner?.kind === "static-pod" ? at.declared.staticPods[runner.pod] : undefined;
}

function settingsOfMember({ controlPlane: { etcd }, node }: FileNode): EtcdMemberSettings | undefined {
  return etcd && resolveMember(etcd, node.node);
}

function usedFiles({ node }: FileNode): readonly string[] {
  const { configured, running } = valueIn(node.etcd)?.settings ?? {};
  return (configured ?? running)?.files ?? [];
}
