// The file format of a BOSH episode, and the random choice of one: a deployment, what operators have set aside, and two faults.

import { z } from "zod";
import { createPrng } from "../../../core/prng";
import { runName } from "../../rehearsal/draw-scenario";

const ofInstance = [
  "vm-off",
  "vm-lost",
  "vm-deleted",
  "agent-hung",
  "agent-broken",
  "process-failed",
  "process-stuck",
  "job-directory-lost",
  "member-failed",
  "disk-full",
  "certificate-expired",
  "zone-down",
  "zone-back",
] as const;
const ofDeployment = [
  "bus-down",
  "bus-ca-expired",
  "iaas-full",
  "group-stuck",
  "group-certificate-expired",
  "group-failed",
] as const;

const instance = z.string().regex(/^[a-z_]+\/\d+$/, "must be GROUP/INDEX");

export const directorEpisodeSchema = z.strictObject({
  version: z.literal(1),
  name: z.string(),
  title: z.string(),
  topology: z.strictObject({
    kind: z.enum(["pks", "cloud-foundry"]),
    members: z.union([z.literal(1), z.literal(3)]).describe("The number of masters or MySQL servers."),
    resurrector: z.boolean(),
    hasNeighbour: z.boolean().describe("Whether the director has another deployment."),
  }),
  declares: z.enum(["etcd", "group", "nothing"]).describe("What the program says about the quorum group."),
  massRecovery: z.boolean(),
  events: z.array(
    z.strictObject({
      kind: z.enum(["bosh-ignore", "bosh-stop", ...ofInstance, ...ofDeployment]),
      instance: instance.describe("The affected instance. It also stands for its zone or its group."),
    }),
  ),
});

export type DirectorEpisode = Readonly<z.infer<typeof directorEpisodeSchema>>;
export type DirectorEvent = DirectorEpisode["events"][number];

const faults = [...ofInstance, ...ofDeployment] as const;

export function drawDirectorEpisode(seed: string, run: number): DirectorEpisode {
  const prng = createPrng(seed).fork(`BOSH episode ${run}`);
  const kind = prng.pick(["pks", "pks", "cloud-foundry"] as const);
  const members = prng.pick([1, 3, 3, 3] as const);
  const [quorum, other] = kind === "pks" ? ["master", "worker"] : ["mysql", "diego_cell"];
  const member = (): string => `${quorum}/${prng.integer(0, members - 1)}`;
  const any = (): string => (prng.chance(1, 2) ? member() : `${other}/${prng.integer(0, 3)}`);
  // Every fault gets its turn. It often strikes twice, because one cause has many victims.
  const first = { kind: faults[run % faults.length] ?? "vm-off", instance: any() };
  const second = prng.chance(1, 3)
    ? { kind: first.kind, instance: member() }
    : { kind: prng.pick(faults), instance: any() };
  const setAside = prng.chance(1, 2)
    ? [{ kind: prng.pick(["bosh-ignore", "bosh-stop"] as const), instance: any() }]
    : [];
  return {
    version: 1,
    name: runName("bosh-episode", run, seed),
    title: `A random BOSH episode: ${first.kind} and ${second.kind}.`,
    topology: { kind, members, resurrector: prng.chance(1, 3), hasNeighbour: prng.chance(1, 3) },
    declares: prng.pick(kind === "pks" ? ["etcd", "etcd", "group", "nothing"] : ["group", "nothing"]),
    massRecovery: prng.chance(1, 5),
    events: [...setAside, first, second],
  };
}
