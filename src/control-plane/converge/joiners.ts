// Tracks the etcd members that a run has added and started. A member that fails to join is left for the operator to fix, because
// removing it and adding it again would fail in the same way. It is only started again if the plan repairs its manifest.

import { isEqualJson, type JsonValue } from "../../core/json";
import { lastError } from "../../core/last-error";
import { jsonLogMessage } from "../../core/shorten-message";
import type { AssessedMember } from "../../etcd/assessment";
import { isSameId } from "../../etcd/member-id";
import type { EtcdStep } from "../../etcd/steps";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";

/** The members that are joining the cluster, by node. */
export class Joiners {
  private members: readonly AssessedMember[] = [];
  /** Node -> why the run gave up on its new member, or undefined while the member may still join. */
  private readonly started = new Map<string, string | undefined>();
  /** Node -> the manifest with which its new member was started. */
  private readonly manifests = new Map<string, JsonValue>();

  /** Reads the member states from the latest plan. A member that responds as a learner or voter has joined. */
  update(plan: Plan): void {
    this.members = plan.etcd?.assessment.members ?? [];
    for (const { node, state } of this.members)
      if (state === "learning" || state === "voting") this.started.delete(node);
  }

  /** Records a completed step. A member without a name in etcd's member list has been added but has never run. */
  note(step: EtcdStep): void {
    const isJoining = this.members.some(({ node, entry }) => node === step.node && entry?.name === "");
    if (step.kind !== "etcdStartMember" || !isJoining) return;
    this.started.set(step.node, undefined);
    this.manifests.set(step.node, step.manifest ?? null);
  }

  /** Checks whether the step stops or starts a new member in order to give it another manifest. */
  isRepair({ kind, node }: EtcdStep, { etcd }: Plan): boolean {
    const [first, second] = etcd?.chain ?? [];
    const start = kind === "etcdStopMember" ? second : kind === "etcdStartMember" ? first : undefined;
    if (start?.kind !== "etcdStartMember" || start.node !== node) return false;
    return !isEqualJson(start.manifest ?? null, this.manifests.get(node) ?? null);
  }

  /** If the step would repeat a failed join, returns the node and the reason for refusing the step. */
  findRepeat(step: EtcdStep, observations: readonly NodeObservation[]): { node: string; message: string } | undefined {
    const node = this.members.find((member) => this.started.has(member.node) && isAbout(step, member))?.node;
    if (node === undefined) return undefined;
    const message = this.giveUp(node, observations);
    return message === undefined ? undefined : { node, message };
  }

  /** Gives up on a node's new member and returns the reason, quoting etcd's log. Returns undefined if no member was started there. */
  giveUp(node: string, observations: readonly NodeObservation[]): string | undefined {
    if (!this.started.has(node)) return undefined;
    const logError = describeLastError(valueIn(observedNode(observations, node)?.etcd)?.logTail ?? []);
    const message =
      this.started.get(node) ??
      `node ${node}: the new etcd member was added and started but failed to join: ${logError}; fix the cause on ${node}, then run \`quorate up\` to start the member again`;
    this.started.set(node, message);
    return message;
  }
}

function isAbout(step: EtcdStep, { node, name, entry }: AssessedMember): boolean {
  if (step.kind === "etcdRemoveMember") return isSameId(step.memberId, entry?.id);
  if (step.kind === "etcdAddMember") return step.memberName === name;
  return step.node === node;
}

/** Describes the last error in etcd's log, without the log format's metadata. */
function describeLastError(log: readonly string[]): string {
  const line = lastError(log);
  if (line === undefined) return "no error found in the etcd log";
  return `etcd logged "${jsonLogMessage(line) ?? line}"`;
}
