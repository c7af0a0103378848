// Runs a `quorate` command for the demo, and prints the command line and its output.

import { spawn } from "node:child_process";
import { once } from "node:events";
import * as path from "node:path";
import { convergenceError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import type { DemoProject } from "./project";

/** Runs a command in the demo project and returns its output. @throws RecoveryError if it does not exit with `exitCode`. */
export async function runQuorate(project: DemoProject, args: readonly string[], exitCode: number): Promise<string> {
  process.stdout.write(`\n$ quorate ${args.join(" ")}\n`);
  const program = path.join(project.repository, "bin/quorate.js");
  const child = spawn(process.execPath, [program, ...args], {
    cwd: project.folder,
    env: { ...process.env, ...project.environment },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  const show = (text: string) => {
    output += text;
    process.stdout.write(text);
  };
  child.stdout.setEncoding("utf8").on("data", show);
  child.stderr.setEncoding("utf8").on("data", show);
  const [code, signal] = (await once(child, "close")) as [number | null, string | null];
  if (code !== exitCode) {
    throw convergenceError(
      `quorate ${args.map(quoteWord).join(" ")} exited with ${code ?? signal}, expected ${exitCode}`,
      [],
    );
  }
  process.stdout.write("\n");
  return output;
}
