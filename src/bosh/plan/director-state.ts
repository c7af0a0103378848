// Reports director state that affects a deployment but is not an instance fault: running tasks, locks and disabled resurrection.

import { advice, quorate } from "../../core/advice";
import { isoTimeText } from "../../core/duration";
import { type Finding, note } from "../../core/finding";
import { type Section, valueIn } from "../../nodes/observation";
import type { BoshObservation } from "../bosh-plan";
import { showConfigCommand } from "../resurrection";
import type { DirectorLock } from "../task";
import { judgeResurrection, watchedGroups } from "./resurrection-verdict";

/** Returns findings for running tasks, locks that no running task holds, and groups that the resurrector does not cover. */
export function directorStateFindings(
  deployment: string,
  observation: Pick<BoshObservation, "tasks" | "placements" | "resurrection">,
  locks: Section<readonly DirectorLock[]>,
): readonly Finding[] {
  const { tasks, placements, resurrection } = observation;
  const working = tasks.map(({ id, description, user, state }): Finding => {
    const by = user === undefined ? "" : `, by ${user}`;
    return note("task-running", deployment, `task ${id} (${description}${by}) is ${state} for this deployment`, {
      nextStep: `follow it with \`bosh task ${id}\`, and wait for it to finish before changing anything`,
    });
  });
  const isHeldByRunningTask = ({ taskId }: DirectorLock) => tasks.some(({ id }) => id === taskId);
  const held = (valueIn(locks) ?? [])
    .filter((lock) => lock.type === "deployment" && lock.resource.includes(deployment) && !isHeldByRunningTask(lock))
    .map(({ taskId, expiresAtSecs }): Finding => {
      const holder = taskId === undefined ? "an unknown holder" : `task ${taskId}, which has finished`;
      const until = isoTimeText(expiresAtSecs * 1000);
      return note("deployment-locked", deployment, `the deployment is locked until ${until} by ${holder}`, {
        nextStep: "check `bosh locks`; the lock expires unless it is renewed",
      });
    });
  const nextStep = "run `bosh locks` with a client that has bosh.read";
  const unread =
    locks.kind === "unknown"
      ? [note("locks-unread", deployment, `could not read the locks: ${locks.reason}`, { nextStep })]
      : [];
  return [...working, ...held, ...unread, ...notResurrected(deployment, placements, resurrection)];
}

function notResurrected(
  deployment: string,
  placements: BoshObservation["placements"],
  resurrection: BoshObservation["resurrection"],
): readonly Finding[] {
  const { isSwitchOn, disabledBy } = judgeResurrection(resurrection, deployment, watchedGroups(placements));
  const recreate = advice`recreate lost VMs with \`bosh cck\` or ${quorate("up")}`;
  const ofConfigs = disabledBy.map(({ config, groups }) =>
    note(
      "resurrector-rule",
      deployment,
      `the resurrection config '${config}' keeps the resurrector from recreating lost VMs of ${groups.join(", ")}`,
      { variant: config, nextStep: advice`${recreate}, or check \`${showConfigCommand(config)}\`` },
    ),
  );
  if (isSwitchOn !== false) return ofConfigs;
  const cause = "the resurrector is off for all deployments, so lost VMs are not recreated automatically";
  const nextStep = advice`${recreate}, or turn the resurrector on`;
  return [note("resurrector-off", deployment, cause, { nextStep }), ...ofConfigs];
}
