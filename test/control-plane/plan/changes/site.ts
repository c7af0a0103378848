// A simulated kubeadm cluster with a stack: a declaration and a recorded state that outlive each `up`.

import { expect } from "chai";
import type { Plan } from "../../../../src/control-plane/control-plane-plan";
import type { ConvergeResult } from "../../../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../../../src/control-plane/declaration";
import { adoptLiveChanges, mapPods } from "../../../../src/control-plane/plan/changes/adopt";
import type { RecordedState } from "../../../../src/control-plane/plan/history";
import { openRisks, withAcceptedIds } from "../../../../src/core/consent/ids";
import { type JsonObject, mapStrings } from "../../../../src/core/json";
import { commandLineOf, containersIn, controlPlaneComponents } from "../../../../src/nodes/pod";
import { advance, type Fault, injectFault, memoryWorld, observeNode, type World } from "../../../../src/simulator";
import { declareKubeadmFiles, withKubeadmFiles } from "../../../../src/simulator/kubeadm-files";
import { planOf, runUp } from "../../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmWorld } from "../../../simulator/worlds";

export const oldTags = { kubernetes: "v1.33.0", etcd: "3.5.21-0" } as const;
export const newTags = { kubernetes: "v1.34.3", etcd: "3.6.5-0" } as const;

export class Site {
  world: World;
  controlPlane: ControlPlaneDeclaration;
  recorded: RecordedState = { lastRevision: undefined };
  readonly nodes: readonly string[];

  constructor(count: 1 | 3 = 3) {
    this.world = kubeadmWorld(count);
    this.controlPlane = etcdDeclaration({}, count);
    this.nodes = Object.keys(this.controlPlane.nodes);
  }

  /** Returns a site after its first `up`. */
  static async adopted(count: 1 | 3 = 3): Promise<Site> {
    const site = new Site(count);
    await site.settles();
    return site;
  }

  /** Returns a site that declares its nodes' files, after its first `up`. */
  static async withFiles(count: 1 | 3): Promise<Site> {
    const site = new Site(count);
    site.world = withKubeadmFiles(site.world);
    site.controlPlane = declareKubeadmFiles(structuredClone(site.controlPlane));
    await site.settles();
    return site;
  }

  /** Injects faults and lets the kubelets act on them. */
  inject(...faults: readonly Fault[]): void {
    this.world = advance(faults.reduce(injectFault, this.world), 180);
  }

  /** Injects a fault on each node in turn. */
  onEach(fault: (node: string) => Fault, nodes = this.nodes): void {
    for (const node of nodes) this.inject(fault(node));
  }

  /** Replaces a string in the declared pods. */
  declare(from: string, to: string, pods?: readonly string[]): void {
    this.controlPlane = mapPods(this.controlPlane, (pod, _node, name) =>
      pods?.includes(name) === false ? pod : (mapStrings(pod, (text) => text.replace(from, to)) as JsonObject),
    );
  }

  declarePassword(name: string, value: string): void {
    this.controlPlane = mapPods(this.controlPlane, (pod, _node, own) => {
      const changed = structuredClone(pod);
      if (own === name) changed.spec.containers[0].env = [{ name: "DB_PASSWORD", value }];
      return changed;
    });
  }

  /** Declares new versions, and pulls their images on the nodes. */
  declareVersions({ kubernetes, etcd }: { readonly kubernetes?: string; readonly etcd?: string }): void {
    if (kubernetes !== undefined) this.declare(oldTags.kubernetes, kubernetes, controlPlaneComponents);
    if (etcd !== undefined) this.declare(oldTags.etcd, etcd);
    const pods = Object.values(this.controlPlane.nodes).flatMap(({ staticPods }) => Object.values(staticPods));
    const images = [...new Set(pods.flatMap(containersIn).map(({ image }) => String(image)))];
    this.inject(...this.nodes.map((node): Fault => ({ kind: "images-pulled", node, images })));
  }

  /** Accepts the open risks of the preview, or those whose summary contains `text`. */
  accept(text = ""): void {
    const risks = openRisks(this.preview()).filter(({ summary }) => summary.includes(text));
    expect(risks).not.to.deep.equal([]);
    this.controlPlane = withAcceptedIds(
      this.controlPlane,
      risks.map(({ id }) => id),
    );
  }

  /** Follows the next action `update-declaration`. */
  updateDeclaration(): void {
    const observations = this.nodes.map((node) => observeNode(this.world, node, this.controlPlane));
    this.controlPlane = adoptLiveChanges(this.controlPlane, this.preview().outdated ?? [], observations);
  }

  preview(): Plan {
    return planOf({ ...this.recorded, controlPlane: this.controlPlane }, this.world);
  }

  async up(): Promise<ConvergeResult> {
    const holder = memoryWorld(this.world);
    const { result, recorded } = await runUp({ ...this.recorded, controlPlane: this.controlPlane }, holder);
    this.world = holder.read();
    this.recorded = recorded ?? this.recorded;
    return result ?? expect.fail("the operator was killed");
  }

  /** Runs `up`, and expects all nodes to be in sync with no incidents. */
  async settles(): Promise<ConvergeResult> {
    const result = await this.up();
    // Pods that exited while their API server was down return after the kubelet's back-off.
    this.world = advance(this.world, 400);
    const { drifts, steps, blockers, problems } = this.preview();
    const left = [...result.plan.blockers, ...blockers, ...drifts, ...steps, ...problems];
    expect([...result.failures, ...left.map((item) => JSON.stringify(item).slice(0, 200))]).to.deep.equal([]);
    expect(this.world.incidents).to.deep.equal([]);
    return result;
  }

  /** Returns the image and the command line in a node's manifest. */
  live(node: string, pod: string): string {
    const content = this.world.nodes[node]?.manifests[`${pod}.yaml`]?.content;
    const [container = {}] = content?.kind === "pod" ? containersIn(content.pod as JsonObject) : [];
    return [container.image ?? "", ...commandLineOf(container)].join(" ");
  }
}

export function reasonsOf({ blockers }: Plan): readonly string[] {
  return [...new Set(blockers.map(({ reason }) => reason))].sort();
}

/** Lists the manifests that steps write, as "node pod", and the snapshots that they save. */
export function writesOf(steps: Plan["steps"]): readonly string[] {
  return steps.flatMap((step) => {
    if (step.kind === "etcdSaveSnapshot") return ["snapshot"];
    if (step.kind === "etcdStartMember") return [`${step.node} etcd`];
    return step.kind === "writeManifest" ? [`${step.node} ${step.pod}`] : [];
  });
}

export const upgraded = (node: string): Fault => ({ kind: "owner-upgraded", node, ...newTags });
export const encrypted = (node: string): Fault => ({ kind: "owner-enabled-encryption", node });

export function edited(node: string, pod: string, from: string, to: string): Fault {
  return { kind: "manifest-edited", node, fileName: `${pod}.yaml`, from, to };
}

export function removed(node: string, pod: string): Fault {
  return { kind: "manifest-removed", node, fileName: `${pod}.yaml` };
}
