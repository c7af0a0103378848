// Adds diagnostics to the observations of the nodes on which something fails to start, so that the planner knows the cause. They take a
// probe of their own, so a run keeps them until the next start, the next step on the node, or for ten seconds.

import { findFailedStarts } from "../../causes/failed-starts";
import type { Clock } from "../../core/clock";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import type { NodeAccess } from "../node-access";
import { roundSections } from "./freshness";

type Observations = readonly NodeObservation[];

const keptMs = 10_000;

/** Identifies the failed starts on a node. Empty if there are none. */
function attemptsOn({ nodes }: ControlPlaneDeclaration, observation: NodeObservation): string {
  const declared = nodes[observation.node];
  if (observation.kind !== "observed" || declared === undefined) return "";
  return findFailedStarts(observation, declared)
    .map(({ component, attempt }) => `${component} ${attempt}`)
    .join();
}

/** Copies the diagnostics in `diagnosed` to the nodes with a failed start. Returns the same array if there are none. */
export function withDiagnostics(
  controlPlane: ControlPlaneDeclaration,
  observations: Observations,
  diagnosed: Observations,
): Observations {
  const completed = observations.map((observation) => {
    const clues = observedNode(diagnosed, observation.node)?.clues;
    return clues === undefined || attemptsOn(controlPlane, observation) === ""
      ? observation
      : { ...observation, clues };
  });
  return completed.every((observation, index) => observation === observations[index]) ? observations : completed;
}

export class Diagnostics {
  private readonly kept = new Map<string, { readonly observation: NodeObservation; readonly atMs: number }>();

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly nodes: Pick<NodeAccess, "observe">,
    private readonly clock: Clock,
  ) {}

  /** Observes the nodes for one round. If diagnostics had to be read, observes them again, so that the votes are the newest facts. */
  async observe(observeRound: () => Promise<Observations>): Promise<Observations> {
    const first = await observeRound();
    const due = first.filter((observation) => this.isDue(observation));
    await Promise.all(due.map(({ node }) => this.read(node)));
    const diagnosed = [...this.kept.values()].map(({ observation }) => observation);
    return withDiagnostics(this.controlPlane, due.length === 0 ? first : await observeRound(), diagnosed);
  }

  forget(node: string): void {
    this.kept.delete(node);
  }

  private isDue(observation: NodeObservation): boolean {
    const attempts = attemptsOn(this.controlPlane, observation);
    const kept = this.kept.get(observation.node);
    const isFresh = kept !== undefined && this.clock.nowMs() - kept.atMs < keptMs;
    if (isFresh && attemptsOn(this.controlPlane, kept.observation) === attempts) return false;
    this.forget(observation.node);
    return attempts !== "";
  }

  private async read(node: string): Promise<void> {
    const observation = await this.nodes.observe(node, { sections: roundSections(false), withClues: true });
    this.kept.set(node, { observation, atMs: this.clock.nowMs() });
  }
}
