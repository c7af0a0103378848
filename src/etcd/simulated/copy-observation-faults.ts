// Copies some faults of a live node into its simulated node. These faults affect only how the node is observed: probe sections that time
// out, broken tools, and misrouted addresses (another node's member responds at the address).

import { knownFields } from "../../core/known-fields";
import type { AssessedMember, EtcdBackup, EtcdMemberState, EtcdNodeView } from "../assessment";
import type { EtcdDeclaration } from "../declaration";
import { needsQuorumToLogIn } from "../login";
import { isSameId } from "../member-id";
import { lacksEtcdctl } from "../missing-etcdctl";
import { answered, type EtcdCallFailure, type EtcdObservation } from "../observation";
import { isUnseen } from "../plan/assess/completeness";
import type { EtcdPlanInput } from "../planning";
import type { DiskData, EtcdWorldNode, LatePart } from "../world/etcd-world";

/** Returns the fields that distort the simulated node's observation. `views` must still include the answers from misrouted addresses. */
export function copyObservationFaults(
  node: string,
  views: readonly EtcdNodeView[],
  state: EtcdMemberState | undefined,
) {
  const view = views.find((candidate) => candidate.node === node);
  // It is unknown how long the live node would take to respond, so the simulated node never responds.
  const slow = (isEtcdOnly: boolean) => ({ seconds: Number.MAX_SAFE_INTEGER, isEtcdOnly });
  if (view?.kind !== "observed") return view?.isTimedOut === true ? { slow: slow(false) } : {};
  const { status, members, read } = view.etcd;
  const isUnanswered = [status, members, read].some((call) => call.kind === "failed" && call.failure === "no-answer");
  const late = latePartsOf(view.etcd);
  const leadsTo = state === "misrouted" ? holderOf(view, views) : undefined;
  return knownFields({
    late: late.length === 0 ? undefined : late,
    leadsTo,
    needsLogin: needsQuorumToLogIn(view.etcd) || undefined,
    slow: state === "timed-out" && isUnanswered ? slow(true) : undefined,
  });
}

/** Derives the state of the node's tools from the way the status call failed, and from their versions. */
export function copyTools(etcd: EtcdDeclaration, view: EtcdNodeView | undefined): EtcdWorldNode["tools"] {
  const status = view?.kind === "observed" ? view.etcd.status : undefined;
  if (view?.kind === "unseen") return "hanging";
  const fault = status?.kind === "failed" ? toolsByFailure[status.failure] : undefined;
  // A real member can respond without etcdctl. Copy it as having no tools, because the planner refuses the repair in both cases.
  return (
    fault ??
    (view?.kind === "observed" && !isUnseen(view.etcd, "tool") && lacksEtcdctl(etcd, view.node, view.etcd)
      ? "missing"
      : "good")
  );
}

const toolsByFailure: Readonly<Partial<Record<EtcdCallFailure, EtcdWorldNode["tools"]>>> = {
  "tool-missing": "missing",
  "tool-hung": "hanging",
  garbage: "garbage",
};

/** If the member has moved to an undeclared machine, returns a simulated node for that machine with the member running. Otherwise empty. */
export function movedMachine(
  left: EtcdWorldNode,
  state: AssessedMember | undefined,
  data: DiskData,
): readonly EtcdWorldNode[] {
  const [peerUrl, clientUrl] = [state?.entry?.peerUrls[0], state?.entry?.clientUrls[0]];
  if (state?.state !== "moved" || peerUrl === undefined) return [];
  const { late: _late, leadsTo: _leadsTo, ground: _ground, slow: _slow, ...plain } = left;
  const runs = { isRunning: true, isPaused: false, exit: undefined, data, held: undefined, quarantined: [] };
  const definition = { ...left.definition, state: "in-place" as const };
  const name = `new-${left.name}`;
  return [
    {
      ...plain,
      ...runs,
      definition,
      name,
      peerUrl,
      clientUrl: clientUrl ?? peerUrl,
      certificates: "good",
      tools: "good",
    },
  ];
}

/** Returns the local backups, plus the snapshot file that a declared restore names. */
export function copyBackups({ etcd: { restore }, history }: EtcdPlanInput): readonly EtcdBackup[] {
  if (restore?.source.kind !== "snapshot") return history.backups;
  const { file, sha256, revision } = restore.source;
  if (history.backups.some((backup) => backup.sha256 === sha256)) return history.backups;
  return [...history.backups, { file, sha256, revision, takenAtSeconds: 0 }];
}

function latePartsOf(etcd: EtcdObservation): readonly LatePart[] {
  const states = (["data", "service", "definition"] as const).filter((part) => etcd[part].state === "unknown");
  // If the endpoint does not respond at all, its calls are not listed as individual timeouts.
  const calls = (["alarms", "keyCount", "hash"] as const).filter((part) => {
    const answer = etcd[part];
    return etcd.status.kind === "seen" && answer.kind === "failed" && answer.failure === "tool-hung";
  });
  return [...states, ...calls];
}

/** Returns the node that has the data of the member that responded at this node's address. */
function holderOf(view: Extract<EtcdNodeView, { kind: "observed" }>, views: readonly EtcdNodeView[]) {
  const id = answered(view.etcd.status)?.memberId;
  return views.find(
    (other) =>
      other.node !== view.node && other.kind === "observed" && isSameId(other.etcd.data.identity?.memberId, id),
  )?.node;
}
