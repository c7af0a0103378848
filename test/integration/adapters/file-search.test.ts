// Searches a temporary directory with the real scripts, and declares what they find.

import { readFileSync } from "node:fs";
import { expect } from "chai";
import { searchFiles } from "../../../src/adapters/file-search";
import { discoverFiles, skippedFiles } from "../../../src/control-plane/discover/files";
import { listLeftOutFiles } from "../../../src/control-plane/discover/left-out-files";
import { filesSchema } from "../../../src/nodes/files/declaration";
import { sha256Of } from "../../../src/nodes/files/record";
import { seen, unknown, valueIn } from "../../../src/nodes/observation";
import { observed } from "../../builders";
import { FileNode } from "../../nodes/probe/file-node";
import { skip } from "../../skip";
import { expectWording } from "../../wording";

function podWith(name: string, args: readonly string[], path: string) {
  const container = { name, image: name, command: [name, ...args], volumeMounts: [{ name: "v", mountPath: "/in" }] };
  const spec = { containers: [container], volumes: [{ name: "v", hostPath: { path } }] };
  return { apiVersion: "v1", kind: "Pod", metadata: { name, namespace: "kube-system" }, spec };
}

describe("the search for a node's files", function () {
  this.timeout(60_000);
  let node: FileNode;
  beforeEach(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    node = new FileNode();
  });
  afterEach(() => node?.remove());

  /** `summary` has the kind and the readers of each file in the directory. */
  async function search(pods = [podWith("etcd", [], node.path("none"))]) {
    const plain = observed("cp-0", pods);
    const base = { ...plain, host: seen({ ...valueIn(plain.host), runtime: "containerd" }) };
    const runSections = async ({ sections: [script] }) => ({ sections: new Map([[script.name, node.run(script)]]) });
    const observation = { ...base, files: await searchFiles(node.declare(), base, { runSections }, 60) };
    const files = filesSchema.parse(discoverFiles(observation));
    const summary = Object.entries(files)
      .filter(([path]) => path.startsWith(node.root))
      .map(([path, { kind, absent, services = [], pods: readers = [] }]) =>
        [path.slice(node.root.length + 1), absent ? "absent" : kind, ...services, ...readers].join(" "),
      );
    return { observation, files, summary };
  }

  const addUnit = (name: string, text: string, more: readonly string[] = []) =>
    node.addUnit(name, node.write(`bin/${name}`, "\0", 0o755), [
      `FragmentPath=${node.write(`${name}.service`, text)}`,
      ...more,
    ]);

  it("follows the kubelet's unit, and leaves out what programs rewrite", async () => {
    const rewritten = ["bootstrap-kubelet.conf", "kubelet-client-current.pem", "cpu_manager_state"].map((name) =>
      node.write(name),
    );
    const flags = node.write(
      "flags.env",
      `ARGS="--config=${node.write("config.yaml", rewritten.join(" "), 0o640)} --config-dir=${node.path("more")}"\n`,
    );
    const script = node.write("prepare.sh", `#!/bin/sh\ntouch ${node.write("stamp")}\n`, 0o755);
    const optional = [flags, node.write("default", "KUBELET_EXTRA_ARGS=\n"), node.path("sysconfig")];
    // The kubelet also loads the drop-ins of subdirectories, and hidden ones.
    const dropIns = ["more/10.conf", "more/old/10.conf", "more/.20.conf"];
    for (const name of [...dropIns, "more/10.conf.bak"]) node.write(name);
    addUnit(
      "kubelet",
      `ExecStartPre=sh -c '${script} > ${node.write("generated.env")}'\n`,
      optional.map((path) => `EnvironmentFiles=${path} (ignore_errors=yes)`),
    );
    const { summary, files } = await search();
    expect(summary).to.have.members([
      "bin/kubelet packaged kubelet",
      ...["config.yaml", "default", "flags.env", "kubelet.service", ...dropIns, "prepare.sh"].map(
        (name) => `${name} configuration kubelet`,
      ),
      "more/**/*.conf absent kubelet",
      "sysconfig absent kubelet",
    ]);
    expect(files[node.path("config.yaml")]).to.include({ mode: "0640" }).and.to.have.property("owner");
    expect(files["/etc/systemd/system/kubelet.service.d/*.conf"]).to.include({ absent: true });
  });

  it("records the checksum of an intact binary, and of no other packaged file", async () => {
    addUnit("kubelet", "");
    const checksumOf = async (content: string | Buffer) => {
      const path = node.write("bin/kubelet", content, 0o755);
      return (await search()).files[path].checksum;
    };
    const whole = readFileSync("/bin/bash");
    expect(await checksumOf(whole)).to.match(new RegExp(`^\\d+ ${whole.length}$`));
    for (const other of [whole.subarray(0, 5000), "#!/bin/sh\n"]) expect(await checksumOf(other)).to.equal(undefined);
  });

  it("follows containerd's imports, and declares no pattern that an undeclared file matches", async () => {
    node.write("parts/a.toml", `config_path = "${node.path("registries")}"\n`);
    node.write("parts/latin.toml", Buffer.from("# é\n", "latin1"));
    node.write("odd/directory.toml/x");
    node.write("registries/docker.io/hosts.toml");
    addUnit(
      "containerd",
      `ExecStart=containerd -c ${node.write("config.toml", 'imports = [\n"parts/*.toml", "odd/*.toml"]\n')}\n`,
    );
    const { summary, observation } = await search();
    expect(summary.slice(3)).to.deep.equal([
      "parts/*.toml absent containerd",
      "parts/a.toml configuration containerd",
      "parts/latin.toml packaged containerd",
      "registries/docker.io/hosts.toml configuration",
    ]);
    expect(skippedFiles(observation)).to.deep.include.members([
      { path: node.path("odd/directory.toml"), reason: "it is a directory" },
      { path: node.path("parts/latin.toml"), reason: "it is not UTF-8 text" },
    ]);
  });

  it("declares a pod's keys and tokens by fingerprint, and neither its log nor an unknown pod's state", async () => {
    const keys = {
      tokens: "hunter2,admin,1",
      bare: "hunter2hunter2\n",
      der: "0\0hunter2",
      hook: "server: https://hook.test\nclient-key-data: hunter2\n",
    };
    for (const [name, text] of Object.entries(keys)) node.write(`api/${name}`, text);
    node.write("api/admission.yaml", "kubeConfigFile: /in/hook\ntokenFile: bare\nkeyFile: der\n");
    for (const name of ["api/audit", "app/counter"]) node.write(name);
    const args = [
      "--token-auth-file=/in/tokens",
      "--admission-control-config-file=/in/admission.yaml",
      "--audit-log-path=/in/audit",
    ];
    const { summary, observation, files } = await search([
      podWith("kube-apiserver", args, node.path("api")),
      podWith("app", ["--store=/in/counter"], node.path("app")),
    ]);
    expect(summary).to.have.members([
      "api/admission.yaml configuration kube-apiserver",
      ...Object.keys(keys).map((name) => `api/${name} key kube-apiserver`),
    ]);
    expect(files[node.path("api/tokens")]).to.include({ fingerprint: `sha256:${sha256Of(keys.tokens)}` });
    expect(valueIn(observation.files).search.hostNames).to.include("hook.test");
    expect(JSON.stringify(observation)).not.to.include("hunter2");
  });

  it("gives a reason for each named file that it does not declare", async () => {
    const named = [
      node.write("kubelet-client-current.pem"),
      node.write("kubelet.log"),
      node.write("helper", "\0", 0o755),
      node.write("large", "x".repeat(2 ** 22 + 1)),
      node.write("ignored"),
      "/etc/passwd",
    ];
    addUnit("kubelet", `ExecStartPre=-sh -c 'cat ${named.join(" ")} >"${node.write("generated")}"'\n`);
    for (const name of ["api/audit", "app/counter"]) node.write(name);
    const pods = [
      podWith("kube-apiserver", ["--audit-log-path=/in/audit", "--oidc-ca-file=/in/unseen"], node.path("api")),
      podWith("app", ["--store=/in/counter"], node.path("app")),
    ];
    const { observation, files } = await search(pods);
    const { [node.path("ignored")]: _ignored, ...kept } = files;
    const residue = seen([{ kind: "missing-input", path: node.path("api/unseen") }]);
    const nodes = { "cp-0": { staticPods: { "kube-apiserver": pods[0], app: pods[1] } } };
    const isIgnored = (path: string) => path.endsWith("/ignored");
    const all = listLeftOutFiles({ nodes }, [{ ...observation, residue }], { "cp-0": kept }, isIgnored);
    const own = all.filter(({ path }) => path.startsWith(node.root));
    expect(all.map(({ path }) => path)).to.include.members(named);
    expect(own.filter(({ mustExist }) => mustExist)).to.have.length(1);
    expectWording(own.map(({ path, reason }) => `${path}: ${reason}`));
  });

  it("takes a load balancer only if it forwards to the API server's port", async () => {
    addUnit("haproxy", `ExecStart=haproxy -f ${node.write("haproxy.cfg", "server cp-0 cp-0:6443\n")}\n`);
    addUnit("nginx", `ExecStart=nginx -c ${node.write("nginx.conf", "listen 80;\n# 6443\n")}\n`);
    expect((await search()).summary).to.deep.equal([
      "bin/haproxy packaged haproxy",
      "haproxy.cfg configuration haproxy",
      "haproxy.service configuration haproxy",
    ]);
  });

  it("fails if the manifests are unknown, because files would be missed", async () => {
    const base = observed("cp-0", [], { manifests: unknown("it timed out") });
    const files = await searchFiles(node.declare(), base, { runSections: expect.fail }, 10);
    expect(() => discoverFiles({ ...base, files })).to.throw("it timed out");
  });
});

describe("the files that a node shares with other software", () => {
  function declare(texts: Record<string, string>) {
    const files = Object.entries(texts).map(([path, text]) => ({
      path,
      state: "present",
      text,
      sha256: sha256Of(text),
    }));
    const found = files.map(({ path }) => ({ path, role: "text", services: [], pods: [] }));
    const pod = podWith("kube-apiserver", ["--etcd-servers=https://etcd-1:2379"], "/none");
    return discoverFiles(
      observed("cp-0", [pod], { files: seen({ files, readers: [], search: { found, hostNames: ["api"] } }) }),
    );
  }

  it("has only the hosts entries that the control plane needs", () => {
    const text = "127.0.0.1 localhost\n::1 localhost\n10.0.0.1 cp-0 API\n10.0.0.2 etcd-1 printer\n";
    const entries = {
      api: ["10.0.0.1"],
      "cp-0": ["10.0.0.1"],
      "etcd-1": ["10.0.0.2"],
      localhost: ["127.0.0.1", "::1"],
    };
    expect(declare({ "/etc/hosts": text })).to.deep.equal({ "/etc/hosts": { kind: "shared", entries } });
  });

  it("has the CNI configuration only if no daemon writes to its directory", () => {
    const network = (name: string, type: string) => ({
      [`/etc/cni/net.d/${name}.conflist`]: JSON.stringify({ plugins: [{ type }] }),
    });
    expect(declare(network("10-site", "bridge"))).to.have.keys("/etc/cni/net.d/10-site.conflist");
    expect(declare({ ...network("10-site", "bridge"), ...network("05-cilium", "cilium-cni") })).to.deep.equal({});
    expect(declare(network("10-kindnet", "ptp"))).to.deep.equal({});
  });
});
