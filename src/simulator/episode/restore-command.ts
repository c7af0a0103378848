// Simulates what `quorate restore` does before the repair loop: it opens the source and makes the request. The command's own code decides.

import type { NodeFiles } from "../../control-plane/backup-files";
import type { Blocker } from "../../control-plane/control-plane-plan";
import type { ConvergeEvent } from "../../control-plane/converge/round";
import { scopeOf } from "../../control-plane/plan/consents";
import { declareRestore, isRefusedByPreview, nameFromRecord } from "../../control-plane/plan/restore/command";
import { deliverStep } from "../../control-plane/plan/restore/propose";
import { hasRestoredData, withRestore } from "../../control-plane/plan/restore/request";
import { refuseBehindBackup } from "../../control-plane/plan/restore/resume";
import { acceptRisks, actionsOf } from "../../core/advice";
import { CommandConsents } from "../../core/consent";
import type { AcceptedRisk } from "../../core/consent/risk";
import { inputError, isRecoveryError } from "../../core/errors";
import type { RestoreAction, RestorePkiAction } from "../../core/next-action";
import { acceptsRollBack } from "../../etcd/plan/assess/roll-back";
import { viewOf } from "../../etcd/plan/assess/views";
import { advance } from "../advance";
import { compareWithBackup, type FileRequest } from "../backup-files";
import { unreachableReason } from "../power";
import { type PartsUnderTest, planOf, type Subject } from "../rehearsal/subject";
import { runStep } from "../script";
import { nodeOf, type StoredBackup, type World } from "../world";
import { openSource, type SnapshotSource } from "./restore-source";
import { observeSite, type Site } from "./site";
import { deriveSite } from "./without-project";

export interface RestoreOptions extends RestoreAction {
  readonly withoutProject?: boolean | undefined;
}

export interface RestoreRun extends Pick<Subject, "controlPlane" | "request" | "compareFiles"> {
  readonly kind: "run";
  /** The world, with the snapshot on the operator's machine. */
  readonly world: World;
  /** Set if the command has derived its declaration. */
  readonly project?: Pick<Site, "controlPlane" | "recorded">;
  /** The risks that were accepted before the first plan. */
  readonly accepted: readonly AcceptedRisk[];
  readonly noteEvent?: (event: ConvergeEvent) => void;
}

/** The command has exited before its first change. */
export interface RestoreRefusal extends Pick<RestoreRun, "accepted"> {
  readonly kind: "refused";
  readonly blockers: readonly Refusal[];
}

type Request = Omit<RestoreRun, "kind" | "accepted" | "project">;
type Refusal = Pick<Blocker, "message" | "nextStep" | "nextActions" | "risks"> & { readonly reason: string };

/** `fresh` is the name of a new restore. */
export async function openRestore(
  given: Site,
  options: RestoreOptions,
  fresh: string,
  parts: PartsUnderTest,
): Promise<RestoreRun | RestoreRefusal> {
  const accept = [...(given.controlPlane.accept ?? []), ...(options.accept ?? [])];
  const consents = new CommandConsents({ accept, restore: { isCommand: true } });
  const refuse = (...blockers: readonly Refusal[]): RestoreRefusal => {
    return { kind: "refused", blockers: blockers.map(withNextActions), accepted: consents.accepted };
  };
  try {
    const site = options.withoutProject === true ? await deriveSite(given, consents) : given;
    const request = prepare(site, options, consents, fresh);
    if ("reason" in request) return refuse(request);
    const { controlPlane, recorded } = site;
    const { steps, blockers } = planOf({ ...recorded, ...parts, ...request }, request.world);
    // A test that replaces the repair loop alters its plans, and the preview would hide that defect.
    if (parts.converge === undefined && isRefusedByPreview(steps, blockers, request.request === "data"))
      return { kind: "refused", blockers, accepted: consents.accepted };
    const project = site !== given && { project: { controlPlane, recorded } };
    return { kind: "run", ...request, ...project, accepted: consents.accepted };
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    // Such an error has only text, which asks for the machines that do not answer.
    const { code: reason, message, risks = [] } = error;
    const silent = observeSite(given).filter(({ kind }) => kind === "unreachable");
    const nextActions = silent.map(({ node }) => ({ kind: "bring-back" as const, node }));
    const nextStep = risks.length > 0 ? acceptRisks(risks.map(({ id }) => id)) : "";
    return refuse({ reason, message, nextStep, nextActions, risks });
  }
}

/** A refusal of the command itself that has no way on sends the operator to `doctor`, and so to `up`. */
function withNextActions(refusal: Refusal): Refusal {
  if (refusal.nextActions?.[0]?.kind === "accept") return refusal;
  const printed = actionsOf(refusal);
  const accepts = printed.filter(({ kind }) => kind === "accept");
  const others = printed.filter((action) => !accepts.includes(action));
  const giveUp = refusal.reason === "host-unreachable" ? [] : [{ kind: "up" as const }];
  return { ...refusal, nextActions: [...others, ...giveUp, ...accepts] };
}

function prepare(site: Site, options: RestoreOptions, consents: CommandConsents, fresh: string): Request | Refusal {
  const { world, controlPlane: declared, recorded: history } = site;
  const { etcd, accept } = declared;
  if (etcd === undefined) throw inputError("etcd is not declared");
  const observations = observeSite(site);
  const views = observations.map(viewOf);
  const source = openSource(world, etcd, options, observations);
  if (source === "restart") return { world, controlPlane: declared };
  if ("reason" in source) return source;
  const mayRollBack = source.kind === "snapshot" && options.filesOnly !== true;
  const rollBack = options.rollBack === true || (mayRollBack && acceptsRollBack(consents, views));
  const session = { etcd, views, options: { ...options, accept, rollBack, finish: options.source.kind === "finish" } };
  const scope = scopeOf({ controlPlane: declared, observations, history });
  const naming = nameFromRecord(
    { ...session, history: { backups: [], ...history } },
    source,
    observations,
    consents.about(scope),
  );
  if (naming.kind === "refused") return naming;
  const name = naming.kind === "resumed" ? naming.name : fresh;
  if (source.kind === "survivor")
    return {
      world,
      controlPlane: withRestore(declared, declareRestore(session.options, observations, name, source)),
      request: "data",
    };

  const { files: mode = "missing", filesOnly = false } = options;
  const { backup: opened, ...snapshot } = source;
  const backup = mode === "none" ? undefined : opened;
  const cas = Object.values(backup?.archives ?? {}).flatMap(({ certificates }) => certificates.authorities);
  const authorities = [...new Set(cas.flatMap(({ fingerprints }) => fingerprints))];
  const stored = Math.max(0, ...(world.backups ?? []).map(({ record }) => record.revision));
  const restore = declareRestore(session.options, observations, name, {
    ...snapshot,
    authorities,
    aboveRevision: stored,
  });
  const isResuming =
    ["finish", "go-back"].includes(options.source.kind) && !hasRestoredData({ ...etcd, restore }, views);
  const behind = isResuming ? refuseBehindBackup(stored, observations) : undefined;
  if (behind !== undefined) return behind;
  const controlPlane = filesOnly ? declared : withRestore(declared, restore);
  return {
    controlPlane,
    request: filesOnly ? "files" : "data",
    world: withOpened(world, source),
    ...(backup && compareOnce(controlPlane, backup, mode === "replace" ? mode : "missing", filesOnly)),
  };
}

function withOpened(world: World, { file, sha256, revision }: SnapshotSource): World {
  const { etcd } = world;
  if (etcd === undefined || etcd.backups.some((kept) => kept.file === file)) return world;
  return { ...world, etcd: { ...etcd, backups: [...etcd.backups, { file, sha256, revision, takenAtSeconds: 0 }] } };
}

/** As in the provider, a node is compared when it is first reached, and again after each attempt to write its files. */
function compareOnce(
  controlPlane: Site["controlPlane"],
  backup: StoredBackup,
  mode: FileRequest["mode"],
  filesOnly: boolean,
): Pick<RestoreRun, "compareFiles" | "noteEvent"> {
  const { etcd, nodes } = controlPlane;
  const compared = new Map<string, NodeFiles>();
  return {
    compareFiles: (world) => {
      const reached = Object.keys(nodes).filter((node) => unreachableReason(nodeOf(world, node)) === undefined);
      for (const node of reached.filter((other) => !compared.has(other))) {
        const isRestored =
          etcd !== undefined && hasRestoredData(etcd, observeSite({ controlPlane, world }).map(viewOf));
        const declared = filesOnly ? nodes[node]?.files : undefined;
        compared.set(node, compareWithBackup(world, node, { backup, isRestored, declared, mode }));
      }
      const takenAtSeconds = Date.parse(backup.record.takenAt) / 1000;
      return { nodes: reached.flatMap((node) => compared.get(node) ?? []), takenAtSeconds };
    },
    noteEvent: (event) => {
      if (event.kind === "step-ended" && event.step.kind === "deliverPki") compared.delete(event.step.node);
    },
  };
}

/** Returns the world after the node has got the chosen files of the newest backup, or undefined if there is nothing to write. */
export function restorePki(site: Site, { node, paths, replaceAuthorities }: RestorePkiAction): World | undefined {
  const { world, controlPlane } = site;
  const backup = world.backups?.find(({ archives }) => archives[node] !== undefined);
  const selection = { declared: controlPlane.nodes[node]?.files ?? {}, paths, replaceAuthorities };
  const files = backup && compareWithBackup(world, node, { ...selection, backup, mode: "missing", isRestored: false });
  const [step] = files === undefined ? [] : deliverStep(files, controlPlane.archiveDirectory);
  const done = step && runStep(world, step, { holder: "operator", host: "laptop" });
  return done?.outcome?.kind === "done" ? advance(done.world, 1) : undefined;
}
