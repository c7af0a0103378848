import { expect } from "chai";
import { parseContainers } from "../../../src/nodes/probe/containers";
import { lastLogError, parseJournal } from "../../../src/nodes/probe/containers/last-error";
import { expectWording } from "../../wording";
import { thrownMessage } from "./thrown-message";

const base64 = (text: string) => Buffer.from(text).toString("base64");
const declared = new Map([["kube-scheduler", ["kube-scheduler"]]]);
const startError =
  'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "kube-schedulerrrr": executable file not found in $PATH: unknown';

const labels = {
  "io.kubernetes.pod.name": "kube-scheduler-cp-0",
  "io.kubernetes.pod.namespace": "kube-system",
  "io.kubernetes.pod.uid": "f813",
  "io.kubernetes.container.name": "kube-scheduler",
};

// Output of crictl 1.33, reduced to the fields that are parsed.
const crictlList = {
  containers: [
    {
      id: "b304",
      metadata: { name: "kube-scheduler", attempt: 3 },
      image: { image: "sha256:66f" },
      state: "CONTAINER_EXITED",
      createdAt: "1795255497243385555",
      labels,
    },
  ],
};
const crictlDetail = {
  status: {
    id: "b304",
    state: "CONTAINER_EXITED",
    createdAt: "2026-11-21T10:04:57.243385555Z",
    startedAt: "1970-01-01T00:00:00Z",
    finishedAt: "2026-11-21T10:04:58Z",
    exitCode: 128,
    reason: "StartError",
    message: startError,
    image: { image: "registry.k8s.io/kube-scheduler:v1.33.13" },
    mounts: [
      { containerPath: "/etc/kubernetes/scheduler.conf", hostPath: "/etc/kubernetes/scheduler.conf" },
      { containerPath: "/etc/hosts", hostPath: "/var/lib/kubelet/pods/f813/etc-hosts" },
    ],
  },
  info: { runtimeSpec: { process: { args: ["kube-schedulerrrr", "--leader-elect=true"] } } },
};

const ctrInfo = (spec: object = {}) => ({
  ID: "b304",
  Labels: { ...labels, "io.cri-containerd.kind": "container" },
  Image: "registry.k8s.io/kube-scheduler:v1.33.13",
  CreatedAt: "2026-11-21T10:04:57.2433Z",
  Extensions: {
    "io.cri-containerd.container.metadata": {
      value: base64(JSON.stringify({ Version: "v1", Metadata: { Config: { metadata: { attempt: 3 } } } })),
    },
  },
  Spec: { process: { args: ["kube-scheduler"] }, mounts: [], ...spec },
});

const status = (fields: object) => ({
  Version: "v1",
  Pid: 0,
  StartedAt: 0,
  FinishedAt: 0,
  ExitCode: 0,
  Reason: "",
  Message: "",
  ...fields,
});

function kubeletPods(containerStatus: object): string {
  const pod = {
    metadata: { name: "kube-scheduler-cp-0", namespace: "kube-system", uid: "f813" },
    spec: { containers: [{ name: "kube-scheduler", image: "registry.k8s.io/kube-scheduler:v1.33.13" }] },
    status: { containerStatuses: [{ name: "kube-scheduler", ...containerStatus }] },
  };
  return JSON.stringify({ kind: "PodList", apiVersion: "v1", items: [pod] });
}

const logPath = base64("/var/log/pods/kube-system_kube-scheduler-cp-0_f813/kube-scheduler");
const logLine = (text: string) => base64(`2026-11-21T10:04:56.612685144Z stderr F ${text}\n`);
const lines = (...records: readonly string[]) => `time 1795255500\n${records.join("\n")}\n`;

describe("parseContainers", () => {
  it("adds the crashed instance before a container that the kubelet lists as running", () => {
    const running = { restartCount: 4, containerID: "containerd://c405", state: { running: {} } };
    const ended = status({ StartedAt: 1795255490e9, FinishedAt: 1795255497e9, ExitCode: 1, Reason: "Error" });
    const stdout = lines(
      `kubelet-api ${base64(kubeletPods(running))}`,
      "containerd",
      `container b304 ${base64(JSON.stringify(ctrInfo()))}`,
      `state b304 no ${base64(JSON.stringify(ended))}`,
      `log ${logPath} 4 ${logLine("I1121 Starting")}`,
      `log ${logPath} 3 ${logLine("E1121 it broke")}`,
    );
    const found = parseContainers(stdout, declared).containers.map(({ state, message }) => [state, message]);
    expect(found).to.deep.equal([
      ["running", undefined],
      ["exited", "E1121 it broke"],
    ]);
  });

  it("uses crictl when it responds", () => {
    const stdout = lines(
      `crictl-ps ${base64(`time="2026" level=warning msg="default endpoints"\n${JSON.stringify(crictlList)}`)}`,
      `crictl-inspect ${base64(JSON.stringify(crictlDetail))}`,
    );
    expect(parseContainers(stdout, declared)).to.deep.equal({
      source: "crictl",
      skipped: [],
      containers: [
        {
          pod: "kube-scheduler-cp-0",
          namespace: "kube-system",
          name: "kube-scheduler",
          state: "exited",
          reason: "StartError",
          message: startError,
          exitCode: 128,
          restartCount: 3,
          createdAtSeconds: 1795255497.243385,
          finishedAtSeconds: 1795255498,
          command: ["kube-schedulerrrr", "--leader-elect=true"],
          image: "registry.k8s.io/kube-scheduler:v1.33.13",
          hostPaths: ["/etc/kubernetes/scheduler.conf"],
        },
      ],
    });
  });

  it("reads crictl inspect output for several containers: a list, or consecutive documents before 1.31", () => {
    const ids = ["b304", "c415"];
    const list = { containers: ids.map((id) => ({ ...crictlList.containers[0], id })) };
    const details = ids.map((id, exitCode) => ({ ...crictlDetail, status: { ...crictlDetail.status, id, exitCode } }));
    const indented = (value: unknown) => JSON.stringify(value, undefined, 2);
    for (const text of [indented(details), details.map(indented).join("\n")]) {
      const stdout = `crictl-ps ${base64(JSON.stringify(list))}\ncrictl-inspect ${base64(text)}\n`;
      expect(parseContainers(stdout, declared).containers.map(({ exitCode }) => exitCode)).to.deep.equal([0, 1]);
    }
  });

  it("falls back to the kubelet API, and takes the running command from containerd", () => {
    const running = {
      containerID: "containerd://b304",
      ready: true,
      restartCount: 3,
      state: { running: { startedAt: "2026-11-21T10:04:58Z" } },
    };
    const stdout = lines(
      `skip crictl ${base64("crictl is not installed")}`,
      `kubelet-api ${base64(kubeletPods(running))}`,
      "containerd",
      `container b304 ${base64(JSON.stringify(ctrInfo()))}`,
      `state b304 yes ${base64(JSON.stringify(status({ Pid: 7, StartedAt: 1 })))}`,
    );
    const seen = parseContainers(stdout, declared);
    expect([seen.source, seen.skipped]).to.deep.equal(["kubelet-api", ["crictl: crictl is not installed"]]);
    expect(seen.containers[0]).to.deep.include({
      state: "running",
      ready: true,
      restartCount: 3,
      command: ["kube-scheduler"],
    });
    expect(seen.containers[0]?.createdAtSeconds).to.be.greaterThan(1795255497);
  });

  it("does not believe the kubelet that a container runs, once containerd shows that its process has ended", () => {
    const running = { containerID: "containerd://b304", ready: true, state: { running: {} } };
    const stateWith = (fields: object) => {
      const stdout = lines(
        `kubelet-api ${base64(kubeletPods(running))}`,
        "containerd",
        `container b304 ${base64(JSON.stringify(ctrInfo()))}`,
        `state b304 no ${base64(JSON.stringify(status(fields)))}`,
      );
      return parseContainers(stdout, declared).containers.map(({ state }) => state);
    };
    expect(stateWith({ StartedAt: 1795255490e9, FinishedAt: 1795255497e9 })).to.deep.equal(["exited"]);
    expect(stateWith({ StartedAt: 1795255490e9, Pid: 7 })).to.deep.equal(["unknown"]);
    expect(stateWith({}), "not started according to containerd").to.deep.equal(["running"]);
  });

  it("reports the last exit of a container in back-off, not the back-off message", () => {
    const waiting = {
      state: { waiting: { reason: "CrashLoopBackOff", message: "back-off 10s restarting failed container" } },
      lastState: {
        terminated: { exitCode: 128, reason: "StartError", message: startError, finishedAt: "2026-11-21T10:04:57Z" },
      },
    };
    const [container] = parseContainers(lines(`kubelet-api ${base64(kubeletPods(waiting))}`), declared).containers;
    expect(container).to.include({ state: "waiting", reason: "CrashLoopBackOff", exitCode: 128, message: startError });
    expect(container?.finishedAtSeconds).to.equal(1795255497);
  });

  it("takes the last error from the container log when the kubelet has no message", () => {
    const error =
      'E1121 10:04:56.612292       1 run.go:72] "command failed" err="stat /etc/kubernetes/x.conf: no such file"';
    const waiting = {
      state: { waiting: { reason: "CrashLoopBackOff", message: "back-off" } },
      lastState: { terminated: { exitCode: 1, reason: "Error" } },
    };
    const stdout = lines(`kubelet-api ${base64(kubeletPods(waiting))}`, `log ${logPath} 2 ${logLine(error)}`);
    expect(parseContainers(stdout, declared).containers[0]?.message).to.equal(error);
  });

  it("falls back to containerd when the kubelet rejects the request, and reports why", () => {
    const stdout = lines(
      `skip crictl ${base64("crictl is not installed")}`,
      `skip kubelet-api ${base64("Authorization error (user=x)\n\n500")}`,
      "containerd",
      `container b304 ${base64(JSON.stringify(ctrInfo()))}`,
      `state b304 no ${base64(
        JSON.stringify(status({ CreatedAt: 1, FinishedAt: 2, ExitCode: 1 }))
          .replace('"CreatedAt":1', '"CreatedAt":1795255497243385555')
          .replace('"FinishedAt":2', '"FinishedAt":1795255497315439492'),
      )}`,
      `log ${logPath} 3 ${logLine("E1121 boom")}`,
    );
    const seen = parseContainers(stdout, declared);
    expect([seen.source, seen.skipped.length]).to.deep.equal(["containerd", 2]);
    expect(seen.skipped[0]).to.equal("crictl: crictl is not installed");
    expect(seen.skipped[1]).to.contain("HTTP 500: Authorization error (user=x)");
    expectWording(seen.skipped);
    expect(seen.containers[0]).to.include({
      state: "exited",
      exitCode: 1,
      reason: "Error",
      message: "E1121 boom",
      createdAtSeconds: 1795255497.243385,
      finishedAtSeconds: 1795255497.315439,
    });
  });

  it("does not show an older attempt's log as the cause", () => {
    const stdout = lines(
      "containerd",
      `container b304 ${base64(JSON.stringify(ctrInfo()))}`,
      `state b304 no ${base64(JSON.stringify(status({ FinishedAt: 5000, ExitCode: 1 })))}`,
      `log ${logPath} 2 ${logLine("E1121 another matter")}`,
    );
    expect(parseContainers(stdout, declared).containers[0]).not.to.have.property("message");
  });

  it("finds running containers by their bundles while containerd is down", () => {
    const bundle = {
      annotations: {
        "io.kubernetes.cri.container-type": "container",
        "io.kubernetes.cri.container-name": "kube-scheduler",
        "io.kubernetes.cri.sandbox-name": "kube-scheduler-cp-0",
        "io.kubernetes.cri.sandbox-namespace": "kube-system",
        "io.kubernetes.cri.image-name": "registry.k8s.io/kube-scheduler:v1.33.13",
      },
      process: { args: ["kube-scheduler"] },
    };
    const sandbox = { annotations: { "io.kubernetes.cri.container-type": "sandbox" } };
    const stdout = lines(
      `skip containerd ${base64("there is no socket")}`,
      `bundle b304 ${base64(JSON.stringify(bundle))}`,
      `state b304 yes ${base64(JSON.stringify(status({ Pid: 7, StartedAt: 5000 })))}`,
      `bundle aaaa ${base64(JSON.stringify(sandbox))}`,
    );
    const seen = parseContainers(stdout, declared);
    expect(seen.containers).to.have.length(1);
    expect(seen.containers[0]).to.include({ state: "running", image: "registry.k8s.io/kube-scheduler:v1.33.13" });
  });

  it("reports unknown for a container that is recorded as running but has no process", () => {
    const stdout = lines(
      "containerd",
      `container b304 ${base64(JSON.stringify(ctrInfo()))}`,
      `state b304 no ${base64(JSON.stringify(status({ Pid: 7, StartedAt: 5000 })))}`,
    );
    expect(parseContainers(stdout, declared).containers[0]?.state).to.equal("unknown");
  });

  it("reports a container that could not be created, from the kubelet's journal", () => {
    const line =
      '1795255490.1 cp-0 kubelet[5]: E1121 10:04:50.1 5 nestedpendingoperations.go:348] Operation failed. Error: MountVolume.SetUp failed for volume "k8s-certs" (UniqueName: "kubernetes.io/host-path/x") pod "kube-scheduler-cp-0" (UID: "x") : hostPath type check failed: /etc/kubernetes/nowhere is not a directory';
    const seen = parseContainers(lines("containerd", `journal ${base64(line)}`), declared);
    expect(seen.containers).to.deep.equal([
      {
        pod: "kube-scheduler-cp-0",
        namespace: "kube-system",
        name: "kube-scheduler",
        state: "waiting",
        reason: "FailedMount",
        message:
          'MountVolume.SetUp failed for volume "k8s-certs": hostPath type check failed: /etc/kubernetes/nowhere is not a directory',
      },
    ]);
  });

  it("skips a source with an invalid response, and reports why", () => {
    const stdout = lines(`crictl-ps ${base64("{broken")}`, `kubelet-api ${base64("<html>")}`, "containerd");
    const seen = parseContainers(stdout, declared);
    expect([seen.source, seen.skipped.length]).to.deep.equal(["containerd", 2]);
    expect(seen.skipped[0]).to.match(/^crictl: /);
    expectWording(seen.skipped[0]);
  });

  it("fails with the reason of each source when none responded", () => {
    const stdout = lines(`skip crictl ${base64("not installed")}`, `skip containerd ${base64("no socket")}`);
    expect(() => parseContainers(stdout, declared)).to.throw("crictl: not installed; containerd: no socket");
  });

  it("fails when the listing timed out before it was complete", () => {
    const stdout = lines("containerd", `container b304 ${base64(JSON.stringify(ctrInfo()))}`, "late");
    expectWording(thrownMessage(() => parseContainers(stdout, declared)));
  });
});

describe("lastLogError", () => {
  it("returns the last error, otherwise the last line, otherwise undefined", () => {
    const line = (text: string) => `2026-11-21T10:04:56Z stderr F ${text}`;
    expect(lastLogError([line("E1121 x"), line("I1121 bye")].join("\n"))).to.equal("E1121 x");
    expect(lastLogError([line("one"), line("two"), line(" ")].join("\n"))).to.equal("two");
    expect(lastLogError('cut off\n2026 stderr F {"level":"fatal","msg":"no"}\n')).to.equal(
      '{"level":"fatal","msg":"no"}',
    );
    expect(lastLogError("")).to.equal(undefined);
  });
});

describe("parseJournal", () => {
  const message = `failed to "StartContainer" for "kube-scheduler" with RunContainerError: ${JSON.stringify(startError)}`;
  const line = (at: number) =>
    `${at}.3 cp-0 kubelet[5]: E1121 10:04:57.3 576 pod_workers.go:1301] "Error syncing pod, skipping" err=${JSON.stringify(message)} pod="kube-system/kube-scheduler-cp-0" podUID="f"`;

  it("unquotes what Go quoted twice", () => {
    expect(parseJournal(line(1000), 1010)).to.deep.equal([
      { pod: "kube-scheduler-cp-0", container: "kube-scheduler", reason: "RunContainerError", message: startError },
    ]);
  });

  it("skips old lines, truncated lines and back-off messages", () => {
    expect(parseJournal(line(1000), 2000)).to.deep.equal([]);
    expect(parseJournal(line(1000).slice(0, 200), 1010)).to.deep.equal([]);
    expect(parseJournal(line(1000).replace("RunContainerError", "CrashLoopBackOff"), 1010)).to.deep.equal([]);
    expect(parseJournal("-- No entries --", 1010)).to.deep.equal([]);
  });
});
