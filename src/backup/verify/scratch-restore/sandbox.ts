// Runs programs in network and PID namespaces of their own. They have only a loopback interface, so they cannot reach the cluster, and
// other users of this machine cannot reach them. This process connects to them through Unix sockets in a private directory.

import { spawn } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import { unsupportedError } from "../../../core/errors";
import { nodeLibraries } from "../../../core/node-libraries";
import { oneLine } from "../../../core/printable";
import type { ScratchPrograms } from "./programs";

export interface SandboxProcess {
  /** Resolves with the exit code or signal, such as "0" or "SIGKILL". */
  readonly exited: Promise<string>;
  isRunning(): boolean;
  /** Returns the last lines that the program printed. */
  logLines(): readonly string[];
}

export interface Sandbox {
  /** `name` is unique, and names the log file. */
  start(name: string, file: string, args: readonly string[]): SandboxProcess;
  /** Connects to one of the forwarded loopback ports. */
  connect(port: number): Duplex;
  /** Kills every program in the sandbox. */
  close(): Promise<void>;
}

// The first process of the namespaces. It exits when its input closes, which also happens if quorate is killed. The kernel then kills
// the other processes.
const initScript = `
const { spawn, execFileSync } = require("node:child_process"), fs = require("node:fs"), net = require("node:net");
const [ip, ...ports] = process.argv.slice(1);
execFileSync(ip, ["link", "set", "lo", "up"], { stdio: ["ignore", "ignore", "inherit"] });
const forward = (port) => new Promise((done) => net.createServer((outer) => {
  const inner = net.connect(Number(port), "127.0.0.1");
  for (const [from, to] of [[inner, outer], [outer, inner]]) from.on("error", () => to.destroy()).pipe(to);
}).listen(port + ".sock", done));
Promise.all(ports.map(forward)).then(() => console.log("ready"));
require("node:readline").createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", (line) => {
  const { name, file, args } = JSON.parse(line), log = fs.openSync(name + ".log", "a", 0o600);
  spawn(file, args, { stdio: ["ignore", log, log] })
    .on("error", (error) => console.log(name, error.code))
    .on("exit", (code, signal) => console.log(name, code ?? signal));
});`;

/** `directory` is the programs' working directory. @throws RecoveryError "unsupported" if the namespaces cannot be created. */
export async function openSandbox(
  { unshare, ip }: Pick<ScratchPrograms, "unshare" | "ip">,
  directory: string,
  ports: readonly number[],
): Promise<Sandbox> {
  const asUser = process.getuid?.() === 0 ? [] : ["--user", "--map-root-user"];
  const init = [process.execPath, "-e", initScript, ip, ...ports.map(String)];
  // ETCD_* variables and proxy settings of the operator's shell must not reach the programs.
  const env = { ...nodeLibraries(), HOME: directory, TMPDIR: directory, ETCDCTL_API: "3" };
  const child = spawn(unshare, [...asUser, "--net", "--pid", "--fork", ...init], { cwd: directory, env });
  let errors = "";
  child.stderr.on("data", (chunk) => (errors = `${errors}${chunk}`.slice(0, 500)));
  child.on("error", (error) => (errors = error.message));
  child.stdin.on("error", () => undefined);
  const closed = new Promise<string>((resolve) => child.on("close", () => resolve("SIGKILL")));
  const waiting = new Map<string, (status: string) => void>();
  const report = (name: string) => Promise.race([closed, new Promise<string>((done) => waiting.set(name, done))]);
  createInterface({ input: child.stdout }).on("line", (line) => {
    const [name = "", status = "0"] = line.split(" ");
    waiting.get(name)?.(status);
  });
  if ((await report("ready")) !== "0") {
    throw unsupportedError(`could not create a network namespace for the scratch servers: ${oneLine(errors)}`, {
      hint: "run this command as root, or allow unprivileged user namespaces; a container needs CAP_SYS_ADMIN and CAP_NET_ADMIN",
    });
  }
  // The path of a socket is limited to 108 bytes, and the directory may be longer.
  const descriptor = openSync(directory, "r");
  return {
    start: (name, file, args) => {
      let isRunning = true;
      const exited = report(name).finally(() => (isRunning = false));
      child.stdin.write(`${JSON.stringify({ name, file, args })}\n`);
      return { exited, isRunning: () => isRunning, logLines: () => lastLines(join(directory, `${name}.log`)) };
    },
    connect: (port) => connect(`/proc/self/fd/${descriptor}/${port}.sock`),
    close: async () => {
      child.stdin.end();
      await closed;
      closeSync(descriptor);
    },
  };
}

function lastLines(file: string): readonly string[] {
  const text = existsSync(file) ? readFileSync(file).subarray(-65_536).toString("utf8") : "";
  return text.split("\n").filter((line) => line.trim() !== "");
}
