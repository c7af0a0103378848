// Outages from public reports whose diagnosis needs more than one error line: ages, an earlier container, or several mounts.

import { X509Certificate } from "node:crypto";
import { expect } from "chai";
import { findCauses } from "../../src/causes";
import { groupUnderCauses } from "../../src/causes/grouping";
import { withApiChecks } from "../../src/control-plane/converge/api-checks";
import { causesOutsidePlan, diagnoseNodes } from "../../src/control-plane/doctor/diagnose";
import { noHistory } from "../../src/control-plane/plan/propose/etcd";
import { adviceText } from "../../src/core/advice";
import { type Finding, fault } from "../../src/core/finding";
import { findPendingChecks } from "../../src/nodes/api/pending";
import type { ObservedNode } from "../../src/nodes/observation";
import { container, controlPlane, nowSeconds, observed, pod, seen } from "../builders";
import { voterEtcd } from "../etcd/plan/builders";
import { api } from "../nodes/api-builders";
import { expectWording } from "../wording";
import {
  directory,
  down,
  exitedContainer,
  find,
  healthy,
  mountedPod,
  servers,
  steady,
  withContainers,
  withDiagnostics,
} from "./builders";
import { TestCa } from "./certificates";
import { cluster, elections, members } from "./etcd-cases";

const declared = controlPlane(["cp-0"], []);
const diagnose = (node: ObservedNode, history?: object) =>
  diagnoseNodes(declared, [node], { history: history && { ...noHistory, ...history } }).findings;
const textOf = ({ cause, evidence, nextStep }: Finding) => [cause, evidence ?? "", adviceText(nextStep ?? "")];

describe("a CA that is newer than the data", () => {
  const path = "/etc/kubernetes/pki/ca.crt";
  const day = 86_400;
  let ca: TestCa;
  let madeAt: number;
  before(() => {
    ca = new TestCa("kubernetes");
    madeAt = Date.parse(new X509Certificate(ca.certificate).validFrom) / 1000;
  });
  after(() => ca.close());

  /** All times are in seconds after the CA was made. */
  function nodeAt(
    now: number,
    { data = -90 * day, worker = undefined as number | undefined, key = 0, failed = "" } = {},
  ) {
    const { value } = api({ node: { createdAtSeconds: madeAt + data } });
    const workers = worker === undefined ? [] : [{ name: "w-0", isReady: false }];
    const leases = [{ holder: "w-0", renewedAtSeconds: madeAt + (worker ?? 0), durationSeconds: 40 }];
    const more = Object.entries({ workers: { workers }, "worker-leases": { leases } }).map(([check, listed]) => ({
      ...value.responses[0],
      check,
      ...(check === failed ? { status: 500, message: "internal error" } : listed),
    }));
    const pods = [mountedPod("kube-apiserver", [`--client-ca-file=${path}`]), ...servers.slice(1)];
    const node = observed("cp-0", pods, {
      api: seen({ ...value, timeSeconds: madeAt + now, responses: [...value.responses, ...more] }),
      clues: withDiagnostics({
        certificates: { ...healthy.certificates, certificates: [{ path, pem: ca.certificate }] },
        files: [{ path: path.replace("crt", "key"), kind: "file", bytes: 1679, changedAtSeconds: madeAt + key }],
      }),
    });
    const started = { startedAtSeconds: madeAt + 20 };
    return withContainers(node, [container("cp-0", "kube-apiserver", started)]);
  }
  const severities = (node: ObservedNode, history?: object) => diagnose(node, history).map(({ severity }) => severity);

  it("is a fault after kubeadm init over old data", () => {
    const [found] = diagnose(nodeAt(600));
    expect(found).to.include({ severity: "fault", code: "certificates-ca-replaced", path });
    expectWording(textOf(found).map((text) => text.replace(/\d{4}-\d\d-\d\d \d\d:\d\d/g, "TIME")));
  });

  it("stays a fault while no worker has connected since", () => {
    for (const now of [50, 30 * day]) expect(severities(nodeAt(now, { worker: 10 }))).to.deep.equal(["fault"]);
  });

  it("is not reported once a worker has connected, even if it is off now", () => {
    expect(severities(nodeAt(600, { worker: 595 }))).to.deep.equal([]);
    expect(severities(nodeAt(30 * day, { worker: 10 * day }))).to.deep.equal([]);
  });

  it("is only a note after a day or a restore, if there are no workers", () => {
    expect(severities(nodeAt(2 * day))).to.deep.equal(["note"]);
    const restore = seen({ phase: "ended", startedAtSeconds: madeAt + 300, writtenAtSeconds: madeAt + 400 });
    expect(severities({ ...nodeAt(600), restore })).to.deep.equal(["note"]);
  });

  it("is not reported for a new cluster, or for a CA that was renewed with its key", () => {
    expect(severities(nodeAt(600, { data: 30 }))).to.deep.equal([]);
    expect(severities(nodeAt(600, { key: -90 * day }))).to.deep.equal([]);
  });

  it("stays a fault if the workers or their leases cannot be listed", () => {
    for (const failed of ["workers", "worker-leases"]) {
      const [found] = diagnose(nodeAt(30 * day, { worker: 10 * day, failed }));
      expect(found.severity).to.equal("fault");
      expect(found.evidence).to.contain("did not list the workers");
    }
  });

  it("is a fault in a project that has recorded it only while workers are locked out", () => {
    const history = { lastAuthorities: { [path]: ["sha256:accepted"] } };
    expect(severities(nodeAt(30 * day, { worker: 10 }), history)).to.deep.equal(["fault"]);
    expect(severities(nodeAt(600), history)).to.deep.equal(["note"]);
    expect(severities(nodeAt(2 * day), history)).to.deep.equal([]);
  });

  it("is no cause of a plan's drift", () => {
    const plan = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };
    expect(causesOutsidePlan(declared, [nodeAt(600)], plan)).to.deep.equal([]);
  });

  it("is the only reason for which a diagnosis lists the workers", async () => {
    const requestsFor = async (node: ObservedNode) => {
      const requests: unknown[] = [];
      const checkApi = async (_name, { withWorkers }) => requests.push(withWorkers) && { api: node.api };
      await withApiChecks([node], { checkApi });
      return requests;
    };
    expect(await requestsFor(nodeAt(600))).to.deep.equal([undefined, true]);
    expect(await requestsFor(nodeAt(600, { data: 30 }))).to.deep.equal([undefined]);
  });
});

describe("a pod between two crashes", () => {
  const name = "kube-controller-manager";
  const error =
    'E0102 13:30:11.402113       1 controllermanager.go:778] "Error starting controller" err="failed to create Kubernetes signer: no PEM block" controller="certificatesigningrequest-signing-controller"';

  /** The previous container ran for 17 s. */
  function nodeWith(upSeconds: number, previous = {}, more = []) {
    const times = (ago: number) => ({ createdAtSeconds: nowSeconds - ago, startedAtSeconds: nowSeconds - ago });
    const ended = { ...times(117), finishedAtSeconds: nowSeconds - 100, exitCode: 1, restartCount: 3, ...previous };
    return withContainers(observed("cp-0", servers, { api: api(), clues: withDiagnostics() }), [
      container("cp-0", name, { ...times(upSeconds), ready: true, restartCount: 4 }),
      exitedContainer(name, error, ended),
      ...more,
    ]);
  }

  it("is one fault with the previous container's error, although every API check passes", () => {
    const found = diagnose(nodeWith(12));
    expect(found.map(({ code, about }) => [code, about])).to.deep.equal([["pod-fails", name]]);
    expectWording(textOf(found[0]));
  });

  it("keeps a run from the all-clear", () =>
    expect(findPendingChecks(nodeWith(12))[0].problem).to.contain("no PEM block"));

  it("is healthy once it has outlived the previous container", () => expect(diagnose(nodeWith(28))).to.deep.equal([]));

  it("is a note if the previous container ran for minutes, and does not hold up a run", () => {
    const server = container("cp-0", "kube-apiserver", { startedAtSeconds: nowSeconds - 5000 });
    const times = {
      createdAtSeconds: nowSeconds - 400,
      startedAtSeconds: nowSeconds - 400,
      finishedAtSeconds: nowSeconds - 300,
    };
    const slowly = (upSeconds: number) => nodeWith(upSeconds, times, [server]);
    const found = diagnose(slowly(90));
    expect(found.map(({ kind, severity }) => [kind, severity])).to.deep.equal([["pod-crashed-recently", "note"]]);
    expect(found[0].evidence).to.contain("no PEM block");
    expect(findPendingChecks(slowly(90))).to.deep.equal([]);
    expect(diagnose(slowly(200))).to.deep.equal([]);
  });

  it("is not assumed after a kill, a lost lease, a long run or a restart of the API server", () => {
    const others = [
      { exitCode: 137 },
      { message: "E0102 leaderelection lost" },
      { startedAtSeconds: nowSeconds - 9000 },
    ];
    for (const previous of others) expect(diagnose(nodeWith(12, previous))).to.deep.equal([]);
    const server = container("cp-0", "kube-apiserver", { startedAtSeconds: nowSeconds - 115 });
    expect(diagnose(nodeWith(12, {}, [server]))).to.deep.equal([]);
  });
});

describe("the comparison with the other nodes", () => {
  it("does not call a pod healthy that crashes there too", () => {
    const nodeOf = (name: string, flag: string, state: "running" | "exited") =>
      withContainers(observed(name, [pod("kube-scheduler", ["kube-scheduler", flag])], { clues: withDiagnostics() }), [
        container(name, "kube-scheduler", { state }),
      ]);
    const symptoms = [fault("pod-not-running", "cp-0", "it is not running", { about: "kube-scheduler" })];
    const codesWith = (state: "running" | "exited") =>
      findCauses([nodeOf("cp-0", "--v=1", "exited"), nodeOf("cp-1", "--v=2", state)], symptoms, directory).map(
        ({ code }) => code,
      );
    expect(codesWith("running")).to.include("unlike-peers");
    expect(codesWith("exited")).not.to.include("unlike-peers");
  });
});

describe("an address that the node does not have", () => {
  const error = "listen tcp 10.0.0.9:2380: bind: cannot assign requested address";
  const addresses = ["127.0.0.1", "172.17.0.1", "10.0.0.77"];
  function adviceFor(advertised: string, peers: readonly ObservedNode[] = []) {
    const found = find({
      pods: [
        pod("kube-apiserver", ["kube-apiserver", `--advertise-address=${advertised}`]),
        pod("etcd", ["etcd", "--listen-peer-urls=https://10.0.0.9:2380"]),
      ],
      containers: [exitedContainer("etcd", error)],
      clues: { network: { ...healthy.network, addresses } },
      peers,
    });
    return found.find(({ code }) => code === "address-missing")?.nextStep ?? expect.fail("no finding");
  }

  it("leads to readdress with the nearest address, if the node has moved", () => {
    const nextStep = adviceFor("10.0.0.9");
    expect(/`([^`]*)`/.exec(adviceText(nextStep))?.[1]).to.equal("quorate readdress cp-0=10.0.0.77");
    expectWording([adviceText(nextStep), adviceText(nextStep, { nodeOptions: "-n cp-0=root@10.0.0.77" })]);
  });

  it("does not if it is a typo or another node's", () => {
    const network = { ...healthy.network, addresses: ["10.0.0.9"] };
    const peer = observed("cp-1", servers, { clues: withDiagnostics({ network }) });
    for (const nextStep of [adviceFor("10.0.0.77"), adviceFor("10.0.0.9", [peer])])
      expect(adviceText(nextStep)).not.to.contain("readdress");
  });
});

describe("a full disk", () => {
  const figures = {
    isReadOnly: false,
    kilobytes: 20_466_256,
    kilobytesFree: 0,
    inodes: 1_310_720,
    inodesFree: 1_190_004,
  };
  const places = [
    { ...figures, path: "/var/lib/containerd", mount: "/var/lib/containerd" },
    { ...figures, path: "/var/lib/etcd", mount: "/var/lib/etcd" },
    { ...figures, path: "/var/log", mount: "/" },
  ];

  it("is one problem with its largest files, whatever its mounts and the errors that it causes", () => {
    const largestFiles = [
      { path: "/var/log/audit.log", kilobytes: 15_728_640 },
      { path: "/var/lib/etcd/member/snap/db", kilobytes: 1_048_576 },
      { path: "/usr/bin/kubelet", kilobytes: 79_000 },
    ];
    const found = find({
      clues: { room: { places, largestFiles, killed: [] } },
      containers: [exitedContainer("kube-apiserver", "error: open /var/log/audit.log: no space left on device")],
    });
    expect(found.map(({ code }) => code)).to.deep.equal(["disk-full"]);
    expectWording([...textOf(found[0]), ...found[0].explains]);
  });

  it("is two problems on two disks of the same size", () => {
    const room = { places: [places[2], { ...places[1], inodesFree: 1_310_700 }], killed: [] };
    expect(find({ clues: { room } }).map(({ code }) => code)).to.deep.equal(["disk-full", "disk-full"]);
  });
});

describe("a kubelet that is not executable", () => {
  it("gets chmod also if the journal does not say why", () => {
    const unit = {
      ...steady,
      name: "kubelet",
      state: "activating (auto-restart)",
      program: "/usr/bin/kubelet",
      exitStatus: 203,
    };
    const adviceWith = (programMode: string) =>
      find({ change: down("kubelet"), clues: { units: [{ ...unit, programMode }] } })[0].nextStep;
    expect(adviceWith("644")).to.contain("`chmod 755 /usr/bin/kubelet`").and.not.contain("reinstall");
    expect(adviceWith("755")).not.to.contain("chmod");
  });
});

describe("a process that was killed", () => {
  it("has no log line as its evidence", () => {
    const line = "I0103 02:41:07.000000 1 leaderelection.go:271] successfully acquired lease";
    const [{ evidence }] = find({ containers: [exitedContainer("kube-scheduler", line, { exitCode: 137 })] });
    expect(evidence).to.contain("has exited").and.not.contain("lease");
  });

  it("explains etcd's elections better than the network does", () => {
    const service = { ...voterEtcd(cluster, "cp-1").service, state: "stopped", hasProcess: false };
    const evidence = members({ metrics: { events: elections(5, 20, 40, 60, 90) } }, { etcd: { service } });
    const found = find({ ...evidence, containers: [exitedContainer("kube-scheduler", "leaderelection lost")] });
    expect(found.map(({ kind }) => kind)).to.deep.equal(["pod-not-running"]);
  });
});

describe("a lost key", () => {
  it("is one problem, although its certificate no longer works either", () => {
    const lost = fault("file-missing", "cp-0", "the key is missing", { path: "/pki/apiserver.key" });
    const certificates = ["apiserver", "front-proxy-client"].map((name) =>
      fault("certificate", "cp-0", `${name}.crt has no key`, { path: `/pki/${name}.crt` }),
    );
    const findings = groupUnderCauses([{ finding: lost, components: ["kube-apiserver"] }], certificates, []);
    expect(findings.map(({ path }) => path)).to.deep.equal(["/pki/apiserver.key", "/pki/front-proxy-client.crt"]);
  });
});
