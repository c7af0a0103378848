// What a director and its agents say of a whole deployment, for `quorate doctor`. The masters themselves are looked at like any other node.

import { isRecoveryError } from "../core/errors";
import type { Finding } from "../core/finding";
import type { NodeDeclaration } from "../nodes/declaration";
import type { ResultPart } from "../reports/run-result";
import { partsOf } from "../reports/text/machines";

export interface SeenDeployment {
  /** Instances that were not looked at as nodes. */
  readonly others: readonly ResultPart[];
  readonly findings: readonly Finding[];
}

/**
 * Judges a deployment by its director. `ailing`: nodes that were seen to have a fault, which is the cause of what fails there. Where the
 * director does not answer, that is a finding.
 */
export async function judgeDeployment(
  deployment: string,
  nodes: Readonly<Record<string, NodeDeclaration>>,
  ailing: ReadonlySet<string>,
): Promise<SeenDeployment> {
  // Loaded only for a deployment.
  const { instanceName } = require("../bosh/deployment") as typeof import("../bosh/deployment");
  const { observeBosh } = require("../bosh/converge/observe") as typeof import("../bosh/converge/observe");
  const { planBoshDeployment } = require("../bosh/plan/deployment") as typeof import("../bosh/plan/deployment");
  const { surroundingsOf } = require("../bosh/plan/surroundings") as typeof import("../bosh/plan/surroundings");
  const { parseBosh } = require("../provider/bosh-declaration") as typeof import("../provider/bosh-declaration");
  const { boshPlanEntry, boshSeenEntry } =
    require("../provider/bosh-record") as typeof import("../provider/bosh-record");
  const { openBoshFrom } = require("../provider/open-bosh") as typeof import("../provider/open-bosh");
  const { openDirector } = require("../provider/open-director") as typeof import("../provider/open-director");
  const names = new Map(
    Object.entries(nodes).flatMap(([node, { access }]) => (access.kind === "bosh" ? [[access.instance, node]] : [])),
  );
  const { declaration, access } = parseBosh({ deployment }, undefined);
  const byNode = (one: Finding) => ({ ...one, where: names.get(one.where) ?? one.where });
  let judged: SeenDeployment | undefined;
  try {
    const { reach } = await openBoshFrom(openDirector)(access);
    const observation = await observeBosh(declaration, reach);
    const plan = planBoshDeployment(declaration, observation);
    // What fails on a node that was looked at has been told there, with its cause.
    const isTold = new Set(
      plan.diagnoses.flatMap(({ instance, condition }) =>
        condition.kind === "process-failing" && ailing.has(names.get(instanceName(instance)) ?? "")
          ? [instanceName(instance)]
          : [],
      ),
    );
    const findings = boshPlanEntry(deployment, plan).findings.filter(({ where }) => !isTold.has(where));
    const refused = plan.blockers.map(({ where, message, nextStep }): Finding => {
      return { severity: "note", where, cause: message, nextStep };
    });
    judged = {
      others: partsOf(boshSeenEntry(plan)).filter(({ name }) => !names.has(name)),
      findings: [...findings, ...refused].map(byNode),
    };
    const around = surroundingsOf(deployment, observation, await reach.director.observeLocks());
    const notes = around.map((one): Finding => ({ severity: "note", where: deployment, ...one }));
    return { ...judged, findings: [...judged.findings, ...notes.map(byNode)] };
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    const cause = judged === undefined ? "its other instances were not judged" : "its tasks and locks were not judged";
    const { others = [], findings = [] } = judged ?? {};
    return { others, findings: [...findings, { severity: "note", where: deployment, cause, evidence: error.message }] };
  }
}
