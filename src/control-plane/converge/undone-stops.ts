// Notices that the cluster which a restore has stopped serves again. A repair by hand takes no lock and leaves no record, and the
// consent to discard the old data does not cover the writes since.

import { advice, quorate } from "../../core/advice";
import { observedViews } from "../../etcd/assessment";
import { viewOf } from "../../etcd/plan/assess/views";
import { isEtcdStep } from "../../etcd/steps";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { manifestOf } from "../../nodes/plan/drift";
import type { Blocker, Plan } from "../control-plane-plan";
import { plansRestore } from "../plan/restore/request";
import type { ChangeStep } from "../step";

export class UndoneStops {
  private readonly members = new Set<string>();
  /** For each node whose API server was stopped: whether an observation has shown that. The runtime reports it late. */
  private readonly writers = new Map<string, boolean>();

  noteStep(step: ChangeStep): void {
    if (step.kind === "etcdStopMember") this.members.add(step.node);
    if (step.kind === "etcdStopWriters") this.writers.set(step.node, false);
    if (isEtcdStep(step) && step.kind !== "etcdStartMember") return;
    // The run itself may have started them.
    this.members.delete(step.node);
    this.writers.delete(step.node);
  }

  check(plan: Plan, observations: readonly NodeObservation[]): Blocker | undefined {
    if (plan.etcd === undefined || !plansRestore(plan)) return undefined;
    const { chain, assessment } = plan.etcd;
    const views = observedViews(observations.map(viewOf));
    // An earlier run of this restore may have stopped them.
    for (const { node, etcd } of views) if (etcd.service.isPaused && !etcd.service.hasProcess) this.members.add(node);
    const isDue = (kind: string, name: string) => chain.some((step) => step.kind === kind && step.node === name);
    const hasManifest = (name: string): boolean => {
      const node = observedNode(observations, name);
      return node !== undefined && manifestOf(node, "kube-apiserver") !== undefined;
    };
    for (const { node } of views)
      if (this.writers.has(node) && !isDue("etcdStopWriters", node)) this.writers.set(node, true);
    const hadNoQuorum = this.members.size * 2 >= assessment.members.length;
    const undone =
      [...this.members].find((node) => hadNoQuorum && isDue("etcdStopMember", node)) ??
      [...this.writers].find(
        ([node, wasDown]) => isDue("etcdStopWriters", node) && (wasDown || hasManifest(node)),
      )?.[0];
    // guard: restore-over-restarted-cluster
    if (undone === undefined || !views.some(({ etcd }) => etcd.read.kind === "seen")) return undefined;
    return {
      reason: "run-overtaken",
      where: undone,
      message: "stopped, because the cluster that this restore had stopped serves again, and may have new writes",
      nextStep: advice`ask the other operators, and run ${quorate("doctor")} before you repeat this command`,
      nextActions: [{ kind: "investigate" }],
    };
  }
}
