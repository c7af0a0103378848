// The consent to replace all data that the nodes have now, with any source. Advice prints its ID in place of `--roll-back`, because the
// command may be run much later, when someone else has repaired the cluster.

import { CommandConsents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { dayOf, digestOf } from "../../../core/consent/scope";
import type { RestoreAction } from "../../../core/next-action";
import { type EtcdNodeView, observedViews } from "../../assessment";
import { heldClusters } from "./cluster-identity";
import { dataMark } from "./data-mark";

export function rollBackId(views: readonly EtcdNodeView[]): string {
  const { scope, risk } = describeRollBack(views);
  return new CommandConsents().about(scope).name(risk).id;
}

/** Returns the command with the consent to replace this data, and no other. */
export function asRollBack(restore: RestoreAction, views: readonly EtcdNodeView[]): RestoreAction {
  return { ...restore, accept: [rollBackId(views)] };
}

export function acceptsRollBack(consents: CommandConsents, views: readonly EtcdNodeView[]): boolean {
  const { scope, risk } = describeRollBack(views);
  return consents.about(scope).accepts(risk);
}

/** Only the nodes count, so that the ID is the same with a stack and without one. */
function describeRollBack(views: readonly EtcdNodeView[]) {
  const observed = observedViews(views);
  const clusters = heldClusters(observed).toSorted();
  const summary = `replace all data of etcd cluster ${clusters.join(", ")}; it is archived on the nodes`;
  const risk: Risk = { kind: "roll-back", where: "", facts: { clusters }, summary };
  const day = dayOf(...observed.map(({ timeSeconds }) => timeSeconds));
  return { scope: { cluster: clusters.join(), day, data: digestOf(dataMark(observed)) }, risk };
}
