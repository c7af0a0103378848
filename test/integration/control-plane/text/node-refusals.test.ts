// The refusals of the node lock, the session, the manifest probe, and the steps for manifests, pods and services.

import { expect } from "chai";
import { renderSessionStart } from "../../../../src/control-plane/probe/session-script";
import { renderStep } from "../../../../src/control-plane/text/step-command";
import { renderCollectScript, renderStepScript } from "../../../../src/control-plane/text/step-script";
import { renderTemplate } from "../../../../src/core/template";
import { schedulerStep } from "../../../builders";
import { expectRefusal, failingTest, useScratchNode } from "../../../control-plane/text/scratch-node";

const base = { node: "cp-0", reason: "test" };
const manifest = "kubernetes/manifests/kube-scheduler.yaml";

describe("the node lock", () => {
  const node = useScratchNode();
  // The holder lets go in the end, so that a step that never gives up fails the test instead of hanging.
  const hold = (file: string) => `exec 5>${file}; flock 5; echo bob >&5; sleep() { [ "$n" -lt 20 ] || flock -u 5; }`;

  for (const [when, setup, code, reason, guard] of [
    ["flock is missing", "command() { return 1; }", 69, "not installed", "step-without-flock"],
    ["its directory is not private", "chmod 777 locks", 73, "mode 0700", "node-lock-directory-not-private"],
    ["it is a symbolic link", "ln -s other locks/node.lock", 73, "is a symbolic link", "node-lock-is-link"],
    ["it cannot be written", "mkdir locks/node.lock", 73, "is not writable", "node-lock-not-writable"],
    ["another step holds it", hold("locks/node.lock"), 75, "bob", "node-locked-by-another-step"],
    ["an older release holds its own", hold("older.lock"), 75, "bob", "node-locked-by-older-release"],
  ] as const) {
    it(`refuses a step if ${when} [guard: ${guard}]`, () => {
      node.write("locks/other", "other");
      const script = renderStepScript(schedulerStep(node.path(".")), { user: "alice", host: "laptop" }, "b");
      const result = node.run(script.replace("older=;", "older=older.lock;"), { setup });
      expectRefusal(result, code, reason);
      expect(result.stdout).to.contain(`@b result ${code === 75 ? "locked" : "failed"} ${code}`);
      expect([node.has(manifest), node.read("locks/other")]).to.deep.equal([false, "other"]);
    });
  }
});

describe("a session", () => {
  const node = useScratchNode();
  const run = (request: string, setup = 'mktemp() { mkdir work; echo "$HOME/work"; }') =>
    node.run(`${renderSessionStart()}\n${request}`, { setup });

  it("runs no request without a temporary directory [guard: session-without-directory]", () => {
    expectRefusal(run("touch ran", "mktemp() { return 1; }"), 73, "could not create a temporary directory");
    expect(node.list(".")).to.deep.equal([]);
  });

  it("does not remove what has taken the place of its directory [guard: clean-replaced-session-directory]", () => {
    node.write("other/file", "");
    expect(run("rm -r work; ln -s other work").status).to.equal(0);
    expect(node.has("work/file")).to.equal(true);
  });

  it("runs no program from a relative directory in PATH [guard: relative-directory-in-path]", () => {
    node.write("bin/planted", "#!/bin/sh\ntouch ran\n");
    const setup = "chmod +x bin/planted; PATH=bin:$PATH";
    expectRefusal(node.run(`${renderTemplate("core/parts/path", {})}planted`, { setup }), 127, "not found");
    expect(node.has("ran")).to.equal(false);
  });
});

describe("the manifest probe", () => {
  const node = useScratchNode();

  for (const [when, options, code, reason, guard] of [
    ["is a file", { setup: "rm -r pods; touch pods" }, 66, "not a directory", "manifest-directory-is-file"],
    ["is unreadable", failingTest("-r"), 77, "not readable", "manifest-directory-unreadable"],
    ["is on a failing disk", { setup: "ls() { echo EIO >&2; false; }" }, 74, "EIO", "manifest-directory-not-listed"],
    ["has 201 files", { setup: "(cd pods; touch $(seq 200))" }, 78, "more than 200", "too-many-manifests"],
  ] as const) {
    it(`fails and lists nothing if the directory ${when} [guard: ${guard}]`, () => {
      node.write("pods/etcd.yaml", "");
      const probe = renderTemplate("nodes/probe/manifests", {
        manifestDirectory: "pods",
        pausedDirectory: "paused",
        manifestBytesMax: 100,
      });
      // The probe reads the kubelet's journal through `timeout`.
      const result = node.run(`timeout() { :; }\n${probe}`, options);
      expectRefusal(result, code, reason);
      expect(result.stdout).to.equal("");
    });
  }
});

describe("a manifest step", () => {
  const node = useScratchNode();
  const step = () => schedulerStep(node.path("."));

  it("keeps the old manifest after a short write [guard: install-partial-manifest]", () => {
    node.write(manifest, "old");
    expectRefusal(node.run(renderStep(step()), { setup: "cat() { head -c 20; }" }), 1, "incomplete");
    expect([node.read(manifest), node.list("kubernetes")]).to.deep.equal(["old", ["manifests"]]);
  });

  for (const kind of ["writeManifest", "archiveStrayManifest"] as const) {
    it(`stops ${kind} as soon as the copy to the archive fails [guard: lose-unarchived-manifest]`, () => {
      node.write(manifest, "old");
      const setup = 'cp() { command cp "$@"; [ "$1" != -pP ] || { echo "No space left" >&2; return 1; }; }';
      expect(node.run(renderStep({ ...step(), kind }), { setup })).to.include({ status: 1, stderr: "No space left\n" });
      expect([node.read(manifest), node.list("archive")]).to.deep.equal(["old", []]);
    });
  }

  it("refuses to archive a directory [guard: archive-special-stray-file]", () => {
    node.write(`${manifest}/file`, "kept");
    expectRefusal(node.run(renderStep({ ...step(), kind: "archiveStrayManifest" })), 65, "is not a regular file");
    expect([node.read(`${manifest}/file`), node.has("archive")]).to.deep.equal(["kept", false]);
  });

  it("does not print the target of a link in the archive [guard: collect-linked-manifest]", () => {
    node.write("key", "secret");
    node.link("archived", "key");
    const archived = node.path("archived");
    const result = node.run(renderCollectScript({ kind: "collectArchivedManifest", ...base, archived }, "b"));
    expect(result).to.include({ status: 66, stdout: "" });
  });
});

describe("restartPod", () => {
  const node = useScratchNode();
  const obeysSignals = 'kill() { rm -r "proc/$3"; }';
  const restart = (setup = obeysSignals, more = {}) => {
    const script = renderStep({ kind: "restartPod", ...base, pod: "lb", ...more });
    return node.run(script.replaceAll("/var/log/pods", node.path("logs")), { setup });
  };

  /** Without a container's name, the process is a sandbox. The cgroup's path is as the systemd driver makes it. */
  function addProcess(
    id: number,
    pod: string,
    container?: string,
    uid = Buffer.from(pod.padEnd(16)).toString("hex"),
  ): void {
    const scope = `cri-containerd-${String(Math.floor(id / 10)).padEnd(64, "c")}.scope`;
    node.write(`proc/${id}/comm`, container === undefined ? "pause\n" : "program\n");
    node.write(
      `proc/${id}/cgroup`,
      `0::/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod${uid}.slice/${scope}\n`,
    );
    const log = `9 8 8:1 /var/lib/kubelet/pods/${uid}/containers/${container}/3a1a0ec5 /dev/termination-log rw - ext4 /dev/sda1 rw\n`;
    node.write(`proc/${id}/mountinfo`, container === undefined ? "" : log);
    node.write(`logs/kube-system_${pod}-cp-0_${uid}/0.log`, "");
  }
  beforeEach(() => {
    addProcess(100, "lb", "lb");
    addProcess(900, "etcd", "etcd");
  });

  it("stops nothing while the kubelet is down [guard: restart-pod-without-kubelet]", () => {
    expectRefusal(restart(`${obeysSignals}; systemctl() { return 3; }`), 65, "the kubelet is not running");
    expect(node.list("proc")).to.deep.equal(["100", "900"]);
  });

  it("stops every container of the pod, whatever its processes are called, and no pod with a longer name", () => {
    addProcess(101, "lb", "lb");
    addProcess(110, "lb", "sidecar");
    addProcess(120, "lb");
    addProcess(200, "lb-2", "lb");
    expect(restart()).to.include({ status: 0, stderr: "" });
    expect(node.list("proc")).to.deep.equal(["120", "200", "900"]);
  });

  it("spares the same program on the host and in other pods", () => {
    addProcess(200, "lb", "lb");
    node.write("proc/200/cgroup", "0::/system.slice/other.service\n");
    addProcess(300, "lb", "lb", "01234567_89ab_cdef_0123_456789abcdef");
    expect(restart()).to.include({ status: 0, stderr: "" });
    expect(node.list("proc")).to.deep.equal(["200", "300", "900"]);
  });

  it("finds the pod by its container's name if its logs were deleted", () => {
    expect(restart(`${obeysSignals}; rm -r logs`)).to.include({ status: 0, stderr: "" });
    expect(node.list("proc")).to.deep.equal(["900"]);
  });

  it("is not done if the pod has no running container [guard: restart-pod-without-container]", () => {
    addProcess(200, "lb-2", "lb");
    expectRefusal(restart(`${obeysSignals}; rm -r proc/100`), 97, "found no running container of lb");
    expect(node.list("proc")).to.deep.equal(["200", "900"]);
  });

  it("ends the pod's own sandbox on request, and no other", () => {
    addProcess(200, "lb");
    addProcess(300, "etcd");
    expect(restart(obeysSignals, { recreatesSandbox: true })).to.include({ status: 0, stderr: "" });
    expect(node.list("proc")).to.deep.equal(["300", "900"]);
  });

  it("fails if the process survives both signals [guard: pod-process-runs-after-stop]", () => {
    expectRefusal(restart(""), 1, "did not exit: 100");
    expect(node.read("calls").match(/^kill .*/gm)).to.deep.equal(["kill -s TERM 100", "kill -s KILL 100"]);
  });
});

describe("enableService", () => {
  const node = useScratchNode();

  it("fails if the unit would still not start at boot [guard: service-still-not-enabled]", () => {
    const script = renderStep({ kind: "enableService", ...base, service: "kubelet", manager: "systemd" });
    expectRefusal(node.run(script, { setup: "systemctl() { echo static; }" }), 1, "is still static");
    expect(node.run(script, { setup: "systemctl() { echo enabled; }" }).status).to.equal(0);
  });
});
