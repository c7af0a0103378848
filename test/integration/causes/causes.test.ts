// The minimal evidence for each cause, and how findings are grouped. test/real/lab/causes covers real nodes.

import { expect } from "chai";
import { causes, findCauses } from "../../../src/causes";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import type { ObservedNode } from "../../../src/nodes/observation";
import { podName } from "../../../src/nodes/pod";
import { container, controlPlane, file, nowSeconds, observed, pod, seen, service } from "../../builders";
import {
  type CauseCases,
  directory,
  down,
  exitedContainer,
  find,
  healthy,
  kubeconfig,
  type NodeEvidence,
  servers,
  steady,
  unit,
  withDiagnostics,
} from "../../causes/builders";
import { TestCa } from "../../causes/certificates";
import { etcdCases } from "../../causes/etcd-cases";
import { nodeCases } from "../../causes/node-cases";
import { requestCases } from "../../causes/request-cases";
import { id, membership, voterEtcd } from "../../etcd/plan/builders";
import { expectWording } from "../../wording";

const schedulerWith = (...args: readonly string[]) => [
  ...servers.slice(0, 2),
  pod("kube-scheduler", ["kube-scheduler", ...args]),
];
/** A scheduler with a probe of this kind at this port. */
const schedulerProbed = (kind: "livenessProbe" | "readinessProbe", port: number) => {
  const probe = { httpGet: { port, path: "/livez", scheme: "HTTPS" } };
  const container = { name: "kube-scheduler", image: "x", command: ["kube-scheduler"], [kind]: probe };
  return [...servers.slice(0, 2), { ...pod("kube-scheduler"), spec: { containers: [container] } }];
};
const place = {
  path: "/var/lib/etcd",
  mount: "/",
  isReadOnly: false,
  kilobytes: 10_000_000,
  kilobytesFree: 5_000_000,
  inodes: 1_000_000,
  inodesFree: 500_000,
};

const voter = voterEtcd(membership(["cp-0"]), "cp-0");
const memberStatus = voter.status.kind === "seen" ? voter.status.value : expect.fail("no status");

const cases: CauseCases = {
  ...etcdCases,
  ...nodeCases,
  ...requestCases,
  "disk-full": {
    clues: { room: { ...healthy.room, places: [{ ...place, kilobytesFree: 10 }] } },
    mentions: / \/ /,
  },
  "read-only-file-system": {
    clues: { room: { ...healthy.room, places: [{ ...place, isReadOnly: true }] } },
  },
  "clock-off": {
    change: { host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: nowSeconds + 600 }) },
    peers: ["cp-1", "cp-2"].map((name) => observed(name, servers, { clues: withDiagnostics() })),
    mentions: /600 s/,
  },
  "runtime-configuration-broken": {
    change: down("containerd"),
    clues: unit(
      "containerd",
      "containerd: failed to load TOML: /etc/containerd/config.toml: (75, 11): unexpected token",
    ),
    mentions: /unexpected token/,
  },
  "cri-disabled": {
    change: down("kubelet"),
    clues: { kubelet: { ...healthy.kubelet, disabledPlugins: 'disabled_plugins = ["cri"]' } },
  },
  "kubelet-configuration-broken": {
    change: down("kubelet"),
    clues: unit(
      "kubelet",
      '"command failed" err="failed to load kubelet config file, path: /var/lib/kubelet/config.yaml, error: yaml: line 3"',
    ),
    mentions: /config\.yaml: yaml: line 3/,
  },
  "kubelet-flag-unknown": {
    change: down("kubelet"),
    clues: unit("kubelet", '"command failed" err="failed to parse kubelet flag: unknown flag: --container-runtime"'),
    mentions: /--container-runtime/,
  },
  "cpu-manager-state": {
    change: down("kubelet"),
    clues: unit(
      "kubelet",
      'could not restore state from checkpoint: configured policy "static" differs from state checkpoint policy "none"',
    ),
    mentions: /differs from state/,
  },
  "swap-on": {
    change: down("kubelet"),
    clues: unit(
      "kubelet",
      "running with swap on is not supported, please disable swap or set --fail-swap-on flag to false",
    ),
  },
  "kubelet-credentials-missing": {
    change: down("kubelet"),
    clues: unit(
      "kubelet",
      'failed to run Kubelet: unable to load bootstrap kubeconfig: stat /etc/kubernetes/bootstrap-kubelet.conf: no such file or directory"',
    ),
  },
  "runtime-elsewhere": {
    change: down("kubelet"),
    clues: unit("kubelet", 'validate CRI v1 runtime API for endpoint "unix:///run/crio/crio.sock": rpc error'),
    mentions: /crio\.sock/,
  },
  "static-pod-path": {
    clues: { kubelet: { ...healthy.kubelet, config: "staticPodPath: /etc/kubernetes/manifest\n" } },
    mentions: /\/etc\/kubernetes\/manifest\b/,
  },
  "unit-masked": {
    change: down("kubelet"),
    clues: { units: [{ ...steady, name: "kubelet", state: "inactive (dead)", isMasked: true }] },
    mentions: /kubelet/,
  },
  "manifest-missing": { pods: servers.slice(0, 2), mentions: /kube-scheduler/ },
  "manifest-twice": {
    change: {
      manifests: seen(
        [...servers, pod("kube-scheduler")].map((one, index) =>
          file(
            ["kube-apiserver.yaml", "kube-controller-manager.yaml", "kube-scheduler.yaml", "kube-scheduler.yaml.bak"][
              index
            ] ?? "",
            one,
          ),
        ),
      ),
    },
    mentions: /kube-scheduler\.yaml\.bak/,
  },
  "executable-missing": {
    containers: [exitedContainer("kube-scheduler", 'exec: "kube-schedulerrrr": executable file not found in $PATH')],
    mentions: /"kube-schedulerrrr"/,
  },
  "flag-unknown": {
    pods: schedulerWith("--leader-elec=true"),
    containers: [exitedContainer("kube-scheduler", "Error: unknown flag: --leader-elec")],
    mentions: /--leader-elec\b.*--leader-elect/,
  },
  "image-missing": {
    containers: [
      exitedContainer(
        "kube-scheduler",
        'rpc error: failed to pull and unpack image "registry.k8s.io/kube-scheduler:w1": not found',
        { state: "waiting", reason: "ErrImagePull" },
      ),
    ],
    mentions: /kube-scheduler:w1/,
  },
  "port-taken": {
    containers: [
      exitedContainer(
        "kube-scheduler",
        "failed to create listener: listen tcp 127.0.0.1:10259: bind: address already in use",
      ),
    ],
    clues: {
      network: { ...healthy.network, listeners: [{ port: 10259, process: "perl", pid: 7 }] },
    },
    mentions: /10259.*perl.*\b7\b/,
  },
  "address-missing": {
    pods: schedulerWith("--bind-address=10.9.8.7"),
    containers: [exitedContainer("kube-scheduler", "x")],
    mentions: /10\.9\.8\.7/,
  },
  "etcd-elsewhere": {
    pods: [
      pod("kube-apiserver", ["kube-apiserver", "--etcd-servers=https://127.0.0.1:2378"]),
      ...servers.slice(1),
      pod("etcd", ["etcd", "--data-dir=/var/lib/etcd", "--listen-client-urls=https://127.0.0.1:2379"]),
    ],
    containers: [exitedContainer("kube-apiserver", "connection refused")],
    mentions: /https:\/\/127\.0\.0\.1:2378/,
  },
  "file-missing": {
    containers: [exitedContainer("kube-scheduler", "open /etc/kubernetes/scheduler.conf: no such file or directory")],
    mentions: /scheduler\.conf/,
  },
  "setting-invalid": {
    containers: [
      exitedContainer("kube-scheduler", 'Error: invalid argument "treu" for "--leader-elect" flag: strconv.ParseBool'),
    ],
    mentions: /"treu" for "--leader-elect"/,
  },
  "manifest-refused": {
    change: {
      manifests: seen([
        ...servers
          .slice(0, 2)
          .map((one, index) => file(`${["kube-apiserver", "kube-controller-manager"][index]}.yaml`, one)),
        file("kube-scheduler.yaml", { kind: "not-yaml", reason: "a tab at line 3" }),
      ]),
    },
    mentions: /kube-scheduler\.yaml.*a tab/,
  },
  "pod-refused": {
    containers: [exitedContainer("kube-scheduler", "")],
    clues: {
      units: [
        {
          ...steady,
          name: "kubelet",
          state: "active (running)",
          lines: [{ atSeconds: nowSeconds, text: 'OutOfcpu pod="kube-system/kube-scheduler-cp-0"' }],
        },
      ],
    },
    mentions: /kube-scheduler/,
  },
  "out-of-memory": { containers: [exitedContainer("kube-scheduler", "", { reason: "OOMKilled" })] },
  "etcd-member-removed": {
    change: { services: seen([service("etcd", { state: "failed" })]) },
    clues: unit("etcd", "the member has been permanently removed from the cluster"),
  },
  "etcd-data-damaged": {
    change: { services: seen([service("etcd", { state: "failed" })]) },
    clues: unit("etcd", '{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"wal: crc mismatch"}'),
  },
  "kubeconfig-elsewhere": {
    pods: schedulerWith("--kubeconfig=/etc/kubernetes/scheduler.conf"),
    containers: [exitedContainer("kube-scheduler", "connection refused")],
    clues: {
      certificates: {
        ...healthy.certificates,
        kubeconfigs: ["admin", "controller-manager", "scheduler"].map((name) => ({
          path: `/etc/kubernetes/${name}.conf`,
          server: `https://10.0.0.10:${name === "scheduler" ? 6444 : 6443}`,
          certificatePath: "",
          authority: "",
          certificate: "",
        })),
      },
    },
    mentions: /https:\/\/10\.0\.0\.10:6444/,
  },
  "probe-elsewhere": {
    pods: schedulerProbed("livenessProbe", 10258),
    containers: [container("cp-0", "kube-scheduler", { ready: false })],
    mentions: /10258.*10259/,
  },
  "port-dropped": {
    clues: { network: { ...healthy.network, rules: ["-A INPUT -p tcp -m tcp --dport 6443 -j DROP"] } },
    containers: [exitedContainer("kube-scheduler", "dial tcp 10.0.0.10:6443: i/o timeout")],
    mentions: /6443/,
  },
  "name-unknown": {
    clues: {
      network: { ...healthy.network, names: [{ name: "api.site", addresses: [] }] },
      certificates: {
        ...healthy.certificates,
        kubeconfigs: [kubeconfig("/etc/kubernetes/kubelet.conf", "https://api.site:6443")],
      },
    },
    mentions: /api\.site/,
  },
  "unlike-peers": {
    pods: [...servers.slice(0, 2), pod("kube-scheduler", ["kube-scheduler", "--v=4", "--node=cp-0"])],
    containers: [exitedContainer("kube-scheduler", "something unexpected")],
    peers: [
      observed("cp-1", [...servers.slice(0, 2), pod("kube-scheduler", ["kube-scheduler", "--v=2", "--node=cp-1"])], {
        clues: withDiagnostics({ network: { ...healthy.network, addresses: ["127.0.0.1", "10.0.0.11"] } }),
      }),
    ],
    mentions: /kube-scheduler.*cp-1/,
  },
  "cgroup-driver": {
    clues: {
      kubelet: { ...healthy.kubelet, config: "cgroupDriver: systemd\n", cgroups: "      SystemdCgroup = false\n" },
    },
    containers: [exitedContainer("kube-scheduler", "something unexpected")],
    mentions: /systemd.*cgroupfs/,
  },
  "etcd-member-absent": {
    change: {
      etcd: seen({
        ...voterEtcd(membership(["cp-0"]), "cp-0"),
        status: {
          kind: "seen",
          value: { ...memberStatus, leaderId: undefined },
        },
        loggedMembers: [
          { id: memberStatus.memberId, peerUrls: ["https://10.0.0.10:2380"] },
          { id: id(99), peerUrls: ["https://10.9.8.7:2380"] },
        ],
      } as never),
    },
    mentions: /https:\/\/10\.9\.8\.7:2380/,
  },
  "unlike-kubeadm": {
    pods: [
      ...servers.slice(0, 2),
      {
        ...pod("kube-scheduler", ["kube-scheduler", "--kubeconfig=/etc/kubernetes/admin.conf"]),
        metadata: { name: "kube-scheduler", labels: { component: "kube-scheduler", tier: "control-plane" } },
      },
    ],
    containers: [exitedContainer("kube-scheduler", "something unexpected")],
    mentions: /--kubeconfig.*\/etc\/kubernetes\/admin\.conf.*scheduler\.conf.*--authentication-kubeconfig/,
  },
  "unit-fails": {
    change: down("kubelet"),
    clues: unit("kubelet", "E1224 10:00:00.000000 7 run.go:72] something unexpected failed"),
    mentions: /something unexpected/,
  },
};
const byCertificates = [
  "certificate-expired",
  "authority-other",
  "certificate-flag-wrong",
  "key-other",
  "certificate-name-missing",
  "service-account-key-mismatch",
];

describe("findCauses", () => {
  it("finds nothing on a healthy node", () => expect(find({})).to.deep.equal([]));

  for (const [code, { mentions, ...shown }] of Object.entries(cases))
    it(`reports ${code} first, with a next step`, () => {
      const [first] = find(shown);
      expect(first?.code, JSON.stringify(find(shown), undefined, 1)).to.equal(code);
      if (mentions !== undefined) expect(first?.cause).to.match(mentions);
      expect(first?.nextStep.toString()).to.be.a("string").that.is.not.empty;
      expectWording([first?.cause, `next: ${first?.nextStep}`]);
    });

  it("does not advise the address that a failing kubeconfig already has", () => {
    const kubeconfigs = Object.entries({ kubelet: 6443, "controller-manager": 6444, scheduler: 6444 }).map(
      ([name, port]) => ({
        path: `/etc/kubernetes/${name}.conf`,
        server: `https://10.0.0.10:${port}`,
        certificatePath: "",
        authority: "",
        certificate: "",
      }),
    );
    const clues = { certificates: { ...healthy.certificates, kubeconfigs } };
    const [first] = find({ ...cases["kubeconfig-elsewhere"], clues });
    expect(first?.nextStep.toString()).to.match(/^fix `server` in \/etc\/kubernetes\/scheduler\.conf/);
  });

  it("has a test case for every cause", () => {
    expect([...Object.keys(cases), ...byCertificates].sort()).to.deep.equal(causes.map(({ code }) => code).sort());
  });
});

describe("certificate causes", () => {
  let own: TestCa;
  let other: TestCa;
  before(() => {
    own = new TestCa("etcd-ca");
    other = new TestCa("etcd-ca");
  });
  after(() => {
    own.close();
    other.close();
  });

  const pki = "/etc/kubernetes/pki";
  const flags = ["--cert-file=/c.crt", "--key-file=/c.key", "--listen-client-urls=https://10.0.0.10:2379"];
  const mounted = (name: string, args: readonly string[]) => ({
    ...pod(name),
    spec: {
      containers: [
        {
          name,
          image: "x",
          command: [name, ...args.map((arg) => arg.replace("=/c", `=${pki}/c`))],
          volumeMounts: [{ name: "pki", mountPath: pki }],
        },
      ],
      volumes: [{ name: "pki", hostPath: { path: pki } }],
    },
  });
  const pods = [
    mounted("kube-apiserver", [`--etcd-cafile=${pki}/ca.crt`, "--etcd-servers=https://10.0.0.10:2379"]),
    ...servers.slice(1),
    mounted("etcd", flags),
  ];
  const shown = (certificate: string, publicKey: string, change: Partial<ObservedNode> = {}) =>
    find({
      pods,
      change,
      clues: {
        certificates: {
          ...healthy.certificates,
          certificates: [
            { path: `${pki}/ca.crt`, pem: own.certificate },
            { path: `${pki}/c.crt`, pem: certificate },
          ],
          keys: [{ path: `${pki}/c.key`, publicKey }],
        },
      },
    });

  it("are not reported when the certificate, key and CA match", () => {
    const { certificate, publicKey } = own.sign("etcd", "IP:10.0.0.10");
    const time = {
      host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: Math.floor(Date.now() / 1000) + 60 }),
    };
    expect(shown(certificate, publicKey, time)).to.deep.equal([]);
  });

  it("report a certificate from another CA, a mismatched key and a missing name", () => {
    const time = {
      host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: Math.floor(Date.now() / 1000) + 60 }),
    };
    const expectOnly = (found: ReturnType<typeof find>, code: string, values: readonly string[]) => {
      expect(found.map((finding) => finding.code)).to.deep.equal([code]);
      for (const value of [`${pki}/c.crt`, ...values]) expect(found[0]?.cause).to.contain(value);
      expectWording(found[0]?.cause);
    };
    const foreign = other.sign("etcd", "IP:10.0.0.10");
    expectOnly(shown(foreign.certificate, foreign.publicKey, time), "authority-other", [`${pki}/ca.crt`]);
    const good = own.sign("etcd", "IP:10.0.0.10");
    expectOnly(shown(good.certificate, foreign.publicKey, time), "key-other", [`${pki}/c.key`]);
    const nameless = own.sign("etcd", "IP:10.0.0.99");
    expectOnly(shown(nameless.certificate, nameless.publicKey, time), "certificate-name-missing", ["10.0.0.10"]);
  });

  it("advise the server of admin.conf for another kubeconfig whose host the API server's certificate lacks", () => {
    const { certificate } = own.sign("kube-apiserver", "IP:10.0.0.10");
    const adviceFor = (adminHost: string) => {
      const kubeconfigs = Object.entries({ admin: adminHost, "super-admin": "api.example" }).map(([name, host]) =>
        kubeconfig(`/etc/kubernetes/${name}.conf`, `https://${host}:6443`),
      );
      const certificates = [{ path: `${pki}/c.crt`, pem: certificate }];
      const found = find({
        pods: [mounted("kube-apiserver", [`--tls-cert-file=${pki}/c.crt`]), ...servers.slice(1)],
        clues: { certificates: { ...healthy.certificates, certificates, kubeconfigs } },
      });
      return String(found.find(({ code }) => code === "certificate-name-missing")?.nextStep);
    };
    expect(adviceFor("10.0.0.10")).to.contain("server: https://10.0.0.10:6443#' /etc/kubernetes/super-admin.conf`");
    expect(adviceFor("api.example")).to.match(/^add the host to certSANs/);
  });

  it("advise putting the old CA back if the CA is newer than the certificate that it rejects", async () => {
    const { certificate, publicKey } = own.sign("etcd", "IP:10.0.0.10");
    // Validity dates have a resolution of one second.
    await new Promise((resolve) => setTimeout(resolve, 1100));
    own.close();
    own = new TestCa("etcd-ca");
    const host = seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: Math.floor(Date.now() / 1000) + 60 });
    const [found] = shown(certificate, publicKey, { host });
    expect(found?.nextStep.toString()).to.contain("certificates-ca-replaced");
    expectWording([found?.cause ?? "", found?.nextStep ?? ""]);
  });

  it("blame the flag, not the certificate, if kubeadm's CA for that flag has signed it", () => {
    const { certificate, publicKey } = other.sign("etcd", "IP:10.0.0.10");
    const certificates = [
      { path: `${pki}/ca.crt`, pem: own.certificate },
      { path: `${pki}/etcd/ca.crt`, pem: other.certificate },
      { path: `${pki}/c.crt`, pem: certificate },
    ];
    const found = find({
      pods,
      change: {
        host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: Math.floor(Date.now() / 1000) + 60 }),
      },
      clues: { certificates: { ...healthy.certificates, certificates, keys: [{ path: `${pki}/c.key`, publicKey }] } },
    });
    expect(found.map(({ code }) => code)).to.deep.equal(["certificate-flag-wrong"]);
    expect(found[0]?.nextStep.toString()).to.contain(`--etcd-cafile=${pki}/etcd/ca.crt`);
  });

  it("report a certificate that has expired according to the node's clock", () => {
    const { certificate, publicKey } = own.sign("etcd", "IP:10.0.0.10");
    const late = {
      host: seen({
        hostName: "cp-0",
        kubeletNodeName: "cp-0",
        timeSeconds: Math.floor(Date.now() / 1000) + 400 * 86_400,
      }),
    };
    const expired = shown(certificate, publicKey, late).find(
      ({ code, path, cause }) => code === "certificate-expired" && (path ?? cause).includes("c.crt"),
    );
    expectWording(expired?.cause.replace(/\d{4}-\d\d-\d\d \d\d:\d\d/g, "<date>"));
  });
});

describe("kubeadm's certificates that expired together", () => {
  it("are one finding, with one command for all of them", () => {
    const authority = new TestCa("kubernetes");
    const { certificate } = authority.sign("client", "IP:10.0.0.10");
    authority.close();
    const kubeconfigs = ["admin", "controller-manager", "scheduler"].map((name) => ({
      ...kubeconfig(`/etc/kubernetes/${name}.conf`, "https://10.0.0.10:6443"),
      certificate,
    }));
    const timeSeconds = Math.floor(Date.now() / 1000) + 400 * 86_400;
    const expired = find({
      change: { host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds }) },
      clues: { certificates: { ...healthy.certificates, kubeconfigs } },
    }).filter(({ code }) => code === "certificate-expired");
    expect(expired).to.have.length(1);
    expect(expired[0]?.evidence).to.contain("controller-manager.conf").and.to.contain("scheduler.conf");
    expect(expired[0]?.nextStep.toString()).to.contain("kubeadm certs renew all");
  });
});

describe("a component whose flags differ from the cluster's kubeadm configuration", () => {
  const labelled = (args: readonly string[]) => ({
    ...pod("kube-controller-manager", ["kube-controller-manager", ...args]),
    metadata: { name: "kube-controller-manager", labels: { tier: "control-plane" } },
  });
  const configuration = (extraArgs: string) =>
    `networking: {podSubnet: 10.244.0.0/16, serviceSubnet: 10.96.0.0/12}\ncontrollerManager:\n  extraArgs: ${extraArgs}\n`;
  const causeWith = (extraArgs: string) =>
    find({
      pods: [
        ...servers.filter((one) => podName(one) !== "kube-controller-manager"),
        labelled(["--cluster-cidr=10.244.0.0/33", "--service-cluster-ip-range=10.96.0.0/12"]),
      ],
      containers: [exitedContainer("kube-controller-manager", "something unexpected")],
      clues: { cluster: { configuration: configuration(extraArgs) } },
    })
      .map(({ cause }) => cause)
      .join();

  it("is reported with both values, for either format of extraArgs", () => {
    for (const extraArgs of ["{node-monitor-period: 3s}", "[{name: node-monitor-period, value: 3s}]"]) {
      const cause = causeWith(extraArgs);
      expect(cause, extraArgs).to.match(
        /--cluster-cidr.*10\.244\.0\.0\/33.*10\.244\.0\.0\/16.*--node-monitor-period.*3s/,
      );
      expectWording(cause);
    }
  });
});

describe("etcd as a systemd unit", () => {
  const serving = (address: string) => [
    {
      name: "etcd",
      path: "/etc/etcd.env",
      flags: ["--cert-file=/etc/etcd/c.crt", `--listen-peer-urls=https://${address}:2380`],
    },
  ];
  const change = { services: seen([service("containerd"), service("kubelet"), service("etcd", { state: "failed" })]) };

  it("has the same causes as a static pod, and they name the unit's environment file", () => {
    const logLine = "open /etc/etcd/c.crt: no such file or directory";
    const files = [{ path: "/etc/etcd/c.crt", kind: "missing" as const }];
    const [first] = find({ change, clues: { ...unit("etcd", logLine), servers: serving("10.0.0.10"), files } });
    expect(first).to.include({ code: "file-missing", about: "etcd" });
    expect(first?.nextStep.toString()).to.contain("/etc/etcd/c.crt").and.to.contain("/etc/etcd.env");
    expectWording(first?.nextStep);
    const [second] = find({ change, clues: { ...unit("etcd", "it ended"), servers: serving("10.9.8.7") } });
    expect(second).to.include({ code: "address-missing", about: "etcd" });
  });

  it("has no cause while it is running", () =>
    expect(find({ clues: { servers: serving("10.0.0.10") } })).to.deep.equal([]));
});

describe("missing evidence", () => {
  it("is not reported as an absent etcd member when a node's own member is unknown", () => {
    const shown = cases["etcd-member-absent"] ?? expect.fail("no such case");
    const unobserved = observed("cp-1", servers, {
      clues: withDiagnostics(),
      etcd: { kind: "unknown", reason: "it ended early" },
    });
    expect(codes({ ...shown, peers: [unobserved] })).to.not.include("etcd-member-absent");
  });

  it("is not reported as an absent etcd member while a peer has a leader", () => {
    const shown = cases["etcd-member-absent"];
    const cluster = membership(["cp-0", "cp-1"], { clusterId: memberStatus.clusterId });
    const peers = [observed("cp-1", servers, { etcd: seen(voterEtcd(cluster, "cp-1")) })];
    expect(codes({ ...shown, peers })).to.not.include("etcd-member-absent");
    peers[0].etcd.value.status.value.leaderId = undefined;
    expect(codes({ ...shown, peers })).to.include("etcd-member-absent");
  });

  const withoutClock = { host: { kind: "unknown" as const, reason: "it ended early" } };
  const withoutEtcd = [
    pod("kube-apiserver", ["kube-apiserver", "--etcd-servers=https://127.0.0.1:2379"]),
    ...servers.slice(1),
  ];
  const codes = (shown: NodeEvidence) => find(shown).map(({ code }) => code);

  it("is not reported as clock skew, on that node or on another", () => {
    const peers = ["cp-1", "cp-2"].map((name) => observed(name, servers, { clues: withDiagnostics() }));
    expect(codes({ change: withoutClock, peers })).to.not.include("clock-off");
    const [first, second] = peers;
    const others = [first, second && { ...second, ...withoutClock }].flatMap((peer) => peer ?? []);
    const change = { host: seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: nowSeconds + 600 }) };
    expect(codes({ change, peers: others })).to.not.include("clock-off");
  });

  it("is not reported as a certificate that is not valid yet", () => {
    const authority = new TestCa("etcd-ca");
    const certificates = [{ path: "/etc/kubernetes/pki/ca.crt", pem: authority.certificate }];
    authority.close();
    const clues = { certificates: { ...healthy.certificates, certificates } };
    expect(codes({ change: withoutClock, clues })).to.not.include("certificate-expired");
  });

  it("is not reported as a missing etcd manifest when etcd may be a systemd unit", () => {
    expect(codes({ pods: withoutEtcd })).to.include("manifest-missing");
    expect(codes({ pods: withoutEtcd, clues: { units: [] } })).to.not.include("manifest-missing");
  });

  it("is not reported as a missing file when a log line only mentions the file", () => {
    const scheduler = {
      ...pod("kube-scheduler"),
      spec: {
        containers: [
          { name: "kube-scheduler", image: "x", volumeMounts: [{ name: "conf", mountPath: "/etc/kubernetes" }] },
        ],
        volumes: [{ name: "conf", hostPath: { path: "/etc/kubernetes" } }],
      },
    };
    const shown = (message: string) =>
      codes({ pods: [...servers.slice(0, 2), scheduler], containers: [exitedContainer("kube-scheduler", message)] });
    expect(shown("error reading /etc/kubernetes/scheduler.conf: yaml: line 3")).to.not.include("file-missing");
    expect(shown("open /etc/kubernetes/scheduler.conf: no such file or directory")).to.include("file-missing");
  });
});

describe("a pod that the kubelet has not probed yet", () => {
  const host = seen({ hostName: "cp-0", kubeletNodeName: "cp-0", timeSeconds: nowSeconds });
  const services = seen([service("containerd"), service("kubelet", { startedAtSeconds: nowSeconds - 5 })]);
  const starting = container("cp-0", "kube-scheduler", {
    ready: true,
    createdAtSeconds: nowSeconds - 900,
    startedAtSeconds: nowSeconds - 900,
  });

  it("is not a fault by itself, but a wrong probe port is still reported", () => {
    const codesAt = (port: number) =>
      find({
        pods: schedulerProbed("readinessProbe", port),
        containers: [starting],
        change: { host, services },
      }).map(({ code }) => code);
    expect(codesAt(10258)).to.deep.equal(["probe-elsewhere"]);
    expect(codesAt(10259)).to.deep.equal([]);
  });
});

describe("grouping symptoms under causes", () => {
  it("reports a stopped kubelet before a cause that it hides", () => {
    const services = seen([service("containerd"), service("kubelet", { state: "stopped", detail: "inactive (dead)" })]);
    const message = 'exec: "kube-schedulr": executable file not found in $PATH';
    const found = find({ change: { services }, containers: [exitedContainer("kube-scheduler", message)] });
    expect(found.map(({ kind, about }) => [kind, about])).to.deep.equal([
      ["service-not-running", "kubelet"],
      ["executable-missing", "kube-scheduler"],
    ]);
    expectWording(found[0]?.cause);
  });

  it("lists a killed pod under the stopped kubelet, whatever it logged last", () => {
    const services = seen([service("containerd"), service("kubelet", { state: "stopped", detail: "inactive (dead)" })]);
    const exited = exitedContainer("kube-scheduler", 'E0102 "Failed to watch" err="configmaps is forbidden"');
    const causesWith = (exitCode) =>
      find({ change: { services }, containers: [{ ...exited, exitCode }] }).map(({ about }) => about);
    expect(causesWith(137)).to.deep.equal(["kubelet"]);
    expect(causesWith(1)).to.deep.equal(["kubelet", "kube-scheduler"]);
  });

  it("attributes unobserved containers to their stopped runtime", () => {
    const services = seen([service("containerd", { state: "stopped" }), service("kubelet")]);
    const containers = { kind: "unknown" as const, reason: "containerd.sock: connection refused" };
    const node = observed("cp-0", servers, { services, containers, clues: withDiagnostics() });
    const [first, ...others] = findCauses([node], findFaults(controlPlane(["cp-0"], []), [node]), directory).filter(
      ({ severity }) => severity === "fault",
    );
    expect(first).to.include({ kind: "service-not-running", about: "runtime" });
    expect(first?.explains).to.have.length(1);
    expectWording([first?.cause, ...(first?.explains ?? [])]);
    expect(others).to.deep.equal([]);
  });

  it("reports two unrelated causes, each with its own symptoms", () => {
    const found = find({
      change: down("kubelet"),
      clues: unit("kubelet", "running with swap on is not supported"),
      containers: [
        exitedContainer("kube-scheduler", 'exec: "kube-schedulerrrr": executable file not found in $PATH'),
        exitedContainer("kube-apiserver", "connection refused"),
      ],
    });
    expect(found.map(({ code }) => code)).to.deep.equal(["swap-on", "executable-missing"]);
    const [swap = [], executable = []] = found.map(({ explains }) => explains);
    expect(swap.join()).to.contain("kubelet").and.to.contain("kube-apiserver");
    expect(executable).to.have.length(1);
    expect(executable[0]).to.contain("kube-scheduler");
    expectWording(swap);
    expectWording(executable);
  });
});
