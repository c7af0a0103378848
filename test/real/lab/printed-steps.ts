// Follows the next steps that a command has printed, word for word.

import { expect } from "chai";
import type { AdoptedCluster } from "./adopted-cluster";
import { runScript } from "./causes/run-script";
import type { LabHost } from "./host";
import { waitUntil } from "./lab";
import { logCommand } from "./project";
import { outputOf } from "./run-process";

const reboot = "reboot the node";
const onceReady = "once the pods are ready";

/**
 * Returns the commands in the next step of the result of `up`: its first refusal's, or else its first fault's. Two instructions in words
 * count too. The alternative that needs consent does not.
 */
export function printedCommands(output: string): readonly string[] {
  const withoutNotes = output.replace(/^\d+ notes?:\n( .*\n)*/gm, "");
  const update = withoutNotes.replace(/^.*\nUpdating \(/s, "");
  // An update that changes nothing does not repeat its preview.
  const result = update.includes("next: ") ? update : withoutNotes;
  const fromRefusals = result.replace(/^.*?\n(?=Refused:\n)/s, "");
  const nextStep = /^\s*next: (.*)$/m.exec(fromRefusals)?.[1] ?? expect.fail(`no next step in:\n${output}`);
  const found = [
    ...nextStep
      .replace(/; (only if|only to|to go ahead anyway).*/, "")
      .matchAll(new RegExp(`\`([^\`]+)\`|${reboot}|${onceReady}`, "g")),
  ];
  expect(found, `no command in: ${nextStep}`).not.to.deep.equal([]);
  return found.map(([words, command = words]) => command);
}

/** Runs a `quorate` command in the project, answering its question with yes. Any other command runs on the host. */
export async function follow(command: string, cluster: AdoptedCluster, host: LabHost): Promise<string> {
  logCommand(`following: ${command}\n`);
  if (command === reboot) {
    await host.run("sync");
    await host.powerOff();
    await host.powerOn();
    return runScript(host, "wait_for 60 systemctl is-active containerd");
  }
  if (command === onceReady) {
    const isReady = async () => expect((await cluster.run("preview")).output).not.to.match(/ (degraded|down)\b/);
    await waitUntil("the pods are ready", isReady, { deadlineMs: 120_000, everyMs: 5000 });
    return "";
  }
  if (!command.startsWith("quorate ")) return runScript(host, command);
  const [, ...args] = (await outputOf("xargs", ["printf", "%s\\n"], { input: command })).trim().split("\n");
  const asks = /^quorate (up|restore|capture --update)( |$)/.test(command) && !args.includes("--yes");
  const { exitCode, output } = await cluster.run(...args, ...(asks ? ["--yes"] : []));
  // Exit code 2 only says that the cluster still has a problem.
  expect(exitCode, output).to.be.oneOf([0, 2]);
  return output;
}
