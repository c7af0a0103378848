// Repairs for a stopped instance that should run: the instance is listed in `mustRun`, or an unfinished or failed task left it stopped.

import { note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import { canChangeOneInstance, oneInstanceSince } from "../director-version";
import { describeCondition, mustRun } from "./diagnosis";
import {
  blocked,
  exhausted,
  type InstanceCase,
  listingOf,
  type Remedy,
  remedyOf,
  waitForInstance,
} from "./remedy-parts";
import { createSteps } from "./vm-remedy";

export function startOrNote(given: InstanceCase): Remedy {
  const { name } = given;
  if (mustRun(given.declaration, given.instance))
    return start(given, `${name} is stopped but is listed in \`mustRun\``);
  return {
    kind: "note",
    finding: note(
      "instance-stopped",
      given.declaration.deployment,
      `${name} was stopped on purpose and stays stopped; to start it, list \`${name}\` in \`mustRun\``,
    ),
  };
}

/** Starts an instance that a recreate or restart left stopped. */
export function finishAction(given: InstanceCase): Remedy {
  return start(given, `${given.name} was ${describeCondition(given.condition)}`);
}

/** Starts jobs that the director stopped for an update and never restarted, because the update was interrupted or pre-start failed. */
export function startStoppedJobs(given: InstanceCase): Remedy {
  const { name, declaration, tried } = given;
  const reason = `the jobs on ${name} are stopped but should be running`;
  const attempt = tried.find(({ step }) => step.kind === "startInstance");
  if (attempt === undefined) return start(given, reason);
  return blocked(
    given,
    "remedies-exhausted",
    `${reason}, and starting them failed${attempt.message === undefined ? "" : `: ${attempt.message}`}`,
    `read /var/vcap/sys/log/*/pre-start.stderr.log (\`bosh -d ${quoteWord(declaration.deployment)} logs ${quoteWord(name)}\`), fix the error, then ${describeStart(given)}`,
  );
}

/** Returns instructions for starting an instance manually. */
function describeStart({ name, declaration: { deployment }, observation }: InstanceCase): string {
  if (canChangeOneInstance(observation.version))
    return `run \`bosh -d ${quoteWord(deployment)} start --no-converge ${quoteWord(name)}\``;
  return `if the last deploy failed (\`bosh -d ${quoteWord(deployment)} tasks --recent\`), fix it and deploy again; only if it succeeded, run \`bosh -d ${quoteWord(deployment)} start ${quoteWord(name)}\``;
}

function start(given: InstanceCase, reason: string): Remedy {
  const { name, instance, vmCid, declaration, observation, tried } = given;
  if (!canChangeOneInstance(observation.version))
    return blocked(
      given,
      "needs-whole-deployment",
      `${reason}; cannot start it, because directors before version ${oneInstanceSince} would also deploy the last successful manifest to every instance`,
      describeStart(given),
    );
  if (tried.some(({ step, isDone }) => step.kind === "startInstance" && !isDone)) return exhausted(given, tried);
  const { deployment } = declaration;
  // A recreate detaches the disk before it deletes the VM, and may be interrupted in between. Starting the instance would then run the
  // jobs without their data. Another recreate would fail, because the disk is not attached. So delete the VM and create a new one.
  // Source: cloudfoundry/bosh director deployment_plan/steps/detach_disk_step.rb.
  if (vmCid !== undefined && listingOf(given)?.isDiskMounted === false) {
    if (tried.some(({ step }) => step.kind === "deleteVm")) return exhausted(given, tried);
    const why = `${reason}, and its persistent disk is no longer mounted`;
    return remedyOf([
      { kind: "deleteVm", deployment, instance, vmCid, reason: why },
      ...createSteps(given, `${name} needs a new VM after the deletion`),
    ]);
  }
  return remedyOf([{ kind: "startInstance", deployment, instance, reason }, waitForInstance(given, reason)]);
}
