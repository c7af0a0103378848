import { expect } from "chai";
import { isSettled, type Plan } from "../../../src/control-plane/control-plane-plan";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import type { JsonObject } from "../../../src/core/json";
import { etcdCommand } from "../../../src/nodes/etcd/pod";
import type { ManifestFile, NodeObservation } from "../../../src/nodes/observation";
import {
  container,
  controlPlane,
  etcdData,
  etcdPod,
  file,
  nowSeconds,
  observed,
  pod,
  seen,
  service,
  unknown,
  unreachableNode,
} from "../../builders";
import { expectWording } from "../../wording";

const scheduler = pod("kube-scheduler", ["kube-scheduler", "--leader-elect=true"]);
const misspelled = pod("kube-scheduler", ["kube-schedulerrrr", "--leader-elect=true"]);

const kinds = (plan: Plan) => plan.steps.map((step) => `${step.kind} ${step.node}`);
const driftKinds = (plan: Plan) => plan.drifts.map((drift) => drift.kind);
const withFiles = (...files: readonly ManifestFile[]) => ({ manifests: seen([...files]) });

describe("planControlPlane", () => {
  it("plans nothing when every node is in sync", () => {
    const plan = planControlPlane(controlPlane(["cp-0", "cp-1"], [scheduler]), [
      observed("cp-0", [scheduler]),
      observed("cp-1", [scheduler]),
    ]);
    expect(isSettled(plan)).to.equal(true);
    expect(plan.notes).to.deep.equal([]);
  });

  it("suggests an etcd declaration when an undeclared etcd is failing", () => {
    const etcd = etcdPod("--advertise-client-urls=https://10.0.0.1:2379");
    const crashed = container("cp-0", "etcd", { state: "exited", reason: "Error", createdAtSeconds: nowSeconds - 600 });
    const nodes = controlPlane(["cp-0"], [etcd]);
    const sick = observed("cp-0", [etcd], {
      containers: seen({ source: "crictl", skipped: [], containers: [crashed] }),
    });
    const [note] = planControlPlane(nodes, [sick]).notes;
    const [, json = "{}"] = /^run `quorate config set quorate:etcd '(.*)'`$/.exec(note?.nextStep ?? "") ?? [];
    const declared = controlPlaneSchema.parse({ ...nodes, etcd: JSON.parse(json) });
    expect(declared.etcd?.members["cp-0"]).to.include({ name: "cp-0", clientUrl: "https://10.0.0.1:2379" });
    expect(planControlPlane(nodes, [observed("cp-0", [etcd])]).notes).to.deep.equal([]);
  });

  it("names the exact field and plans one write and one wait when a command is misspelled", () => {
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], withFiles(file("kube-scheduler.yaml", misspelled))),
    ]);
    expect(plan.drifts).to.have.length(1);
    expect(plan.drifts[0]).to.deep.include({
      kind: "manifest-differs",
      changes: [{ path: "spec.containers[0].command[0]", observed: "kube-schedulerrrr", desired: "kube-scheduler" }],
    });
    expect(kinds(plan)).to.deep.equal(["writeManifest cp-0", "waitForPod cp-0"]);
  });

  it("shows the container's error with the drift when it is not running", () => {
    const message = 'exec: "kube-schedulerrrr": executable file not found in $PATH: unknown';
    const broken = container("cp-0", "kube-scheduler", { state: "waiting", reason: "CrashLoopBackOff", message });
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], {
        ...withFiles(file("kube-scheduler.yaml", misspelled)),
        containers: seen({ source: "containerd", skipped: [], containers: [broken] }),
      }),
    ]);
    expect(plan.drifts[0]).to.have.property("evidence").that.contains(message).and.contains("CrashLoopBackOff");
  });

  const unreadable: readonly { name: string; files: readonly ManifestFile[]; drift: string }[] = [
    { name: "missing", files: [], drift: "manifest-missing" },
    { name: "empty", files: [file("kube-scheduler.yaml", { kind: "empty" })], drift: "manifest-unreadable" },
    {
      name: "not YAML",
      files: [file("kube-scheduler.yaml", { kind: "not-yaml", reason: "line 3" })],
      drift: "manifest-unreadable",
    },
    {
      name: "not a Pod",
      files: [file("kube-scheduler.yaml", { kind: "not-a-pod", reason: "kind is Service" })],
      drift: "manifest-unreadable",
    },
  ];
  for (const { name, files, drift } of unreadable) {
    it(`writes the manifest when it is ${name}`, () => {
      const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
        observed("cp-0", [scheduler], withFiles(...files)),
      ]);
      expect(driftKinds(plan)).to.deep.equal([drift]);
      expect(kinds(plan)).to.deep.equal(["writeManifest cp-0", "waitForPod cp-0"]);
    });
  }

  it("writes a manifest that the kubelet rejects, and does not restart a kubelet that runs nothing from it", () => {
    const content = { kind: "not-a-pod" as const, reason: "spec.hostNetwork must be true or false", pod: scheduler };
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], {
        ...withFiles(file("kube-scheduler.yaml", content)),
        containers: seen({ source: "containerd", skipped: [], containers: [] }),
      }),
    ]);
    const [drift] = plan.drifts;
    expect(drift)
      .to.include({ kind: "manifest-unreadable" })
      .and.to.have.property("reason")
      .that.contains(content.reason);
    expectWording(drift?.kind === "manifest-unreadable" ? drift.reason : undefined);
    expect(kinds(plan)).to.deep.equal(["writeManifest cp-0", "waitForPod cp-0"]);
  });

  it("keeps etcd's membership flags when it replaces a manifest that the kubelet rejects", () => {
    const flag = "--initial-cluster=cp-0=https://10.0.0.1:2380,cp-1=https://10.0.0.2:2380";
    const content = { kind: "not-a-pod" as const, reason: "the file is not valid UTF-8", pod: etcdPod(flag) };
    const plan = planControlPlane(controlPlane(["cp-0"], [etcdPod()]), [
      observed("cp-0", [etcdPod()], withFiles(file("etcd.yaml", content))),
    ]);
    const [step] = plan.steps;
    expect(step?.kind === "writeManifest" && etcdCommand(step.manifest)).to.include(flag);
  });

  it("restores the manifest's declared owner without rewriting the file", () => {
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], withFiles(file("kube-scheduler.yaml", scheduler, { owner: "nobody:nogroup" }))),
    ]);
    expect(kinds(plan)).to.deep.equal(["setManifestOwner cp-0"]);
  });

  it("keeps the mode of the file that it replaces", () => {
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], withFiles(file("kube-scheduler.yaml", misspelled, { mode: "0640" }))),
    ]);
    expect(plan.steps[0]).to.include({ kind: "writeManifest", mode: "0640", owner: "root:root" });
  });

  const strays: readonly { name: string; stray: ManifestFile; isStray: boolean }[] = [
    {
      name: "archives a .bak file in the manifest directory",
      stray: file("kube-scheduler.yaml.bak", scheduler),
      isStray: true,
    },
    { name: "archives a second file with a declared Pod's name", stray: file("copy.yaml", scheduler), isStray: true },
    {
      name: "archives an editor's backup file that is not a Pod",
      stray: file("kube-scheduler.yaml~", { kind: "not-yaml", reason: "?" }),
      isStray: true,
    },
    {
      name: "leaves an undeclared manifest alone, with a note",
      stray: file("kube-vip.yaml", pod("kube-vip")),
      isStray: false,
    },
  ];
  for (const { name, stray, isStray } of strays) {
    it(name, () => {
      const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
        observed("cp-0", [scheduler], withFiles(file("kube-scheduler.yaml", scheduler), stray)),
      ]);
      expect(kinds(plan)).to.deep.equal(isStray ? ["archiveStrayManifest cp-0"] : []);
      expect(plan.notes.map((note) => note.kind)).to.deep.equal(isStray ? [] : ["manifest-undeclared"]);
      if (!isStray) expectWording(plan.notes[0]?.cause);
    });
  }

  it("reports an undeclared key on disk as drift", () => {
    const spec = { ...(scheduler.spec as JsonObject), hostNetwork: true };
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], withFiles(file("kube-scheduler.yaml", { ...scheduler, spec }))),
    ]);
    expect(plan.drifts[0]).to.deep.include({
      changes: [{ path: "spec.hostNetwork", observed: true, desired: undefined }],
    });
  });

  it("notes an empty directory left by a wrong hostPath with the command that removes it, and plans nothing", () => {
    const residue = seen([{ kind: "empty-directory" as const, path: "/etc/kubernetes/WRONG-PKI-DIRECTORY" }]);
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [observed("cp-0", [scheduler], { residue })]);
    expect(isSettled(plan)).to.equal(true);
    expect(plan.notes).to.have.length(1);
    expect(plan.notes[0]).to.include({ nextStep: "rmdir /etc/kubernetes/WRONG-PKI-DIRECTORY" });
  });

  it("starts the runtime before the kubelet and waits for both", () => {
    const services = seen([
      service("containerd", { state: "stopped" }),
      service("kubelet", { state: "failed", detail: "failed" }),
    ]);
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [observed("cp-0", [scheduler], { services })]);
    const changes = plan.steps.flatMap((step) => ("service" in step ? [`${step.kind} ${step.service}`] : []));
    expect(changes).to.deep.equal([
      "startService containerd",
      "waitForService containerd",
      "startService kubelet",
      "waitForService kubelet",
    ]);
  });

  it("fully repairs the other nodes when one of three is unreachable", () => {
    const broken = withFiles(file("kube-scheduler.yaml", misspelled));
    const plan = planControlPlane(controlPlane(["cp-0", "cp-1", "cp-2"], [scheduler]), [
      observed("cp-0", [scheduler], broken),
      observed("cp-1", [scheduler], broken),
      unreachableNode("cp-2"),
    ]);
    expect(kinds(plan)).to.deep.equal([
      "writeManifest cp-0",
      "waitForPod cp-0",
      "writeManifest cp-1",
      "waitForPod cp-1",
    ]);
    expect(plan.blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([["node-unreachable", "cp-2"]]);
  });

  it("changes no manifest when the directory could not be read, and reports a blocker", () => {
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], { manifests: unknown("deadline of 5 s passed") }),
    ]);
    expect(plan.steps).to.deep.equal([]);
    expect(plan.blockers.map((blocker) => blocker.reason)).to.deep.equal(["observation-unknown"]);
  });

  it("plans no step on a node where another operator's step runs, and names the holder [guard: hold-locked-node]", () => {
    const lock = { holder: "kim", host: "jump-1", since: "2026-11-21T09:00:00Z", step: "writeManifest" };
    const host = seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: nowSeconds, lock });
    const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
      observed("cp-0", [scheduler], { host, ...withFiles(file("kube-scheduler.yaml", misspelled)) }),
    ]);
    expect(plan.steps).to.deep.equal([]);
    expect(plan.blockers[0]).to.include({ reason: "node-locked", where: "cp-0" });
    expect(plan.blockers[0]?.message).to.match(/kim.*jump-1/);
    expectWording(plan.blockers[0]?.message);
  });

  describe("when a pod does not match its manifest", () => {
    const at = (secondsAgo: number) => nowSeconds - secondsAgo;
    const cases: readonly {
      name: string;
      manifestAge: number;
      containerAge?: number;
      state?: "running" | "exited";
      command?: readonly string[];
      kubeletAge: number;
      want: readonly string[];
      problems: number;
    }[] = [
      {
        name: "waits while the kubelet still has time",
        manifestAge: 10,
        containerAge: 500,
        state: "exited",
        kubeletAge: 9000,
        want: ["waitForPod cp-0"],
        problems: 0,
      },
      {
        name: "restarts the kubelet when no new container appeared in time",
        manifestAge: 200,
        containerAge: 500,
        state: "exited",
        kubeletAge: 9000,
        want: ["restartService cp-0", "waitForPod cp-0"],
        problems: 0,
      },
      {
        name: "restarts the kubelet when there is no container at all",
        manifestAge: 200,
        kubeletAge: 9000,
        want: ["restartService cp-0", "waitForPod cp-0"],
        problems: 0,
      },
      {
        name: "restarts the kubelet when the old container still runs the old command",
        manifestAge: 200,
        containerAge: 500,
        state: "running",
        command: ["kube-scheduler", "--old"],
        kubeletAge: 9000,
        want: ["restartService cp-0", "waitForPod cp-0"],
        problems: 0,
      },
      {
        name: "waits again after the kubelet was restarted",
        manifestAge: 200,
        containerAge: 500,
        state: "exited",
        kubeletAge: 20,
        want: ["waitForPod cp-0"],
        problems: 0,
      },
      {
        name: "reports the pod and does not restart the kubelet again when the restart did not help",
        manifestAge: 400,
        containerAge: 500,
        state: "exited",
        kubeletAge: 150,
        want: [],
        problems: 1,
      },
      {
        name: "reports the pod and restarts nothing when its new container crashes",
        manifestAge: 400,
        containerAge: 100,
        state: "exited",
        kubeletAge: 9000,
        want: [],
        problems: 1,
      },
      {
        name: "accepts a container that is older than its manifest but has the same command",
        manifestAge: 200,
        containerAge: 500,
        state: "running",
        command: ["kube-scheduler", "--leader-elect=true"],
        kubeletAge: 9000,
        want: [],
        problems: 0,
      },
    ];
    for (const { name, manifestAge, containerAge, state, command, kubeletAge, want, problems } of cases) {
      it(name, () => {
        const containers =
          containerAge === undefined
            ? []
            : [
                container("cp-0", "kube-scheduler", {
                  state: state ?? "running",
                  createdAtSeconds: at(containerAge),
                  startedAtSeconds: at(containerAge),
                  ...(command === undefined ? {} : { command: [...command] }),
                }),
              ];
        const plan = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
          observed("cp-0", [scheduler], {
            ...withFiles(file("kube-scheduler.yaml", scheduler, { modifiedAtSeconds: at(manifestAge) })),
            containers: seen({ source: "containerd", skipped: [], containers }),
            services: seen([service("containerd"), service("kubelet", { startedAtSeconds: at(kubeletAge) })]),
          }),
        ]);
        expect(kinds(plan)).to.deep.equal(want);
        expect(plan.problems).to.have.length(problems);
      });
    }
  });

  describe("the pause rule", () => {
    const etcd = etcdPod();
    const stopped = { services: seen([service("containerd"), service("kubelet", { state: "stopped" })]) };
    const plan = (fields: Partial<NodeObservation>) =>
      planControlPlane(controlPlane(["cp-0"], [etcd, scheduler]), [
        observed("cp-0", [etcd, scheduler], fields as never),
      ]);

    it("allows the kubelet to start when etcd's data is present", () => {
      expect(kinds(plan({ ...stopped, etcdData: etcdData("present") } as never))).to.include("startService cp-0");
    });

    for (const state of ["empty", "missing", "unknown"] as const) {
      it(`refuses to start the kubelet when the etcd data directory is ${state}, and repairs the other manifests`, () => {
        const result = plan({
          ...stopped,
          etcdData: etcdData(state),
          ...withFiles(file("etcd.yaml", etcd), file("kube-scheduler.yaml", misspelled)),
        } as never);
        expect(result.steps.filter((step) => step.kind === "startService")).to.deep.equal([]);
        expect(result.blockers.map((blocker) => blocker.reason)).to.deep.equal([
          state === "unknown" ? "etcd-data-unknown" : "etcd-data-empty",
        ]);
        expect(kinds(result)).to.include("writeManifest cp-0");
      });
    }

    it("refuses to start the kubelet when the probe did not check the data directory", () => {
      const result = plan({ ...stopped, etcdData: undefined } as never);
      expect(result.steps).to.deep.equal([]);
      expect(result.blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-data-unknown"]);
    });

    it("refuses to write a missing etcd manifest over an empty data directory although the kubelet runs", () => {
      const result = plan({
        etcdData: etcdData("empty"),
        ...withFiles(file("kube-scheduler.yaml", scheduler)),
      } as never);
      expect(result.steps.filter((step) => step.kind === "writeManifest")).to.deep.equal([]);
      expect(result.blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-data-empty"]);
    });

    it("refuses to change an etcd manifest over an empty data directory although the kubelet runs", () => {
      const changed = etcdPod("--snapshot-count=1");
      const result = plan({
        etcdData: etcdData("empty"),
        ...withFiles(file("etcd.yaml", changed), file("kube-scheduler.yaml", scheduler)),
      } as never);
      expect(result.steps).to.deep.equal([]);
      expect(result.blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-data-empty"]);
    });

    for (const state of ["empty", "unknown"] as const) {
      it(`refuses to start the runtime under a running kubelet when the etcd data directory is ${state}`, () => {
        const services = seen([service("containerd", { state: "stopped" }), service("kubelet")]);
        const result = plan({ services, etcdData: etcdData(state) } as never);
        expect(result.steps.filter((step) => step.kind === "startService")).to.deep.equal([]);
        expect(result.blockers).to.have.length(1);
      });
    }

    it("refuses to start the kubelet when neither the manifests nor the data could be observed", () => {
      const services = seen([service("containerd"), service("kubelet", { state: "stopped" })]);
      const result = planControlPlane(controlPlane(["cp-0"], [scheduler]), [
        observed("cp-0", [scheduler], { services, manifests: unknown("deadline"), etcdData: unknown("deadline") }),
      ]);
      expect(result.steps).to.deep.equal([]);
      expect(result.blockers.map((blocker) => blocker.reason)).to.include("etcd-data-unknown");
    });

    it("refuses to start the etcd unit when its data could not be observed", () => {
      const declared = controlPlaneSchema.parse({
        nodes: { "cp-0": { access: { kind: "ssh", host: "a" }, services: { etcd: {} } } },
      });
      const result = planControlPlane(declared, [
        observed("cp-0", [], {
          services: seen([service("etcd", { state: "stopped" })]),
          etcdData: unknown("deadline"),
        }),
      ]);
      expect(result.steps).to.deep.equal([]);
      expect(result.blockers.map((blocker) => blocker.reason)).to.deep.equal(["etcd-data-unknown"]);
    });

    it("writes an etcd manifest with the membership flags that are on the node", () => {
      const flags = [
        "--initial-cluster=cp-0=https://10.0.0.1:2380,cp-1=https://10.0.0.2:2380",
        "--initial-cluster-state=existing",
      ];
      const changed = etcdPod("--snapshot-count=1", ...flags);
      const result = plan(withFiles(file("etcd.yaml", changed), file("kube-scheduler.yaml", scheduler)) as never);
      const write = result.steps.find((step) => step.kind === "writeManifest");
      const command = JSON.stringify(write?.kind === "writeManifest" ? write.manifest : {});
      for (const flag of flags) expect(command).to.contain(flag);
      expect(command).not.to.contain("snapshot-count");
    });

    it("does not compare the membership flags", () => {
      expect(
        isSettled(
          plan(
            withFiles(
              file("etcd.yaml", etcdPod("--initial-cluster-state=existing")),
              file("kube-scheduler.yaml", scheduler),
            ) as never,
          ),
        ),
      ).to.equal(true);
    });

    it("writes a lost etcd manifest so that it can never start a new cluster", () => {
      const result = plan(withFiles(file("kube-scheduler.yaml", scheduler)) as never);
      const write = result.steps.find((step) => step.kind === "writeManifest");
      expect(JSON.stringify(write?.kind === "writeManifest" ? write.manifest : {})).to.contain(
        "--initial-cluster-state=existing",
      );
    });
  });
});
