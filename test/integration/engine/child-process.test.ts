import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "chai";
import { startNode, typescriptHook } from "../../../src/engine/child-process";
import { isProcessRunning, until } from "../../engine/fixture/cli-process";
import { DemoProject } from "../../engine/fixture/demo-project";

/** Returns a script that starts a child, prints both pids, and then runs `rest`. */
const parent = (rest: string) => `const { pid } = require("node:child_process").spawn("sleep", ["1000"]);
  console.log(process.pid, pid); ${rest}`;

describe("a process started by the engine", function () {
  this.timeout(60_000);
  let started: readonly number[] = [];
  afterEach(() => {
    for (const pid of started.filter(isProcessRunning)) process.kill(pid, "SIGKILL");
    started = [];
  });

  async function start(rest: string) {
    let resolveLine: (line: string) => void = () => undefined;
    const firstLine = new Promise<string>((resolve) => {
      resolveLine = resolve;
    });
    const onLine = (_: unknown, line: string) => resolveLine(line);
    const child = startNode({ args: ["-e", parent(rest)], cwd: "/", env: process.env, onLine });
    started = (await firstLine).split(" ").map(Number);
    return child;
  }

  it("exits with its children when the engine is killed, even in a busy loop", async () => {
    const module = JSON.stringify(join(__dirname, "../../../src/engine/child-process.ts"));
    const options = `{ args: ["-e", ${JSON.stringify(parent("while (true);"))}], cwd: "/", env: process.env, onLine: (_, line) => console.log(line) }`;
    const script = `require(${module}).startNode(${options})`;
    const engine = spawn(process.execPath, ["--require", typescriptHook, "-e", script]);
    const [line] = await new Promise<string[]>((resolve) => {
      createInterface({ input: engine.stdout }).once("line", (text) => resolve([text]));
    });
    started = (line ?? "").split(" ").map(Number);
    expect(started.filter(isProcessRunning)).to.have.length(2);
    engine.kill("SIGKILL");
    await until(() => !started.some(isProcessRunning));
  });

  it("takes its children down when it is killed", async () => {
    const child = await start("setInterval(() => undefined, 1000)");
    process.kill(child.pid ?? 0, "SIGKILL");
    expect(await child.ended).to.equal("SIGKILL");
    await until(() => !started.some(isProcessRunning));
  });

  it("may leave a child running when it exits successfully", async () => {
    const child = await start("process.exit()");
    expect(await child.ended).to.equal(0);
    expect(started.map(isProcessRunning)).to.deep.equal([false, true]);
  });

  it("may fork, fork as a cluster and start Workers when it is a program", async () => {
    const demo = new DemoProject(`import * as cluster from "node:cluster";
      import { fork } from "node:child_process";
      import { Worker } from "node:worker_threads";
      const messageFrom = (from: any) => new Promise((resolve, reject) =>
        from.once("message", resolve).once("exit", (code: unknown) => reject(new Error(\`exited with \${code}\`))));
      const child: string = require.resolve("./child");
      (cluster as any).default.setupPrimary({ exec: child });
      export = async () => {
        const messages = [await messageFrom(fork(child)), await messageFrom((cluster as any).default.fork()), await messageFrom(new Worker(child))];
        await new Promise((done) => (cluster as any).default.disconnect(done));
        if (messages.join() !== "forked,forked,threaded") throw new Error(messages.join());
      };`);
    try {
      writeFileSync(
        join(demo.root, "stacks/child.ts"),
        `import { parentPort } from "node:worker_threads";
        const word: string = parentPort === null ? "forked" : "threaded";
        if (parentPort === null) process.send?.(word); else parentPort.postMessage(word);`,
      );
      const { result, problems } = await demo.run("preview");
      expect(problems).to.deep.equal([]);
      expect(result.succeeded).to.equal(true);
    } finally {
      demo.remove();
    }
  });
});
