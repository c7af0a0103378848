// Tests the object readers and `backup verify --restore` on data that a real API server wrote into a real etcd.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect } from "chai";
import { privateDirectory } from "../../../src/adapters/private-directory";
import { findScratchPrograms } from "../../../src/backup/verify/scratch-restore/programs";
import { openSandbox } from "../../../src/backup/verify/scratch-restore/sandbox";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { openSnapshot } from "../../../src/etcd-data/snapshot";
import { builtInResources } from "../../../src/objects/built-in-resources";
import { dataOf, decodeObject } from "../../../src/objects/decode";
import { decryptValue } from "../../../src/objects/encryption";
import { BackedUpProject, kubeadmFiles, type NodeFiles } from "../../cli/backup/backed-up-project";
import { keyValue } from "../../etcd-data/key-spaces";
import { chooseCases } from "../../matrix";
import { encryptionConfig, testKey } from "../../objects/stored-objects";
import { freePort } from "../free-port";
import { installKubernetes } from "../lab/binaries";
import { Authority } from "../lab/certificates";
import { releases } from "../lab/kubeadm-releases";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { expectExit } from "../lab/project";
import { waitUntil } from "../lab/wait-until";
import { LoopbackCluster } from "./loopback-cluster";
import { useEtcd } from "./use-etcd";

const keys = [testKey("aesgcm", "gcm", 1), testKey("aescbc", "cbc", 2), testKey("secretbox", "box", 3)] as const;
const password = "hunter2-not-for-output";

/** Secrets use aesgcm, ConfigMaps aescbc, and Widgets secretbox. */
function configuration(): string {
  const parts = ["secrets", "configmaps", "widgets.example.com"].map((resource, index) =>
    JSON.parse(encryptionConfig(keys.slice(index, index + 1), [resource])),
  );
  return JSON.stringify({ ...parts[0], resources: parts.flatMap(({ resources }) => resources) });
}

function definition(kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  const spec = { group: "example.com", scope: "Namespaced", names: { kind, plural }, versions };
  return object("apiextensions.k8s.io/v1", "CustomResourceDefinition", `${plural}.example.com`, { spec });
}

function object(apiVersion: string, kind: string, path: string, fields: object = {}): object {
  const [name, namespace] = path.split("/").reverse();
  return { apiVersion, kind, metadata: { name, namespace, labels: { app: "shop" } }, ...fields };
}

const cases = (["3.4", "3.5", "3.6", "3.7"] as const).map((minor) => ({ name: `etcd ${minor}`, minor }));

for (const { name, minor } of chooseCases("verify-restore", cases, () => "etcd")) {
  describe(`backup verify --restore on ${name}`, function () {
    this.timeout(400_000);
    const binaries = useEtcd(minor);
    let programs: string;
    let project: BackedUpProject;
    let cluster: LoopbackCluster | undefined;
    let apiServer: ChildProcess | undefined;
    let files: NodeFiles;
    let snapshotFile: string;
    let entries: readonly KeyValue[];
    let servedTypes: readonly string[];

    async function stopCluster(): Promise<void> {
      if (apiServer?.kill("SIGKILL") === true) await once(apiServer, "exit");
      await cluster?.close();
      [apiServer, cluster] = [undefined, undefined];
    }

    before(async function () {
      this.timeout(openTimeoutMs);
      programs = labOrSkip(this, await installKubernetes(releases["1.33"].version)).directory;
      project = await BackedUpProject.create();
      const authority = await Authority.create(join(project.folder, "ca"));
      files = await kubeadmFiles(authority, configuration());
      cluster = await LoopbackCluster.create(binaries(), ["a"]);
      cluster.start("a");
      await cluster.untilServing();
      const written = (file: string, content: unknown): string => {
        writeFileSync(join(project.folder, file), String(content));
        return join(project.folder, file);
      };
      const port = await freePort();
      const key = written("server.key", files["/etc/kubernetes/pki/apiserver.key"]);
      const flags = {
        "etcd-servers": cluster.member("a").clientUrl,
        "bind-address": "127.0.0.1",
        "advertise-address": "192.0.2.1",
        "endpoint-reconciler-type": "none",
        "secure-port": port,
        "tls-cert-file": written("server.crt", files["/etc/kubernetes/pki/apiserver.crt"]),
        "tls-private-key-file": key,
        "service-account-key-file": join(project.folder, "server.crt"),
        "service-account-signing-key-file": key,
        "service-account-issuer": "test",
        "service-cluster-ip-range": "10.96.0.0/12",
        "token-auth-file": written("tokens", "test-token,admin,admin,system:masters\n"),
        "authorization-mode": "RBAC",
        "encryption-provider-config": written("encryption.json", configuration()),
      };
      const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
      const log = join(project.folder, "kube-apiserver.log");
      apiServer = spawn(join(programs, "kube-apiserver"), args, { stdio: ["ignore", "ignore", openSync(log, "w")] });
      const access = [
        `--server=https://127.0.0.1:${port}`,
        "--token=test-token",
        `--certificate-authority=${project.folder}/ca/ca.crt`,
      ];
      const kubectl = (words: readonly string[], input = ""): string =>
        execFileSync(join(programs, "kubectl"), [...access, ...words], {
          input,
          stdio: "pipe",
          env: { HOME: project.folder },
        }).toString();
      const create = (...items: readonly object[]) =>
        kubectl(["create", "--validate=false", "-f-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
      const hasSettled = async () => apiServer?.exitCode !== null || kubectl(["get", "--raw=/readyz"]);
      await waitUntil("the API server is ready", hasSettled, { deadlineMs: 240_000 });
      expect(apiServer.exitCode, readFileSync(log, "utf8").slice(-2000)).to.equal(null);
      create(object("v1", "Namespace", "shop"), definition("Widget"), definition("Gadget"));
      kubectl(["wait", "--for=condition=Established", "--timeout=120s", "crd", "--all"]);
      create(
        object("v1", "Secret", "shop/db", { stringData: { password, empty: "" } }),
        object("v1", "ConfigMap", "kube-system/kube-root-ca.crt", { data: { "ca.crt": authority.own.certificate } }),
        object("v1", "Service", "shop/web", { spec: { ports: [{ port: 80 }] } }),
        object("v1", "Node", "worker-1"),
        object("example.com/v1", "Widget", "shop/blue"),
        object("example.com/v1", "Gadget", "shop/red"),
        // More than one page.
        ...Array.from({ length: 260 }, (_, index) => object("v1", "ServiceAccount", `shop/account-${index}`)),
      );
      servedTypes = kubectl(["api-resources", "--verbs=watch", "--output=name"]).trim().split("\n");
      snapshotFile = join(project.folder, "real.db");
      cluster.etcdctl(["a"], "snapshot", "save", snapshotFile);
      await stopCluster();
      const snapshot = openSnapshot(snapshotFile);
      entries = Array.from(snapshot.entries(), (entry) => ({ ...entry, value: Buffer.from(entry.value) }));
      snapshot.close();
    });

    after(async () => {
      await stopCluster();
      project?.remove();
    });

    const restore = (id: string, ...more: readonly string[]) =>
      project.backup(
        "verify",
        id,
        "--restore",
        `--etcd=${binaries().etcd}`,
        `--kube-apiserver=${programs}/kube-apiserver`,
        ...more,
      );

    it("knows every built-in type that the API server stores", () => {
      const known = [...builtInResources.values()].map(({ group, resource }) =>
        `${resource}.${group}`.replace(/\.$/, ""),
      );
      const unknown = servedTypes.filter((type) => !known.includes(type));
      expect(unknown).to.have.members(["events.events.k8s.io", "gadgets.example.com", "widgets.example.com"]);
    });

    it("decrypts and decodes what each provider encrypted", () => {
      const paths = ["secrets/shop/db", "configmaps/kube-system/kube-root-ca.crt", "example.com/widgets/shop/blue"];
      const objects = paths.map((path, index) => {
        const { key, value } = entries.find((entry) => entry.key === `/registry/${path}`) as KeyValue;
        expect(value.toString("latin1")).to.contain(`k8s:enc:${keys[index]?.provider}:v1:`);
        const opened = decryptValue(keys, key, value);
        return opened.kind === "plain" ? decodeObject(opened.value) : undefined;
      });
      expect(objects.map((found) => found?.kind)).to.deep.equal(["Secret", "ConfigMap", "Widget"]);
      expect(objects.map((found) => found?.metadata.labels.app)).to.deep.equal(["shop", "shop", "shop"]);
      expect(objects[0] && dataOf(objects[0]).get("password")?.toString()).to.equal(password);
    });

    it("restores a good backup, serves every object, and leaves no process behind", async () => {
      const id = await project.store(1, snapshotFile, files, { etcdVersion: binaries().version });
      const output = expectExit(await restore(id, "--json"), 0);
      const { findings, details } = JSON.parse(output);
      const [{ content, restore: proof }] = details.backups;
      expect(findings).to.deep.equal([]);
      expect(content.objectsByKind).to.include({ ServiceAccount: 260, Node: 1, "Widget.example.com": 1 });
      expect(content.certificatesMatchSnapshot).to.equal(true);
      expect(proof.etcd.keys).to.equal(entries.length);
      expect(proof.apiServer.servedObjects).to.equal(content.objects);
      expect(proof.apiServer.secret).to.deep.equal({ name: "shop/db", encryption: "k8s:enc:aesgcm:v1:gcm" });
      expect(output).not.to.contain(password);
      expect(
        readFileSync(`/proc/${process.pid}/task/${process.pid}/children`, "utf8").trim().split(" ").map(commandOf),
      ).not.to.include("unshare");
    });

    it("fails if the API server's configuration has the key for the wrong resource", async () => {
      const misplaced = {
        ...files,
        "/srv/encryption/config.yaml": encryptionConfig(keys, ["configmaps", "widgets.example.com"]),
      };
      const id = await project.store(2, snapshotFile, misplaced);
      expectExit(await project.backup("verify", id), 0);
      const { findings } = JSON.parse(expectExit(await restore(id, "--json"), 2));
      expect(findings.map(({ kind }: { kind: string }) => kind)).to.deep.equal([
        "backup-objects-not-served",
        "backup-secret-unreadable",
      ]);
    });

    it("names the KMS as an outside dependency, and still checks the other objects", async () => {
      const config = JSON.parse(configuration());
      const kms = { apiVersion: "v2", name: "vault", endpoint: `unix://${project.folder}/kms.sock` };
      config.resources[0].providers.unshift({ kms });
      const sealed = keyValue("/registry/secrets/shop/sealed", "k8s:enc:kms:v2:vault:opaque");
      const orphan = keyValue(
        "/registry/gone.example.com/things/shop/old",
        JSON.stringify(object("gone.example.com/v1", "Thing", "shop/old")),
      );
      const changed = project.snapshotOf("kms.db", [...entries, sealed, orphan]);
      const id = await project.store(3, changed, { ...files, "/srv/encryption/config.yaml": JSON.stringify(config) });
      const output = expectExit(await restore(id), 0);
      expect(output).to.contain("k8s:enc:kms:v2:vault").and.contain("did not check 1 Thing.gone.example.com object");
      expect(output).to.contain("The backup restores. Values that need the KMS were not checked.");
    });

    it("reports the API server's own error if it cannot start with the backup's files", async () => {
      const broken = { ...files, "/etc/kubernetes/pki/apiserver.key": files["/etc/kubernetes/pki/ca.key"] ?? "" };
      const { findings } = JSON.parse(
        expectExit(await restore(await project.store(4, snapshotFile, broken), "--json"), 2),
      );
      expect(findings.map(({ kind }: { kind: string }) => kind)).to.deep.equal([
        "backup-key-mismatch",
        "backup-not-restorable",
      ]);
      expect(findings[1].evidence).to.contain("private key does not match public key");
    });

    it("needs no API server for an etcd without Kubernetes objects", async () => {
      const id = await project.store(6, project.snapshotOf("plain.db", [keyValue("a", "1"), keyValue("b", "2")]), {});
      const end = await project.backup("verify", id, "--restore", `--etcd=${binaries().etcd}`);
      expect(expectExit(end, 0)).to.contain("restored 2 keys").and.not.to.contain("API server");
    });

    it("does not blame the backup if this machine's etcd is older", async () => {
      const id = await project.store(5, snapshotFile, files, { etcdVersion: "3.99.0" });
      expect(JSON.parse(expectExit(await restore(id, "--json"), 1)).error.code).to.equal("unsupported");
    });

    it("gives the scratch programs no way to reach a listener on this machine", async () => {
      const listener = createServer((socket) => socket.end()).listen(await freePort(), "127.0.0.1");
      await once(listener, "listening");
      const { port } = listener.address() as { port: number };
      const directory = privateDirectory();
      const sandbox = await openSandbox(await findScratchPrograms({ etcd: binaries().etcd }, ""), directory.path, []);
      try {
        const script = `console.log(Object.keys(os.networkInterfaces()).join());
          net.connect(${port}, "127.0.0.1").on("error", (error) => console.log(error.code));`;
        const client = sandbox.start("client", process.execPath, ["-e", script]);
        expect(await client.exited).to.equal("0");
        expect(client.logLines()).to.deep.equal(["lo", "ECONNREFUSED"]);
      } finally {
        await sandbox.close();
        directory.remove();
        listener.close();
      }
    });
  });
}

function commandOf(pid: string): string {
  return readdirSync("/proc").includes(pid) ? readFileSync(`/proc/${pid}/comm`, "utf8").trim() : "";
}
