// Drills for an etcd cluster: a scenario plus objectives, advice and repair timings. The operator runs quorate some time after each fault.

import { memberData } from "../../etcd/world/etcd-world";
import { trueCluster } from "../checkers/truth";
import { setUpScenario } from "../rehearsal/scenario-subject";
import { scenarioSchema, secondsUntil } from "../scenario";
import { ControlPlaneEnvironment } from "./control-plane-environment";
import { membersOf } from "./control-plane-view";
import { Drill } from "./drill";
import { drillsOf } from "./kinds";
import { drillTailShape, modelParameter, objectiveOf, type ParameterTable } from "./parts";

export const etcdDrillSchema = scenarioSchema.extend({
  ...drillTailShape,
  objective: objectiveOf(["writes", "redundancy"]),
});

const table = {
  reaction: modelParameter(300, "time from a fault until the operator runs quorate", "assumed"),
  step: modelParameter(
    5,
    "duration of one plan step",
    "measured in the lab: a round trip of 0.3 to 1 s, plus the commands",
  ),
  start: modelParameter(15, "time from starting a member until it joins the cluster", "measured in the lab"),
  poll: modelParameter(5, "polling interval while quorate waits", "quorate's default"),
} satisfies ParameterTable;

export const etcdDrills = drillsOf({
  what: "etcd",
  schema: etcdDrillSchema,
  table,
  wholeServices: ["redundancy"],
  designs: {
    masters: (topology) => [3, 5].map((members) => [`${members} masters`, { ...topology, members }]),
  },
  open: (scenario, parameters, setting) => {
    const { objective, advice, assumptions, parameters: _parameters, ...plain } = scenario;
    // An operator declares a restore after the faults, so the declaration is built from the damaged cluster. The drill itself starts from
    // the healthy cluster.
    const { subject, world: damaged } = setUpScenario(plain);
    const { restore: _restore, ...declaration } = plain.declaration;
    const { world } = setUpScenario({ ...plain, faults: [], declaration });
    const restore = subject.controlPlane.etcd?.restore;
    const survivor = restore?.source.node === undefined ? undefined : membersOf(damaged).nodes[restore.source.node];
    const survivorRevision = survivor === undefined ? undefined : memberData(survivor)?.revision;
    const scene = new ControlPlaneEnvironment(subject, world, {
      pollSeconds: parameters.poll,
      stepSeconds: ({ kind }) => (kind === "etcdStartMember" ? parameters.start : parameters.step),
      parameters: ["step", "start", "poll"],
      behind: Object.keys(table),
      lostWrites: ({ etcd }, { revision }) => {
        const cluster = etcd && trueCluster(etcd);
        const isRestored = cluster?.origin === "restored";
        const restored = restore?.source.kind === "snapshot" ? restore.source.revision : survivorRevision;
        const kept = (isRestored ? restored : cluster?.revision) ?? 0;
        const rest = isRestored ? `restored from revision ${kept}` : "the surviving cluster has all of them";
        return {
          lost: Math.max(0, revision - kept),
          detail: `writes were acknowledged up to revision ${revision}; ${rest}`,
        };
      },
      renderStep: setting.renderStep,
    });
    const faults = plain.faults.map(({ at, fault, given }) => ({
      at: `${secondsUntil(at, plain.startsAt)}s`,
      fault: { kind: "member-fault", node: fault.node, fault } as const,
      ...(given ? { given: "scripted by the scenario" } : {}),
    }));
    const operator = [...new Set(faults.map(({ at }) => Number.parseInt(at, 10)))]
      .sort((a, b) => a - b)
      .map((moment) => ({
        at: `${moment + Math.round(parameters.reaction)}s`,
        action: { kind: "quorate-up" } as const,
      }));
    const played = { ...plain, objective, advice, assumptions, faults, operator, log: [] };
    return new Drill(played, scene, setting);
  },
});
