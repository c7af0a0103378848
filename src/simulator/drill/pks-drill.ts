// Drills for a BOSH-managed PKS cluster: broken jobs, lost VMs and unresponsive agents.

import { z } from "zod";
import { hasEtcdVote } from "../../bosh/simulated/direct-access";
import { pksDeployment } from "../../bosh/simulated/scenarios";
import { shortName } from "../../bosh/simulated/world";
import { majorityOf } from "../../core/majority";
import { DirectorEnvironment } from "./director/environment";
import { directorFaults, injectDirectorFault } from "./director/faults";
import {
  boshActionSchemas,
  createDirectorWorld,
  type DirectorAction,
  type DirectorParameters,
  type DirectorSite,
  directorParameters,
  injectInstanceFault,
  instanceFaults,
  instanceHealth,
  type ManualBoshAction,
  unknownNames,
} from "./director/site";
import { Drill } from "./drill";
import { votesLine } from "./environment";
import { drillsOf } from "./kinds";
import { checkNames, drillSchemaOf } from "./parts";
import type { DrillServiceStatus } from "./record";

export const pksDrillSchema = drillSchemaOf(
  z.strictObject({
    kind: z.literal("pks"),
    resurrector: z.boolean().default(true).describe("Whether the health monitor's resurrector is enabled."),
    masters: z.number().int().min(1).max(7).default(3),
    workers: z.number().int().min(1).max(20).default(1),
    director: z
      .string()
      .regex(/^(26[89]|2[7-9][0-9])\.[0-9]+\.[0-9]+$/, "must be director version 268 or later, such as 270.4.0")
      .optional()
      .describe("The director's version. Default: a recent version."),
    client: z.enum(["admin", "team-admin"]).optional().describe("The operator's UAA client. Default: admin."),
  }),
  z.discriminatedUnion("kind", [...instanceFaults, ...directorFaults]),
  z.discriminatedUnion("kind", [...boshActionSchemas]),
  ["api", "redundancy", "jobs"],
);
type PksDrill = Readonly<z.infer<typeof pksDrillSchema>>;
type PksFault = PksDrill["faults"][number]["fault"];

export const pksDrills = drillsOf({
  what: "PKS",
  schema: pksDrillSchema,
  table: directorParameters,
  wholeServices: ["redundancy", "jobs"],
  designs: {
    resurrector: (topology) =>
      [true, false].map((resurrector) => [`resurrector ${resurrector ? "on" : "off"}`, { ...topology, resurrector }]),
    masters: (topology) => [3, 5].map((masters) => [`${masters} masters`, { ...topology, masters }]),
  },
  open: (scenario, parameters, setting) => {
    const scene = new DirectorEnvironment(pksSite(scenario, parameters, setting.seed), setting.renderBoshStep);
    return new Drill<PksFault, DirectorAction>(scenario, scene, setting);
  },
});

const repairParameters = ["stopError", "vmDelete", "vmCreate", "jobsStart"];

/** Returns a drill's cluster before any fault. @throws RecoveryError "input" if the drill names an unknown instance or job. */
export function pksSite(
  scenario: PksDrill,
  parameters: DirectorParameters,
  seed = scenario.seed,
): DirectorSite<PksFault> {
  const world = createDirectorWorld(scenario, parameters, seed, (createdAtMs) =>
    pksDeployment(createdAtMs, scenario.topology),
  );
  const { deployment, director } = world;
  checkNames(
    scenario,
    (act) => unknownNames(deployment, act),
    `use one of these instances: ${deployment.instances.map(shortName).join(", ")}`,
  );
  const masters = deployment.instances.filter(({ group }) => group === "master");
  const hasVote = (master: (typeof masters)[number]) => hasEtcdVote(director.world, master);
  const services = (): readonly DrillServiceStatus[] => {
    const votes = masters.filter(hasVote);
    const hasMajority = votes.length > masters.length / 2;
    const isServing = votes.some(({ vm }) =>
      vm?.processes.some(({ name, state }) => name === "kube-apiserver" && state === "running"),
    );
    const instances = deployment.instances
      .filter(({ lifecycle }) => lifecycle === "service")
      .map((instance) => ({
        name: shortName(instance),
        ...instanceHealth(world, instance),
        parameters: repairParameters,
      }));
    const unwell = instances.filter(({ health }) => health !== "up");
    const standing = votesLine("etcd", votes.length, masters.length, majorityOf(masters.length));
    const judge = (name: string, health: DrillServiceStatus["health"], why: string): DrillServiceStatus => ({
      name,
      health,
      why: health === "up" ? "" : why,
      parameters: repairParameters,
    });
    const redundancy = votes.length < masters.length ? "partial" : "up";
    return [
      judge("api", hasMajority && isServing ? "up" : "down", hasMajority ? "no API server is running" : standing),
      judge("redundancy", hasMajority ? redundancy : "down", standing),
      judge(
        "jobs",
        unwell.length === 0 ? "up" : "partial",
        unwell.map(({ name, why }) => `${name}: ${why}`).join("; "),
      ),
      ...instances,
    ];
  };
  return {
    world,
    declaration: {
      deployment: deployment.name,
      quorumGroups: [{ group: "master", hasEtcd: true }],
      mustRun: [],
      isMassRecovery: false,
    },
    quorum: { name: "etcd", members: masters, hasVote },
    inject: (fault) => {
      switch (fault.kind) {
        case "deploy-fails":
        case "vm-deleted":
        case "errand-runs":
        case "stale-problem":
          return { id: fault.kind, text: injectDirectorFault(world, fault) };
        default:
          return injectInstanceFault(deployment, fault);
      }
    },
    services,
    offers: () => {
      const unhealthy = deployment.instances.filter((instance) =>
        services().some(({ name, health }) => name === shortName(instance) && health !== "up"),
      );
      const acts = unhealthy.flatMap((target): readonly Exclude<ManualBoshAction, { kind: "bosh-cck" }>[] => {
        const instance = shortName(target);
        const broken = target.vm?.processes.find(({ state }) => state === "failing" || state === "unknown");
        return [
          ...(broken === undefined ? [] : [{ kind: "monit-restart", instance, process: broken.name } as const]),
          { kind: "bosh-recreate", instance },
          ...(target.vm === undefined ? [] : [{ kind: "bosh-delete-vm", instance } as const]),
        ];
      });
      return [
        { id: "bosh-cck", action: { kind: "bosh-cck", resolutions: ["recreate_vm"] } },
        ...acts.map((action) => ({ id: `${action.kind}-${action.instance.replace("/", "-")}`, action })),
      ];
    },
  };
}
