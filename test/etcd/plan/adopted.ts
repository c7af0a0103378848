// Plans as the control plane's planner does once the operator has accepted the adoption that a refusal offers.

import { expect } from "chai";
import type { EtcdPlan } from "../../../src/etcd/etcd-plan";
import { findAdoptions } from "../../../src/etcd/plan/assess/adoptions";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";

export function planAdopted(input: EtcdPlanInput): EtcdPlan {
  const offered = JSON.stringify(planEtcd(input).blockers.map(({ nextStep }) => String(nextStep)));
  const adoption = findAdoptions(input).find(({ risk }) => offered.includes(input.consents.name(risk).id));
  const { record } = adoption ?? expect.fail(`no adoption is offered: ${offered}`);
  return planEtcd({ ...input, history: { ...record, backups: input.history.backups } });
}
