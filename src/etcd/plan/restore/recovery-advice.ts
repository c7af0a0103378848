// Builds the next steps for recovering from a lost quorum or a fork. The text for the operator and the machine-readable actions are
// built from the same list of restore sources.

import {
  type Advice as AdviceText,
  advice,
  bareKey,
  commandFor,
  declarationFile,
  inProject,
  joinAdvice,
  quorate,
  settingsBelow,
} from "../../../core/advice";
import { type NextAction, type RestoreAction, restoreNewestBackup } from "../../../core/next-action";
import type { SettingsChoice } from "../../../core/settings-text";
import { observedViews } from "../../assessment";
import type { EtcdRestore } from "../../declaration";
import type { EtcdBlocker, EtcdBlockerReason } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { revisionHeldBy } from "../../observation";
import type { Planning } from "../../planning";
import { settingsOf } from "../../planning";
import { isForeign, isRestoreLeftOver } from "../assess/cluster-identity";
import { minimumRevisionOf } from "../assess/minimum-revision";
import { restoreOf, unusedDataOf } from "../assess/unused-data";
import { findMembership, isNewMachine } from "../assess/voters";
import { type AdoptionAdvice, adviseAdoption, adviseOnRecovered } from "./adoption-advice";
import { adviseOnLostData } from "./lost-data-advice";
import { withStoredFirst } from "./newest-stored";
import {
  identityOf,
  type RestoreSource,
  restoreSources,
  type ServingSource,
  type SnapshotSource,
  type SurvivorSource,
  servingSources,
  unusedRestoreName,
} from "./sources";

export interface Advice {
  readonly text: AdviceText;
  /** Settings to paste, printed below the text. */
  readonly choices?: readonly SettingsChoice[] | undefined;
  readonly actions: readonly NextAction[];
  /** The first adoption that the text offers. */
  readonly risks?: EtcdBlocker["risks"];
}

/** The most recovery options to show. More would only distract during an outage. */
const offersMax = 3;

export function advisedBlocker(reason: EtcdBlockerReason, where: string, message: string, given: Advice): EtcdBlocker {
  const { text, choices, actions, risks } = given;
  const nextStep = choices === undefined ? text : advice`${text}${inProject(settingsBelow(choices))}`;
  return { reason, where, message, nextStep, nextActions: actions, ...(risks && { risks }) };
}

/** Undefined removes the declared restore. */
export function editRestore(restore: EtcdRestore | undefined): NextAction {
  return { kind: "edit-declaration", edits: [{ path: ["etcd", "restore"], ...(restore && { value: restore }) }] };
}

/** Returns the unreachable nodes that may hold data of the cluster. */
export function unreachableMembers({ input }: Planning): readonly string[] {
  const { etcd, views, history } = input;
  const membership = findMembership(etcd, views, history);
  return views
    .filter((view) => view.kind === "unreachable" && !isNewMachine(etcd, view, membership, history))
    .map(({ node }) => node);
}

/** Advises bringing nodes back, and retiring them only if they are permanently lost. */
export function adviseBringBack({ settings }: Planning, nodes: readonly string[]): Advice {
  const names = nodes.join(" and ");
  const bringBack = nodes.map((node): NextAction => ({ kind: "bring-back", node }));
  if (nodes.length === settings.length) {
    const moved = inProject(advice`; if an address has changed, run ${quorate("readdress", `${nodes[0]}=ADDRESS`)}`);
    const text = advice`bring ${names} back${moved}; if no machine is left, set up a new one, declare it and restore a snapshot`;
    return { text, actions: [...bringBack, { kind: "investigate" }] };
  }
  const retire = nodes.map((node): NextAction => ({ kind: "retire-node", node }));
  const subject = nodes.length === 1 ? "it is" : "they are";
  return {
    text: advice`bring ${names} back first; if ${subject} permanently lost, ${inProject(advice`run ${quorate("retire", ...nodes)}`, `keep ${nodes.length === 1 ? "it" : "them"} off`)}`,
    actions: [...bringBack, ...retire],
  };
}

/** Advises the full recovery: first bring back nodes that may have newer data, then use the newest available copy. */
export function adviseRecovery(planning: Planning): Advice {
  const away = unreachableMembers(planning);
  const lost = adviseOnLostData(planning);
  const sources: Advice =
    lost === undefined
      ? adviseSources(planning)
      : {
          text: lost.text,
          risks: lost.risks,
          actions: [...rollBackActions(planning), { kind: "investigate" }, ...lost.restores],
        };
  if (away.length === 0) return sources;
  const recovered = adviseOnRecovered(planning, away);
  if (recovered !== undefined) return recovered;
  const first = adviseBringBack(planning, away);
  return {
    ...sources,
    text: advice`${first.text}, then ${sources.text}`,
    actions: [...first.actions, ...sources.actions],
  };
}

/** Returns the edit that declares the newest stored snapshot. An unused directory may be newer, and no edit restores that. */
export function rollBackActions(planning: Planning): readonly NextAction[] {
  const { etcd, views, history } = planning.input;
  const [stored] = history.backups.toSorted((a, b) => b.takenAtSeconds - a.takenAtSeconds);
  const observed = observedViews(views);
  if (stored === undefined || observed.length < views.length || unusedDataOf(planning).length > 0) return [];
  const { file, sha256, revision } = stored;
  // Declaring a refused source again under another name would meet the same refusal.
  const declared = isRestoreLeftOver(etcd, history) ? undefined : etcd.restore?.source;
  if (declared?.kind === "snapshot" && declared.sha256 === sha256) return [];
  const aboveRevision = Math.max(0, ...observed.map((view) => revisionHeldBy(view.etcd) ?? 0));
  const source = { kind: "snapshot" as const, file, sha256, revision, aboveRevision };
  return [editRestore({ name: unusedRestoreName(planning), source })];
}

/**
 * Offers sources to recover from, newest first, with the settings to paste. For each cluster, only the best source of each kind is offered.
 * The kinds are a serving cluster, a member's data and a snapshot. `alternative` is offered after the command.
 */
export function adviseSources(
  planning: Planning,
  sources: readonly RestoreSource[] = restoreSources(planning),
  alternative: AdviceText = "",
): Advice {
  const isFirstOfItsKind = (source: RestoreSource): boolean =>
    sources.find(({ kind, clusterId }) => kind === source.kind && clusterId === source.clusterId) === source;
  const offers = sources
    .filter(isFirstOfItsKind)
    .filter((source, index) => index < offersMax || source.kind === "serving")
    .flatMap((source) =>
      source.kind === "serving" ? (offerServing(planning, source) ?? []) : offerRestore(planning, source),
    );
  if (offers.length === 0) {
    const text = advice`run ${commandFor(restoreNewestBackup)} to restore the backup policy's newest backup, or ${quorate("restore", "--snapshot", "FILE")}`;
    const isDamaged = planning.assessment.members.some(({ state }) => state === "damaged" || state === "crash-looping");
    const salvage = isDamaged
      ? advice`; ${quorate("salvage")} builds such a file from a damaged member, with its newest writes`
      : "";
    return { text: advice`${text}${salvage}`, actions: [{ kind: "investigate" }, restoreNewestBackup] };
  }
  const minimumRevision = minimumRevisionOf(planning.input.etcd, planning.input.history) ?? 0;
  const mayLackData = sources.every(
    ({ kind, clusterId, revision = 0 }) =>
      kind === "serving" && (isForeign(identityOf(planning), clusterId) || revision < minimumRevision),
  );
  const { etcd, history } = planning.input;
  const isStoreUnread = history.newestStored === undefined && sources[0]?.kind === "snapshot";
  const newer = isStoreUnread ? advice`${quorate("backup", "list")} shows newer data` : undefined;
  // A refused restore must not advise itself.
  const isRestoring = etcd.restore !== undefined && !isRestoreLeftOver(etcd, history);
  const doubt = mayLackData && !isRestoring ? "this cluster lacks your data" : newer;
  const lost = doubt === undefined ? "" : advice`if ${doubt}, run ${commandFor(restoreNewestBackup)}; otherwise `;
  const replay = replayFirst(planning, sources);
  const replayed =
    replay &&
    advice`run ${commandFor(replay)}, which also recovers the writes that are only in the write-ahead log; if that is refused, `;
  const best = offers[0]?.command;
  const restores = [mayLackData ? restoreNewestBackup : undefined, replay, ...offers.map((offer) => offer.command)];
  const offered = describeOffers(offers);
  const declared = advice`${alternative}${offered.text}`;
  const ways = best ? advice`run ${commandFor(best)}${inProject(advice`; or ${declared}`)}` : declared;
  return withStoredFirst(planning.input, sources[0], {
    ...offered,
    text: advice`${lost}${replayed ?? ""}${salvageFirst(planning, sources)}${ways}`,
    actions: [...offers.flatMap(({ actions }) => actions), ...restores.flatMap((restore) => restore ?? [])],
  });
}

/** An adoption takes a command. The other offers are settings to paste. */
function describeOffers(offers: readonly Offer[]): Omit<Advice, "actions"> {
  const pasted = offers.flatMap(({ title, restore }) => (restore ? { title, settings: { restore } } : []));
  const lines = advice`by adding these lines under ${bareKey("etcd")} in ${declarationFile}`;
  const paste = advice`declare etcd.restore ${inProject(lines, advice`with the lines that ${quorate("preview")} prints`)}`;
  const ways = offers.map(({ title, text }) => (text ? advice`to ${title}, ${text}` : paste));
  return {
    text: joinAdvice([...new Set(ways)], "; or "),
    choices: pasted.length === 0 ? undefined : pasted,
    risks: offers.find(({ risks }) => risks !== undefined)?.risks,
  };
}

/** A restore to declare, or else the `text` and `risks` of an adoption. */
interface Offer extends Partial<Pick<AdoptionAdvice, "text" | "risks">> {
  readonly title: string;
  readonly actions: readonly NextAction[];
  readonly restore?: EtcdRestore;
  /** The command that does the same. There is none if the snapshot is only on a node. */
  readonly command?: RestoreAction | undefined;
}

/** Returns undefined if no consent can keep the cluster. */
function offerServing(planning: Planning, { quorum }: ServingSource): Offer | undefined {
  const { etcd, history } = planning.input;
  const { clusterId, revision, nodes } = quorum;
  const identity = identityOf(planning);
  const isOwn = isSameId(identity.id, clusterId);
  const hasRival = servingSources(planning).some((other) => !isSameId(other.clusterId, clusterId));
  const isBehind = revision < (minimumRevisionOf(etcd, history) ?? 0);
  // An emptied member has the recorded cluster ID too.
  const which =
    isOwn && !(isBehind && isSameId(history.lastClusterId, clusterId))
      ? `the ${identity.origin} cluster`
      : "the cluster";
  const when = isForeign(identity, clusterId) ? ", if another operator or tool has restored it" : "";
  const cost = " (the other nodes archive their data and rejoin)";
  const title = `keep ${which} running on ${nodes.join(", ")}, revision ${revision}${hasRival ? cost : when}`;
  const adoption = adviseAdoption(planning, nodes[0]);
  if (adoption !== undefined) return { title, ...adoption, actions: [adoption.action] };
  if (etcd.restore === undefined || isRestoreLeftOver(etcd, history)) return undefined;
  // No adoption is offered next to a restore.
  const text = advice`remove ${bareKey("etcd.restore")} if it is declared, and run ${commandFor({ kind: "up" })}`;
  return { title, text, actions: [editRestore(undefined), { kind: "up" }] };
}

function offerRestore(planning: Planning, source: SurvivorSource | SnapshotSource): Offer {
  const offer = (title: string, from: EtcdRestore["source"], byCommand: RestoreAction["source"] | undefined): Offer => {
    const restore = { name: unusedRestoreName(planning), source: from };
    return {
      title,
      restore,
      actions: [editRestore(restore)],
      command: byCommand && { kind: "restore", source: byCommand },
    };
  };
  if (source.kind === "snapshot") {
    const { file, sha256, revision } = source.backup;
    const where = source.onNode === undefined ? "a stored snapshot" : `a snapshot on ${source.onNode.node}`;
    // The planner refuses a snapshot that is behind a serving member.
    const isBehind = servingSources(planning).some(({ quorum }) => quorum.revision > revision);
    const byCommand = source.onNode === undefined && !isBehind ? ({ kind: "snapshot", file } as const) : undefined;
    return offer(`from ${where}, revision ${revision}`, { kind: "snapshot", file, sha256, revision }, byCommand);
  }
  const identity = identityOf(planning);
  const { node, clusterId, revision } = source;
  const held = revision === undefined ? "revision unknown until etcd is stopped" : `revision ${revision}`;
  const other = isForeign(identity, clusterId) ? ` (cluster ${clusterId}, not the ${identity.origin} cluster)` : "";
  return offer(`from ${node}, ${held}${other}`, { kind: "survivor", node }, { kind: "survivor", node });
}

/** A restore from a survivor uses only its database. If etcd cannot start on the member's files, that database may be far behind its log. */
function replayFirst(planning: Planning, [best]: readonly RestoreSource[]): RestoreAction | undefined {
  if (best?.kind !== "survivor") return undefined;
  const { node } = best;
  const isRejected = planning.assessment.members.some(
    (member) => member.node === node && ["crash-looping", "damaged"].includes(member.state),
  );
  return isRejected ? restoreOf({ node, path: settingsOf(planning, node).dataDirectory }) : undefined;
}

/** A member that lost one of its two disks may have newer writes on the other than any snapshot has. */
function salvageFirst(planning: Planning, [best]: readonly RestoreSource[]): AdviceText {
  const halved = planning.assessment.members.find(
    ({ node, state }) =>
      ["damaged", "crash-looping"].includes(state) && settingsOf(planning, node).walDirectory !== undefined,
  );
  if (best?.kind !== "snapshot" || halved === undefined) return "";
  return advice`the files that are left on ${halved.node} may have newer writes, which ${quorate("salvage")} recovers; otherwise `;
}
