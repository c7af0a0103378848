// Rehearsal reports for tests: one that passes and one that violates a rule.

import * as fs from "node:fs";
import * as path from "node:path";
import type { EtcdPlanner } from "../../../src/control-plane/plan/propose/etcd";
import { guideStep } from "../../../src/control-plane/step";
import { renderStep } from "../../../src/control-plane/text/step-command";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { Report } from "../../../src/reports/report";
import { reportOfRehearsal } from "../../../src/reports/text/rehearsal-report";
import { rehearse } from "../../../src/simulator/rehearsal/node-rehearsal";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { summariseRehearsal } from "../../../src/simulator/rehearsal/summary";
import { parseScenario } from "../../../src/simulator/scenario";
import { chained } from "../../simulator/rehearsal/credulous-planners";

const file = path.join(__dirname, "../../scenarios/rehearse/pks-lost-etcd-data.yaml");
const reports = new Map<EtcdPlanner, Promise<Report>>();

/** Returns the passing rehearsal of a PKS master that lost its etcd data. */
export function provedRehearsal(): Promise<Report> {
  return reportWith(planEtcd);
}

/** Returns the same rehearsal with a planner that removes a member without saving a snapshot first. */
export function failedRehearsal(): Promise<Report> {
  return reportWith(withoutSnapshot);
}

const withoutSnapshot: EtcdPlanner = (input) => {
  const plan = planEtcd(input);
  return { ...plan, steps: chained(plan.steps.filter(({ kind }) => kind !== "etcdSaveSnapshot")) };
};

function reportWith(planner: EtcdPlanner): Promise<Report> {
  const report = reports.get(planner) ?? rehearseWith(planner);
  reports.set(planner, report);
  return report;
}

async function rehearseWith(planner: EtcdPlanner): Promise<Report> {
  const scenario = parseScenario(fs.readFileSync(file, "utf8"), file);
  const { subject, world } = setUpScenario(scenario);
  const rehearsal = await rehearse({ ...subject, planEtcd: planner }, world);
  const show = (step: Parameters<typeof renderStep>[0]) => ({
    title: guideStep(step).title,
    command: renderStep(step),
  });
  return reportOfRehearsal(summariseRehearsal(scenario.name, scenario.title, rehearsal, show));
}
