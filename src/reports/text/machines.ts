// Lists each machine of a run once. A machine can be reported twice: as an instance by its BOSH director, and as a control-plane node.

import { knownFields } from "../../core/known-fields";
import { connectionItem, type RunEntry } from "../run-record";
import type { ResultPart } from "../run-result";
import { firstObservation, placeHealth, type ResourceRun, recordedObservations } from "./up/resources";

type Seen = Extract<RunEntry, { kind: "seen" }>;

export interface Machines {
  readonly first: readonly ResultPart[];
  readonly now: readonly ResultPart[];
  /** Instances that an operator stopped or ignored. */
  readonly skipped: NonNullable<Seen["skipped"]>;
  /** Returns the display name of a machine, given its instance or node name. */
  nameOf(where: string): string;
  /**
   * Checks whether etcd is an instance's only problem. The ControlPlane resource repairs etcd, so the status from that resource is then
   * more recent than the director's.
   */
  isLeftToEtcd(where: string): boolean;
  /** Returns an instance's failing components, based on the process states that the director reports. */
  failingComponents(instance: string): readonly string[];
}

export function machinesOf(runs: readonly ResourceRun[]): Machines {
  const last = runs.flatMap((run) => recordedObservations(run).at(-1) ?? []);
  const nodes = new Map(
    last.flatMap(({ instances = {} }) => Object.entries(instances).map(([node, name]) => [name, node])),
  );
  const unobserved = new Set(last.flatMap((seen) => seen.unobserved ?? []));
  const isObservedNode = (instance: string) => nodes.has(instance) && !unobserved.has(nodes.get(instance) ?? "");
  const left = new Set(last.flatMap(({ leftToEtcd = [] }) => leftToEtcd).filter(isObservedNode));
  const machines = {
    nameOf: (where: string) => nodes.get(where) ?? where,
    isLeftToEtcd: (where: string) => left.has(where),
  };
  const merge = (seen: readonly Seen[]) => mergeDuplicates(seen.flatMap(partsOf), machines);
  const skipped = last
    .flatMap((seen) => seen.skipped ?? [])
    .map((own) => ({ ...own, name: machines.nameOf(own.name) }));
  const failingComponents = (instance: string) => last.flatMap((seen) => seen.failingComponents?.[instance] ?? []);
  return {
    ...machines,
    failingComponents,
    skipped,
    first: merge(runs.flatMap((run) => firstObservation(run) ?? [])),
    now: merge(last),
  };
}

function mergeDuplicates(
  parts: readonly ResultPart[],
  { nameOf, isLeftToEtcd }: Pick<Machines, "nameOf" | "isLeftToEtcd">,
): readonly ResultPart[] {
  const known = new Set(parts.map(({ name }) => name));
  const isTwin = ({ name }: ResultPart) => nameOf(name) !== name && known.has(nameOf(name));
  return parts
    .filter((part) => !isTwin(part))
    .map((part) => {
      const twin = parts.find((other) => isTwin(other) && nameOf(other.name) === part.name);
      if (twin === undefined || twin.isUnobserved === true || isLeftToEtcd(twin.name)) return part;
      if (part.isUnobserved === true) return byDirectorOnly(part.name, twin);
      if (twin.health === "up") return part;
      const detail = [part.detail, twin.detail].filter((text) => text !== "").join("; ");
      return { ...part, health: part.health === "up" ? twin.health : part.health, detail };
    });
}

/** Returns the row of a node that was not observed because shell access is denied. */
export function unobservedNode(name: string): ResultPart {
  return { name, health: "unknown", detail: "not observed", isUnobserved: true };
}

/** Returns the status row of a master on which shell access is denied. The row shows only what the director reports for the instance. */
export function byDirectorOnly(name: string, instance: ResultPart): ResultPart {
  if (instance.health !== "up") return { ...instance, name };
  return { name, health: "unknown", detail: "running according to its agent; etcd not observed", isUnobserved: true };
}

const healthLabels = { down: "down", partial: "degraded", unknown: "not observed" } as const;

/** Returns the status rows of an observation: one per node or, for a deployment, one per instance. */
export function partsOf(
  seen: Pick<Seen, "of" | "places" | "unobserved" | "certificateEnds" | "certificateDays">,
): readonly ResultPart[] {
  const unobserved = new Set(seen.unobserved);
  if (seen.of === "instances")
    return (
      seen.places
        .flatMap(({ items }) => items)
        // Errands and stopped or ignored instances are not checked.
        .filter(({ name, health }) => health !== "unknown" || unobserved.has(name))
        .map(({ name, health, detail }) => {
          if (unobserved.has(name)) return { name, health, detail, isUnobserved: true };
          return { name, health, detail: health === "up" ? "" : detail };
        })
    );
  return seen.places.map((place): ResultPart => {
    if (unobserved.has(place.name)) return unobservedNode(place.name);
    // A partly observed node never counts as healthy.
    const isPartlyObserved = placeHealth(place) === "up" && place.items.some((item) => item.health === "unknown");
    const health = isPartlyObserved ? "unknown" : placeHealth(place);
    const isUnreachable = place.items.some((item) => item.name === connectionItem && item.health === "down");
    const problems = place.items.flatMap((item) =>
      item.health === "up" ? [] : `${item.name} ${item.summary ?? healthLabels[item.health]}`,
    );
    const detail = isUnreachable ? "cannot be reached" : problems.join(", ");
    return {
      name: place.name,
      health,
      detail,
      ...knownFields({
        certificatesEndSeconds: seen.certificateEnds?.[place.name],
        certificatesDaysLeft: seen.certificateDays?.[place.name],
      }),
    };
  });
}
