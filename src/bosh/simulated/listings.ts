// The simulated director's instance and VM listings. The full listing runs as a task and queries every agent. The synchronous listing
// only reads the director's database.
// Source: cloudfoundry/bosh director lib/bosh/director/jobs/vm_state.rb, api/controllers/deployments_controller.rb.
import { isoTimeText } from "../../core/duration";
import type { DeploymentContext } from "./context";
import type { TaskWork } from "./tasks";
import { hasFeature } from "./versions";
import {
  doesAgentReportState,
  isVmExpected,
  jobState,
  type SimulatedDeployment,
  type SimulatedInstance,
  type SimulatedProcess,
  type SimulatedVm,
  stemcellVersionOf,
} from "./world";

// The director queries agents in batches. Source: vm_state.rb, ThreadPool of 32.
const batchSize = 32;

/** Runs the full-format `instances` or `vms` task, which queries every agent. An unresponsive agent takes three 5 s timeouts. */
export function* listFully(context: DeploymentContext, isVmsOnly: boolean): TaskWork {
  const { deployment, task, timings, world } = context;
  const listed = listedOf(deployment, isVmsOnly);
  for (let start = 0; start < listed.length; start += batchSize) {
    const batch = listed.slice(start, start + batchSize).filter(({ vm }) => vm !== undefined);
    const isSilent = batch.some((instance) => !doesAgentReportState(world, instance));
    yield isSilent ? timings.listingTimeoutMs : timings.agentAnswerMs;
  }
  const rows = listed.map((instance) => JSON.stringify(fullRow(context, instance)));
  task.resultOutput = rows.map((row) => `${row}\n`).join("");
  return "";
}

/** Returns the synchronous listing of instances or VMs, which uses only the director's database. */
export function placementRows(deployment: SimulatedDeployment, isVmsOnly: boolean): readonly object[] {
  return listedOf(deployment, isVmsOnly).map((instance) => ({
    agent_id: instance.vm?.agentId ?? null,
    cid: instance.vm?.cid ?? null,
    job: instance.group,
    index: instance.index,
    id: instance.id,
    az: instance.zone,
    ips: addresses(instance),
    vm_created_at: creationTime(instance),
    ...(isVmsOnly ? { active: true } : { expects_vm: isVmExpected(instance) }),
  }));
}

function fullRow(context: DeploymentContext, instance: SimulatedInstance): object {
  const { vm } = instance;
  const responsiveVm = doesAgentReportState(context.world, instance) ? vm : undefined;
  const reportedState = responsiveVm === undefined ? "unresponsive agent" : jobState(responsiveVm);
  const isDiskMounted = instance.disks.some(({ isActive, isMounted }) => isActive && isMounted);
  const activeDisks = instance.disks.filter(({ isActive }) => isActive).map(({ cid }) => cid);
  return {
    vm_cid: vm?.cid ?? null,
    active: vm === undefined ? null : true,
    vm_created_at: creationTime(instance),
    cloud_properties: {},
    disk_cid: activeDisks[0] ?? null,
    disk_cids: activeDisks,
    ips: addresses(instance),
    agent_id: vm?.agentId ?? null,
    job_name: instance.group,
    index: instance.index,
    job_state: vm === undefined ? null : reportedState,
    state: instance.state,
    // An errand has no stored spec until it has run.
    vm_type: instance.lifecycle === "errand" && vm === undefined ? null : instance.vmType,
    vitals: responsiveVm === undefined ? null : vitals(context, responsiveVm, isDiskMounted, instance),
    processes:
      responsiveVm?.hasStarted === true
        ? responsiveVm.processes.map((process) => processRow(context, responsiveVm, process))
        : [],
    az: instance.zone,
    id: instance.id,
    bootstrap: instance.index === 0,
    ignore: instance.isIgnored,
    ...(hasFeature(context.version, "stemcell-in-listing") ? { stemcell: stemcellRow(context, instance) } : {}),
  };
}

function stemcellRow({ deployment }: DeploymentContext, instance: SimulatedInstance): object {
  if (instance.vm === undefined) return { name: null, version: null, api_version: null };
  const version = stemcellVersionOf(deployment, instance) ?? null;
  return { name: deployment.stemcells[0]?.name ?? null, version, api_version: 2 };
}

/** Returns a VM's vitals. All values except the uptime must be strings, or the bosh CLI fails to parse the whole listing. */
function vitals(
  context: DeploymentContext,
  vm: SimulatedVm,
  hasDisk: boolean,
  { hindered }: SimulatedInstance,
): object {
  const disk = {
    system: { inode_percent: "30", percent: "45" },
    ephemeral: { inode_percent: "2", percent: "8" },
    ...(hasDisk ? { persistent: { inode_percent: "1", percent: hindered?.by === "full-disk" ? "100" : "4" } } : {}),
  };
  return {
    cpu: { sys: "0.3", user: "1.1", wait: "0.0" },
    load: ["0.10", "0.12", "0.09"],
    mem: { kb: "512000", percent: "12" },
    swap: { kb: "0", percent: "0" },
    uptime: { secs: uptimeSecs(context, vm) },
    disk,
  };
}

function processRow(context: DeploymentContext, vm: SimulatedVm, { name, state }: SimulatedProcess): object {
  const isUp = state === "running";
  return {
    name,
    state,
    uptime: { secs: isUp ? uptimeSecs(context, vm) : 0 },
    mem: { kb: isUp ? 20480 : 0, percent: isUp ? 0.5 : 0 },
    cpu: { total: isUp ? 0.1 : 0 },
  };
}

function uptimeSecs({ clock }: DeploymentContext, { createdAtMs }: SimulatedVm): number {
  return Math.max(0, Math.floor((clock.nowMs() - createdAtMs) / 1000));
}

/** Returns the addresses from the database. An unresponsive VM keeps its addresses, and a deleted VM has released them. */
function addresses({ vm, address }: SimulatedInstance): readonly string[] {
  return vm === undefined ? [] : [address];
}

function creationTime({ vm }: SimulatedInstance): string | null {
  return vm === undefined ? null : isoTimeText(vm.createdAtMs);
}

/** Returns the instances to list, sorted by group name and then by index. */
function listedOf({ instances }: SimulatedDeployment, isVmsOnly: boolean): readonly SimulatedInstance[] {
  return instances
    .filter(({ vm }) => !isVmsOnly || vm !== undefined)
    .sort((a, b) => (a.group === b.group ? a.index - b.index : a.group < b.group ? -1 : 1));
}
