// Renders a plan as a runbook that an engineer can follow by hand: the exact commands that Quorate would run, their expected output,
// how to verify them, and when to stop.

import type { Blocker } from "../../core/blocker";
import { acceptedText } from "../../core/consent/ids";
import { findingSentence, renderBlocker } from "../../core/finding-text";
import { quoteMarkdown } from "../../core/markdown";
import { oneLine } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { renderTemplate } from "../../core/template";
import { isEtcdStep } from "../../etcd/steps";
import { isSettled, type Plan } from "../control-plane-plan";
import { guideStep, isWait, type Step } from "../step";
import { renderDrift } from "./plan-text";
import { renderStep } from "./step-command";

/** The text that the runbook shows instead of commands that contain a secret. */
export const hiddenCommands =
  "# These commands contain secrets, or their checksums. Run quorate runbook --show-secrets to print them.\n";

/** Renders the runbook of one resource's plan. `isHidden` selects the steps whose commands must not be shown. */
export function renderRunbook(name: string, plan: Plan, isHidden: (step: Step) => boolean): string {
  return renderTemplate("control-plane/runbook.md", {
    name: prose(name),
    isSettled: isSettled(plan),
    drifts: plan.drifts.map((drift) => prose(renderDrift(drift))),
    blockers: plan.blockers.map(blockerItem),
    accepted: (plan.accepted ?? []).map((risk) => prose(acceptedText(risk))),
    problems: plan.problems.map((problem) => prose(problem.cause)),
    notes: plan.notes.map((note) => prose(findingSentence(note))),
    etcdLogin: etcdLoginCommands(plan),
    hasChain: plan.steps.some(isEtcdStep),
    steps: plan.steps.map((step, index) => {
      const { title, expected, verification, stop } = guideStep(step);
      const commands = isHidden(step) ? hiddenCommands : renderStep(step);
      // For a wait, the reader only repeats the verification command and needs no script.
      const isWaiting = isWait(step);
      return {
        number: index + 1,
        node: prose(step.node),
        title: prose(title),
        reason: prose(step.reason),
        isWaiting,
        commands: fenced(commands),
        expected: prose(expected),
        command: fenced(verification.command),
        shows: prose(verification.shows),
        stop: prose(stop),
      };
    }),
  });
}

/** Renders a blocker as a list item, followed by the snippet to paste, if it has one. */
function blockerItem(blocker: Blocker): string {
  const { snippet } = blocker;
  if (snippet === undefined) return prose(renderBlocker(blocker));
  const line = prose(renderBlocker({ ...blocker, nextStep: snippet.instruction }));
  // Indent every line, or it would fall outside the code block. Markdown also treats a carriage return as a line break.
  const block = fenced(snippet.lines, snippet.language).split(/\r\n?|\n/);
  return [line, "", ...block].join("\n  ").replace(/^ +$/gm, "");
}

// Wraps the text in a code fence without indenting it, because a here-document ends only at the start of a line. The fence is longer
// than any run of backticks in the text, so the text cannot close it.
export function fenced(text: string, language = "sh"): string {
  const rows = [...text.matchAll(/`+/g)].map(([row]) => row.length);
  const fence = "`".repeat(Math.max(3, ...rows.map((length) => length + 1)));
  return `${fence}${language}\n${text.replace(/\n$/, "")}\n${fence}`;
}

/** Escapes text as one line of Markdown, so that names and messages from nodes are not treated as markup. */
export function prose(text: string): string {
  return quoteMarkdown(oneLine(text, "; "));
}

/** Returns the commands that ask for etcd's password. Empty if no step needs one. */
function etcdLoginCommands({ steps }: Plan): string {
  const user = steps.find(isEtcdStep)?.at.client.user;
  if (user === undefined) return "";
  return fenced(
    `QUORATE_ETCD_USER=${quoteWord(user)}\nIFS= read -rs QUORATE_ETCD_PASSWORD && export ETCDCTL_USER="$QUORATE_ETCD_USER:$QUORATE_ETCD_PASSWORD"\n`,
  );
}
