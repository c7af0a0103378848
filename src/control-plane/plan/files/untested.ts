// Keeps an edit of a kubelet or runtime file on one node until the owner has tested it. The checks of `up` cannot show that ordinary pods
// work: static pods use the host network, and already have their images.

import { acceptRisks, advice } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { NamedRisk, Risk } from "../../../core/consent/risk";
import { type Finding, note } from "../../../core/finding";
import { memoized } from "../../../core/memoized";
import { mayHoldCredential } from "../../../nodes/files/credentials";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import { observedFile, observedService, readerStart } from "../../../nodes/files/readers";
import { digestOf, type LastApplied } from "../../../nodes/live-change";
import { unreadFiles } from "../../../nodes/plan/file-drift";
import type { Blocker } from "../../control-plane-plan";
import { fileFacts, isAsApplied } from "../changes/applied-files";
import { isHarmlessEdit } from "../differences/ordinary";
import { declaredAt } from "./changes";
import { type FileNode, runsPods, statusOf } from "./components";
import { isEdited } from "./without-restart";

interface Exposure {
  readonly part: string;
  readonly test: string;
}

const generalRisk: Exposure = {
  part: "ordinary pods",
  test: "start a new pod with an image that the node does not have, and check that it reaches a Service",
};

/** The patterns only choose the advice. Each matches a file's path, a changed key, or the text of a file that is not compared by key. */
const knownRisks = [
  {
    part: "image pulls",
    pattern: /registr|mirror|auths|certs\.d|containers\/policy|credential-?provider|proxy/i,
    test: "start a pod with an image that the node does not have",
  },
  {
    part: "the pod network",
    pattern: /cni|network|\bbip\b|cluster-?(dns|domain)|pod-?cidr|resolv-?conf/i,
    test: "check that a new pod resolves and reaches a Service",
  },
] as const;

interface Edit {
  readonly at: FileNode;
  readonly path: string;
  readonly risks: readonly Exposure[];
  readonly file: Extract<FileDeclaration, { kind: "configuration" }>;
}

export interface Trials {
  /** The changes that wait until the owner has tested another node. */
  readonly held: readonly {
    readonly node: string;
    readonly path: string;
    readonly blocker: Blocker;
    /** True if the live file is not the one that `up` last saw, so that its reader must not load it. */
    readonly mayBeDamaged: boolean;
  }[];
  readonly notes: readonly Finding[];
}

export const noTrials: Trials = { held: [], notes: [] };

interface TrialScope {
  /** False for a file that `up` leaves alone. */
  isManaged(node: string, path: string): boolean;
  isSelected(at: FileNode): boolean;
  readonly consents: Consents;
}

/** `nodes` are the observed nodes, in the order of the rollout. */
export function planTrials(
  nodes: readonly FileNode[],
  lastApplied: LastApplied | undefined,
  { isManaged, isSelected, consents }: TrialScope,
): Trials {
  const edits = nodes
    .flatMap((at) => findEdits(at, lastApplied))
    .filter((edit) => isManaged(nameOf(edit.at), edit.path) && !isLaterDamage(edit, nodes, lastApplied));
  const held: Trials["held"][number][] = [];
  const notes: Finding[] = [];
  for (const [path, own] of Map.groupBy(edits, (edit) => edit.path)) {
    const tried = own.map((edit) => findTriedNode(edit, nodes, lastApplied));
    const untried = tried.some(Boolean) ? undefined : own.find(({ at }) => isSelected(at));
    // A correction goes to the node that has the first attempt.
    const first = own.find(({ at }) => isAhead(at, path, lastApplied)) ?? untried;
    const further = own.filter((edit, index) => edit !== first && (first !== undefined || tried[index] !== undefined));
    const waiting = further.filter((edit) => isSelected(edit.at) && !consents.accepts(riskOf(edit, nodes)));
    const [next] = waiting;
    const triedOn = first === undefined ? (tried.find(Boolean) ?? "") : nameOf(first.at);
    // guard: spread-untested-edit
    if (next !== undefined) {
      const blocker = refusal(
        next,
        waiting.map((edit) => consents.name(riskOf(edit, nodes))),
        triedOn,
      );
      for (const { at } of waiting) {
        const lastSeen = { live: "missing", ...lastApplied?.[nameOf(at)]?.[path] };
        held.push({ node: nameOf(at), path, blocker, mayBeDamaged: !isAsApplied(lastSeen, at.node, path) });
      }
    }
    const stops = first !== undefined && isSelected(first.at) && waiting.length === further.length;
    if (stops && Object.keys(first.at.controlPlane.nodes).length > 1) notes.push(noteTrial(first));
  }
  return { held, notes };
}

function nameOf({ node }: FileNode): string {
  return node.node;
}

function contentDrifts({ drifts }: FileNode): readonly FileDrift[] {
  return drifts.filter(isFileDrift).filter(({ kind }) => kind !== "file-attributes" && kind !== "file-pending");
}

/** Leaves out repairs, harmless edits, and nodes that have nothing to lose. */
function findEdits(at: FileNode, lastApplied: LastApplied | undefined): readonly Edit[] {
  return contentDrifts(at).flatMap((drift): readonly Edit[] => {
    const { path, readers } = drift;
    const file = declaredAt(at, path);
    if (file?.kind !== "configuration" || !mayAffectPods(at, readers) || isRepair(at, drift, lastApplied)) return [];
    const isDown = (name: string): boolean => ["stopped", "failed"].includes(statusOf(at, name).state);
    if (["kubelet", ...readers.filter(runsPods)].some(isDown)) return [];
    const risks = risksOf(drift, [file.content ?? "", observedFile(at.node, path)?.text ?? ""]);
    return risks.length === 0 ? [] : [{ at, path, risks, file }];
  });
}

/** A file that a runtime reads for each pull or pod, such as a CNI configuration, is declared without a reader. */
function mayAffectPods({ node }: FileNode, readers: readonly string[]): boolean {
  if (readers.length > 0) return readers.some(runsPods);
  return observedService(node, "kubelet") !== undefined || readerStart(node, "kubelet") !== undefined;
}

/** Returns no risk only if the file is compared by key, and every changed key is harmless. */
function risksOf(drift: FileDrift, texts: readonly string[]): readonly Exposure[] {
  const changes = "changes" in drift ? drift.changes : [];
  const isByKey = changes.length > 0 && !changes.some(({ path }) => path.startsWith("line["));
  if (!isByKey) return risksNamedIn([drift.path, ...texts.map((text) => text.replace(/^[ \t]*#.*/gm, ""))]);
  const risks = changes
    .filter((change) => !isHarmlessEdit(change))
    .flatMap(({ path, observed, desired }) => {
      // A key may stand for a whole section that is new.
      const sections = [observed, desired].filter((value) => typeof value === "object");
      return risksNamedIn([drift.path, path, ...sections.map((value) => JSON.stringify(value))]);
    });
  // The general test includes the others.
  return risks.includes(generalRisk) ? [generalRisk] : knownRisks.filter((risk) => risks.includes(risk));
}

function risksNamedIn(names: readonly string[]): readonly Exposure[] {
  const named = knownRisks.filter(({ pattern }) => names.some((name) => pattern.test(name)));
  return named.length === 0 ? [generalRisk] : named;
}

/** A stray file is an edit only if it was declared before. */
function isRepair(at: FileNode, { kind, path }: FileDrift, lastApplied: LastApplied | undefined): boolean {
  if (kind === "file-stray" && at.declared.files?.[path] === undefined)
    return lastApplied?.[nameOf(at)]?.[path] === undefined;
  return isEdited(at, path, { lastApplied }) === false;
}

function isAhead(at: FileNode, path: string, lastApplied: LastApplied | undefined): boolean {
  return lastApplied?.[nameOf(at)]?.[path]?.isAhead !== undefined;
}

const isFullyRead = memoized((at: FileNode) => unreadFiles(at.node, at.declared).length === 0);
const driftedPaths = memoized((at: FileNode) => new Set(contentDrifts(at).map(({ path }) => path)));

function hasDeclaredFile(at: FileNode, path: string): boolean {
  return declaredAt(at, path) !== undefined && isFullyRead(at) && !driftedPaths(at).has(path);
}

/** Returns when the file was changed. A lost file has no time, and a kubelet has usually started with it. */
function changedAt({ node }: FileNode, path: string): number {
  return observedFile(node, path)?.changedAtSeconds ?? readerStart(node, "kubelet") ?? 0;
}

/** The state may be lost or out of date. A file is then damaged if it changed after another node already had the declared one. */
function isLaterDamage({ at, path }: Edit, nodes: readonly FileNode[], lastApplied: LastApplied | undefined): boolean {
  if (isAsApplied(lastApplied?.[nameOf(at)]?.[path], at.node, path)) return false;
  if (nodes.some((node) => isAhead(node, path, lastApplied))) return false;
  return nodes.some(
    (peer) =>
      hasDeclaredFile(peer, path) &&
      (observedFile(peer.node, path)?.changedAtSeconds ?? Infinity) <= changedAt(at, path),
  );
}

/** Returns another node that has the edit, or may have it. */
function findTriedNode(
  { at, path }: Edit,
  nodes: readonly FileNode[],
  lastApplied: LastApplied | undefined,
): string | undefined {
  const hasEdit = (peer: FileNode): boolean =>
    isAhead(peer, path, lastApplied) ||
    (hasDeclaredFile(peer, path) &&
      (isEdited(peer, path, { lastApplied }) !== false || lastApplied?.[nameOf(at)]?.[path] === undefined));
  const seen = nodes.filter(isFullyRead);
  const tried = seen.find((peer) => peer !== at && hasEdit(peer));
  if (tried !== undefined) return nameOf(tried);
  return Object.keys(at.controlPlane.nodes)
    .filter((name) => name !== nameOf(at) && !seen.some((peer) => nameOf(peer) === name))
    .find((name) => lastApplied?.[name]?.[path]?.isAhead !== undefined);
}

function describeRisk({ path, risks }: Edit): string {
  return `the change to ${path} can break ${risks.map(({ part }) => part).join(" and ")}, which \`up\` does not test`;
}

function describeTest({ risks }: Edit, node: string): string {
  return `on ${node}, ${risks.map(({ test }) => test).join(", and ")}`;
}

function noteTrial(edit: Edit): Finding {
  const { at, path } = edit;
  const nextStep = `after \`up\` has changed this node and stopped: ${describeTest(edit, nameOf(at))}`;
  return note("file-change-untested", nameOf(at), describeRisk(edit), { path, nextStep });
}

function refusal(next: Edit, risks: readonly NamedRisk[], tried: string): Blocker {
  const names = risks.map(({ where }) => where).sort();
  return {
    reason: "file-needs-test",
    where: nameOf(next.at),
    message: `not changing ${names.join(", ")} until you have tested ${tried}: ${describeRisk(next)}`,
    nextStep: advice`${describeTest(next, tried)}; if that fails, correct the declared file; if it works, ${acceptRisks(risks.map(({ id }) => id))}`,
    risks,
  };
}

function riskOf({ at, path, file, risks }: Edit, nodes: readonly FileNode[]): Risk {
  const { content = "" } = file;
  // A digest would confirm a guessed password, so such an edit is known by the time at which it reached its first node.
  const times = nodes.filter((node) => hasDeclaredFile(node, path)).map((node) => changedAt(node, path));
  const edit = mayHoldCredential(path, content) ? String(Math.min(...times)) : digestOf([content]);
  const summary = `apply the edit of ${path}, which can break ${risks.map(({ part }) => part).join(" and ")}`;
  return { kind: "untested-edit", where: nameOf(at), facts: { ...fileFacts(at.node, path, file), edit }, summary };
}
