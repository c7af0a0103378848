// Computes the health of the user-visible services in a Cloud Foundry drill: entry (HAProxy and the routers), apps, login, push,
// Apps Manager and Healthwatch.
// Source: cloudfoundry/docs-cloudfoundry-concepts high-availability (what each component is needed for); pivotal-cf/docs-ops-guide,
// upgrade behaviour (what fails without it); cloudfoundry/routing-release jobs/gorouter/spec (stale routes).

import type { Census } from "../census";
import type { DirectorWorld } from "../director/site";
import type { DrillServiceStatus } from "../record";
import type { AppInstance } from "./apps";
import type { FoundationParameters, FoundationService } from "./drill";

type Verdict = Omit<DrillServiceStatus, "name">;

const healthy: Verdict = { health: "up", why: "", parameters: [] };
const reboot = ["vmReboot", "diskCheck"];
const rescheduling = ["presenceTtl", "convergence", "auction", "dropletDownload", "appStart"];

/** The state of a simulated Cloud Foundry that determines the health of its services. */
interface FoundationState {
  readonly world: DirectorWorld;
  readonly parameters: FoundationParameters;
  readonly census: Census;
  readonly apps: readonly AppInstance[];
  readonly isGaleraStopped: boolean;
  readonly staleRoutesUntilMs: number;
  readonly held: ReadonlyMap<FoundationService, { readonly why: string }>;
  hasEntry(): boolean;
  isBlobstoreUp(): boolean;
  doesDirectorAnswer(): boolean;
  hasDirectorPower(): boolean;
}

/** Returns the current health of every service, with the reason and the relevant parameters. */
export function foundationServiceHealth(site: FoundationState): readonly DrillServiceStatus[] {
  const { stagingMemory } = site.parameters;
  const gone = (group: string) =>
    site.census.up(group).length === 0 && down(`no ${group} instance is responding`, reboot);
  const entry = first(
    gone("router"),
    !site.hasEntry() && down("the HAProxy in front of the routers is down, and its address has no failover", reboot),
  );
  const database = first(
    site.isGaleraStopped &&
      down("MySQL has lost quorum and rejects writes until it is bootstrapped", ["galeraBootstrap", ...reboot]),
  );
  const login = first(
    ifDown(entry),
    ifDown(database),
    gone("cloud_controller"),
    gone("uaa"),
    site.world.clock.nowMs() < site.staleRoutesUntilMs &&
      partial("routers still send some requests to a lost instance", ["staleRoute"]),
  );
  const freeMb = freeMbOf(site);
  const push = first(
    ifDown(login),
    !site.isBlobstoreUp() && down("the blobstore, which has only one instance, is down", reboot),
    gone("diego_database"),
    gone("diego_brain"),
    gone("nats"),
    freeMb < stagingMemory &&
      down(`staging needs ${stagingMemory} MB, but no cell has more than ${freeMb} MB free`, [
        "cellsAllocated",
        "cellMemory",
        "stagingMemory",
      ]),
    login,
  );
  const downApps = [...new Set(site.apps.map(({ app }) => app))].flatMap((name) => {
    const own = site.apps.filter(({ app }) => app === name);
    return own.every(({ why }) => why !== "") ? [{ name, why: own[0]?.why ?? "" }] : [];
  });
  const app = (name: string) => {
    const found = downApps.find((candidate) => candidate.name === name);
    return first(ifDown(login), found !== undefined && down(`no instance is running (${found.why})`, rescheduling));
  };
  const sources = ["doppler", "loggregator_trafficcontroller"];
  const lost = sources.filter((group) => site.census.up(group).length < site.census.all(group).length);
  const silent = site.census.silent().length;
  const judged: Readonly<Record<FoundationService, Verdict>> = {
    entry,
    apps: first(
      entry.health === "down" && { ...entry, why: `unreachable: ${entry.why}` },
      gone("diego_cell"),
      downApps.length > 0 &&
        partial(
          `no running instance: ${downApps.map(({ name }) => name).join(", ")} (${downApps[0]?.why})`,
          rescheduling,
        ),
    ),
    login,
    push,
    "apps-manager": app("apps-manager"),
    healthwatch: first(
      ifDown(app("healthwatch")),
      ...lost.map(gone),
      lost.length > 0 && partial(`metrics from ${lost.join(" and ")} are missing`, reboot),
    ),
    database,
    director: first(
      !site.doesDirectorAnswer() &&
        down(site.hasDirectorPower() ? "its VM is booting" : "its zone has no power", ["directorBoot"]),
    ),
    vms: first(
      silent > 0 && partial(`${silent} of ${site.world.deployment.instances.length} VMs are not responding`, reboot),
    ),
  };
  return Object.entries(judged).map(([name, verdict]) => {
    const held = site.held.get(name as FoundationService);
    return { name, ...(held === undefined ? verdict : down(held.why, [])) };
  });
}

/** Returns the free memory per cell after all apps have moved to the responsive cells. */
function freeMbOf(site: FoundationState): number {
  const { cellMemory, cellsAllocated } = site.parameters;
  const [cells, all] = [site.census.up("diego_cell").length, site.census.all("diego_cell").length];
  return cells === 0 ? 0 : Math.max(0, Math.floor(cellMemory * (1 - (all * cellsAllocated) / 100 / cells)));
}

/** Returns the first verdict that applies, or "up" if none does. */
function first(...verdicts: readonly (Verdict | false)[]): Verdict {
  return verdicts.find((verdict) => verdict !== false) || healthy;
}

function ifDown(verdict: Verdict): Verdict | false {
  return verdict.health === "down" && verdict;
}

function down(why: string, parameters: readonly string[]): Verdict {
  return { health: "down", why, parameters };
}

function partial(why: string, parameters: readonly string[]): Verdict {
  return { health: "partial", why, parameters };
}
