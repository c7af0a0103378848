// The planner and the repair loop use the causes that doctor knows.

import { expect } from "chai";
import { findRunHold } from "../../../src/control-plane/converge/run-holds";
import { withEachWaitOnce } from "../../../src/control-plane/converge/wait-events";
import { causesOutsidePlan } from "../../../src/control-plane/doctor/diagnose";
import { withRepairAdvice } from "../../../src/control-plane/doctor/repaired-causes";
import { holdDefeated } from "../../../src/control-plane/plan/causes/defeated";
import { planKubeletReset } from "../../../src/control-plane/plan/causes/kubelet-repairs";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { renderStep } from "../../../src/control-plane/text/step-command";
import { parseUnit } from "../../../src/nodes/managers/systemd";
import { runResult } from "../../../src/reports/run-result";
import { renderAnswer } from "../../../src/reports/text/result-text";
import { loadBalancersOf } from "../../../stacks/files";
import { controlPlane, file, nowSeconds, observed, pod, seen, service } from "../../builders";
import { exitedContainer, servers, withContainers, withDiagnostics } from "../../causes/builders";
import { watchNodes } from "../converge/watched-nodes";

const declared = controlPlane(["cp-0"], servers);
const kindsOf = (node, declaration = declared) => planControlPlane(declaration, [node]).steps.map(({ kind }) => kind);

/** Returns a node whose kubelet exits with `text` every ten seconds, `seconds` after the run began. */
function failingKubelet(text: string, { seconds = 0, files = [], lineAge = 0, state = "starting" } = {}) {
  const cycles = Math.floor((seconds + 3) / 10);
  const startedAtSeconds = nowSeconds - 3 + cycles * 10;
  const restarts = 5 + cycles;
  const lines = [{ atSeconds: startedAtSeconds - lineAge, text }];
  const unit = {
    name: "kubelet",
    state: "activating (auto-restart)",
    restarts,
    isMasked: false,
    startedAtSeconds,
    lines,
  };
  return observed("cp-0", servers, {
    host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: nowSeconds + seconds }),
    services: seen([service("containerd"), service("kubelet", { state, restarts, startedAtSeconds: undefined })]),
    clues: withDiagnostics({ units: [unit], files }),
  });
}

describe("a kubelet that fails for a known cause", () => {
  const swap = '"command failed" err="failed to run Kubelet: running with swap on is not supported"';

  it("is not awaited in the plan [guard: hold-defeated]", () => {
    expect(kindsOf({ ...failingKubelet(swap), clues: undefined })).to.deep.equal(["waitForService"]);
    expect(kindsOf(failingKubelet(swap))).to.deep.equal([]);
  });

  it("holds the start of its etcd member, but does not hide a restore from the preview", () => {
    const plan = planControlPlane(declared, [failingKubelet(swap)]);
    const held = (...kinds) => {
      const chain = kinds.map((kind) => ({ kind, node: "cp-0", at: {} }));
      const etcd = { chain, boot: { runner: { kind: "static-pod", pod: "etcd" } } };
      return holdDefeated({ ...plan, steps: chain, etcd }).steps.map(({ kind }) => kind);
    };
    expect(held("etcdStartMember")).to.deep.equal(["etcdStartMember"]);
    expect(held("etcdRestoreSnapshot", "etcdStartMember")).to.deep.equal([]);
  });

  it("is awaited if the line is from an earlier start, and started if systemd has given up", () => {
    expect(kindsOf(failingKubelet(swap, { lineAge: 10 }))).to.deep.equal(["waitForService"]);
    expect(kindsOf(failingKubelet(swap, { state: "failed" }))).to.deep.equal(["startService", "waitForService"]);
  });

  it("ends the run with the fix once its next start has failed too", async () => {
    const { failures, seconds } = await watchNodes(declared, (_, ms) => failingKubelet(swap, { seconds: ms / 1000 }));
    expect(failures.join()).to.match(/swap is enabled; stopped waiting for kubelet.*swapoff -a/);
    expect(seconds).to.equal(8);
  });

  it("does not fail a run that began just after the fix", async () => {
    const at = (_, ms) => (ms < 7000 ? failingKubelet(swap, { seconds: ms / 1000 }) : observed("cp-0", servers));
    const { failures, plan } = await watchNodes(declared, at);
    expect([...failures, ...plan.drifts]).to.deep.equal([]);
  });
});

describe("a kubelet that fails on its own state", () => {
  const checkpoint = "/var/lib/kubelet/cpu_manager_state";
  const corrupt = `"Failed to start ContainerManager" err="start cpu manager error: could not restore state from checkpoint: checkpoint is corrupted, please drain this node and delete the CPU manager checkpoint file \\"${checkpoint}\\" before restarting Kubelet"`;
  const mkdir = (path) => `"command failed" err="failed to run Kubelet: mkdir ${path}: not a directory"`;
  const withFile = (text, path, age = 100) =>
    failingKubelet(text, { files: [{ path, kind: "file", bytes: 1, changedAtSeconds: nowSeconds - age }] });

  it("is restarted after the file is archived", () => {
    const directory = "/var/lib/kubelet/device-plugins";
    for (const node of [withFile(corrupt, checkpoint), withFile(mkdir(`${directory}/`), directory)]) {
      expect(kindsOf(node)).to.deep.equal(["archiveFile", "restartService", "waitForService"]);
      expect(causesOutsidePlan(declared, [node], planControlPlane(declared, [node]))).to.deep.equal([]);
    }
  });

  it("keeps a file that it would not create again, and one that the error is not about", () => {
    for (const node of [withFile(mkdir("/etc/site"), "/etc/site"), withFile(mkdir("/etc/site"), checkpoint)])
      expect(kindsOf(node)).to.deep.equal([]);
  });

  it("keeps a checkpoint that is newer than the error [guard: checkpoint-newer-than-error]", () => {
    expect(kindsOf(withFile(corrupt, checkpoint, 0))).to.deep.equal([]);
  });

  it("keeps the checkpoint of another policy if no files are declared", () => {
    const error = corrupt.replace(
      "checkpoint is corrupted",
      'configured policy \\"static\\" differs from state checkpoint policy \\"none\\"',
    );
    expect(kindsOf(withFile(error, checkpoint))).to.deep.equal([]);
  });

  it("keeps a checkpoint while its settings have drifted [guard: checkpoint-of-declared-settings]", () => {
    const cause = { code: "cpu-manager-state", about: "kubelet", path: checkpoint };
    const facts = {
      controlPlane: declared,
      declared: { ...declared.nodes["cp-0"], files: {} },
      node: withFile(corrupt, checkpoint),
    };
    const plan = (drifts) =>
      planKubeletReset({ ...facts, plan: { drifts, steps: [] }, obstacles: [{ cause, startedAtSeconds: nowSeconds }] });
    expect(plan([])).to.have.length(2);
    expect(plan([{ kind: "file-differs", node: "cp-0", readers: ["kubelet"] }])).to.deep.equal([]);
  });
});

describe("a pod that has crashed on an invalid file", () => {
  const path = "/etc/kubernetes/policy.yaml";
  const server = pod("kube-apiserver", ["kube-apiserver", `--audit-policy-file=${path}`]);
  const declaration = controlPlane(["cp-0"], [server]);
  const crashed = (fileAge: number, manifestAge = 3000) => {
    const clues = withDiagnostics({
      files: [{ path, kind: "file", bytes: 9, changedAtSeconds: nowSeconds - fileAge }],
    });
    const manifests = seen([file("kube-apiserver.yaml", server, { modifiedAtSeconds: nowSeconds - manifestAge })]);
    const error = `loading audit policy file: failed decoding: yaml: line 5: did not find expected key: from file ${path}`;
    const times = { createdAtSeconds: nowSeconds - 21, finishedAtSeconds: nowSeconds - 20, restartCount: 8 };
    return withContainers(observed("cp-0", [server], { clues, manifests }), [
      exitedContainer("kube-apiserver", error, times),
    ]);
  };

  it("is neither awaited nor retried while the file is unchanged, and counts as failing", async () => {
    const { plan, failures, seconds } = await watchNodes(declaration, () => crashed(500, 30));
    expect([plan.steps, seconds, plan.problems[0]?.about]).to.deep.equal([[], 0, "kube-apiserver"]);
    expect(failures.join()).to.contain(path);
    expect(kindsOf(crashed(500), declaration)).to.deep.equal([]);
  });

  it("is retried at once after the file was edited, and its old error is no cause", () => {
    expect(kindsOf(crashed(2), declaration)).to.deep.equal(["restartService", "waitForPod"]);
    const causes = causesOutsidePlan(declaration, [crashed(2)], planControlPlane(declaration, [crashed(2)]));
    expect(causes.map(({ code }) => code)).not.to.include("configuration-file-invalid");
  });

  it("is awaited if the plan rewrites its manifest", () => {
    const repaired = controlPlane(["cp-0"], [pod("kube-apiserver")]);
    expect(kindsOf(crashed(500), repaired)).to.deep.equal(["writeManifest", "waitForPod"]);
  });

  it("is retried once in a run [guard: hold-needless-retry]", () => {
    const plan = planControlPlane(declaration, [crashed(2)]);
    const [step] = plan.steps;
    const facts = { plan, turns: { hold: () => undefined }, givenUp: new Set(), skipped: new Set() };
    expect(findRunHold(step, { ...facts, applied: [] })).to.equal(undefined);
    expect(findRunHold(step, { ...facts, applied: [step] })).to.deep.equal({ kind: "skipped" });
  });
});

describe("a masked unit", () => {
  for (const state of ["inactive", "active"])
    it(`is unmasked and started if it is ${state}`, () => {
      const report = parseUnit(0, `LoadState=masked\nActiveState=${state}\nUnitFileState=masked`);
      const node = observed("cp-0", servers, { services: seen([service("kubelet", report)]) });
      expect(renderStep(planControlPlane(declared, [node]).steps[0])).to.match(/systemctl unmask -- '?kubelet/);
    });
});

describe("a repeated wait", () => {
  it("is reported once for each node until the next step", () => {
    const lines = [];
    const report = withEachWaitOnce(({ message = "step" }) => lines.push(message));
    const wait = (key, restarts) =>
      report({ kind: "waiting-for-node", key, message: `${key}: ${restarts} restarts`, waitedSeconds: 0 });
    wait("cp-0", 9);
    wait("cp-1", 9);
    wait("cp-0", 10);
    report({ kind: "step-started" });
    wait("cp-0", 11);
    expect(lines).to.deep.equal(["cp-0: 9 restarts", "cp-1: 9 restarts", "step", "cp-0: 11 restarts"]);
  });
});

describe("the advice for a cause", () => {
  const cause = (code) => ({
    kind: code,
    code,
    severity: "fault",
    where: "cp-0",
    about: "kubelet",
    cause: "down",
    nextStep: "by hand",
  });
  const place = { node: "cp-0", path: "/var/lib/kubelet/config.yaml" };
  const plan = {
    drifts: [{ ...place, kind: "file-missing", readers: ["kubelet"] }],
    steps: [{ ...place, kind: "writeFile" }],
    blockers: [],
  };
  const advice = (code, more = {}) =>
    withRepairAdvice([cause(code)], { ...plan, ...more }, [observed("cp-0", servers)])[0].nextStep.toString();

  it("is `quorate up` only if the plan repairs it", () => {
    expect(advice("kubelet-configuration-broken")).to.equal("run `quorate up`");
    expect(advice("swap-on")).to.equal("by hand");
    for (const more of [{ steps: [] }, { blockers: [{ where: "cp-0" }] }])
      expect(advice("kubelet-configuration-broken", more)).to.equal("by hand");
  });

  it("is `quorate up` beside a held revert", () => {
    const blockers = [{ where: "cp-0", reason: "revert-needs-consent" }];
    expect(advice("kubelet-configuration-broken", { blockers })).to.equal("run `quorate up`");
  });

  it("ends the output of a failed `up`", () => {
    const messages = [{ severity: "error", resource: "", text: "timed out" }];
    const next = { code: "swap-on", where: "cp-0", nextStep: "by hand" };
    const result = runResult({ command: "up", verdict: "", exitCode: 1, findings: [cause("swap-on")], messages, next });
    expect(renderAnswer(result, { isBrief: true }).at(-1)).to.equal("next: by hand");
  });
});

describe("a load balancer", () => {
  it("is a service of the nodes that declare its files", () => {
    const files = { "/etc/haproxy/haproxy.cfg": { services: ["haproxy"] }, "/etc/etcd.env": { services: ["etcd"] } };
    expect([loadBalancersOf({ files }), loadBalancersOf()]).to.deep.equal([{ haproxy: {} }, {}]);
  });
});
