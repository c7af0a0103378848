// The resource quorate:index:Foundation. Checks a Cloud Foundry installation against availability rules, and changes nothing.
// If the declaration itself violates a mandatory rule, its inputs are rejected. If the live deployment violates one, the violation shows
// as a difference and blocks the update.

import { z } from "zod";
import { observeFoundation } from "../../bosh/converge/observe";
import { directorField } from "../../bosh/director-declaration";
import { type FoundationObservation, foundationSchema, withFoundationDefaults } from "../../bosh/foundation";
import { checkFoundation, foundationLevel } from "../../bosh/plan/foundation";
import { renderRuleFinding, renderWithLevel } from "../../bosh/text/foundation-text";
import { blockedError } from "../../core/errors";
import type { Finding } from "../../core/finding";
import type { JsonObject } from "../../core/json";
import type { OpenDirector } from "../../runs/open/director";
import { isNew, type ResourceContext, type ResourceType, resourceType } from "../resource";

export const foundationInputsSchema = z
  .strictObject({
    director: directorField,
    ...foundationSchema.shape,
    // Users never set this field. A Pulumi read (refresh) fills it, so that each violated mandatory rule shows as a difference.
    violations: z
      .record(z.string(), z.array(z.string()))
      .refine((found) => Object.keys(found).length === 0, "is read-only and must not be set")
      .default({})
      .meta({ previewOnly: true }),
  })
  .overwrite(withFoundationDefaults)
  .superRefine(({ zones, discover }, context) => {
    if (zones === undefined && discover !== true)
      context.addIssue({ code: "custom", path: ["zones"], message: "is required unless `discover` is true" });
    const duplicate = zones?.find((zone, index) => zones.indexOf(zone) !== index);
    if (duplicate !== undefined)
      context.addIssue({
        code: "custom",
        path: ["zones"],
        message: `must not contain duplicates: '${duplicate}' is listed twice`,
      });
  });
const declaredSchema = z.object(foundationInputsSchema.shape).omit({ violations: true });
type Declared = z.infer<typeof declaredSchema>;

// An observation without faults, used to check the declaration on its own.
const nothingObserved: FoundationObservation = {
  instances: [],
  resurrection: { isOff: false, isSwitchOn: true, disabledBy: [], unreadable: [] },
};

interface Observed {
  readonly declared: Declared;
  readonly findings: readonly Finding[];
}

export function foundationResource(openDirector: OpenDirector): ResourceType {
  const observe = async (inputs: JsonObject): Promise<Observed> => {
    const declared = declaredSchema.parse(inputs);
    const observation = await observeFoundation(openDirector(declared.director), declared.deployment);
    return { declared, findings: checkFoundation(declared, observation) };
  };
  return resourceType<Observed>({
    name: "Foundation",
    schema: foundationInputsSchema,
    refusals: (inputs) =>
      mandatoryOf(checkFoundation(declaredSchema.parse(inputs), nothingObserved)).map(renderRuleFinding),
    observe: observe,
    logNotes,
    async logPlan(seen, context) {
      if (isNew(context)) await logNotes(seen, context);
      refuseViolations(seen);
    },
    liveInputs: (inputs, { findings }) => ({ ...inputs, violations: violationsOf(findings) }),
    outputs: outputsOf,
    async converge(inputs) {
      const seen = await observe(inputs);
      refuseViolations(seen);
      return { inputs, outputs: outputsOf(inputs, seen), reasons: [] };
    },
  });
}

function mandatoryOf(findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(({ severity }) => severity === "fault");
}

/** @throws RecoveryError `blocked` with every violated mandatory rule. */
function refuseViolations({ declared: { deployment }, findings }: Observed): void {
  const broken = mandatoryOf(findings).map(renderRuleFinding);
  if (broken.length === 0) return;
  const rules = new Set(mandatoryOf(findings).map(({ about }) => about)).size;
  const count = rules === 1 ? "a mandatory rule" : `${rules} mandatory rules`;
  throw blockedError(`foundation '${deployment}' violates ${count}`, broken, {
    hint: "fix the violation, or remove the rule from `mandatory` to get only a warning",
  });
}

async function logNotes({ findings }: Observed, context: ResourceContext): Promise<void> {
  for (const finding of findings) {
    if (finding.severity === "fault") continue;
    await context.log(foundationLevel(finding) === "notice" ? "info" : "warning", renderRuleFinding(finding));
  }
}

function violationsOf(findings: readonly Finding[]): JsonObject {
  const broken = mandatoryOf(findings);
  const rules = [...new Set(broken.flatMap(({ about }) => about ?? []))].sort();
  return Object.fromEntries(
    rules.map((rule) => [rule, broken.filter((finding) => finding.about === rule).map(({ cause }) => cause)]),
  );
}

function outputsOf(inputs: JsonObject, { findings }: Observed): JsonObject {
  return { ...inputs, findings: findings.map(renderWithLevel) };
}
