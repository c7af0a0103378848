// A file that the declaration names, but has no entry for, must exist.

import { rmSync, symlinkSync } from "node:fs";
import { expect } from "chai";
import { isSettled } from "../../../../src/control-plane/control-plane-plan";
import { findFileFaults } from "../../../../src/control-plane/doctor/file-findings";
import { parseFingerprint } from "../../../../src/control-plane/probe/fingerprint";
import { fingerprintScripts } from "../../../../src/control-plane/probe/fingerprint-script";
import { parseSections } from "../../../../src/control-plane/probe/probe";
import { probeSections } from "../../../../src/control-plane/probe/script";
import { mapValues } from "../../../../src/core/json";
import { undeclaredInputs } from "../../../../src/nodes/files/inputs";
import { withNode } from "../../../../src/nodes/world/node-world";
import { observed, seen } from "../../../builders";
import { FileCluster } from "../../../control-plane/converge/file-cluster";
import { FileNode } from "../../../nodes/probe/file-node";
import { skip } from "../../../skip";
import { expectWording } from "../../../wording";

function podWith(name: string, args: readonly string[], { path = "/host", readOnly = true, more = {} } = {}) {
  const volumeMounts = [{ name: "v", mountPath: "/in", readOnly }];
  const containers = [{ name, image: name, command: [name, ...args], volumeMounts, ...more }];
  const spec = { containers, volumes: [{ name: "v", hostPath: { path } }] };
  return { apiVersion: "v1", kind: "Pod", metadata: { name, namespace: "kube-system" }, spec };
}

describe("the inputs that a declaration names", () => {
  const pathsOf = (staticPods: object, files = {}) => undeclaredInputs({ staticPods, files }).map(({ path }) => path);
  const ofService = (...texts: readonly string[]) =>
    pathsOf({}, { ...texts.map((content) => ({ kind: "configuration", content, services: ["a"] })) });

  it("include a pod's flags, variables and File volumes, as paths on the host", () => {
    const args = ["--oidc-ca-file=/in/a", "--tls-sni-cert-key=/in/b,/in/c:api", "--kubeconfig", "/in/d"];
    const pod = podWith("kube-apiserver", args, { more: { env: [{ name: "SSL_CERT_FILE", value: "/in/e" }] } });
    pod.spec.volumes.push({ name: "f", hostPath: { path: "/host/f", type: "File" } });
    expect(pathsOf({ pod })).to.deep.equal([..."abcdef"].map((name) => `/host/${name}`));
  });

  it("leave out outputs, files in the image, declared files, and an unknown pod's writable mounts", () => {
    const args = ["--audit-log-path=/in/a", "--log-file=/in/b", "--cert-dir=/in/c", "--config=/image/d"];
    const pair = ["--tls-cert-file=/in/e.crt", "--tls-private-key-file=/in/e.key"];
    const pods = {
      a: podWith("kube-apiserver", [...args, ...pair]),
      b: podWith("app", ["--db-file=/in/f"], { readOnly: false }),
    };
    expect(pathsOf(pods, { "/host/e.crt": { kind: "issued" } })).to.deep.equal([]);
  });

  it("include the files in settings", () => {
    const texts = [
      "authentication:\n  x509:\n    clientCAFile: /a\nresolvConf: /b\n",
      'ETCD_TRUSTED_CA_FILE="/c"\n',
      "ARGS=--cloud-config=/d --v=2\n",
      "[Service]\nEnvironmentFile=/e\nExecStartPre=/f start\n",
      "bind :6443 ssl crt /g ca-file /h\n",
    ];
    expect(ofService(...texts).join("")).to.equal("/a/b/c/d/e/f/g/h");
    const content = "apiVersion: apiserver.config.k8s.io/v1\nplugins:\n- path: /in/i\n";
    const files = { "/host/admission": { kind: "configuration", content, pods: ["a"] } };
    expect(pathsOf({ a: podWith("kube-apiserver", []) }, files)).to.deep.equal(["/host/i"]);
  });

  it("leave out the paths that a healthy node may lack", () => {
    const texts = [
      "[Service]\nEnvironmentFile=-/a\nExecStartPre=-/b\nPIDFile=/c\n# EnvironmentFile=/d\n",
      "A=--bootstrap-kubeconfig=/e --kubeconfig=/etc/kubernetes/kubelet.conf --resolv-conf=/etc/resolv.conf\n",
      'irqbalance_config_file = "/f"\nconfig_path = "/g"\nresolvConf: /h\nETCDCTL_KEY_FILE=/i\n',
      "#!/bin/sh\ncurl --ca-file /j\n",
    ];
    expect(ofService(...texts)).to.deep.equal(["/etc/resolv.conf"]);
    expect(ofService("ETCD_CERT_FILE=/a\n", "ExecStart=etcd --config-file=/b\n")).to.deep.equal(["/b"]);
  });

  it("are mapped to the host for a service that runs in a container", () => {
    const wrapper = "#!/bin/sh\ndocker run -v /host/pki:/pki:ro --env-file=/etc/etcd.env etcd\n";
    expect(ofService(wrapper, "ETCD_CERT_FILE=/pki/a\nETCD_KEY_FILE=/image/b\n")).to.deep.equal(["/host/pki/a"]);
  });
});

describe("the probe of an undeclared input", () => {
  let node: FileNode;
  beforeEach(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    node = new FileNode();
  });
  afterEach(() => node?.remove());

  function probe() {
    const plain = node.declare();
    const pod = podWith("kube-apiserver", ["--oidc-ca-file=/in/oidc.pem"], { path: node.path("certs") });
    const controlPlane = { ...plain, nodes: { "cp-0": { ...plain.nodes["cp-0"], staticPods: { a: pod } } } };
    const script = probeSections(controlPlane, "cp-0", {}, 10).find(({ name }) => name === "residue");
    const fingerprint = parseFingerprint(node.run(fingerprintScripts(controlPlane, "cp-0", 10).fingerprint));
    const { residue } = parseSections(controlPlane, "cp-0", new Map([["residue", node.run(script)]]));
    return { residue, watched: fingerprint?.files("residue") };
  }

  it("reports a deleted file and a broken link, and its output is not reused across the deletion", () => {
    const path = node.write("certs/oidc.pem");
    const before = probe();
    rmSync(path);
    const missing = seen([{ kind: "missing-input", path }]);
    expect([before.residue, probe().residue]).to.deep.equal([seen([]), missing]);
    expect(probe().watched).to.have.length(before.watched.length - 1);
    symlinkSync("gone", path);
    expect(probe().residue).to.deep.equal(missing);
  });

  it("is unknown if the path cannot be looked up [guard: unreadable-input]", () => {
    symlinkSync("certs", node.path("certs"));
    expect(probe().residue.kind).to.equal("unknown");
  });
});

describe("an undeclared input that is gone", function () {
  this.timeout(60_000);
  const path = "/etc/ssl/certs/oidc.pem";

  /** Declares that every API server needs the file, which cp-1 lacks. */
  function cluster(hasFiles: boolean): FileCluster {
    const made = new FileCluster(3).applied();
    const nodes = mapValues(made.controlPlane.nodes, ({ files, ...node }) => {
      const pod = structuredClone(node.staticPods["kube-apiserver"]);
      pod.spec.containers[0].command.push(`--oidc-ca-file=${path}`);
      return { ...node, ...(hasFiles && { files }), staticPods: { ...node.staticPods, "kube-apiserver": pod } };
    });
    made.controlPlane = { ...made.controlPlane, nodes };
    return made;
  }

  for (const hasFiles of [true, false])
    it(`is drift ${hasFiles ? "with" : "without"} declared files, and its reader keeps running [guard: missing-input]`, async () => {
      const made = cluster(hasFiles);
      made.world = withNode(made.world, "cp-1", { missingInputs: [path] });
      const { plan, steps } = await made.up();
      expect(steps.filter((step) => step.startsWith("cp-1"))).to.deep.equal([]);
      expect(steps).to.include("cp-0 writeManifest kube-apiserver.yaml");
      expect(plan.drifts.filter(({ kind }) => kind === "file-missing")).to.have.length(1);
      expectWording(plan.blockers.flatMap(({ reason, message, nextStep }) => [reason, message, nextStep]));
      made.world = withNode(made.world, "cp-1", { missingInputs: [] });
      await made.repair();
      expect(isSettled(made.preview())).to.equal(true);
    });

  // Doctor's probe knows no pods, so only its diagnostics show the file.
  for (const hasProject of [true, false])
    it(`is a fault for doctor ${hasProject ? "with" : "without"} a project`, () => {
      const { controlPlane } = cluster(false);
      const pods = Object.values(controlPlane.nodes["cp-1"].staticPods);
      const node = observed("cp-1", pods, { clues: { files: seen([{ path, kind: "missing" }]) } });
      const nodes = mapValues(controlPlane.nodes, (own) => (hasProject ? own : { ...own, staticPods: {} }));
      const faults = findFileFaults({ ...controlPlane, nodes }, [node]);
      expect(faults.map((fault) => [fault.kind, fault.code, fault.path])).to.deep.equal([
        ["file-gone", "file-gone", path],
      ]);
      expect(String(faults[0].nextStep).includes("quorate up")).to.equal(hasProject);
    });
});
