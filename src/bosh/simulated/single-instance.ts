// Simulates a change to a single instance (`--no-converge`). A recreate runs stop, delete, create and start, and stores the instance's
// desired state after each phase. An interrupted recreate therefore leaves the instance "stopped" or "detached", as if an operator
// had stopped it on purpose.
// The new VM gets the instance's own stored spec, not the deployment's manifest. A recreate fails if there is no VM to delete.
// Source: cloudfoundry/bosh director lib/bosh/director/jobs/update_instance.rb and deployment_plan/steps/delete_vm_step.rb;
// jobs/{start,stop,restart}_instance.rb at v270.4.0.
import { type DeploymentContext, tracked, underLock, withInstanceEvents } from "./context";
import { TaskError, type TaskWork, type Work } from "./tasks";
import { hasFeature } from "./versions";
import { agentTimeout, createVmFor, deleteVmOf, startJobs, stopJobs } from "./vm-lifecycle";
import { isAgentResponsive, jobState, labelOf, nameOf, type SimulatedInstance } from "./world";

export interface SingleChange {
  readonly instance: SimulatedInstance;
  readonly action: "start" | "stop" | "restart" | "recreate";
  readonly isHard: boolean;
  readonly isUnresponsiveIgnored: boolean;
}

interface ActionContext extends DeploymentContext {
  /** The phases started so far. The director numbers them but reports no total. */
  readonly phases: string[];
}

export function changeSingle(taskContext: DeploymentContext, change: SingleChange): TaskWork {
  const { instance, action } = change;
  const context: ActionContext = { ...taskContext, phases: [] };
  return underLock(context, context.timings.lockWaitMs, function* () {
    if (instance.lifecycle === "errand") {
      const message = `Isolated ${action} can not be run on instances of type errand. Try the bosh run-errand command.`;
      throw new TaskError(90000, message);
    }
    if (instance.isIgnored) {
      throw new TaskError(
        190020,
        `You are trying to change the state of the ignored instance '${nameOf(instance)}'. This operation is not allowed. You need to unignore it first.`,
      );
    }
    if (action === "start") yield* start(context, instance);
    else if (action === "stop") yield* stop(context, change);
    else
      yield* withInstanceEvents(context, instance, action, function* () {
        yield* stop(context, change);
        yield* start(context, instance);
      });
    return hasFeature(context.version, "update-instance-task") ? nameOf(instance) : "";
  });
}

/** Fails if the agent is unresponsive. The director requests the agent's state before the first phase. */
function* requireAgent(context: ActionContext, instance: SimulatedInstance): Work {
  if (instance.vm === undefined || isAgentResponsive(context.world, instance)) return;
  yield context.timings.converseTimeoutMs;
  throw agentTimeout(instance, "get_state");
}

function* stop(context: ActionContext, change: SingleChange): Work {
  const { instance } = change;
  const isHard = change.isHard || change.action === "recreate";
  if (instance.state === "detached" || (instance.state === "stopped" && !isHard)) return;
  if (!change.isUnresponsiveIgnored) yield* requireAgent(context, instance);
  const isSkipped = !isAgentResponsive(context.world, instance);
  yield* phase(context, instance, "Stopping instance", () =>
    withInstanceEvents(context, instance, "stop", function* () {
      if (!isSkipped) yield* stopJobs(context, instance);
      instance.state = "stopped";
    }),
  );
  if (!isHard) return;
  yield* phase(context, instance, "Deleting VM", function* () {
    if (instance.vm === undefined) throw new TaskError(100, "undefined method `instance' for nil");
    // Source: deployment_plan/steps/detach_disk_step.rb.
    const detached = isSkipped ? undefined : instance.disks.find((disk) => disk.isActive && !disk.isMounted);
    if (detached !== undefined) {
      const problem = `VM should have persistent disk '${detached.cid}' attached but it doesn't (according to CPI)`;
      throw new TaskError(100, `'${labelOf(instance)}' ${problem}`);
    }
    // The disks are detached first, and a start on the same VM does not attach them again.
    if (!isSkipped) for (const disk of instance.disks) disk.isMounted = false;
    yield* deleteVmOf(context, instance);
    instance.state = "detached";
  });
}

function* start(context: ActionContext, instance: SimulatedInstance): Work {
  yield* requireAgent(context, instance);
  // The agent's report decides whether the jobs need starting, regardless of the stored state.
  if (instance.vm !== undefined && jobState(instance.vm) === "running") return;
  if (instance.vm === undefined) yield* phase(context, instance, "Creating VM", () => createVmFor(context, instance));
  yield* phase(context, instance, "Starting instance", function* () {
    instance.state = "started";
    yield* withInstanceEvents(context, instance, "start", () => startJobs(context, instance));
  });
}

function phase(context: ActionContext, instance: SimulatedInstance, name: string, work: () => Work): Work {
  const index = context.phases.push(name);
  for (const listener of context.phaseListeners) listener(name, instance);
  const label = labelOf(instance);
  if (hasFeature(context.version, "update-instance-task")) {
    return tracked(context, { stage: `Updating instance ${label}`, name, index, total: null }, work);
  }
  // Earlier releases have one stage for each phase.
  if (name === "Deleting VM") return tracked(context, { stage: name, name: instance.vm?.cid ?? "", total: null }, work);
  const stage = name === "Creating VM" ? `Creating VM for instance ${instance.group}` : `${name} ${instance.group}`;
  return tracked(context, { stage, name: label, total: null }, work);
}
