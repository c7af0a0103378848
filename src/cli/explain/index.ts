// `quorate explain CODE`: explains a finding or refusal code. It needs no stack and contacts no node.

import type { Command } from "commander";
import { boshReasons } from "../../bosh/blocker-reasons";
import { causes } from "../../causes";
import { preflightExplanations } from "../../causes/preflight/explanations";
import { controlPlaneReasons } from "../../control-plane/blocker-reasons";
import { advice, quorate } from "../../core/advice";
import type { Explanation } from "../../core/blocker";
import { inputError } from "../../core/errors";
import { tableLines } from "../../core/table";
import { fittedLines } from "../../core/wrapped-text";
import { etcdReasons } from "../../etcd/blocker-reasons";
import { violationCodes } from "../../kubespray/violation-codes";
import { changeReasons } from "../../nodes/change-reasons";
import { distributionExplanations } from "../../nodes/distribution";
import { undeleteReasons } from "../../objects/plan/undelete-plan";
import { type CommandContext, runCommand, screenOf } from "../context";
import { guidesForCode, pathOf } from "./guides";

/** Explanations by topic, then by code. */
export const explanations: Readonly<Record<string, Readonly<Record<string, Explanation>>>> = {
  Nodes: { ...controlPlaneReasons, ...distributionExplanations },
  "Upgrades and planned changes": changeReasons,
  etcd: etcdReasons,
  BOSH: boshReasons,
  "Causes (`quorate doctor`)": Object.fromEntries(causes.map(({ code, explanation }) => [code, explanation])),
  "Risks (`quorate doctor --preflight`)": preflightExplanations,
  "Deleted objects (`quorate undelete`)": undeleteReasons,
  "kubespray (`quorate inventory`)": violationCodes,
};

/** Adds `explain` to the program. */
export function register(program: Command, context: CommandContext): void {
  program
    .command("explain")
    .argument("[code]", "the code shown in brackets after a cause or a refusal; omit it to list all codes")
    .description("explain the code of a cause or a refusal, and what to do")
    .addHelpText("after", "\nExample:\n  quorate explain etcd-quorum-lost")
    .action((code: string | undefined) =>
      runCommand(context, async () => {
        const lines = fittedLines(explain(code).split("\n"), screenOf(context).width);
        context.stdout.write(lines.join("\n"));
      }),
    );
}

/** Returns the explanation of a code, or the list of all codes. @throws RecoveryError "input" for an unknown code. */
function explain(asked: string | undefined): string {
  // Accept a code that was pasted with its brackets.
  const code = asked?.replace(/^\W+|\W+$/g, "").toLowerCase();
  if (code === undefined) {
    const lists = Object.entries(explanations).map(([subject, codes]) => {
      const rows = Object.entries(codes).map(([name, { meaning }]) => [`  ${name}`, meaning]);
      return [`${subject}:`, ...tableLines(rows), ""].join("\n");
    });
    return lists.join("\n");
  }
  const all = Object.assign({}, ...Object.values(explanations)) as Readonly<Record<string, Explanation>>;
  const found = Object.hasOwn(all, code) ? all[code] : undefined;
  if (found === undefined) {
    const similar = Object.keys(all).filter((name) => code !== "" && name.includes(code));
    const hint =
      similar.length > 0
        ? `did you mean ${similar.join(", ")}?`
        : advice`run ${quorate("explain")} to list all codes; the problems that recover.sh finds are explained in its preflight.txt`;
    throw inputError(`unknown code "${asked}"`, { hint });
  }
  const { meaning, cause, act, avoid } = found;
  const parts = { Cause: cause, "What to do": act, Caution: avoid };
  const lines = Object.entries(parts).flatMap(([title, text]) => (text === undefined ? [] : [`${title}: ${text}`]));
  const guides = guidesForCode(code).map((guide) => `  ${guide.title}: ${pathOf(guide)}`);
  const paragraphs = [
    `${code}: ${meaning}`,
    ...lines,
    ...(guides.length === 0 ? [] : [["Guides:", ...guides].join("\n")]),
  ];
  return `${paragraphs.join("\n\n")}\n`;
}
