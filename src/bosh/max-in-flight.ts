// Determines how many instances of a group a cloud check resolves in parallel.
// Source: cloudfoundry/bosh director lib/bosh/director/problem_resolver.rb, numerical_value_calculator.rb.

import { z } from "zod";
import { valueIn } from "../nodes/observation";
import { parseDirectorYaml } from "./director-yaml";

/** Instance group -> a count, or a percentage such as "25%". A group without an entry gets 1. */
export type MaxInFlight = Readonly<Record<string, string>>;

const updateSchema = z.object({ max_in_flight: z.union([z.string(), z.number()]).nullish() }).nullish();
const manifestSchema = z.object({
  update: updateSchema,
  instance_groups: z.array(z.object({ name: z.string(), update: updateSchema })),
});

/** Reads the limits from a deployment manifest. An invalid manifest yields no limits and no error: the limits only affect an estimate. */
export function parseMaxInFlight(manifest: string): MaxInFlight {
  const parsed = valueIn(parseDirectorYaml(manifest));
  const { update, instance_groups: groups = [] } = manifestSchema.safeParse(parsed).data ?? {};
  return Object.fromEntries(
    groups.map((group) => [group.name, String(group.update?.max_in_flight ?? update?.max_in_flight ?? 1)]),
  );
}

/** Returns how many of a group's problems are resolved in parallel. A percentage is relative to the number of problems. */
export function inFlight(limits: MaxInFlight, group: string, problems: number): number {
  const [, digits = "1", percent] = /^([0-9]+)(%)?$/.exec(limits[group] ?? "") ?? [];
  const count = percent === undefined ? Number(digits) : Math.floor((Number(digits) * problems) / 100);
  return Math.max(1, Math.min(count, problems));
}
