// Operations on a single VM: stopping and starting its jobs, and deleting, creating and rebooting it.
// Source: cloudfoundry/bosh director lib/bosh/director/{stopper,vm_creator,vm_deleter}.rb; cloudfoundry/bosh-agent agent/action/stop.go.
import { type DeploymentContext, type DirectorContext, pause, type TaskContext, tracked } from "./context";
import { seededHex, seededUuid } from "./random-ids";
import { HandlerError, TaskError, type TaskWork, type Work } from "./tasks";
import {
  canProcessRun,
  eventLocationOf,
  type InstanceOperation,
  isAgentResponsive,
  nameOf,
  newVm,
  type SimulatedInstance,
  type SimulatedVm,
} from "./world";

/** Stops an instance's jobs through its agent. Like the real agent, fails early if a monit service is in an error state. */
export function* stopJobs(context: DirectorContext, instance: SimulatedInstance): Work {
  const { vm } = instance;
  if (vm === undefined) return;
  if (!isAgentResponsive(context.world, instance)) {
    yield context.timings.converseTimeoutMs;
    throw agentTimeout(instance, "stop");
  }
  // Without its control script monit cannot stop a process.
  const errored = vm.processes.filter(({ hasJobDirectory }) => !hasJobDirectory).map(({ name }) => name);
  if (errored.length > 0) {
    yield context.timings.stopErrorMs;
    const agentTask = seededUuid(context.prng.fork(`agent-task-${context.clock.nowMs()}`));
    throw new TaskError(
      450001,
      `Action Failed get_task: Task ${agentTask} result: Stopping Monitored Services: Stopping services '[${errored.join(" ")}]' errored`,
    );
  }
  record(context, "stop", instance);
  yield* pause(context.timings.stopMs);
  vm.isStopped = true;
  for (const process of vm.processes) process.state = "unknown";
}

function record({ tasks, world }: DirectorContext, kind: InstanceOperation["kind"], instance: SimulatedInstance): void {
  if (tasks.atWork === undefined) return;
  const operation = { kind, instance, task: tasks.atWork };
  world.onOperation?.(operation);
  world.operations.push(operation);
}

function isBusCaExpired({ world, clock }: DirectorContext): boolean {
  return clock.nowMs() > (world.busCaExpiresMs ?? Number.POSITIVE_INFINITY);
}

function cpiError(method: string, message: string): TaskError {
  return new TaskError(100, `CPI error 'Bosh::Clouds::CloudError' with message '${message}' in '${method}' CPI method`);
}

/** Runs the post-deploy scripts on every VM in the deployment whose agent responds. */
export function runPostDeploy({ deployment, world }: DeploymentContext): void {
  for (const instance of deployment.instances) {
    if (isAgentResponsive(world, instance)) instance.postDeployRuns = (instance.postDeployRuns ?? 0) + 1;
  }
}

/** Deletes an instance's VM from the IaaS and the director's database, and records an event. The disks are kept. */
export function* deleteVmOf(context: DirectorContext, instance: SimulatedInstance): Work {
  const { vm } = instance;
  if (vm === undefined) return;
  const subject = {
    action: "delete",
    objectType: "vm",
    objectName: vm.cid,
    ...eventLocationOf(context.world, instance),
  };
  yield* context.events.around(
    () => subject,
    () => removeVm(context, instance),
  );
}

/**
 * Simulates `bosh delete-vm`, which skips stop and drain and takes no deployment lock. An unknown id causes only a warning.
 * Source: cloudfoundry/bosh director lib/bosh/director/jobs/delete_vm.rb.
 */
export function deleteVmByCid(context: TaskContext, cid: string): TaskWork {
  const { task, tasks, timings, world } = context;
  return context.locks.whileHolding(task, "vm", cid, timings.lockWaitMs, function* () {
    const instance = world.deployments.flatMap(({ instances }) => instances).find(({ vm }) => vm?.cid === cid);
    const subject = { action: "delete", objectType: "vm", objectName: cid, ...eventLocationOf(world, instance) };
    const remove = function* () {
      if (instance === undefined) {
        yield* pause(timings.deleteVmMs);
        tasks.emit(task, { type: "warning", message: `VM ${cid} does not exist. Deletion is skipped` });
        return;
      }
      yield* removeVm(context, instance);
      const deleted = { stage: "Delete VM", name: `VM ${cid} is successfully deleted`, index: 2 };
      yield* tracked(context, deleted, () => pause(0));
    };
    yield* tracked(context, { stage: "Delete VM", name: cid }, () => context.events.around(() => subject, remove));
    return `vm ${cid} deleted`;
  });
}

function* removeVm(context: DirectorContext, instance: SimulatedInstance): Work {
  const { vm } = instance;
  if (vm === undefined) return;
  record(context, "delete", instance);
  yield* pause(context.timings.deleteVmMs);
  // Another task may have replaced the VM in the meantime. Keep the new VM in that case.
  if (instance.vm === vm) instance.vm = undefined;
  vm.existsInIaas = false;
  context.vmHooks.deleted(instance);
  for (const disk of instance.disks) disk.isMounted = false;
}

/** Creates an instance's VM and waits for its agent. Does not start the jobs. */
export function* createVmFor(context: DeploymentContext, instance: SimulatedInstance): Work {
  let cid: string | undefined;
  const where = eventLocationOf(context.world, instance);
  yield* context.events.around(
    () => ({ action: "create", objectType: "vm", objectName: cid, ...where }),
    function* () {
      cid = yield* createVm(context, instance);
    },
  );
}

function* createVm(context: DeploymentContext, instance: SimulatedInstance): Work<string> {
  record(context, "create", instance);
  yield* pause(context.timings.createVmMs);
  if (instance.failsAt === "create-vm") throw cpiError("create_vm", "not enough resources");
  if (context.world.zonesDown.has(instance.zone)) {
    yield context.timings.agentWaitMs;
    throw new TaskError(
      100,
      `Unknown CPI error 'Unknown' with message 'no host in zone ${instance.zone}' in 'create_vm' CPI method`,
    );
  }
  // The director deletes a new VM whose agent never connects.
  if (context.world.isBusDown === true || isBusCaExpired(context)) {
    yield context.timings.agentWaitMs;
    throw new TaskError(450002, `Timed out pinging VM for '${nameOf(instance)}' after 600 seconds`);
  }
  const deployment = context.deployment.name.replaceAll("_", "-");
  const cid = `${instance.group}_${deployment}_${seededHex(context.vmNames, 12)}`;
  const agentId = seededUuid(context.prng.fork(`agent-${cid}`));
  instance.vm = newVm({ cid, agentId, createdAtMs: context.clock.nowMs() }, instance.jobs, "unknown");
  for (const disk of instance.disks) disk.isMounted = disk.isActive && disk.existsInIaas;
  context.vmHooks.created(instance);
  return cid;
}

/** Starts the jobs on an instance's VM. */
export function* startJobs(context: DirectorContext, instance: SimulatedInstance): Work {
  const { vm } = instance;
  if (vm === undefined || !isAgentResponsive(context.world, instance)) throw agentTimeout(instance, "start");
  const preStartMs = Math.min(context.timings.preStartMs, context.timings.updateVmMs);
  const startMs = context.timings.updateVmMs - preStartMs;
  yield* pause(preStartMs);
  if (instance.failsAt === "pre-start") {
    const result = `1 of 1 pre-start scripts failed. Failed Jobs: ${instance.jobs[0]}.`;
    const agentTask = seededUuid(context.prng.fork(`agent-task-${context.clock.nowMs()}`));
    throw new TaskError(450001, `Action Failed get_task: Task ${agentTask} result: ${result}`);
  }
  vm.isStopped = false;
  vm.hasStarted = true;
  if (instance.disks.some((disk) => disk.isActive && !disk.isMounted)) record(context, "start-without-disk", instance);
  for (const process of vm.processes) process.state = process.hasJobDirectory ? "starting" : "failing";
  // monit keeps starting the processes even if the director crashes now.
  context.clock.after(startMs, () => settleProcesses(instance, vm));
  yield* pause(startMs);
  settleProcesses(instance, vm);
  const broken = vm.processes.filter(({ state }) => state !== "running").map(({ name }) => name);
  if (broken.length > 0) {
    throw new TaskError(
      400007,
      `'${nameOf(instance)} (${instance.index})' is not running after update. Review logs for failed jobs: ${broken.join(", ")}`,
    );
  }
}

/** Reboots an instance's VM through the IaaS and waits for its agent. */
export function* rebootVm(context: DirectorContext, instance: SimulatedInstance): Work {
  const { vm } = instance;
  record(context, "reboot", instance);
  yield* pause(context.timings.rebootVmMs);
  if (context.world.zonesDown.has(instance.zone)) throw cpiError("reboot_vm", "host is not responding");
  if (vm?.existsInIaas !== true) {
    yield context.timings.agentWaitMs;
    throw new HandlerError("Agent still unresponsive after reboot");
  }
  vm.isPoweredOn = true;
  vm.isAgentAlive = vm.isAgentBroken !== true && !isBusCaExpired(context);
  vm.isStateless = false;
  // The agent remembers across a reboot that its jobs were stopped.
  settleProcesses(instance, vm);
  context.vmHooks.rebooted?.(instance);
  if (isAgentResponsive(context.world, instance)) return;
  yield context.timings.agentWaitMs;
  throw new HandlerError("Agent still unresponsive after reboot");
}

export function agentTimeout(instance: SimulatedInstance, method: string): TaskError {
  const agentId = instance.vm?.agentId ?? "";
  return new TaskError(
    450002,
    `Timed out sending '${method}' to instance: '${nameOf(instance)}', agent-id: '${agentId}' after 45 seconds`,
  );
}

/** Simulates a call to an instance's agent, and returns the VM that responded. */
export function* callAgent(context: DirectorContext, instance: SimulatedInstance, method: string): Work<SimulatedVm> {
  const { vm } = instance;
  if (vm === undefined || !isAgentResponsive(context.world, instance)) {
    yield context.timings.converseTimeoutMs / 3;
    throw agentTimeout(instance, method);
  }
  yield context.timings.agentAnswerMs;
  return vm;
}

function settleProcesses(instance: SimulatedInstance, vm: SimulatedVm): void {
  if (vm.isStopped) return;
  for (const process of vm.processes) process.state = canProcessRun(instance, process) ? "running" : "failing";
}
