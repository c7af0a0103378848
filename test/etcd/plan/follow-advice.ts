// A simulated cluster and its operator. The declaration and the recorded state change from one `up` to the next.

import { expect } from "chai";
import { actionsOf } from "../../../src/core/advice";
import type { NextAction } from "../../../src/core/next-action";
import type { EtcdHistory } from "../../../src/etcd/assessment";
import { retireMember } from "../../../src/etcd/change-members";
import { type EtcdDeclaration, etcdDeclarationSchema } from "../../../src/etcd/declaration";
import type { EtcdPlan } from "../../../src/etcd/etcd-plan";
import { findAdoptions } from "../../../src/etcd/plan/assess/adoptions";
import { recordOf } from "../../../src/etcd/plan/assess/cluster-identity";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { applyEtcdEffect } from "../../../src/etcd/simulated/etcd-effects";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { etcdStepKind } from "../../../src/etcd/steps";
import { passTime } from "../../../src/etcd/world/boot";
import { changeNode, type EtcdWorld } from "../../../src/etcd/world/etcd-world";
import { writeOnce } from "../../../src/etcd/world/raft";
import { testConsents } from "../../consents";
import { isChange } from "../simulated/plan-members";
import { declare, type RunnerKind } from "./builders";
import { clusterOf, inputOf, withFaults } from "./run-cluster";

/** The faults whose only parameter is a node. */
type NodeFaultKind = EtcdFault extends infer Fault
  ? Fault extends { kind: infer Kind }
    ? "power-lost" extends Kind
      ? Kind
      : never
    : never
  : never;

export class Site {
  world: EtcdWorld;
  etcd: EtcdDeclaration;
  recorded: Omit<EtcdHistory, "backups"> = { lastRevision: undefined };
  accept: readonly string[] = [];
  /** Every step that ran, as "kind node". */
  readonly ran: string[] = [];
  private readonly machines: EtcdDeclaration["members"];

  /** Adopts a healthy cluster of `count` members. `spare`: machines that exist but are not declared yet. */
  constructor(runner: RunnerKind, version: string, count = 3, spare = 0) {
    this.world = clusterOf(runner, version, count + spare, spare);
    this.machines = declare(count + spare, runner).members;
    this.etcd = declare(count, runner);
    this.recorded = { lastRevision: 1000 };
    this.up();
  }

  inject(kind: NodeFaultKind, ...nodes: readonly string[]): void {
    this.world = withFaults(this.world, ...nodes.map((node) => ({ kind, node })));
  }

  /** Simulates client writes to every cluster that has a leader. */
  write(times: number): void {
    for (const name of Object.keys(this.world.nodes))
      this.world = changeNode(this.world, name, { isWriterRunning: true });
    const groups = Object.entries(this.world.groups).map(([key, group]) => [
      key,
      group.leader === undefined ? group : { ...group, revision: group.revision + times },
    ]);
    this.world = passTime({ ...this.world, groups: Object.fromEntries(groups) });
  }

  declare(change: object): void {
    this.etcd = etcdDeclarationSchema.parse({ ...this.etcd, ...change });
  }

  /** Declares exactly these nodes, and no restore. */
  declareOnly(...nodes: readonly string[]): void {
    this.declare({ restore: undefined, members: Object.fromEntries(nodes.map((node) => [node, this.machines[node]])) });
  }

  plan(): EtcdPlan {
    return planEtcd(this.input());
  }

  /** Accepts the IDs. One that names an adoption replaces the record. */
  consent(ids: readonly string[]): void {
    this.accept = [...this.accept, ...ids];
    const input = this.input();
    this.recorded = findAdoptions(input).find(({ risk }) => input.consents.names(risk))?.record ?? this.recorded;
  }

  private input(): EtcdPlanInput {
    const input = { ...inputOf(this.world), consents: testConsents({ accept: this.accept }) };
    const views = input.views.filter(({ node }) => Object.hasOwn(this.etcd.members, node));
    return { ...input, etcd: this.etcd, views, history: { ...this.recorded, backups: this.world.backups } };
  }

  /** Runs `up` until no steps remain, or until a step that matches `isLast` has run. */
  up(isLast: (step: string) => boolean = () => false): EtcdPlan {
    for (let round = 0; round < 100; round += 1) {
      const plan = this.plan();
      const [step] = plan.steps;
      const { quorum } = plan.assessment;
      if (step === undefined) {
        if (quorum !== undefined) this.recorded = recordOf(this.etcd, quorum);
        return plan;
      }
      if (!isChange(step)) {
        this.world = writeOnce(passTime(this.world));
        continue;
      }
      for (const effect of etcdStepKind(step).effects) {
        const { world, refusal } = applyEtcdEffect(this.world, step, effect);
        expect(refusal, `${effect} on ${step.node}`).to.equal(undefined);
        this.world = world;
      }
      this.ran.push(`${step.kind} ${step.node}`);
      if (isLast(`${step.kind} ${step.node}`)) return plan;
    }
    return expect.fail(
      `up did not converge: ${this.plan().assessment.clusterState.summary}; ${this.ran.slice(-12).join(", ")}`,
    );
  }

  /** Follows the first possible next action of the blockers until etcd is healthy. Machines that are off stay off. */
  recover(): EtcdPlan {
    for (let round = 0; round < 8; round += 1) {
      const plan = this.up();
      if (plan.assessment.clusterState.kind === "healthy") return plan;
      const actions = plan.blockers.flatMap((blocker) => actionsOf(blocker));
      this.follow(
        actions.find(({ kind }) => kind !== "bring-back"),
        plan,
      );
    }
    return expect.fail(`the next actions loop: ${JSON.stringify(this.plan().blockers)}`);
  }

  private follow(action: NextAction | undefined, plan: EtcdPlan): void {
    if (action?.kind === "retire-node") this.etcd = retireMember(this.etcd, action.node);
    else if (action?.kind === "accept") this.consent(action.ids);
    else if (action?.kind === "edit-declaration")
      this.declare(Object.fromEntries(action.edits.map(({ path, value }) => [path[1], value])));
    else expect.fail(`no usable next action: ${JSON.stringify(plan.blockers)}`);
  }
}
