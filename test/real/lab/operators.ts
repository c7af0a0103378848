// What the tests of two operators share: a client that keeps writing, and a laptop that stops in the middle of a run.

import { spawnSync } from "node:child_process";
import { expect } from "chai";
import { idsIn } from "../../printed-ids";
import type { Newcomer } from "./newcomer";
import { expectExit, type RunningCommand } from "./project";

/** A laptop's sleep also stops the provider and ssh, which are processes of their own. */
export function signalTree(pid: number, signal: NodeJS.Signals): void {
  const children = spawnSync("pgrep", ["-P", String(pid)], { encoding: "utf8" }).stdout.match(/\d+/g) ?? [];
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
  for (const child of children) signalTree(Number(child), signal);
}

/** Sends the signal once the update has printed the step that often. */
export function signalAt(running: RunningCommand, step: RegExp, times: number, signal: NodeJS.Signals) {
  const pattern = new RegExp(`^ +[\\w-]+: ${step.source}`, "gm");
  return new Promise<void>((sent, failed) => {
    running.child.stdout?.on("data", function check() {
      const [, update = ""] = running.output().split(/^Updating/m);
      if ((update.match(pattern) ?? []).length < times) return;
      running.child.stdout?.off("data", check);
      signalTree(running.child.pid, signal);
      sent();
    });
    running.ended.then(({ output }) => failed(new Error(`${step} did not run:\n${output}`)));
  });
}

/** Writes with `put` until the returned function is called, which returns the acknowledged keys. */
export function startWriter(name: string, put: (key: string, count: number) => Promise<unknown>) {
  const written: string[] = [];
  let isOn = true;
  const writing = (async () => {
    for (let count = 0; isOn; count += 1) {
      const key = `w/${name}-${count}`;
      await put(key, count).then(
        () => written.push(key),
        () => undefined,
      );
    }
  })();
  return async () => {
    isOn = false;
    await writing;
    return written;
  };
}

/** Runs doctor, and then its command to finish or to go back. Accepts a risk that this command prints. */
export async function followDoctor(user: Newcomer, doctor: string, way: "finish" | "go-back", prefix = "") {
  const report = await user.expect(2, `${prefix}${doctor}`);
  const [, command] = new RegExp(`\`(quorate restore --${way}[^\`]*)\``).exec(report) ?? expect.fail(report);
  const first = await user.start(`${prefix}${command} --yes`).ended;
  const [id] = idsIn(first.output, "discard-data");
  if (first.exitCode !== 3 || id === undefined) return { report, output: expectExit(first, 0) };
  return { report, output: await user.expect(0, `${prefix}${command} --accept ${id} --yes`) };
}
