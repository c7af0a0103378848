// Finds contradictions between two resurrection declarations for one director. Each resource checks only its own declaration, so the
// second one to be updated would undo the first, and both would report success.

import { z } from "zod";
import { renderRules, resurrectionRuleSchema } from "../resurrection";
import { groupsAllowedBy, possibleNames } from "./resurrection-verdict";

const argumentsSchema = z.object({
  director: z.object({ environment: z.string().optional() }).optional(),
  enabled: z.boolean().default(true),
  deployments: z.array(z.string()).default([]),
  configs: z
    .record(z.string(), z.object({ rules: z.array(resurrectionRuleSchema) }))
    .default({})
    .transform((configs) => Object.entries(configs).map(([name, { rules }]) => ({ name, rules }))),
});

type Declared = z.infer<typeof argumentsSchema> & { readonly name: string };

/** A BoshResurrection of a program. Its arguments have not been checked yet. */
export interface ResurrectionResource {
  readonly name: string;
  readonly args: unknown;
}

/** Returns a contradiction with its next step, if there is one. Invalid arguments are left to the plugin's check. */
export function findResurrectionConflict(one: ResurrectionResource, other: ResurrectionResource): string | undefined {
  const [first, second] = [one, other].map(({ name, args }): Declared | undefined => {
    const parsed = argumentsSchema.safeParse(args).data;
    return parsed && { ...parsed, name };
  });
  if (first === undefined || second === undefined) return undefined;
  if (first.director?.environment !== second.director?.environment) return undefined;
  const conflict = sharedSettingConflict(first, second) ?? overrideOf(first, second) ?? overrideOf(second, first);
  return (
    conflict && `the BoshResurrection resources '${first.name}' and '${second.name}' contradict each other: ${conflict}`
  );
}

function sharedSettingConflict(first: Declared, second: Declared): string | undefined {
  if (first.enabled !== second.enabled)
    return "they differ in `enabled`, and the director has only one switch; set it to true in both, and disable single deployments with a rule in `configs`";
  const disputed = first.configs.find(({ name, rules }) =>
    second.configs.some((config) => config.name === name && renderRules(config.rules) !== renderRules(rules)),
  );
  return disputed && `they declare different rules for the config '${disputed.name}'; rename it in one of them`;
}

/** The instance groups are not known here, so a rule about a group counts for every deployment that it includes. */
function overrideOf(writer: Declared, overridden: Declared): string | undefined {
  if (!overridden.enabled) return undefined;
  const all = [...writer.configs, ...overridden.configs];
  const deployments = overridden.deployments.length > 0 ? overridden.deployments : possibleNames(all, "deployments");
  const groups = possibleNames(all, "instanceGroups");
  const overriding = writer.configs.find((config) =>
    deployments.some((deployment) => {
      const wanted = groupsAllowedBy(overridden.configs, deployment, groups);
      return groupsAllowedBy([config], deployment, wanted).length < wanted.length;
    }),
  );
  return (
    overriding &&
    `the config '${overriding.name}' disables resurrection where '${overridden.name}' declares it on; declare that config in both, or keep their deployments apart with \`deployments\` and \`include.deployments\``
  );
}
