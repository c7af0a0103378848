// The machines of a run, each once: a director tells of the same machine as an instance, and its control plane as a node.

import { knownFields } from "../../core/known-fields";
import { connectionItem, type RunEntry } from "../run-record";
import type { ResultPart } from "../run-result";
import { looksOf, placeHealth, type ResourceRun } from "./up-resources";

type Seen = Extract<RunEntry, { kind: "seen" }>;

export interface Machines {
  readonly first: readonly ResultPart[];
  readonly now: readonly ResultPart[];
  /** What a machine that was told of under either name is called. */
  nameOf(where: string): string;
  /** Is an instance's trouble only its etcd, of which its control plane tells what is newer? */
  isLeft(where: string): boolean;
}

export function machinesOf(runs: readonly ResourceRun[]): Machines {
  const looks = runs.map(looksOf);
  const last = looks.flatMap((own) => own.at(-1) ?? []);
  const nodes = new Map(
    last.flatMap(({ instances = {} }) => Object.entries(instances).map(([node, name]) => [name, node])),
  );
  const left = new Set(last.flatMap(({ leftToEtcd = [] }) => leftToEtcd).filter((name) => nodes.has(name)));
  const machines = { nameOf: (where: string) => nodes.get(where) ?? where, isLeft: (where: string) => left.has(where) };
  const each = (seen: readonly Seen[]) => onceEach(seen.flatMap(partsOf), machines);
  return { ...machines, first: each(looks.flatMap((own) => own.at(0) ?? [])), now: each(last) };
}

function onceEach(
  parts: readonly ResultPart[],
  { nameOf, isLeft }: Pick<Machines, "nameOf" | "isLeft">,
): readonly ResultPart[] {
  const known = new Set(parts.map(({ name }) => name));
  const isTwin = ({ name }: ResultPart) => nameOf(name) !== name && known.has(nameOf(name));
  return parts
    .filter((part) => !isTwin(part))
    .map((part) => {
      const twin = parts.find((other) => isTwin(other) && nameOf(other.name) === part.name);
      if (twin === undefined || twin.health === "up" || isLeft(twin.name)) return part;
      const detail = [part.detail, twin.detail].filter((text) => text !== "").join("; ");
      return { ...part, health: part.health === "up" ? twin.health : part.health, detail };
    });
}

const words = { down: "down", partial: "impaired", unknown: "not seen" } as const;

/** Nodes are places; of a deployment each instance counts, not the group. */
export function partsOf(
  seen: Pick<Seen, "of" | "places" | "certificateEnds" | "certificateDays">,
): readonly ResultPart[] {
  if (seen.of === "instances")
    return seen.places.flatMap(({ items }) =>
      // Of an errand there is never anything to see.
      items
        .filter(({ health }) => health !== "unknown")
        .map(({ name, health, detail }) => ({ name, health, detail: health === "up" ? "" : detail })),
    );
  return seen.places.map((place) => {
    // What was not seen is not well.
    const isUnseen = placeHealth(place) === "up" && place.items.some((item) => item.health === "unknown");
    const health = isUnseen ? "unknown" : placeHealth(place);
    const isAway = place.items.some((item) => item.name === connectionItem && item.health === "down");
    const bad = place.items.flatMap((item) =>
      item.health === "up" ? [] : `${item.name} ${item.summary ?? words[item.health]}`,
    );
    const detail = isAway ? "cannot be reached" : bad.join(", ");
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
