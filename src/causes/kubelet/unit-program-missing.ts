// Detects a systemd unit whose program cannot be executed.

import { quoteWord } from "../../core/quote";
import { componentOfService } from "../../nodes/declaration";
import type { Cause } from "../cause";
import { reinstallAdvice } from "../host/packages";
import { matchUnitErrors } from "../log-search";

/** 203 is systemd's EXIT_EXEC. A shell or the dynamic loader exits with 126 or 127. Source: systemd.exec(5). */
const statuses: readonly number[] = [126, 127, 203];

export const unitProgramMissing: Cause = {
  code: "unit-program-missing",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "A service cannot start, because systemd cannot execute its program.",
    cause:
      "The path in `ExecStart` is wrong, the package was removed or upgraded halfway, or the file lost its execute permission.",
    act: "Check `systemctl cat NAME`. Correct the path or the mode, or reinstall the package, then run `systemctl daemon-reload && systemctl restart NAME`.",
  },
  find: (node) =>
    (node.clues.units ?? []).flatMap(({ name, state, program, programMode, exitStatus = 0 }) => {
      const about = componentOfService(name);
      const isFailing = /^(activating|failed)/.test(state) && !node.isWell(about);
      if (!isFailing || program === undefined || !statuses.includes(exitStatus)) return [];
      const [found] = matchUnitErrors(
        node,
        [name],
        /(?:Failed (?:at step EXEC|to (?:locate|execute))|error while loading shared libraries|symbol lookup error)[^:]*: (.*)/,
      );
      // The journal may lack the reason: systemd words it differently by version, and a full disk loses it.
      const lacksMode = programMode !== undefined && (Number.parseInt(programMode, 8) & 0o111) === 0;
      const reason =
        found?.match[1]?.slice(0, 200) ?? (lacksMode ? `it has mode ${programMode}` : `exit status ${exitStatus}`);
      const repair =
        lacksMode || /permission denied/i.test(reason)
          ? `run \`chmod 755 ${quoteWord(program)}\``
          : `correct ExecStart (see \`systemctl cat ${quoteWord(name)}\`) if the program is at another path; otherwise ${reinstallAdvice(name)}`;
      return [
        {
          about,
          path: lacksMode ? program : undefined,
          cause: `${name} cannot start because ${program} cannot be executed: ${reason}`,
          blames: [{ value: program, isOfNode: true }],
          evidence: found?.line,
          nextStep: `${repair}; then run \`systemctl daemon-reload && systemctl restart ${quoteWord(name)}\``,
        },
      ];
    }),
};
