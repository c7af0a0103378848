// Looks at nodes of which nothing is known but how they are reached, until what they tell of themselves is their declaration.

import { isEqualJson, type JsonValue, mapValues } from "../../core/json";
import { clueNames, clueSectionName } from "../../nodes/clues";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import type { LookWish } from "../node-access";
import { etcdSeen, guessEtcd, type SeenEtcd, settle } from "../plan/seen-etcd";
import { servicesSeen, servicesToAsk } from "../plan/seen-services";

/** A control plane as its own nodes declare it, but for its manifests. */
export interface SeenControlPlane {
  /** With `etcd` where that could be declared. */
  readonly controlPlane: ControlPlaneDeclaration;
  /** The last look at every node, taken by that declaration. */
  readonly observations: readonly NodeObservation[];
  readonly etcd: SeenEtcd;
}

/** An answer may name other addresses to ask at, which may name others: two rounds are usual. */
const looksMax = 4;

/** `nodes`: without services they are found out too. `observe` looks once at every node of a declaration. */
export async function lookUndeclared(
  nodes: ControlPlaneDeclaration,
  observe: (controlPlane: ControlPlaneDeclaration, wish?: LookWish) => Promise<readonly NodeObservation[]>,
  wish?: LookWish,
): Promise<SeenControlPlane> {
  const [{ services = {} } = {}] = Object.values(nodes.nodes);
  const first = await observe(withServices(nodes, servicesToAsk(services)), wish);
  let observations = first;
  const isGiven = Object.keys(services).length > 0;
  const bare = isGiven ? nodes : withServices(nodes, servicesSeen(observations));
  let asked = guessEtcd(bare, observations);
  for (let looks = 1; ; looks += 1) {
    const controlPlane = { ...bare, etcd: asked };
    observations = await observe(controlPlane);
    const etcd = etcdSeen(controlPlane, observations);
    if (etcd.kind !== "seen") return { controlPlane: bare, observations: withClues(observations, first), etcd };
    const next = settle(etcd.etcd);
    if (looks === looksMax || isEqualJson(next as unknown as JsonValue, asked as unknown as JsonValue))
      return { controlPlane: { ...bare, etcd: next }, observations: withClues(observations, first), etcd };
    asked = next;
  }
}

/** Causes are looked for once: that takes as long as all the rest. */
function withClues(
  observations: readonly NodeObservation[],
  first: readonly NodeObservation[],
): readonly NodeObservation[] {
  return observations.map((one) => {
    const { clues, timedOut = [] } = observedNode(first, one.node) ?? {};
    if (one.kind !== "observed" || clues === undefined) return one;
    const lateClues = clueNames.map(clueSectionName).filter((section) => timedOut.includes(section));
    if (lateClues.length === 0) return { ...one, clues };
    return { ...one, clues, timedOut: [...new Set([...(one.timedOut ?? []), ...lateClues])] };
  });
}

function withServices(
  controlPlane: ControlPlaneDeclaration,
  services: ControlPlaneDeclaration["nodes"][string]["services"],
): ControlPlaneDeclaration {
  return { ...controlPlane, nodes: mapValues(controlPlane.nodes, (node) => ({ ...node, services })) };
}
