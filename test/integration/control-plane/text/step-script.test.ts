import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderStepScript } from "../../../../src/control-plane/text/step-script";
import { renderManifest } from "../../../../src/nodes/manifest-text";
import type { WriteManifestStep } from "../../../../src/nodes/steps/write-manifest";
import { schedulerStep } from "../../../builders";

const boundary = "0123456789abcdef";
const operator = { user: "al'ice", host: "laptop\n$(id)" };

describe("renderStepScript", () => {
  let root: string;
  let step: WriteManifestStep;
  let script: string;
  // Use a private lock, because other tests use the real one at the same time.
  const env = () => ({ ...process.env, QUORATE_LOCK_FOLDER: join(root, "locks") });
  const lock = () => join(root, "locks", "node.lock");
  const target = () => join(step.manifestDirectory, step.fileName);

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-script-"));
    step = schedulerStep(root);
    mkdirSync(step.manifestDirectory, { recursive: true });
    script = renderStepScript(step, operator, boundary);
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  function run(text: string, shell = "sh") {
    return spawnSync(shell, ["-s"], { input: text, encoding: "utf8", env: env() });
  }

  for (const shell of ["dash", "bash"]) {
    it(`runs the step under ${shell} and ends with its result`, () => {
      const result = run(script, shell);
      expect(result.status, result.stderr).to.equal(0);
      expect(result.stdout).to.match(new RegExp(`^@${boundary} result done 0$`, "m"));
      expect(readFileSync(target(), "utf8")).to.equal(renderManifest(step.manifest));
      expect(readFileSync(lock(), "utf8")).to.equal("");
    });
  }

  it("runs nothing when it is truncated at any position", () => {
    for (let length = 0; length < script.length - 1; length += 37) {
      run(script.slice(0, length));
      expect(readdirSync(step.manifestDirectory), `cut at ${length}`).to.deep.equal([]);
    }
    run(script.replace(/quorate_main\n$/, ""));
    expect(readdirSync(root)).to.deep.equal(["kubernetes"]);
  });

  it("prints the error of a failed step", () => {
    const result = run(renderStepScript({ ...step, owner: "nobody-here:x" }, operator, boundary));
    expect(result.stdout)
      .to.contain("nobody-here")
      .and.to.match(new RegExp(`^@${boundary} result failed [1-9]`, "m"));
  });

  it("is refused with the holder while another step runs", async () => {
    mkdirSync(join(root, "locks"), { mode: 0o700 });
    const holder = spawn("flock", [
      lock(),
      "sh",
      "-c",
      'printf "bob\\ndesk\\n2026-11-21T10:00:00Z\\nx" > "$0"; echo held; cat',
      lock(),
    ]);
    await once(holder.stdout, "data");
    const result = run(script);
    holder.stdin.end();
    await once(holder, "exit");
    expect(result.status).to.equal(75);
    expect(result.stdout).to.contain("bob\ndesk").and.to.contain(`@${boundary} result locked 75`);
    expect(readdirSync(step.manifestDirectory)).to.deep.equal([]);
    expect(run(script).status).to.equal(0);
  });

  it("records the operator and the step in the lock file, one value per line", async () => {
    const fifo = join(root, "fifo");
    spawnSync("mkfifo", [fifo]);
    const child = spawn("sh", ["-s"], { env: env() });
    child.stdin.end(script.replace("# effect: stageManifest", `cat ${fifo}`));
    const held = readFileSync(join(await lockedFile(root)), "utf8").split("\n");
    expect([held[0], held[1], held[3]]).to.deep.equal(["al'ice", "laptop $(id)", "writeManifest kube-scheduler.yaml"]);
    expect(held[2]).to.match(/^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$/);
    writeFileSync(fifo, "");
    await once(child, "exit");
  });

  it("finishes even if its output is closed and the session hangs up", async () => {
    const fifo = join(root, "fifo");
    spawnSync("mkfifo", [fifo]);
    const child = spawn("sh", ["-s"], { env: env() });
    child.stdin.end(script.replace("# effect: installManifest", `echo some output; cat ${fifo}`));
    await lockedFile(root);
    child.stdout.destroy();
    child.stderr.destroy();
    child.kill("SIGHUP");
    child.kill("SIGPIPE");
    writeFileSync(fifo, "");
    await once(child, "exit");
    expect(readFileSync(target(), "utf8")).to.equal(renderManifest(step.manifest));
  });
});

// The lock file is written just before the step starts, so its content shows that the step is running.
async function lockedFile(root: string): Promise<string> {
  const path = join(root, "locks", "node.lock");
  const { setImmediate: turn } = await import("node:timers/promises");
  for (const end = Date.now() + 10_000; Date.now() < end; await turn()) {
    try {
      if (readFileSync(path, "utf8").split("\n").length > 4) return path;
    } catch (error) {
      if ((error as { code?: string }).code !== "ENOENT") throw error;
    }
  }
  throw new Error("the step did not take the lock");
}
