// `quorate runbook` on a simulated control plane: the same commands as `up` runs, to be followed by hand.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { createDemoProject } from "../../src/cli/demo/project";
import type { Plan } from "../../src/control-plane/control-plane-plan";
import { guideStep } from "../../src/control-plane/step";
import { renderRunbook } from "../../src/control-plane/text/runbook";
import { renderStep } from "../../src/control-plane/text/step-command";
import { fault } from "../../src/core/finding";
import { resolveMembers } from "../../src/etcd/settings";
import { type EtcdStep, etcdSteps } from "../../src/etcd/steps";
import type { WriteManifestStep } from "../../src/nodes/steps/write-manifest";
import { runbookEntry } from "../../src/runs/record/control-plane";
import { controlPlanePodPath, planSecrets } from "../../src/runs/record/plan-secrets";
import { openRecorder, openRun, runDirectoryVariable } from "../../src/runs/record/recorder";
import { advance, createWorldFile, injectFault } from "../../src/simulator";
import { RunDirectory } from "../../src/stack/run-directory";
import { pod } from "../builders";
import { declare } from "../etcd/plan/builders";
import { kubeadmWorld, misspeltScheduler } from "../simulator/worlds";
import { expectLines } from "./expect-lines";

const repository = path.resolve(__dirname, "../..");
const step: WriteManifestStep = {
  kind: "writeManifest",
  node: "cp-0",
  reason: "its command differs",
  pod: "kube-scheduler",
  fileName: "kube-scheduler.yaml",
  manifestDirectory: "/etc/kubernetes/manifests",
  archiveDirectory: "/var/lib/quorate/archive",
  manifest: pod("kube-scheduler"),
  owner: "root:root",
  mode: "0600",
};
const plan = (change: Partial<Plan> = {}): Plan => ({
  drifts: [],
  steps: [step],
  blockers: [],
  problems: [],
  notes: [],
  ...change,
});

describe("renderRunbook", () => {
  it("prints a step's exact commands, the expected output, how to verify and when to stop", () => {
    const text = renderRunbook("demo", plan(), () => false);
    expect(text).to.contain(`\n\`\`\`sh\n${renderStep(step)}\`\`\`\n`);
    expectLines(text, /^## .*1.*cp-0/, step.reason, /^Expected output: /, /^Verify:/, /^Expected result: /, /^Stop if/);
  });

  it("uses a code fence that no text in a command can close", () => {
    const forged = { ...step, manifest: pod("kube-scheduler", ["echo", "```\n## Step 2", "`````"]) };
    const [, fence = "", block] =
      /\n(`+)sh\n(.*?)\n\1\n/s.exec(renderRunbook("d", plan({ steps: [forged] }), () => false)) ?? [];
    expect(fence.length).to.be.greaterThan(5);
    expect(`${block}\n`).to.equal(renderStep(forged));
  });

  it("lists each refusal with its next step, and says when there is nothing to do", () => {
    const blocker = {
      reason: "node-unreachable",
      where: "cp-1",
      message: "cp-1 is away",
      nextStep: "power it on",
    } as const;
    expect(renderRunbook("demo", plan({ blockers: [blocker] }), () => false)).to.match(
      /cp-1 is away; next: power it on/,
    );
    expectLines(
      renderRunbook("demo", plan({ steps: [] }), () => false),
      "nothing to do",
    );
  });

  it("has guidance for every kind of etcd step", () => {
    const [at] = resolveMembers(declare(1));
    for (const kind of Object.keys(etcdSteps)) {
      const base = { node: "cp-0", subject: "s", reason: "r", at, path: "/s.db", sha256: "0", localFile: "f" };
      const more = { memberId: "a", memberName: "m", toMemberId: "b", peerUrl: "https://x:1", revision: 1 };
      const guidance = guideStep({ kind, ...base, ...more, timeoutSeconds: 5 } as unknown as EtcdStep);
      const { title, expected, verification, stop } = guidance;
      for (const part of [title, expected, verification.command, verification.shows, stop]) {
        expect(part, kind).to.be.a("string").and.not.equal("").and.not.contain("undefined");
      }
    }
  });
});

describe("the runbook of a resource", () => {
  const textOf = (made: Plan, isSecret: (path: string) => boolean, mask = (text: string) => text) => {
    const folder = new RunDirectory();
    const about = { urn: "urn:it", type: "ControlPlane", name: "it", phase: "preview" } as const;
    const record = openRecorder(
      openRun(folder.environment[runDirectoryVariable] ?? ""),
      about,
      { nowMs: () => 0 },
      mask,
    );
    record.add(runbookEntry("ControlPlane", { nodes: {} }, made, planSecrets(controlPlanePodPath, isSecret), []));
    const entry = folder.read()[0]?.at(-1);
    folder.remove();
    return entry?.kind === "runbook" ? entry.text : expect.fail("no runbook was recorded");
  };

  it("omits commands that contain a secret", () => {
    const text = textOf(plan(), () => true);
    expect(text).to.contain("--show-secrets").and.not.contain("kind: Pod");
  });

  it("omits the secrets of an etcd pod, and masks those in a container's last log lines", () => {
    const [at] = resolveMembers(declare(1, "static-pod"));
    if (at === undefined) throw new Error("no member");
    const place = { fileName: "etcd.yaml", manifestDirectory: "/m", pausedDirectory: "/pause" };
    const membership = { initialCluster: [{ name: "m", peerUrl: "https://x:1" }], token: "t" };
    const manifest = pod("etcd", ["etcd", "--auth-token=hunter22"]);
    const base = { node: "cp-0", subject: "cp-0", reason: "it is to join", at, ...membership };
    const start: EtcdStep = { kind: "etcdStartMember", ...base, manifest, place };
    const problem = fault("pod-failing", "cp-0", "kube-vip: unknown flag --key=hunter22", { about: "kube-vip" });
    const text = textOf(
      plan({ steps: [start], problems: [problem] }),
      (path) => path === 'nodes["cp-0"].staticPods.etcd',
      (said) => said.replaceAll("hunter22", "[secret]"),
    );
    expect(text).to.contain("--show-secrets").and.contain("--key=[secret]");
    expectLines(text, /^## Step 1/);
    expect(text).not.to.contain("hunter22").and.not.contain("kind: Pod");
  });
});

describe("quorate runbook", function () {
  this.timeout(240_000);
  let folder: string;
  beforeEach(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-runbook-demo-"));
  });
  afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

  it("is generated from the live nodes, with the commands that up runs, and changes nothing", async () => {
    const project = createDemoProject(folder, repository);
    createWorldFile(project.world, advance(injectFault(kubeadmWorld(), misspeltScheduler("cp-0")), 60));
    const onDisk = fs.readFileSync(project.world, "utf8");
    const quorate = (...words: readonly string[]) =>
      execFileSync(process.execPath, [path.join(repository, "bin/quorate.js"), ...words], {
        cwd: folder,
        env: { ...process.env, ...project.environment },
        encoding: "utf8",
      });
    quorate("stack", "init", "demo");
    const text = quorate("runbook");
    expect(text).to.match(/^# Runbook: ControlPlane \(cp-0, cp-1, cp-2\)$/m);
    expect(text).to.contain('"kube-schedulerrrr" => "kube-scheduler"');
    expectLines(text, /^## .*1.*cp-0.*kube-scheduler/);
    expect(text).to.match(/^# effect: installManifest$/m);
    expect(fs.readFileSync(project.world, "utf8")).to.equal(onDisk);
    expect(fs.readdirSync(os.tmpdir()).filter((name) => /^quorate-runbook-.{6}$/.test(name))).to.deep.equal([]);
  });
});
