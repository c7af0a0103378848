// Measures Cloud Foundry with thousands of VMs: a drill (a simulated outage) of 24 hours, and the recovery of many VMs through a
// simulated BOSH director over HTTPS.

import { ok } from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { convergeBosh } from "../../src/bosh/converge/round";
import { connectDirector } from "../../src/bosh/director/connect-director";
import { planBoshDeployment } from "../../src/bosh/plan/deployment";
import { SimulatedInstanceAccess } from "../../src/bosh/simulated/direct-access";
import { createServerCertificate, serveDirector } from "../../src/bosh/simulated/https-server";
import { cfSize } from "../../src/bosh/simulated/scenarios";
import { foundationDrillSchema, foundationTable } from "../../src/simulator/drill/foundation/drill";
import { foundationSite } from "../../src/simulator/drill/foundation/site";
import { chooseParameters } from "../../src/simulator/drill/parts";
import { alternate, type Bench, measure, quorate } from "../measure";
import { flameTable, profile } from "../profile";

/** Returns a zone outage drill with `vms` VMs, mostly Diego cells. The lost zone has 10% of the VMs. A day later, one more cell is lost. */
function drillOf(vms: number) {
  const { diego_cell: _, ...others } = cfSize.groups;
  const diego_cell = [0.45, 0.1, 0.45].map((share, zone) =>
    Object.values(others).reduce((left, counts) => left - (counts[zone] ?? 0), share * vms),
  );
  return {
    version: 1,
    name: "a-day",
    title: "A zone is lost, and a day later a cell",
    source: "the benchmark",
    topology: {
      kind: "cloud-foundry",
      directorZone: "az3",
      resurrector: false,
      groups: { ...others, diego_cell },
      apps: [{ name: "shop", instances: 9 }],
    },
    faults: [
      { at: "1m", fault: { kind: "zone-power-lost", zone: "az2" } },
      { at: "30m", fault: { kind: "zone-power-back", zone: "az2" } },
      { at: "24h", fault: { kind: "vms-lost", instances: ["diego_cell/0"] } },
    ],
    operator: ["35m", "24h5m"].map((at) => ({ at, action: { kind: "quorate-up" } })),
    objective: { rto: { vms: "20h" }, rpoWrites: 0 },
  };
}

export async function foundation(bench: Bench): Promise<void> {
  const file = join(bench.directory, "drill.yaml");
  const argv = [...quorate, "drill", file, "--json"];
  writeFileSync(file, stringify(drillOf(5000)));
  const { runs } = await alternate(bench.runs, { runs: () => measure(argv) });
  for (const { stdout } of runs)
    ok(JSON.parse(stdout).details.drills[0].seconds > 86_400, "the drill finished in less than 24 simulated hours");
  const ours = runs.map(({ seconds }) => seconds);
  bench.figures.push({ name: "drill of 5,000 VMs over 24 hours", unit: "s", ours, atMost: 10 });
  // Time is simulated, so one run is enough: every run sends the same number of requests.
  bench.figures.push({
    name: "recovery of 500 VMs",
    unit: "requests per VM",
    ours: [(await requestsOfRecovery(5000)) / 500],
    against: { name: "50 VMs", theirs: [(await requestsOfRecovery(500)) / 50] },
    atMost: 1.1,
  });
  if (bench.profiles) bench.tables.push(flameTable("The drill of 5,000 VMs", await profile(bench, argv)));
}

async function requestsOfRecovery(vms: number): Promise<number> {
  const scenario = foundationDrillSchema.parse(drillOf(vms));
  const site = foundationSite(scenario, chooseParameters(foundationTable, {}));
  for (const { fault } of scenario.faults.slice(0, 2)) site.inject(fault);
  const { clock, director } = site.world;
  const certificate = await createServerCertificate(["127.0.0.1"]);
  const account = { client: "operator", secret: "bench" };
  const served = await serveDirector(director, { certificate, authentication: { kind: "basic", ...account }, port: 0 });
  try {
    const settings = { host: "127.0.0.1", port: served.port, caCertificate: certificate.certificate };
    const access = connectDirector({ ...settings, credentials: { kind: "client", ...account } }, { clock });
    const { failures } = await convergeBosh({
      instances: new SimulatedInstanceAccess(director),
      quorum: undefined,
      director: access,
      clock,
      declaration: site.declaration,
      planner: planBoshDeployment,
    });
    ok(
      site.census.silent().length === 0 && failures.length === 0,
      `some VMs are still unresponsive: ${failures.join("; ")}`,
    );
    return served.requests.length;
  } finally {
    await served.close();
  }
}
