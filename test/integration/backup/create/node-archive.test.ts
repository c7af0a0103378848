// Runs the real script that archives a node's files, on a node that is a temporary directory.

import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import fc from "fast-check";
import { openLocalNode } from "../../../../src/adapters/local-node";
import { archiveNode } from "../../../../src/backup/create/node-archive";
import { collectNodeFiles } from "../../../../src/backup/plan/files";
import { readArchive } from "../../../../src/backup/repository/file-archive";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import type { JsonObject } from "../../../../src/core/json";
import { seen } from "../../../../src/nodes/observation";
import { observed } from "../../../builders";
import { declare } from "../../../etcd/plan/builders";
import { expectHolds } from "../../../property/parameters";

/** An API server. `mounts` maps paths in the container to paths on the host. */
function apiServer(args: readonly string[], mounts: Readonly<Record<string, string>>): JsonObject {
  const volumes = Object.entries(mounts).map(([mountPath, path], index) => ({ name: `v${index}`, mountPath, path }));
  const container = {
    name: "kube-apiserver",
    image: "kube-apiserver",
    command: ["kube-apiserver", "--etcd-servers=https://127.0.0.1:2379", ...args],
    volumeMounts: volumes.map(({ name, mountPath }) => ({ name, mountPath })),
  };
  const spec = { containers: [container], volumes: volumes.map(({ name, path }) => ({ name, hostPath: { path } })) };
  return { apiVersion: "v1", kind: "Pod", metadata: { name: "kube-apiserver", namespace: "kube-system" }, spec };
}

describe("the archive of a node's files", function () {
  this.timeout(60_000);
  let root: string;
  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), "quorate-files-")));
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  const write = (path: string, content: string | Buffer = "content\n"): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
    return join(root, path);
  };

  /** Archives the node. Its usual path is `kubernetes`. Returns the paths relative to the root. */
  async function archive(pod: JsonObject, configured?: object, files?: object) {
    const manifestDirectory = dirname(write("kubernetes/manifests/kube-apiserver.yaml", JSON.stringify(pod, null, 1)));
    const etcd = declare(1, "static-pod", { dataDirectory: join(root, "data") });
    const node = observed("cp-0", [pod], configured && { etcd: seen({ settings: { configured } }) });
    const step = collectNodeFiles({ etcd, manifestDirectory, nodes: { "cp-0": { files } } }, "cp-0", [node]);
    const nodes = openLocalNode(
      controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "local", sudo: false } } } }),
    );
    const own = (paths: Iterable<string>) =>
      [...paths].filter((path) => path.startsWith(root)).map((path) => path.slice(root.length + 1));
    try {
      const result = await archiveNode(nodes, { ...step, paths: [join(root, "kubernetes")] }, join(root, "out"));
      if (result.kind === "failed") throw new Error(result.message);
      return { ...result, paths: own(result.paths), files: own((await readArchive(result.tarFile)).keys()) };
    } finally {
      await nodes.close();
    }
  }

  it("has an encryption key that is mounted from elsewhere, under a name that needs quoting", async () => {
    const providers = [{ aesgcm: { keys: [{ name: "key1", secret: Buffer.alloc(32).toString("base64") }] } }];
    write("o'ps $(keys)/enc.yaml", JSON.stringify({ kind: "EncryptionConfiguration", resources: [{ providers }] }));
    write("o'ps $(keys)/unrelated");
    const pod = apiServer(["--encryption-provider-config=/enc/enc.yaml"], { "/enc": `${root}/o'ps $(keys)` });
    const { paths, keys } = await archive(pod);
    expect(paths).to.deep.equal(["kubernetes", "o'ps $(keys)/enc.yaml"]);
    expect(keys.map(({ name }) => name)).to.deep.equal(["key1"]);
  });

  it("follows references through other files, relative names and drop-in directories, and stops at a cycle", async () => {
    write("admission/config.yaml", "kubeConfigFile: /in/webhook.conf\n# path: /in/commented\n");
    write("admission/webhook.conf", `  client-key: keys/client.key\n  more: ${root}/more.d\n  back: /in/config.yaml\n`);
    for (const path of ["admission/keys/client.key", "admission/commented", "more.d/10.conf"]) write(path);
    const pod = apiServer(["--admission-control-config-file", "/in/config.yaml"], { "/in": `${root}/admission` });
    expect((await archive(pod)).paths).to.deep.equal([
      "admission/config.yaml",
      "admission/keys/client.key",
      "admission/webhook.conf",
      "kubernetes",
      "more.d/10.conf",
    ]);
  });

  it("has the content behind links that lead out of the usual paths", async () => {
    write("vault/pki/ca.key");
    write("vault/v2/token.csv");
    mkdirSync(join(root, "kubernetes"));
    symlinkSync("../vault/pki", join(root, "kubernetes/pki"));
    symlinkSync("v2/token.csv", join(root, "vault/current"));
    symlinkSync(join(root, "vault/current"), join(root, "kubernetes/token.csv"));
    symlinkSync("loop", join(root, "kubernetes/loop"));
    const args = ["--token-auth-file=/k/token.csv", "--oidc-ca-file=/k/loop"];
    const { paths, files } = await archive(apiServer(args, { "/k": `${root}/kubernetes` }));
    expect(paths).to.deep.equal(["kubernetes", "vault/current", "vault/pki", "vault/v2/token.csv"]);
    expect(files).to.include.members(["kubernetes/pki/ca.key", "kubernetes/token.csv"]);
  });

  it("has the files in etcd's settings and the key of each CA, and the mode of their directories", async () => {
    const serverTls = { ca: write("my pki/ca.pem"), certificate: write("my pki/a.pem"), key: write("my pki/b") };
    const peerTls = { ca: write("ssl/certs/peers-cert.pem") };
    for (const path of ["my pki/ca-key.pem", "ssl/private/peers.key", "ssl/private/web.key"]) write(path);
    chmodSync(join(root, "my pki"), 0o750);
    const { paths, message, tarFile } = await archive(apiServer([], {}), { serverTls, peerTls, files: [] });
    expect(message).to.equal(undefined);
    expect(paths).to.deep.equal([
      "kubernetes",
      ...["a.pem", "b", "ca-key.pem", "ca.pem"].map((name) => `my pki/${name}`),
      "ssl/certs/peers-cert.pem",
      "ssl/private/peers.key",
    ]);
    execFileSync("sh", ["-c", 'umask 077 && tar -xpf "$0"', tarFile], { cwd: join(root, "out") });
    expect(statSync(join(root, "out", root, "my pki")).mode & 0o777).to.equal(0o750);
  });

  it("is incomplete without a key that etcd needs [guard: complete-backup-without-etcd-files]", async () => {
    const serverTls = { certificate: write("pki/server.pem"), key: join(root, "pki/lost.pem") };
    const { paths, message } = await archive(apiServer([], {}), { serverTls, peerTls: {}, files: [] });
    expect(paths).to.include("pki/server.pem");
    expect(message).to.equal(`etcd needs files that were not found: ${serverTls.key}`);
  });

  it("has the declared files that nothing refers to, except programs, hosts files and strays", async () => {
    const kinds = ["configuration", "issued", "key", "packaged", "shared"];
    const files = {
      ...Object.fromEntries(kinds.map((kind) => [write(kind), { kind }])),
      [write("stray")]: { kind: "configuration", absent: true },
    };
    const { paths } = await archive(apiServer([], {}), undefined, files);
    expect(paths).to.deep.equal(["configuration", "issued", "key", "kubernetes"]);
  });

  it("leaves out audit logs, etcd's data, programs and large files", async () => {
    for (const name of ["audit.log", "audit-2026-01-02T03-04-05.000.log.gz", "audit-policy.yaml"])
      write(`kubernetes/audit/${name}`);
    const program = write("program", Buffer.from("\x7fELF\0\0"));
    chmodSync(program, 0o755);
    const others = [write("data/member/snap/db"), write("large", Buffer.alloc(5_000_000, "x")), program];
    write("kubernetes/audit/list", others.join("\n"));
    const args = ["--audit-log-path=/a/audit.log", "--audit-policy-file=/a/audit-policy.yaml", "--list=/a/list"];
    const { files } = await archive(apiServer(args, { "/a": `${root}/kubernetes/audit` }));
    expect(files).to.have.members([
      "kubernetes/manifests/kube-apiserver.yaml",
      "kubernetes/audit/audit-policy.yaml",
      "kubernetes/audit/list",
    ]);
  });

  it("passes only absolute paths on one line to the node, whatever a manifest contains", async () => {
    const text = fc.string({
      unit: fc.constantFrom("/", "/a", "..", "\n", "\0", "=", ",", "--log-file", "'"),
      maxLength: 6,
    });
    const etcd = declare(1, "static-pod");
    const inputs = fc.tuple(fc.array(text), fc.dictionary(text, text));
    const check = ([args, mounts]: [string[], Record<string, string>]) => {
      const observation = observed("cp-0", [apiServer(args, mounts)]);
      const { references } = collectNodeFiles({ etcd, manifestDirectory: "/m" }, "cp-0", [observation]);
      const mounted = references?.mounts.flatMap(({ inContainer, onHost }) => [inContainer, onHost]) ?? [];
      for (const path of [...(references?.files ?? []), ...(references?.unwanted ?? []), ...mounted])
        expect(path).to.match(/^(\/(?!\.\.(\/|$))[^/\p{Cc}]+)+$/u);
    };
    await expectHolds({ name: "paths of a manifest", inputs, check }, { numRuns: 300 });
  });
});
