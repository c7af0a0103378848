// Detects a unit that systemd does not start, because of a setting in the unit or a unit that it requires.

import { advice, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import { componentOfService } from "../../nodes/declaration";
import type { Cause, CauseFinding } from "../cause";

/** Sources: systemd src/core/{service,execute,job}.c, systemd.exec(5). */
const failures: readonly (readonly [line: RegExp, problem: string, repair: string, ...keys: string[]])[] = [
  [
    /Failed to load environment files/,
    "a file in its EnvironmentFile setting is missing",
    "restore that file, or put - before its path to make it optional",
    "EnvironmentFile",
  ],
  [
    /more than one ExecStart/,
    "it has two ExecStart settings",
    "put an empty `ExecStart=` line before the one in the drop-in",
    "ExecStart",
  ],
  [/Refusing\.|bad unit file setting/, "its unit file is invalid", "correct the setting in the error"],
  [
    /Failed at step CHDIR/,
    "its WorkingDirectory does not exist",
    "create the directory, or remove the setting",
    "WorkingDirectory",
  ],
  [/Failed at step (USER|GROUP)/, "its User or Group does not exist", "correct or remove the setting", "User", "Group"],
  [
    /Failed at step (?!EXEC)\w+/,
    "systemd cannot apply one of its settings",
    "correct or remove the setting for the step in the error",
  ],
  [
    /Control process exited/,
    "a command in ExecStartPre or ExecStartPost fails",
    "run that command by hand, then fix or remove it",
  ],
  [
    /Dependency failed for/,
    "a unit that it requires has failed",
    "find that unit with `systemctl --failed`, then fix it or remove the dependency",
  ],
];

export const unitSetupFails: Cause = {
  code: "unit-setup-fails",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "systemd does not run a service's program, because of a setting in the unit or a unit that it requires.",
    cause: "A drop-in has an error, or refers to a file, a user, a command or a mount that is gone.",
    act: "Read the unit and its drop-ins with `systemctl cat NAME`. Fix the setting, then run `systemctl daemon-reload && systemctl restart NAME`.",
  },
  find: (node) =>
    (node.clues.units ?? []).flatMap(({ name, state, lines, missingRequirement }): readonly CauseFinding[] => {
      const about = componentOfService(name);
      if (/^(active|logged)/.test(state) || node.isWell(about) || node.hasFaultyDependency(about)) return [];
      if (missingRequirement !== undefined)
        return [describeMissing(name, missingRequirement.unit, missingRequirement.files)];
      // The program logs as soon as it runs, so only later lines can be about a start that did not reach it.
      const since = lines.slice(lines.findLastIndex(({ isFromSystemd }) => isFromSystemd !== true) + 1);
      const recent = /^inactive/.test(state) ? since.map(({ text }) => text) : node.unitErrors(name);
      for (const [pattern, problem, repair, ...settings] of failures) {
        const evidence = recent.find((text) => pattern.test(text));
        if (evidence === undefined) continue;
        const nextStep = `read the unit with \`systemctl cat ${quoteWord(name)}\` and ${repair}; then run \`systemctl daemon-reload && systemctl restart ${quoteWord(name)}\``;
        const blames = [{ settings, isOfNode: true } as const];
        return [{ about, cause: `systemd cannot start ${name}, because ${problem}`, evidence, nextStep, blames }];
      }
      return [];
    }),
};

function describeMissing(name: string, required: string, files: readonly string[]): CauseFinding {
  const restart = `systemctl daemon-reload && systemctl restart ${quoteWord(name)}`;
  const edit = `/^(Requires|Requisite|BindsTo)=/s/([= ])${required.replaceAll(".", "[.]")}( |$)/\\1/`;
  // A mount may hold the service's data, so it gets no command that drops it.
  const canEdit = files.length > 0 && /^[\w@.-]+\.(service|socket)$/.test(required);
  const removal = canEdit
    ? `run \`sed -i -E ${[edit, ...files].map(quoteWord).join(" ")} && ${restart}\``
    : `remove it from the files that \`systemctl cat ${quoteWord(name)}\` shows, and run \`${restart}\``;
  return {
    about: componentOfService(name),
    cause: `systemd cannot start ${name}, because it requires ${required}, which does not exist`,
    nextStep: advice`install ${required} again; or, if ${name} no longer needs it, ${removal}; once the pods are ready, run ${quorate("capture", "--update")} if the stack declares files`,
  };
}
