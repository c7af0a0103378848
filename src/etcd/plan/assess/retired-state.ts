// Finds what remains of each retired member: its entry in the member list, and any processes or data on its machine.

import { unreachable } from "../../../core/errors";
import { type Finding, note } from "../../../core/finding";
import type { AssessedMember, EtcdNodeView } from "../../assessment";
import { diskObstacle } from "../../disks";
import type { EtcdDrift } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { answered, clusterHeldBy, type EtcdMember, type EtcdObservation } from "../../observation";
import { canRun, isBlank, type Planning, runnerOf, settingsOf } from "../../planning";
import { retiredNodeOf } from "../../retired";
import { isListedAt } from "../../settings";
import { certificateFaults } from "./certificates";
import { memberHeldBy } from "./voters";

export interface RetiredMember {
  readonly node: string;
  /** Its entry in the quorum's member list. Undefined once it is removed, and without a quorum. */
  readonly entry: EtcdMember | undefined;
  /** Its assessment, while it is part of the cluster. */
  readonly assessed: AssessedMember | undefined;
  readonly machine: RetiredMachine;
}

type RetiredMachine =
  /** The machine is left alone. */
  | { readonly kind: "not-reached" | "unknown" | "foreign"; readonly reason: string }
  | {
      readonly kind: "observed";
      readonly canWrite: boolean;
      /** True if etcd is running, or would start now or after a reboot. */
      readonly canStart: boolean;
      /** The ID of the cluster that the machine's running etcd belongs to. Set only if that is not the quorum's cluster. */
      readonly otherCluster: string | undefined;
      /** True if the machine has data that can be archived. */
      readonly hasData: boolean;
      /** The reason why its data cannot be archived. */
      readonly immovable: string | undefined;
      /** True if an empty member directory must be created. Without one, a BOSH job would add itself again or start a new cluster. */
      readonly needsMemberDirectory: boolean;
    };

/** Returns every retired member, followers first, then by node name. */
export function retiredMembers(planning: Planning): readonly RetiredMember[] {
  const { etcd, retirement } = planning.input;
  const { quorum, members } = planning.assessment;
  const retired = Object.keys(etcd.retired ?? {})
    .sort()
    .map((node) => {
      const entry = quorum?.members.find((listed) => retiredNodeOf(etcd, listed) === node);
      const view = retirement?.views.find((candidate) => candidate.node === node);
      const assessed = members.find((member) => member.node === node);
      return { node, entry, assessed, machine: judgeMachine(planning, view, entry) };
    });
  const leads = ({ entry }: RetiredMember) => Number(isSameId(entry?.id, quorum?.leaderId));
  return retired.sort((a, b) => leads(a) - leads(b));
}

function judgeMachine(
  planning: Planning,
  view: EtcdNodeView | undefined,
  entry: EtcdMember | undefined,
): RetiredMachine {
  if (view === undefined) return { kind: "not-reached", reason: "no `access` is declared for it" };
  if (view.kind !== "observed")
    return { kind: view.kind === "unseen" ? "unknown" : "not-reached", reason: view.reason };
  const { node, etcd } = view;
  const { data, service, definition, writers } = etcd;
  if ([data.state, service.state, definition.state].includes("unknown"))
    return { kind: "unknown", reason: "its etcd service or data directory could not be observed" };
  const foreign = describeForeign(planning, etcd, entry);
  if (foreign !== undefined) return { kind: "foreign", reason: foreign };
  const { keepsPause, joinsByMemberDirectory } = runnerOf(planning);
  // Before archiving data, the node checks with the voters that the quorum still exists. That check needs valid certificates.
  const [rejected] = certificateFaults(etcd, view.timeSeconds, settingsOf(planning, node));
  const obstacle = data.obstacle ?? diskObstacle(etcd);
  const immovable = isBlank(etcd) ? undefined : (obstacle?.detail ?? rejected);
  const isInstalled = definition.state === "in-place";
  const hasWriterManifest = planning.input.retirement?.withWriterManifest.includes(node) === true;
  const running = service.hasProcess ? clusterHeldBy(etcd) : undefined;
  return {
    kind: "observed",
    canWrite: hasWriterManifest || writers.some((writer) => writer.isRunning),
    canStart: canRun(etcd) || (isInstalled && !keepsPause && service.isDisabled !== true),
    otherCluster: isSameId(running, planning.assessment.quorum?.clusterId) ? undefined : running,
    hasData: !isBlank(etcd) && immovable === undefined,
    immovable,
    needsMemberDirectory:
      isInstalled &&
      joinsByMemberDirectory &&
      data.state !== "member-directory-only" &&
      immovable === undefined &&
      obstacle === undefined,
  };
}

/** Returns the reason if the etcd on a retired machine is not the retired member. This happens when the machine has been reused. */
function describeForeign(planning: Planning, etcd: EtcdObservation, entry: EtcdMember | undefined): string | undefined {
  const { quorum } = planning.assessment;
  const id = memberHeldBy(etcd);
  const cluster = clusterHeldBy(etcd);
  if (quorum === undefined || cluster === undefined) return undefined;
  if (isSameId(cluster, quorum.clusterId)) {
    const listed = quorum.members.find((member) => member !== entry && isSameId(member.id, id));
    return listed && `it hosts member ${listed.name} (${listed.id}), which does not match its entry in etcd.retired`;
  }
  // A different cluster ID does not prove that the machine was reused. After a restore, the old cluster also has a different ID, but
  // it lists our nodes as peers.
  const list = answered(etcd.members) ?? etcd.loggedMembers ?? [];
  const peers = list.filter((member) => !isSameId(member.id, id));
  const { members, retired } = planning.input.etcd;
  const ours = Object.values({ ...members, ...retired });
  if (peers.some(({ peerUrls }) => ours.some((member) => isListedAt(peerUrls, member)))) return undefined;
  const servesAlone = (answered(etcd.read)?.revision ?? 0) > 1;
  return peers.length > 0 || servesAlone ? `it hosts a member of another cluster (${cluster})` : undefined;
}

/** Returns one difference for each retirement that is not finished. */
export function retirementDrifts(planning: Planning): readonly EtcdDrift[] {
  if (planning.assessment.quorum === undefined) return [];
  return retiredMembers(planning).flatMap((retired): readonly EtcdDrift[] => {
    const detail = describeRemains(retired);
    if (detail === undefined) return [];
    return [{ kind: "etcd-retired-member", node: retired.node, detail, ...(mayServe(retired) && { mayServe: true }) }];
  });
}

function mayServe({ entry, machine }: RetiredMember): boolean {
  if (entry !== undefined || machine.kind !== "observed") return false;
  return machine.otherCluster !== undefined || machine.canStart || machine.canWrite;
}

function describeRemains({ entry, assessed, machine }: RetiredMember): string | undefined {
  if (assessed?.state === "voting" && entry !== undefined)
    return "it still votes and will be removed once all declared members are healthy voters";
  if (entry !== undefined) return "it is still in the member list";
  if (machine.kind !== "observed") return undefined;
  if (machine.otherCluster !== undefined)
    return `its etcd is running a different cluster (${machine.otherCluster}); any writes that it accepts will survive only in the archive`;
  if (machine.canStart) return "its etcd can still start";
  if (machine.canWrite) return "its API server can still start";
  return machine.hasData || machine.needsMemberDirectory ? "its data directory is not archived yet" : undefined;
}

/** Returns a note for each removed member whose machine could not be cleaned up. */
export function retirementNotes(planning: Planning): readonly Finding[] {
  if (planning.assessment.quorum === undefined) return [];
  return retiredMembers(planning).flatMap(({ node, entry, machine }) => {
    const isContacted = planning.input.etcd.retired?.[node]?.access !== undefined;
    const text = entry === undefined && isContacted ? describeLeftover(node, machine) : undefined;
    return text === undefined ? [] : [note("etcd-retired-leftover", node, text, { variant: machine.kind })];
  });
}

function describeLeftover(node: string, machine: RetiredMachine): string | undefined {
  switch (machine.kind) {
    case "foreign":
      return `retired, but left unchanged because ${machine.reason}; correct or delete etcd.retired.${node}`;
    case "not-reached":
      return `retired and unreachable; if it comes back, \`quorate up\` stops its etcd; delete etcd.retired.${node} once the machine is wiped`;
    case "observed":
      return machine.immovable && `retired, but its data could not be archived: ${machine.immovable}`;
    case "unknown":
      return undefined;
    default:
      return unreachable(machine);
  }
}
