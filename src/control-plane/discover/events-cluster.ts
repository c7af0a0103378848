// Reports kubespray's separate etcd cluster for Events. Quorate never declares or changes that cluster.

import { type Finding, fault, note } from "../../core/finding";
import { managers } from "../../nodes/managers";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import { effectiveServiceState } from "../../nodes/plan/drift";

/** Source: kubespray roles/etcd/tasks/configure.yml. */
export const eventsUnit = "etcd-events.service";

/** Returns a note if any node has the unit, and a fault for each node on which the unit should run and does not. */
export function reportEventsCluster(observations: readonly NodeObservation[]): readonly Finding[] {
  const units = observations
    .filter((node) => node.kind === "observed")
    .flatMap((node) =>
      (valueIn(node.services) ?? [])
        .filter(({ name, state }) => name === eventsUnit && state !== "missing" && state !== "unknown")
        .filter(({ state, atBoot }) => state === "running" || atBoot !== "disabled")
        .map((unit) => ({ node: node.node, ...effectiveServiceState(node, unit) })),
    );
  if (units.length === 0) return [];
  const hosts = units.map(({ node }) => node).join(", ");
  const limit = `the separate etcd cluster for Events on ${hosts} is not declared, backed up or repaired`;
  return [
    ...units
      .filter(({ state }) => state !== "running")
      .map(({ node, state, detail }) =>
        fault("service-not-running", node, `${eventsUnit} is ${state}`, {
          about: "etcd-events",
          evidence: detail,
          nextStep: managers.systemd.advise(eventsUnit, state === "paused"),
        }),
      ),
    note("etcd-events-unmanaged", "etcd-events", limit, { nextStep: "monitor and repair that cluster separately" }),
  ];
}
