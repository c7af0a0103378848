// Rehearses the repair in a drill (a simulated outage), starting after all its faults and before any operator action. The kind of
// cluster (`topology.kind`) determines whether the repair is simulated on nodes or on a BOSH director.

import type { z } from "zod";
import type { BoshStep } from "../../bosh/step";
import type { ChangeStep } from "../../control-plane/step";
import { inputError } from "../../core/errors";
import type { RehearsalSummary } from "../../reports/rehearsal";
import { advance } from "../advance";
import { isEpisode } from "../drill";
import { type DirectorSite, directorParameters } from "../drill/director/site";
import { etcdDrillSchema } from "../drill/etcd-drill";
import { type FoundationDrill, foundationDrillSchema, foundationTable } from "../drill/foundation/drill";
import { foundationSite } from "../drill/foundation/site";
import type { DrillFile } from "../drill/kinds";
import { healthyKubeadmNodes, kubeadmDrillSchema } from "../drill/kubeadm-drill";
import { chooseParameters, type DrillScenario } from "../drill/parts";
import { pksDrillSchema, pksSite } from "../drill/pks-drill";
import { playDirectorEpisode } from "../episode/director/play";
import { directorEpisodeSchema } from "../episode/director/script";
import { playEpisode } from "../episode/play";
import { episodeSchema } from "../episode/script";
import { summariseEpisode } from "../episode/summary";
import { injectFault } from "../faults";
import { declareMove } from "../readdress";
import { parseScenario, type Scenario, scenarioSchema, secondsUntil } from "../scenario";
import { nodeOf } from "../world";
import { rehearseDirector } from "./director/rehearsal";
import type { DirectorSubject } from "./director/round";
import { rehearse } from "./node-rehearsal";
import { type RehearsalSetup, setUpScenario } from "./scenario-subject";
import type { SearchOptions } from "./search";
import { type ShowStep, summariseRehearsal } from "./summary";

export interface ShowSteps {
  readonly node: ShowStep<ChangeStep>;
  readonly bosh: ShowStep<BoshStep>;
}

/** Rehearses a drill or an etcd scenario, or plays an episode (a file with `events`). @throws RecoveryError "input" for any other file. */
export async function rehearseDrill(
  file: DrillFile,
  show: ShowSteps,
  options: SearchOptions = {},
): Promise<RehearsalSummary> {
  const ofNodes = async ({ name, title }: Titled, { subject, world }: RehearsalSetup) =>
    summariseRehearsal(name, title, await rehearse(subject, world, options), show.node);
  const atDirector = async ({ name, title }: Titled, subject: DirectorSubject) =>
    summariseRehearsal(name, title, await rehearseDirector(subject, options), show.bosh);
  if (isEpisode(file) && (file.kind === "pks" || file.kind === "cloud-foundry")) {
    const episode = parseScenario(file.text, file.path, directorEpisodeSchema);
    return summariseEpisode(episode, await playDirectorEpisode(episode));
  }
  if (isEpisode(file)) {
    const episode = parseScenario(file.text, file.path, episodeSchema);
    return summariseEpisode(episode, await playEpisode(episode));
  }
  switch (file.kind) {
    case "kubeadm": {
      const scenario = parseScenario(file.text, file.path, kubeadmDrillSchema);
      return ofNodes(scenario, nodesOf(scenario));
    }
    case "pks": {
      const scenario = parseScenario(file.text, file.path, pksDrillSchema);
      return atDirector(scenario, pksSubject(scenario));
    }
    case "cloud-foundry": {
      const scenario = parseScenario(file.text, file.path, foundationDrillSchema);
      return atDirector(scenario, foundationSubject(scenario));
    }
    default: {
      const scenario = etcdScenario(file);
      return ofNodes(scenario, setUpScenario(scenario));
    }
  }
}

type Titled = Pick<Scenario, "name" | "title">;

/** Parses an etcd scenario. For a drill file, drops the objectives and advice. */
function etcdScenario({ text, path, kind }: DrillFile): Scenario {
  const isDrill = kind === "etcd" && /^objective:/m.test(text);
  if (!isDrill) return parseScenario(text, path);
  const drill = parseScenario(text, path, etcdDrillSchema);
  // Leave out the events marked `given`, which are copied from the incident log, such as a manual fix. They happen after the repair
  // that is rehearsed.
  return scenarioSchema.strip().parse({ ...drill, faults: drill.faults.filter(({ given }) => !given) });
}

// The time that the operator needs to notice the faults.
const reactionSeconds = 180;

export function nodesOf(scenario: z.infer<typeof kubeadmDrillSchema>): RehearsalSetup {
  const { reaction = reactionSeconds, containerStart } = scenario.parameters;
  const { subject, world: healthy } = healthyKubeadmNodes(scenario, containerStart);
  let { controlPlane } = subject;
  let world = healthy;
  for (const { waitSeconds, fault } of inTime(scenario)) {
    if (fault.kind === "address-changed")
      controlPlane = declareMove(controlPlane, fault.node, nodeOf(world, fault.node).address, fault.address);
    world = injectFault(advance(world, waitSeconds), fault);
  }
  return { subject: { ...subject, controlPlane }, world: advance(world, reaction) };
}

export function pksSubject(scenario: z.infer<typeof pksDrillSchema>): DirectorSubject {
  const parameters = chooseParameters(directorParameters, scenario.parameters);
  return subjectOf(scenario, () => pksSite(scenario, parameters));
}

/** Returns a Cloud Foundry's director after the drill's faults, leaving out the faults that a director cannot observe. */
function foundationSubject(scenario: FoundationDrill): DirectorSubject {
  const parameters = chooseParameters(foundationTable, scenario.parameters);
  const subject = subjectOf(scenario, () => foundationSite(scenario, parameters));
  if (subject.open().director.world.zonesDown.size > 0)
    throw inputError(`cannot rehearse drill ${scenario.name}: a zone is still down after its last fault`, {
      hint: "add a zone-power-back fault; a rehearsal starts after all faults of the drill",
    });
  return { ...subject, leftOut: unseenByDirector(scenario) };
}

function subjectOf<Fault>(scenario: DrillScenario<Fault, unknown>, begin: () => DirectorSite<Fault>): DirectorSubject {
  const open = () => {
    const site = begin();
    for (const { waitSeconds, fault } of inTime(scenario)) {
      site.world.clock.advance(waitSeconds * 1000);
      site.inject(fault);
    }
    site.world.clock.advance((scenario.parameters.agentTimeout ?? directorParameters.agentTimeout.value) * 1000);
    return site.world;
  };
  return { open, declaration: begin().declaration, seed: scenario.seed, leftOut: [] };
}

function unseenByDirector({ faults, topology }: FoundationDrill): readonly string[] {
  const seen = ["zone-power-lost", "zone-power-back", "vms-lost"];
  const kinds = faults.map(({ fault }) => fault.kind).filter((kind) => !seen.includes(kind));
  const isDirectorLost = faults.some(
    ({ fault }) => fault.kind === "zone-power-lost" && fault.zone === topology.directorZone,
  );
  return [...new Set(kinds), ...(isDirectorLost ? ["the outage of the director itself"] : [])];
}

/** Returns the faults in order, with the delay before each. A fault with `after` follows the previous fault. */
function inTime<Fault>({ faults, startsAt }: Pick<DrillScenario<Fault, unknown>, "faults" | "startsAt">) {
  let nowSeconds = 0;
  return faults.map(({ at, plus, fault }) => {
    const then = at === undefined ? nowSeconds + secondsUntil(plus ?? "0s", undefined) : secondsUntil(at, startsAt);
    const waitSeconds = Math.max(0, then - nowSeconds);
    nowSeconds += waitSeconds;
    return { waitSeconds, fault };
  });
}
