// Interactive mode of a drill: pauses at each event, so that the user can choose a step or view the plan. Works on a terminal or
// a pipe. At end of input, the rest of the drill runs unattended.

import * as readline from "node:readline";
import type { DrillResult } from "../../reports/drill";
import { describeEvent } from "../../reports/text/drill-text";
import type { DrillChoice, DrillSession } from "../../simulator/drill";
import type { CommandContext, Output } from "../context";

export async function playInteractively(
  session: DrillSession,
  { stdin, stdout }: Pick<CommandContext, "stdin" | "stdout">,
): Promise<DrillResult> {
  const print = (text: string) => void stdout.write(`${text}\n`);
  const lines = readline.createInterface({ input: stdin, terminal: false });
  const answers = lines[Symbol.asyncIterator]();
  const { startsAt } = session.result();
  print("Press Enter to continue, type a step's name to run it, or type plan, status or quit.");
  try {
    for (;;) {
      const events = await session.next();
      if (events.length === 0) return session.result();
      for (const event of events) print(describeEvent(event, startsAt));
      if (events.some(({ kind }) => kind === "end")) continue;
      if ((await ask(session, answers, stdout, print, startsAt)) === "quit") return session.result();
    }
  } finally {
    lines.close();
  }
}

async function ask(
  session: DrillSession,
  answers: AsyncIterator<string>,
  stdout: Output,
  print: (text: string) => void,
  startsAt: string | undefined,
): Promise<"continue" | "quit"> {
  for (const line of session.quorums()) print(`    ${line}`);
  for (;;) {
    const choices = session.choices();
    for (const choice of choices) printChoice(choice, print);
    stdout.write("> ");
    const { value, done } = await answers.next();
    const answer = done === true ? "" : String(value).trim();
    if (answer === "") return "continue";
    if (answer === "quit") return "quit";
    if (answer === "plan") for (const [index, line] of session.plan().entries()) print(`    ${index + 1}. ${line}`);
    else if (answer === "status")
      for (const { name, health, why } of session.status())
        print(`    ${name}: ${health}${why === "" ? "" : `, ${why}`}`);
    else if (choices.some(({ id }) => id === answer)) {
      for (const event of await session.choose(answer)) print(describeEvent(event, startsAt));
      for (const line of session.quorums()) print(`    ${line}`);
    } else
      print(
        `step "${answer}" is not available; choose one of: ${["Enter", ...choices.map(({ id }) => id), "plan", "status", "quit"].join(", ")}`,
      );
  }
}

function printChoice({ id, title, command, quorum }: DrillChoice, print: (text: string) => void): void {
  print(`  ${id}: ${title}`);
  if (command !== undefined) print(`      $ ${command}`);
  print(`      quorum: ${quorum}`);
}
