// A simulated kubeadm cluster with declared files, for tests that run `up` on it.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import type { RecordedState } from "../../../src/control-plane/plan/history";
import { isTakeBack, type Step, subjectOf } from "../../../src/control-plane/step";
import { mapValues } from "../../../src/core/json";
import { diskOf } from "../../../src/nodes/world/disk";
import { advance, type Fault, injectFault, memoryWorld, type World } from "../../../src/simulator";
import { declareKubeadmFiles, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { planOf, runUp, type UpWatcher } from "../../../src/simulator/rehearsal/subject";
import { appliedIn, etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

export function stepName(step: Step): string {
  const subject = step.kind === "settleFiles" ? step.as : subjectOf(step).replace(/.*\//, "");
  return `${step.node} ${isTakeBack(step) ? "takeBack" : step.kind} ${subject}`;
}

export class FileCluster {
  world: World;
  controlPlane: ControlPlaneDeclaration;
  recorded: RecordedState = { lastRevision: 1 };
  onlyNodes: readonly string[] | undefined;

  constructor(count: number) {
    this.world = advance(withKubeadmFiles(kubeadmWorld(count, "files")), 200);
    this.controlPlane = declareKubeadmFiles(etcdDeclaration({}, count));
  }

  /** Records the nodes as an `up` does, so that a later change of the declaration is an edit. */
  applied(): this {
    this.recorded = { ...this.recorded, lastApplied: appliedIn(this.world, this.controlPlane) };
    return this;
  }

  /** Accepts the risks that the preview names. */
  accepting(): this {
    const accept = this.preview().blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id));
    this.controlPlane = { ...this.controlPlane, accept };
    return this;
  }

  /** Injects the faults, and lets `seconds` pass. */
  suffer(faults: readonly Fault[], seconds = 60): this {
    this.world = advance(faults.reduce(injectFault, this.world), seconds);
    return this;
  }

  /** Changes a declared file on every node. */
  declare(path: string, change: (file: { content: string }, node: string) => object): this {
    const nodes = mapValues(this.controlPlane.nodes, (node, name) => ({
      ...node,
      files: { ...node.files, [path]: { ...node.files[path], ...change(node.files[path], name) } },
    }));
    this.controlPlane = { ...this.controlPlane, nodes };
    return this;
  }

  edit(path: string, from: string, to: string): this {
    return this.declare(path, ({ content }) => ({ content: content.replace(from, to) }));
  }

  texts(path: string): readonly (string | undefined)[] {
    return Object.keys(this.controlPlane.nodes).map((node) => diskOf(this.world, node).files[path]?.text);
  }

  get subject() {
    return { ...this.recorded, controlPlane: this.controlPlane, onlyNodes: this.onlyNodes };
  }

  preview() {
    return planOf(this.subject, this.world);
  }

  async up(watcher?: UpWatcher) {
    const holder = memoryWorld(this.world);
    const { result, violations, recorded } = await runUp(this.subject, holder, watcher);
    expect(violations).to.deep.equal([]);
    const seconds = (holder.read().timeMs - this.world.timeMs) / 1000;
    this.world = holder.read();
    this.recorded = recorded ?? this.recorded;
    const reasons = result?.plan.blockers.map(({ reason }) => reason);
    return { ...result, seconds, reasons, steps: result?.applied.map(stepName) };
  }

  /** Runs an `up` that must end in sync, and returns its steps. */
  async repair(): Promise<readonly string[]> {
    const { plan, failures, steps } = await this.up();
    expect([...failures, ...plan.blockers, ...plan.drifts], steps.join("\n")).to.deep.equal([]);
    expect(isSettled(plan)).to.equal(true);
    return steps;
  }
}
