// Checks a BOSH deployment through its director and agents, for `quorate doctor`. The masters are examined like any other node.

import type { BoshObservation, BoshPlan } from "../../bosh/bosh-plan";
import { observeBosh, observeFoundation } from "../../bosh/converge/observe";
import { instanceName } from "../../bosh/deployment";
import type { DirectorInput } from "../../bosh/director-declaration";
import type { DiscoveredSettings } from "../../bosh/foundation";
import { planBoshDeployment, revivedInstances } from "../../bosh/plan/deployment";
import { directorStateFindings } from "../../bosh/plan/director-state";
import { advice, quorate } from "../../core/advice";
import { isRecoveryError } from "../../core/errors";
import type { Finding } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import type { NodeDeclaration } from "../../nodes/declaration";
import { partsOf } from "../../reports/text/machines";
import { exitCodes } from "../../reports/text/verdict";
import { openBoshFrom } from "../open/bosh";
import { openDirector } from "../open/director";
import { boshPlanEntry, boshSeenEntry } from "../record/bosh";
import { parseBosh } from "../state/bosh-declaration";
import { type DeclaredFoundation, diagnoseFoundation } from "./foundation";
import type { DeploymentDiagnosis } from "./result";

/** A deployment, and how its director is reached. */
export interface NamedDeployment {
  readonly deployment: string;
  readonly director: DirectorInput;
  /** What a stack declares about the deployment. */
  readonly declared?: DeclaredFoundation;
  /** The foundation settings from the command line. */
  readonly answers?: DiscoveredSettings;
}

/**
 * Checks a deployment through its director. `ailing` lists the nodes on which doctor has already found a fault. Their failing processes
 * are not reported again.
 * A failed read is reported in the result and is not thrown.
 */
export async function diagnoseBoshDeployment(
  { deployment, director, declared, answers = {} }: NamedDeployment,
  nodes: Readonly<Record<string, NodeDeclaration>>,
  ailing: ReadonlySet<string>,
): Promise<DeploymentDiagnosis> {
  const nodeNames = new Map<string, string>();
  for (const [node, { access }] of Object.entries(nodes))
    if (access.kind === "bosh") nodeNames.set(access.instance, node);
  const nameOf = (where: string) => nodeNames.get(where) ?? where;
  const { declaration, access } = parseBosh({ deployment }, undefined);
  let judged: DeploymentDiagnosis = { deployment, instances: [], skipped: [], findings: [] };
  let reading = `the instances of ${deployment}`;
  try {
    const { reach } = await openBoshFrom(openDirector)({ ...access, director });
    const observation = await observeBosh(declaration, { ...reach, quorum: undefined });
    const plan = planBoshDeployment(declaration, observation);
    const seen = boshSeenEntry(plan);
    const findings = findingsOf(deployment, observation, plan, (instance) => ailing.has(nameOf(instance)));
    const agents = { what: `the agents of ${deployment}`, exitCode: exitCodes.timedOut };
    judged = {
      deployment,
      instances: partsOf(seen).map((part) => ({ ...part, name: nameOf(part.name) })),
      skipped: (seen.skipped ?? []).map((own) => ({ ...own, name: nameOf(own.name) })),
      revivesMaster: revivedInstances(plan).some((name) => nodeNames.has(name)),
      findings: findings.map((finding) => ({ ...finding, where: nameOf(finding.where) })),
      ...(observation.instances === undefined && { unobserved: agents }),
    };
    reading = `the locks of ${deployment}`;
    const locks = await reach.director.observeLocks();
    const notes = directorStateFindings(deployment, observation, locks);
    const isPartlyRead = locks.kind === "unknown" || (observation.unread ?? []).length > 0;
    judged = { ...judged, findings: [...judged.findings, ...notes], isPartlyRead };
    // A deployment with masters is not a Cloud Foundry.
    if (nodeNames.size > 0) return judged;
    const foundation = await observeFoundation(reach.director, deployment, observation);
    return diagnoseFoundation(judged, foundation, declared, answers);
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    const failure: Finding = {
      kind: "not-observed",
      severity: "note",
      where: deployment,
      cause: `could not read ${reading}`,
      code: "not-observed",
      evidence: error.message,
      ...knownFields({ nextStep: error.hint }),
    };
    const exitCode = error.code === "host-unreachable" ? exitCodes.unreachable : exitCodes.timedOut;
    const unobserved = judged.unobserved ?? { what: reading, exitCode };
    return { ...judged, findings: [...judged.findings, failure], unobserved };
  }
}

function findingsOf(
  deployment: string,
  { unread = [], notListed }: BoshObservation,
  plan: BoshPlan,
  isAiling: (instance: string) => boolean,
): readonly Finding[] {
  // A failing process on an examined node has already been reported, with its cause.
  const reported = plan.diagnoses
    .filter(({ condition }) => condition.kind === "process-failing")
    .map(({ instance }) => instanceName(instance))
    .filter(isAiling);
  const notes = plan.notes.filter(({ kind }) => kind !== "director-partly-read");
  const findings = boshPlanEntry(deployment, { ...plan, notes }).findings.filter(
    ({ where }) => !reported.includes(where),
  );
  for (const { reason, where, message, nextStep } of plan.blockers)
    if (reason !== "not-observed" && !plan.causes?.some(({ code }) => code === reason))
      findings.push({ kind: reason, severity: "note", where, cause: message, nextStep });
  if (notListed !== undefined)
    findings.push({
      kind: "agents-not-asked",
      severity: "note",
      where: deployment,
      cause: `the agents were not queried, because ${notListed}`,
      code: "not-observed",
      nextStep: advice`check \`bosh tasks\`, wait until the director is less busy, then run ${quorate("doctor")} again`,
    });
  if (unread.length > 0)
    findings.push({ kind: "director-partly-read", severity: "note", where: deployment, cause: unread.join("; ") });
  return findings;
}
