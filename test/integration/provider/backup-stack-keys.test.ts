// A backup stack reports a backup whose archives cannot open its snapshot.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { localBackupStore, readBackupRecord } from "../../../src/backup/repository/local-backup-store";
import { seen, unknown } from "../../../src/nodes/observation";
import { controlPlaneBackupResource } from "../../../src/provider/control-plane-backup";
import { BackupNodes, encryptedSecret, names } from "../../backup/create/backup-nodes";
import { useDirectory } from "../../backup/repository/stored-backups";
import { declare } from "../../etcd/plan/builders";
import { expectWording } from "../../wording";

const secret = Buffer.alloc(32, 1);
const configPath = "/srv/keys/enc.yaml";
const config = JSON.stringify({
  kind: "EncryptionConfiguration",
  resources: [{ providers: [{ aesgcm: { keys: [{ name: "key1", secret: secret.toString("base64") }] } }] }],
});
const pkiPaths = ["/etc/kubernetes/pki"];

describe("the keys in a backup stack", function () {
  this.timeout(60_000);
  const directory = useDirectory();
  let nowMs: number;
  let manifests: object;
  let away: string | undefined;
  let warnings: string[];

  beforeEach(() => {
    [nowMs, manifests, away, warnings] = [Date.parse("2026-11-21T12:00:00Z"), seen([]), undefined, []];
  });

  /** Returns nodes whose archive has the encryption configuration only if the step names it. */
  function openNodes() {
    const own = new BackupNodes(directory());
    own.views = own.views.filter(({ node }) => node !== away);
    own.entries = [encryptedSecret("a", "key1", secret)];
    const observe = async (node: string) => {
      const observed = await own.access.observe(node);
      if (observed.kind !== "observed") return observed;
      return { ...observed, manifests };
    };
    const collect = (step, into) => {
      own.files = { ...own.files, ...(step.paths.includes(configPath) && { [configPath]: config }) };
      return own.access.collect(step, into);
    };
    return {
      nodes: { ...own.access, observe, collect },
      clock: { nowMs: () => nowMs },
    };
  }

  function run(operation: "converge" | "read", settings: object) {
    const resource = controlPlaneBackupResource(async () => openNodes(), localBackupStore);
    const nodes = Object.fromEntries(names.map((node) => [node, { access: { kind: "ssh", host: node } }]));
    const { inputs } = resource.check({ nodes, etcd: declare(3), directory: join(directory(), "store"), ...settings });
    const log = async (severity: string, ...lines: string[]) => severity === "warning" && warnings.push(...lines);
    return resource[operation](inputs, {
      recorded: {},
      log,
      isSecret: () => false,
      isCancelled: () => false,
      openRecord: () => undefined,
    });
  }
  const stored = () => readdirSync(join(directory(), "store"));

  it("fail the run if the archives lack them, and every later read warns [guard: stack-backup-without-keys]", async () => {
    const { reasons, outputs } = await run("converge", { pkiPaths });
    expect(readBackupRecord(outputs.newest.folder).encryption).to.deep.equal([
      { prefix: "k8s:enc:aesgcm:v1:key1", values: 1, key: "missing" },
    ]);
    await run("read", { pkiPaths });
    expect([reasons.length, warnings.length]).to.deep.equal([1, 1]);
    expectWording([...reasons, ...warnings]);
  });

  it("are archived with extraPaths, also in an encrypted backup", async () => {
    for (const settings of [{}, { pkiPaths, passphrase: "a long passphrase" }]) {
      nowMs += 86_400_000;
      const { reasons, outputs } = await run("converge", { ...settings, extraPaths: [configPath] });
      expect([reasons, readBackupRecord(outputs.newest.folder).encryption[0].key]).to.deep.equal([[], "included"]);
    }
  });

  it("are not taken for complete if the manifests could not be read", async () => {
    manifests = unknown("timed out");
    const { reasons } = await run("converge", { extraPaths: [configPath] });
    expect(reasons).to.have.length(3);
    expectWording(reasons[0]);
  });

  it("keep the last backup that has them from the rotation [guard: prune-last-backup-with-keys]", async () => {
    for (const extraPaths of [[configPath], [], []]) {
      await run("converge", { keep: 1, extraPaths });
      nowMs += 86_400_000;
    }
    expect(stored()).to.deep.equal(["20261121T120000Z", "20261123T120000Z"]);
  });

  it("keep a backup that lacks a node if the next one lacks them [guard: replace-backup-with-keyless-one]", async () => {
    away = "cp-2";
    await run("converge", { extraPaths: [configPath] });
    [away, nowMs] = [undefined, nowMs + 3_600_000];
    await run("converge", {});
    expect(stored()).to.have.length(2);
  });
});
