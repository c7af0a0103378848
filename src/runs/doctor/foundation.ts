// Checks a Cloud Foundry against the availability rules, for `quorate doctor`. Only a mandatory rule affects the exit code.

import type {
  DiscoveredSettings,
  FoundationDeclaration,
  FoundationLayout,
  FoundationObservation,
} from "../../bosh/foundation";
import { isFoundation, quorumGroupsIn } from "../../bosh/plan/discover-foundation";
import { checkFoundation, foundationLevel } from "../../bosh/plan/foundation";
import { describeLayout } from "../../bosh/text/foundation-text";
import { notAFoundation } from "../../bosh/text/misplaced-options";
import { countText } from "../../core/count";
import { type Finding, note } from "../../core/finding";
import { exitCodes } from "../../reports/text/verdict";
import type { DeploymentDiagnosis } from "./result";

/** What a stack declares about a deployment without nodes. */
export interface DeclaredFoundation {
  readonly foundation: FoundationDeclaration | undefined;
  /** Undefined if the stack does not repair the deployment. */
  readonly quorumGroups: readonly string[] | undefined;
  /** True if the program failed, and these are the settings of the last `up`. */
  readonly isFromState: boolean;
  /** Masks the declaration's secrets in a string. */
  mask(text: string): string;
}

/** Adds the results of the rules to the diagnosis of a deployment, if it is a Cloud Foundry. */
export function diagnoseFoundation(
  diagnosis: DeploymentDiagnosis,
  observation: FoundationObservation & { readonly layout: FoundationLayout },
  declared: DeclaredFoundation | undefined,
  answers: DiscoveredSettings,
): DeploymentDiagnosis {
  const { deployment } = diagnosis;
  const { layout } = observation;
  const findings = [...diagnosis.findings];
  if (declared?.foundation === undefined && !isFoundation(layout)) {
    if (Object.keys(answers).length > 0) findings.push(note("options-ignored", deployment, notAFoundation));
    return { ...diagnosis, findings };
  }
  const declaration = declared?.foundation ?? { deployment, discover: true, mandatory: [] };
  const results = [
    ...undeclaredQuorums(deployment, layout, declared?.quorumGroups),
    ...checkFoundation({ ...declaration, ...answers }, observation),
  ];
  const evidence = describeLayout(layout).join("; ");
  findings.push(note("foundation-layout", deployment, "Cloud Foundry, as the director shows it", { evidence }));
  for (const result of results) {
    // The diagnosis already has a note about the resurrector.
    if (result.about === "resurrector" && !declaration.mandatory.includes("resurrector")) continue;
    findings.push({ ...result, cause: `${result.about}: ${declared?.mask(result.cause) ?? result.cause}` });
  }
  const isUnread = declared?.isFromState === true;
  const isIncomplete = isUnread || results.some(({ kind }) => kind === "mandatory-rule-unchecked");
  const unobserved = {
    what: isUnread ? "the declared rules" : "the data for a mandatory rule",
    exitCode: exitCodes.timedOut,
  };
  return { ...(isIncomplete && { unobserved }), ...diagnosis, findings, availability: summarize(results) };
}

function undeclaredQuorums(
  deployment: string,
  layout: FoundationLayout,
  declared: readonly string[] | undefined,
): readonly Finding[] {
  const missing = quorumGroupsIn(layout).filter((group) => declared?.includes(group) === false);
  return missing.map((group) =>
    note(
      "foundation-differs",
      deployment,
      `${group} has a quorum, but \`up\` may change several of its instances at once`,
      {
        about: "quorumGroups",
        nextStep: `add ${group} to \`quorumGroups\``,
      },
    ),
  );
}

function summarize(results: readonly Finding[]): string {
  const isUnchecked = ({ kind }: Finding) => kind === "rule-unchecked" || kind === "mandatory-rule-unchecked";
  const risks = results.filter((result) => !isUnchecked(result) && foundationLevel(result) !== "notice").length;
  const found = risks === 0 ? "no availability risks" : countText(risks, "availability risk");
  return `${found} found${results.some(isUnchecked) ? ", and some rules were not checked" : ""}`;
}
