// Which component an error belongs to, which errors are out of date, and the wordings that one cause has in different programs.

import { generateKeyPairSync } from "node:crypto";
import { expect } from "chai";
import type { NodeDiagnostics } from "../../src/nodes/diagnostics";
import { container, nowSeconds, observed, seen, service } from "../builders";
import {
  down,
  exitedContainer,
  find,
  healthy,
  kubeletLogs,
  mountedPod,
  type NodeEvidence,
  sandboxError,
  servers,
  steady,
  withDiagnostics,
} from "./builders";

const codes = (shown: NodeEvidence) => find(shown).flatMap(({ code }) => code ?? []);

/** A crash-looping unit. Lines that start with the unit's name and ".service" are from systemd. */
const looping = (name: string, texts: readonly string[]) => ({
  ...steady,
  name,
  state: "activating (auto-restart)",
  restarts: 5,
  lines: texts.map((text) => ({ atSeconds: nowSeconds - 5, text, isFromSystemd: text.startsWith(`${name}.service`) })),
});
const exits = (name: string, ...texts: readonly string[]): NodeEvidence => ({
  change: {
    services: seen(
      ["containerd", "kubelet"].map((one) => service(one, one === name || name === "crio" ? { state: "failed" } : {})),
    ),
  },
  clues: { units: [looping(name, [...texts, `${name}.service: Failed with result 'exit-code'.`])] },
});
const serverExits = (
  name: string,
  flag: string,
  error: string,
  clues: Partial<NodeDiagnostics> = {},
): NodeEvidence => ({
  pods: [mountedPod(name, [flag]), ...servers.filter((one) => !JSON.stringify(one).includes(name))],
  containers: [exitedContainer(name, `"command failed" err=${JSON.stringify(error)}`)],
  clues,
});

describe("an error of the node", () => {
  const cases: readonly (readonly [title: string, shown: NodeEvidence, code: string, says: RegExp])[] = [
    [
      "invalid TOML in a file that containerd 2 imports",
      exits(
        "containerd",
        'time="x" level=error msg="Failure unmarshaling TOML" column=9 error="toml: incomplete number" file=/etc/containerd/conf.d/a.toml row=2',
        "containerd: failed to unmarshal TOML at row 2 column 9: toml: incomplete number",
      ),
      "runtime-configuration-broken",
      /row 2 column 9.*conf\.d\/a\.toml/,
    ],
    [
      "a config version that containerd does not know",
      exits(
        "containerd",
        "containerd: failed to load TOML from /etc/containerd/config.toml: expected containerd config version equal to or less than `3`, got `4`",
      ),
      "runtime-configuration-broken",
      /got `4`/,
    ],
    [
      "an invalid CRI-O drop-in",
      exits(
        "crio",
        'time="x" level=fatal msg="unable to decode configuration /etc/crio/crio.conf.d/10-a.conf: toml: line 3: expected value"',
      ),
      "runtime-configuration-broken",
      /^crio .*fix that error in \/etc\/crio\/crio\.conf\.d\/10-a\.conf/,
    ],
    [
      "a value that CRI-O rejects",
      exits("crio", 'time="x" level=fatal msg="validating runtime config: invalid log_level"'),
      "runtime-configuration-broken",
      /invalid log_level/,
    ],
    [
      "a crash inside containerd's database library",
      exits(
        "containerd",
        "panic: runtime error: index out of range [3]",
        "go.etcd.io/bbolt.(*Cursor).search(0xc0, {0x1})",
      ),
      "runtime-data-damaged",
      /index out of range/,
    ],
    [
      "two containers with one name in containerd's database",
      exits(
        "containerd",
        'level=fatal msg="Failed to run CRI service" error="failed to recover state: failed to reserve sandbox name a: name a is reserved for b"',
      ),
      "runtime-data-damaged",
      /is reserved for/,
    ],
    [
      "a deleted snapshot",
      sandboxError(
        "failed to create containerd container: failed to stat parent: stat /var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs: no such file or directory",
      ),
      "runtime-data-damaged",
      /image store/,
    ],
    [
      "deleted image content",
      sandboxError('failed to get sandbox image "registry.k8s.io/pause:3.10": content digest sha256:ab12: not found'),
      "runtime-data-damaged",
      /content digest/,
    ],
    [
      "a missing shim",
      sandboxError(
        'failed to resolve runtime path: runtime "io.containerd.runc.v2" binary not installed "containerd-shim-runc-v2": file does not exist',
      ),
      "runtime-program-missing",
      /containerd-shim-runc-v2/,
    ],
    [
      "a runc that needs a newer library",
      sandboxError("OCI runtime create failed: runc did not terminate successfully: exit status 127"),
      "runtime-program-missing",
      /libseccomp/,
    ],
    [
      "a process limit in the runtime",
      sandboxError(
        "failed to start shim: fork/exec /usr/bin/containerd-shim-runc-v2: resource temporarily unavailable",
      ),
      "kernel-limit",
      /processes and threads/,
    ],
    [
      "a cgroup driver that changed under the kubelet",
      sandboxError('runc create failed: expected cgroupsPath to be of format "slice:prefix:name" for systemd cgroups'),
      "cgroup-driver",
      /kubelet uses cgroupfs/,
    ],
    [
      "exhausted inotify watches",
      exits("kubelet", '"Failed to start cAdvisor" err="inotify_add_watch /sys/fs/cgroup/x: no space left on device"'),
      "kernel-limit",
      /max_user_watches/,
    ],
    [
      "a full conntrack table",
      { clues: { room: { ...healthy.room, conntrack: { entries: 65530, entriesMax: 65536 } } } },
      "kernel-limit",
      /nf_conntrack_max=262144/,
    ],
    [
      "a missing cgroup controller",
      exits(
        "kubelet",
        '"Failed to start ContainerManager" err="system validation failed - Following Cgroup subsystem not mounted: [memory]"',
      ),
      "kernel-setting",
      /cgroup_enable=memory/,
    ],
    [
      "a deleted kubelet configuration",
      exits(
        "kubelet",
        '"command failed" err="failed to load kubelet config file, path: /var/lib/kubelet/config.yaml, error: open /var/lib/kubelet/config.yaml: no such file or directory"',
      ),
      "kubelet-configuration-broken",
      /is missing.*kubelet-config/,
    ],
    [
      "a removed feature gate",
      exits(
        "kubelet",
        '"command failed" err="failed to set feature gates from initial flags-based config: unrecognized feature gate: Old"',
      ),
      "kubelet-configuration-broken",
      /feature gate: Old/,
    ],
    [
      "an empty kubelet.conf",
      exits(
        "kubelet",
        '"command failed" err="failed to run Kubelet: invalid kubeconfig: invalid configuration: no configuration has been provided"',
      ),
      "kubelet-credentials-missing",
      /kubeadm kubeconfig user/,
    ],
    [
      "a damaged client certificate",
      exits(
        "kubelet",
        String.raw`"command failed" err="failed to initialize client certificate manager: could not convert data from \"/var/lib/kubelet/pki/kubelet-client-current.pem\" into cert/key pair: tls: failed to find any PEM data in certificate input"`,
      ),
      "kubelet-credentials-missing",
      /mv \S+kubelet-client-current\.pem/,
    ],
    [
      "a missing client CA",
      exits(
        "kubelet",
        '"command failed" err="failed to construct kubelet dependencies: unable to load client CA file /etc/kubernetes/pki/ca.crt: open /etc/kubernetes/pki/ca.crt: no such file or directory"',
      ),
      "file-missing",
      /do not generate a new one/,
    ],
    [
      "a damaged checkpoint",
      exits(
        "kubelet",
        'panic: could not restore state from checkpoint: checkpoint is corrupted, please drain this node and delete pod allocation checkpoint file "/var/lib/kubelet/allocated_pods_state" before restarting Kubelet',
      ),
      "cpu-manager-state",
      /mv \/var\/lib\/kubelet\/allocated_pods_state/,
    ],
    [
      "an invalid scheduler configuration",
      serverExits(
        "kube-scheduler",
        "--config=/etc/kubernetes/s.yaml",
        'no kind "KubeSchedulerConfiguration" is registered for version "kubescheduler.config.k8s.io/v1beta3"',
      ),
      "configuration-file-invalid",
      /s\.yaml.*v1beta3/,
    ],
    [
      "a damaged kubeconfig",
      serverExits(
        "kube-scheduler",
        "--kubeconfig=/etc/kubernetes/scheduler.conf",
        'error loading config file "/etc/kubernetes/scheduler.conf": yaml: control characters are not allowed',
      ),
      "configuration-file-invalid",
      /init phase kubeconfig scheduler/,
    ],
    [
      "an empty certificate",
      serverExits(
        "kube-apiserver",
        "--tls-cert-file=/etc/kubernetes/pki/apiserver.crt",
        "missing content for serving cert",
        { files: [{ path: "/etc/kubernetes/pki/apiserver.crt", kind: "file", bytes: 0 }] },
      ),
      "certificate-damaged",
      /is empty.*init phase certs apiserver/,
    ],
    [
      "images that are all gone",
      {
        containers: ["kube-apiserver", "kube-scheduler"].map((name) =>
          exitedContainer(name, `failed to pull and unpack image "r.io/${name}:v1"`, {
            state: "waiting",
            reason: "ErrImagePull",
          }),
        ),
      },
      "image-missing",
      /kube-apiserver and kube-scheduler/,
    ],
    [
      "a pull policy that needs the registry",
      {
        pods: [...servers.slice(0, 2), mountedPod("kube-scheduler", [], { imagePullPolicy: "Always" })],
        containers: [
          exitedContainer("kube-scheduler", 'failed to pull image "r.io/s:v1"', {
            state: "waiting",
            reason: "ErrImagePull",
          }),
        ],
      },
      "image-missing",
      /IfNotPresent/,
    ],
    [
      "a node selector of another node",
      {
        clues: kubeletLogs('"Pod admission denied" pod="kube-system/kube-scheduler-cp-0" reason="NodeAffinity"'),
        containers: [exitedContainer("kube-scheduler", "", { exitCode: 0 })],
      },
      "pod-refused",
      /remove the nodeSelector/,
    ],
    [
      "an error that quotes the value of a flag",
      serverExits("kube-controller-manager", "--controllers=*,nosuch", '"nosuch" was never heard of'),
      "setting-rejected",
      /correct --controllers in kube-controller-manager\.yaml/,
    ],
    [
      "an error that names two flags",
      serverExits("kube-apiserver", "--peer-ca-file=a", "--peer-ca-file requires --proxy-client-cert-file"),
      "setting-rejected",
      /--peer-ca-file and --proxy-client-cert-file/,
    ],
    [
      "an error that quotes a URL, whose path is not a file",
      exits("kubelet", 'Error: Get "http://localhost/a/b": permission denied'),
      "unit-fails",
      /no advice/,
    ],
    [
      "a directory in the place of containerd's socket",
      exits(
        "containerd",
        "containerd: failed to get listener for main endpoint: remove /run/containerd/containerd.sock: is a directory",
      ),
      "path-unusable",
      /namei -l \/run\/containerd\/containerd\.sock/,
    ],
    [
      "a failing ExecStartPre",
      exits("containerd", "containerd.service: Control process exited, code=exited, status=1/FAILURE"),
      "unit-setup-fails",
      /ExecStartPre/,
    ],
    [
      "a kubelet at its memory limit",
      exits("kubelet", "kubelet.service: Failed with result 'oom-kill'."),
      "out-of-memory",
      /MemoryMax/,
    ],
    [
      "a --node-ip that the node has lost",
      {
        clues: kubeletLogs(
          'err="failed to validate nodeIP: node IP: 10.9.8.7 not found in the host\'s network interfaces"',
        ),
      },
      "address-missing",
      /--node-ip is 10\.9\.8\.7/,
    ],
  ];
  for (const [title, shown, code, says] of cases)
    it(`is one finding: ${title}`, () => {
      expect(codes(shown)).to.deep.equal([code]);
      const [first] = find(shown);
      expect(`${first?.cause}; ${first?.nextStep}`).to.match(says);
    });

  it("explains every pod whose sandbox fails, and ignores what the pods logged before the reboot", () => {
    const [first, ...others] = find(sandboxError("something unexpected"));
    expect(first).to.include({ code: "sandbox-fails", about: "runtime" });
    expect(first?.explains).to.have.length(servers.length);
    expect(others).to.deep.equal([]);
  });

  it("belongs to the pod if the pod's memory limit is too low for its sandbox", () => {
    const shown = sandboxError("container init was OOM-killed (memory limit too low?)");
    expect(codes(shown)).to.include("out-of-memory").and.not.to.include("sandbox-fails");
  });

  it("names the CRI plugin's own error for containerd 2", () => {
    const pluginErrors = [
      'level=warning msg="failed to load plugin" error="no zfs" id=io.containerd.snapshotter.v1.zfs',
      'level=warning msg="failed to load plugin" error="invalid cri image config: `mirrors` cannot be set" id=io.containerd.cri.v1.images',
    ];
    const shown = exits(
      "kubelet",
      '"command failed" err="validate CRI v1 runtime API: unknown service runtime.v1.RuntimeService"',
    );
    const found = find({ ...shown, clues: { ...shown.clues, kubelet: { ...healthy.kubelet, pluginErrors } } });
    expect(found.map(({ code }) => code)).to.deep.equal(["cri-disabled"]);
    expect(found[0]?.cause).to.contain("`mirrors` cannot be set");
  });

  it("does not quote the content of an encryption configuration", () => {
    const error = `error while parsing file: Object 'Kind' is missing in 'keys: c2VjcmV0a2V5'`;
    const found = find(serverExits("kube-apiserver", "--encryption-provider-config=/etc/kubernetes/enc.yaml", error));
    expect(found[0]?.code).to.equal("configuration-file-invalid");
    expect(`${found[0]?.cause} ${found[0]?.evidence}`).to.contain("Kind").and.not.to.contain("c2VjcmV0a2V5");
  });
});

describe("an unrecognised error", () => {
  it("is the program's own line, not systemd's, a warning or a stack frame", () => {
    const [first] = find(
      exits("containerd", 'level=warning msg="failed to probe"', "containerd: the deciding error", "main.failed(0x1)"),
    );
    expect(first?.code).to.equal("unit-fails");
    expect(first?.cause).to.match(/unrecognised error: containerd: the deciding error$/);
  });

  it("is not one of the failed API requests that a kubelet logs all the time", () => {
    const [first] = find(
      exits("kubelet", 'E1227 "Odd" err="the deciding error"', 'E1227 "Failed to watch" err="connection refused"'),
    );
    expect(first?.cause).to.contain("the deciding error");
  });

  it("is systemd's reason if the program did not run", () => {
    const [first] = find(exits("kubelet", "kubelet.service: Failed to fork: Cannot allocate memory"));
    expect(first?.code).to.equal("unit-fails");
    expect(first?.cause).to.contain("Failed to fork");
  });

  it("is not reported for a kubelet that waits for a failing runtime", () => {
    const units = [
      looping("containerd", ["containerd: odd"]),
      looping("kubelet", ['"command failed" err="validate service connection"']),
    ];
    const services = seen(["containerd", "kubelet"].map((name) => service(name, { state: "failed" })));
    expect(find({ change: { services }, clues: { units } }).map(({ about }) => about)).to.deep.equal(["runtime"]);
  });

  const pods: Readonly<Record<string, NodeEvidence>> = {
    "waits for another component": { containers: [exitedContainer("kube-scheduler", "dial tcp: connection refused")] },
    "was killed": { containers: [exitedContainer("kube-scheduler", "E1227 odd", { exitCode: 137 })] },
    "logged only a warning": { containers: [exitedContainer("kube-scheduler", "W1227 odd")] },
    "has no kubelet": { change: down("kubelet"), containers: [exitedContainer("kube-scheduler", "E1227 odd")] },
  };
  for (const [title, shown] of Object.entries(pods))
    it(`is not reported for a pod that ${title}`, () => expect(codes(shown)).to.not.include("pod-fails"));
});

describe("an error that is out of date", () => {
  const error = "Error: unknown flag: --old";

  it("is not a cause once the container has been replaced", () => {
    const fresh = { createdAtSeconds: nowSeconds - 2, startedAtSeconds: nowSeconds - 2, ready: false };
    const old = exitedContainer("kube-scheduler", error, { reason: "OOMKilled" });
    expect(codes({ containers: [old] })).to.include.members(["flag-unknown", "out-of-memory"]);
    expect(codes({ containers: [old, container("cp-0", "kube-scheduler", fresh)] }))
      .to.not.include.members(["flag-unknown"])
      .and.not.to.include("out-of-memory");
  });

  it("is not a cause if the container is older than the manifest", () => {
    const old = exitedContainer("kube-scheduler", error, { createdAtSeconds: nowSeconds - 7200 });
    expect(codes({ containers: [old] })).to.deep.equal([]);
  });

  it("is not a cause if the kubelet's last attempt failed for another reason", () => {
    const attempt = (age: number, error: string) => ({
      atSeconds: nowSeconds - age,
      text: `"Error syncing pod, skipping" err="${error}" pod="kube-system/kube-scheduler-cp-0"`,
    });
    const lines = [
      attempt(100, "CreatePodSandboxError: odd"),
      attempt(5, "ErrImagePull: failed to pull image r.io/s:v1"),
    ];
    const units = healthy.units.map((one) => (one.name === "kubelet" ? { ...one, lines } : one));
    const containers = [exitedContainer("kube-scheduler", "", { exitCode: 0 })];
    expect(codes({ clues: { units }, containers })).to.deep.equal(["image-missing"]);
  });

  it("is not a cause if the kubelet has restarted since", () => {
    const shown = sandboxError("something unexpected");
    const units = shown.clues?.units?.map((one) => ({ ...one, upSeconds: 1 }));
    expect(codes({ ...shown, clues: { units } })).to.deep.equal([]);
  });
});

describe("different cgroup drivers in the two configurations", () => {
  const codesWith = (fields: object) =>
    codes({
      clues: {
        kubelet: {
          ...healthy.kubelet,
          config: `${healthy.kubelet.config}cgroupDriver: systemd\n`,
          cgroups: "SystemdCgroup = false",
          ...fields,
        },
      },
      containers: [exitedContainer("kube-scheduler", "", { exitCode: 0 })],
    });

  it("are no cause if the kubelet asks the runtime, or if the versions are unknown", () => {
    expect(codesWith({ version: "v1.34.1", containerdVersion: "2.1.4" })).to.not.include("cgroup-driver");
    expect(codesWith({ version: undefined, containerdVersion: undefined })).to.not.include("cgroup-driver");
  });

  it("are a cause if the kubelet or containerd is too old for that", () => {
    expect(codesWith({ version: "v1.34.1", containerdVersion: "1.7.27" })).to.include("cgroup-driver");
    expect(codesWith({ version: "v1.30.1", containerdVersion: "2.1.4" })).to.include("cgroup-driver");
  });

  it("are a cause while all pods work, if no new pod could start", () => {
    const codesOf = (own: string, cgroups: string) => {
      const config = `${healthy.kubelet.config}cgroupDriver: ${own}\n`;
      return codes({ clues: { kubelet: { ...healthy.kubelet, config, cgroups, containerdVersion: "1.7.27" } } });
    };
    expect(codesOf("cgroupfs", "SystemdCgroup = true")).to.deep.equal(["cgroup-driver"]);
    expect(codesOf("systemd", "SystemdCgroup = false")).to.deep.equal([]);
    expect(codesOf("systemd", "SystemdCgroup = true")).to.deep.equal([]);
  });

  it("are judged by the settings that take effect", () => {
    const isFound = (driver: string, fields: object) => {
      const config = `kind: KubeletConfiguration\n${healthy.kubelet.config}${driver && `cgroupDriver: ${driver}\n`}`;
      const own = { config, cgroups: "SystemdCgroup = true", containerdVersion: "1.7.27", ...fields };
      return codes({ clues: { kubelet: { ...healthy.kubelet, ...own } } }).includes("cgroup-driver");
    };
    const unitFlags = ["--kubeconfig=/etc/kubernetes/kubelet.conf", "--config=/var/lib/kubelet/config.yaml"];
    expect(isFound("cgroupfs", { cgroups: "SystemdCgroup = false # was = true" })).to.equal(false);
    expect(isFound("cgroupfs", { unitFlags: [...unitFlags, "--cgroup-driver=systemd"] })).to.equal(false);
    expect(isFound("cgroupfs", { unitFlags: [...unitFlags, "--config-dir=/etc/kubelet.d"] })).to.equal(false);
    expect(isFound("", { flags: "--cgroup-driver=cgroupfs\n--cgroup-driver=systemd" })).to.equal(false);
    expect(isFound("", { unitFlags: [...unitFlags, "--cgroup-driver="] })).to.equal(false);
    expect(isFound("", { unitFlags: undefined })).to.equal(false);
    expect(isFound("", { unitFlags })).to.equal(true);
  });

  it("include containerd 1's default, but only with cgroup v2", () => {
    expect(codesWith({ containerdVersion: "1.7.27", cgroups: "", hasCgroupV2: true })).to.include("cgroup-driver");
    expect(codesWith({ containerdVersion: "1.7.27", cgroups: "", hasCgroupV2: false })).to.not.include("cgroup-driver");
  });
});

describe("a node name that differs from the host name", () => {
  const host = seen({ hostName: "other", kubeletNodeName: "cp-0", timeSeconds: nowSeconds });
  it("is no fault while the kubelet uses the name in its certificate", () =>
    expect(find({ change: { host }, clues: kubeletLogs() })).to.deep.equal([]));
});

describe("the service account key", () => {
  const newKey = () =>
    String(generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ type: "spki", format: "pem" }));
  const [own, other] = [newKey(), newKey()];
  const [keyPath, publicPath] = ["/etc/kubernetes/pki/sa.key", "/etc/kubernetes/pki/sa.pub"];
  const flags = [`--service-account-signing-key-file=${keyPath}`, `--service-account-key-file=${publicPath}`];
  const pods = [mountedPod("kube-apiserver", flags), ...servers.slice(1)];
  const files = (publicKey: string, pem?: string) => ({
    certificates: {
      ...healthy.certificates,
      keys: [{ path: keyPath, publicKey }],
      publicKeys: pem === undefined ? [] : [{ path: publicPath, pem }],
    },
  });
  const reported = (clues: Partial<NodeDiagnostics>, ...peers: readonly Partial<NodeDiagnostics>[]) =>
    find({
      pods,
      clues,
      peers: peers.map((peer, index) => observed(`cp-${index + 1}`, pods, { clues: withDiagnostics(peer) })),
    })
      .filter(({ code }) => code === "service-account-key-mismatch")
      .map(({ where, cause }) => `${where}: ${cause}`);

  it("is accepted if it matches, during a rotation, and if sa.pub was not read", () => {
    expect(reported(files(own, own), files(own, own))).to.deep.equal([]);
    expect(reported(files(other, own + other), files(own, own + other))).to.deep.equal([]);
    expect(reported(files(own))).to.deep.equal([]);
  });

  it("is reported on the node whose sa.pub does not match", () => {
    expect(reported(files(own, other), files(own, own)).join("\n")).to.match(
      /^cp-0: \S+sa\.key does not match \S+sa\.pub[^\n]*$/,
    );
  });

  it("is reported only on the node that differs from the other two", () => {
    expect(reported(files(other, other), files(own, own), files(own, own)).join("\n")).to.match(
      /^cp-0: .* on cp-1 and cp-2[^\n]*$/,
    );
  });
});
