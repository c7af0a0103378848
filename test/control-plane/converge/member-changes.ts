// A simulated cluster whose owner changes its members, with a client that writes after every effect.

import { expect } from "chai";
import { addNodeLike, retireNode, withRetiredNodes } from "../../../src/control-plane/change-members";
import { isSettled, type Plan } from "../../../src/control-plane/control-plane-plan";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { RecordedState } from "../../../src/control-plane/plan/history";
import type { ListedMember } from "../../../src/etcd/change-members";
import { createEtcdWorld } from "../../../src/etcd/simulated/create-etcd-world";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { type EtcdWorld, memberData, worldNode } from "../../../src/etcd/world/etcd-world";
import { hasQuorum, writeOnce } from "../../../src/etcd/world/raft";
import { isEtcdPod } from "../../../src/nodes/etcd/pod";
import type { RehearsalSummary } from "../../../src/reports/rehearsal";
import {
  createWorld,
  injectFault,
  kubeadmNodes,
  kubeadmTopology,
  memoryWorld,
  observeNode,
  type World,
} from "../../../src/simulator";
import { addMachine } from "../../../src/simulator/add-machine";
import { worldOfMembers } from "../../../src/simulator/bare-nodes";
import { declarationOf } from "../../../src/simulator/drill/kubeadm-drill";
import { rehearseLive, summariseLive } from "../../../src/simulator/rehearsal/live-subject";
import { controlPlaneOfMembers } from "../../../src/simulator/rehearsal/scenario-subject";
import { planOf, runUp } from "../../../src/simulator/rehearsal/subject";
import { declare, type RunnerKind } from "../../etcd/plan/builders";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

export class ChangingCluster {
  /** Every step that was applied, as "kind node". */
  readonly steps: string[] = [];
  /** Effects that etcd or a node refused, and effects that caused a loss of quorum. */
  readonly troubles: string[] = [];
  private recorded: RecordedState = { lastRevision: undefined };

  private constructor(
    public world: World,
    public controlPlane: ControlPlaneDeclaration,
  ) {}

  /** Returns an adopted cluster of which only etcd is modelled. cp-0 leads. */
  static async ofEtcd(runner: RunnerKind, count: number, version = "3.5.21"): Promise<ChangingCluster> {
    const etcd = declare(count, runner);
    const world = worldOfMembers(createEtcdWorld({ etcd, version }), "members");
    return new ChangingCluster(world, controlPlaneOfMembers(etcd, {})).adopt();
  }

  /** Returns an adopted cluster of complete kubeadm nodes. */
  static async ofKubeadm(count: number): Promise<ChangingCluster> {
    const controlPlane = controlPlaneSchema.parse({ ...etcdDeclaration({}, count), certificates: {} });
    return new ChangingCluster(kubeadmWorld(count), controlPlane).adopt();
  }

  /** Returns an adopted cluster of four kubeadm nodes, of which cp-3 has no etcd member. */
  static async withSeparateApiServer(): Promise<ChangingCluster> {
    const nodes = kubeadmNodes(4).map((node) =>
      node.name === "cp-3" ? { ...node, pods: node.pods.filter((pod) => !isEtcdPod(pod)) } : node,
    );
    const controlPlane = controlPlaneSchema.parse({ ...declarationOf(nodes), etcd: etcdDeclaration().etcd });
    return new ChangingCluster(createWorld(kubeadmTopology(nodes), "test"), controlPlane).adopt();
  }

  get etcd(): EtcdWorld {
    return this.world.etcd ?? expect.fail("the world has no etcd");
  }

  inject(kind: Extract<EtcdFault, { node: string }>["kind"], ...nodes: readonly string[]): void {
    for (const node of nodes)
      this.world = injectFault(this.world, { kind: "member-fault", node, fault: { kind, node } as EtcdFault });
  }

  retire(node: string, listed?: ListedMember): void {
    this.controlPlane = retireNode(this.controlPlane, node, listed);
  }

  add(...nodes: readonly string[]): void {
    for (const node of nodes) {
      const { etcd = expect.fail("no etcd is declared"), nodes: declared } = this.controlPlane;
      const added = { node, address: `10.0.0.5${node.at(-1)}`, like: Object.keys(declared)[0] ?? "" };
      this.world = addMachine(this.world, etcd, added);
      this.controlPlane = addNodeLike(this.controlPlane, added);
    }
  }

  declareEtcd(change: object): void {
    this.controlPlane = controlPlaneSchema.parse({
      ...this.controlPlane,
      etcd: { ...this.controlPlane.etcd, ...change },
    });
  }

  plan(): Plan {
    return planOf({ controlPlane: this.controlPlane, ...this.recorded }, this.world);
  }

  /** Rehearses the plan as `quorate rehearse` does, on a sample of its cases. */
  async rehearse(casesMax = 150): Promise<RehearsalSummary> {
    const { controlPlane, world } = this;
    const reached = withRetiredNodes(controlPlane);
    const observations = Object.keys(reached.nodes).map((node) => observeNode(world, node, reached));
    const input = { controlPlane, observations, history: { ...this.recorded, backups: [] } };
    return summariseLive("members", "members", await rehearseLive(input, { sample: { casesMax, seed: "members" } }));
  }

  /** Runs one `up` and returns its last plan. With `stepsMax` it is killed after that many steps, and records nothing. */
  async up(stepsMax = Number.POSITIVE_INFINITY): Promise<Plan> {
    const holder = memoryWorld(this.world);
    const limit = this.steps.length + stepsMax;
    const { result, recorded, violations } = await runUp(
      { controlPlane: this.controlPlane, ...this.recorded },
      holder,
      {
        isCancelled: () => this.steps.length >= limit,
        onEvent: (event) => {
          if (event.kind !== "step-ended") return;
          this.steps.push(`${event.step.kind} ${event.step.node}`);
          void holder.change((world) => ({
            world: { ...world, etcd: writeOnce(world.etcd ?? this.etcd) },
            result: undefined,
          }));
        },
        onEffect: ({ step, before, after, error }) => {
          if (error !== undefined) this.troubles.push(`${step.kind} on ${step.node}: ${error}`);
          if (isServing(before) && !isServing(after))
            this.troubles.push(`${step.kind} on ${step.node} caused a loss of quorum`);
        },
      },
    );
    this.world = holder.read();
    this.troubles.push(...violations.map(({ text }) => text), ...(result?.failures ?? []));
    if (result?.isCancelled === false) this.recorded = recorded ?? this.recorded;
    return result?.plan ?? expect.fail("the run has no result");
  }

  /** Returns the names in the member list of a node's cluster, with learners marked. */
  listedOn(node: string): readonly string[] {
    const group = this.etcd.groups[memberData(worldNode(this.etcd, node))?.group ?? ""];
    return (group?.members ?? []).map(({ name, isLearner }) => (isLearner ? `${name} (learner)` : name)).sort();
  }

  /** Runs `up`, and expects exactly these voters, no failures, and an empty plan. */
  async expectToBecome(...nodes: readonly string[]): Promise<void> {
    const plan = await this.up();
    expect([this.troubles, plan.blockers, plan.drifts, this.etcd.harm]).to.deep.equal([[], [], [], []]);
    expect(isSettled(plan)).to.equal(true);
    for (const node of nodes) expect(this.listedOn(node)).to.deep.equal(nodes);
  }

  /** Expects that a retired node has archived its data and runs nothing, even after a reboot. */
  expectStopped(node: string): void {
    this.inject("power-lost", node);
    this.inject("power-back", node);
    const { isRunning, exit, data, archive } = worldNode(this.etcd, node);
    expect({ isRunning, exit }).to.deep.equal({ isRunning: false, exit: undefined });
    expect(data.kind).to.equal(this.etcd.runner === "monit" ? "member-directory" : "none");
    expect(archive.map(({ kind }) => kind)).to.deep.equal(["present"]);
    expect(this.plan().steps).to.deep.equal([]);
  }

  private async adopt(): Promise<this> {
    await this.up();
    return this;
  }
}

function isServing({ etcd }: World): boolean {
  return etcd !== undefined && Object.keys(etcd.groups).some((key) => hasQuorum(etcd, key));
}
