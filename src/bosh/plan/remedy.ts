// Chooses the remedy (the repair steps) for one unhealthy instance. The escalation order is: restart a process; reboot or recreate
// with a cloud check; recreate the instance; delete the VM. The VM is deleted only if its jobs cannot be stopped, or if the director is
// too old to recreate a single instance.

import { advice, quorate } from "../../core/advice";
import { unreachable } from "../../core/errors";
import { note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import { attemptsOn } from "../attempt";
import type { DeploymentCase } from "../bosh-plan";
import { type DiagnosedInstance, type FailingProcess, instanceNeedsRepair, isEtcdFailing } from "../condition";
import { instanceName } from "../deployment";
import { canChangeOneInstance, oneInstanceSince } from "../director-version";
import type { BoshStep } from "../step";
import { causeAdvice } from "./causes";
import {
  blocked,
  exhausted,
  type InstanceCase,
  listingOf,
  notCarriedOut,
  type Remedy,
  remedyOf,
  restartTimeoutMs,
  waitForInstance,
} from "./remedy-parts";
import { finishAction, startOrNote, startStoppedJobs } from "./start-remedy";
import { createSteps, createVm, repairAgent, repairDisk } from "./vm-remedy";

// The agent's error when a monit service has errored. Source: cloudfoundry/bosh-agent jobsupervisor/monit_job_supervisor.go.
const stopErrorPattern = /Stopping (Monitored Services|services)/;

/** Chooses the least harmful remedy that can help an instance and has not failed yet. */
export function chooseRemedy(deployment: DeploymentCase, diagnosed: DiagnosedInstance): Remedy {
  const { instance, condition } = diagnosed;
  if (condition.kind === "running" || condition.kind === "errand" || condition.kind === "not-observed")
    return { kind: "nothing" };
  const name = instanceName(instance);
  const tried = attemptsOn(deployment.observation.attempts, instance);
  const given: InstanceCase = { ...deployment, ...diagnosed, name, tried };
  const isBoshRepair = instanceNeedsRepair(condition) && !isEtcdFailing(condition);
  const refused = isBoshRepair ? notCarriedOut(given) : undefined;
  if (refused !== undefined) return refused;
  switch (condition.kind) {
    case "starting":
      return awaitStart(given);
    case "ignored":
      return {
        kind: "note",
        finding: note(
          "instance-ignored",
          given.declaration.deployment,
          `${name} is skipped because it is ignored (bosh ignore)`,
        ),
      };
    case "stopped-on-purpose":
      return startOrNote(given);
    case "left-stopped":
      return finishAction(given);
    case "process-failing":
      return isEtcdFailing(condition) ? awaitEtcd(given) : repairProcesses(given, condition.processes);
    case "agent-unresponsive":
      return repairAgent(given);
    case "vm-missing":
      return createVm(given, condition.isForgotten);
    case "disk-problem":
      return repairDisk(given, condition);
    default:
      return unreachable(condition);
  }
}

/** Waits once for an instance, and not at all for the next one that was starting beside it in vain. */
function awaitStart(given: InstanceCase): Remedy {
  const { name, declaration, observation, tried } = given;
  const waited = observation.attempts.flatMap(({ step }) => (step.kind === "waitForInstance" ? [step.instance] : []));
  const isStuck = waited.some(
    (instance) =>
      instanceName(instance) === name ||
      (tried.length === 0 && listingOf({ ...given, instance })?.jobState === "starting"),
  );
  if (!isStuck) return remedyOf([waitForInstance(given, `${name} is starting`)]);
  const nextStep = advice`read its logs (\`bosh -d ${quoteWord(declaration.deployment)} logs ${quoteWord(name)}\`), then run ${quorate("up")} again`;
  return blocked(given, "remedies-exhausted", `${name} is starting and has not come up`, nextStep);
}

function awaitEtcd(given: InstanceCase): Remedy {
  const code = "etcd-not-running";
  return blocked(given, code, `etcd is not running on ${given.name}`, causeAdvice({ code }));
}

/**
 * Returns the blocker for a failing instance that has no failing process. Its VM is not recreated, because the cause may be one of
 * monit's file or system checks, or monit itself may be unresponsive.
 */
function noProcessFailing(given: InstanceCase): Remedy {
  const { name, declaration } = given;
  const listed = listingOf(given);
  const agentState = listed?.jobState === undefined ? "reports no state" : `reports it as "${listed.jobState}"`;
  const processState = listed?.processes.length ? "all listed processes are running" : "lists no processes";
  const { deployment } = declaration;
  return blocked(
    given,
    "no-process-failing",
    `cannot repair ${name}: its agent ${agentState}, and ${processState}`,
    listed?.jobState === "running"
      ? advice`its VM never got its jobs; fix the error in \`bosh -d ${quoteWord(deployment)} tasks --recent --all\`, then run \`bosh -d ${quoteWord(deployment)} recreate --fix ${quoteWord(name)}\``
      : advice`check \`bosh -d ${quoteWord(deployment)} instances --ps\`; on ${name}, check \`sudo /var/vcap/bosh/bin/monit summary\` and the agent's log, /var/vcap/bosh/log/current; fix the errors they report, then run ${quorate("up")} again`,
  );
}

function repairProcesses(given: InstanceCase, processes: readonly FailingProcess[]): Remedy {
  // Start stopped jobs through the director. A monit restart would skip their pre-start scripts.
  if (listingOf(given)?.jobState === "stopped") return startStoppedJobs(given);
  if (processes.length === 0) return noProcessFailing(given);
  const { name, instance, vmCid, tried } = given;
  const { deployment } = given.declaration;
  const obstacles = processes.map(({ obstacle }) => obstacle).filter((obstacle) => obstacle !== undefined);
  const restartable = processes.filter(
    ({ name: process }) => !tried.some(({ step }) => step.kind === "restartProcess" && step.process === process),
  );
  if (obstacles.length === 0 && restartable.length > 0) {
    const restarts = restartable.map((process): BoshStep => {
      const reason = `${process.name} on ${name} has status "${process.monitStatus ?? process.state}"`;
      return { kind: "restartProcess", deployment, instance, process: process.name, reason };
    });
    return remedyOf([...restarts, waitForInstance(given, `${name} was failing`, restartTimeoutMs)]);
  }
  const recreated = tried.find(({ step }) => step.kind === "recreateInstance");
  const didStopFail = recreated !== undefined && !recreated.isDone && stopErrorPattern.test(recreated.message ?? "");
  const canRecreate = canChangeOneInstance(given.observation.version);
  if (canRecreate && obstacles.length === 0 && recreated === undefined) {
    const reason = `${name} is still failing after its processes were restarted`;
    const recreate: BoshStep = { kind: "recreateInstance", deployment, instance, reason };
    return remedyOf([recreate, waitForInstance(given, reason)]);
  }
  const isDeleted = tried.some(({ step, isDone }) => step.kind === "deleteVm" && isDone);
  if ((obstacles.length > 0 || didStopFail || !canRecreate) && !isDeleted && vmCid !== undefined) {
    let why = `${name} is still failing, and directors before version ${oneInstanceSince} cannot recreate one instance without deploying to all`;
    if (didStopFail) why = `recreating ${name} failed while stopping its jobs`;
    if (obstacles.length > 0)
      why = `recreating ${name} would fail while stopping its jobs, because ${obstacles.join(" and ")}`;
    const reason = `${why}; deleting the VM bypasses its agent`;
    return remedyOf([
      { kind: "deleteVm", deployment, instance, vmCid, reason },
      ...createSteps(given, `${name} needs a new VM after the deletion`),
    ]);
  }
  return exhausted(given, tried);
}
