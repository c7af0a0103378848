// Declared key material: where a lost file comes from, and what is never overwritten.

import { readFileSync } from "node:fs";
import { Readable } from "node:stream";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { expect } from "chai";
import { putBackupFile, putRecord } from "../../../src/backup/repository";
import { backupAt, placesOf } from "../../../src/backup/repository/node-backups";
import { directoryStore } from "../../../src/backup/stores/directory";
import { objectToUpdate, rotatedOnPeers } from "../../../src/control-plane/capture/credentials";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { isRepaired } from "../../../src/control-plane/doctor/repaired-causes";
import { planCertificates } from "../../../src/control-plane/plan/certificates";
import { planKeyFiles } from "../../../src/control-plane/plan/keys/files";
import { Planner } from "../../../src/control-plane/plan/planner";
import { renderStep } from "../../../src/control-plane/text/step-command";
import { actionsOf } from "../../../src/core/advice";
import { BackupKeySearch } from "../../../src/runs/open/backup-keys";
import { readBackupCopy } from "../../../src/runs/open/key-copies";
import { chooseBackup } from "../../../src/runs/restore/files-source";
import { observeNode } from "../../../src/simulator";
import { storeStackBackup } from "../../backup/repository/stored-backups";
import { encryptionPath, pki, usePkiNode } from "../../certificates/pki-node";
import { holdHazards } from "../../control-plane/plan/hazards";
import { kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const common = { clusterId: "1", revision: 7, totalKeys: 1, missingNodes: [] };
const newServiceAccountKey = "key $P/sa.key; openssl pkey -in $P/sa.key -pubout -out $P/sa.pub";
const regenerate = `ca $P/ca /CN=kubernetes; leaf $P/apiserver $P/ca /CN=kube-apiserver $server; ${newServiceAccountKey}`;

describe("declared key material", () => {
  const node = usePkiNode();
  const running = () => {
    const { value } = observeNode(kubeadmWorld(1), "cp-0", node.declare()).containers;
    const containers = value.containers.map((container) => ({ ...container, startedAtSeconds: Date.now() / 1000 }));
    return { kind: "seen", value: { ...value, containers } };
  };
  let settings: object;
  let env: NodeJS.ProcessEnv;

  beforeEach(() => {
    settings = {};
    env = {};
  });

  async function backUp(day = 1, recipients: string[] = []): Promise<string> {
    const store = directoryStore(node.path("store"));
    const id = `2020010${day}T000000Z`;
    node.run("tar -cf files.tar etc");
    const file = await putBackupFile(
      store,
      id,
      "files.tar",
      Readable.from([readFileSync(node.path("files.tar"))]),
      recipients,
    );
    const files = [{ ...file, role: "files", node: "cp-0" }];
    await putRecord(store, {
      ...common,
      version: 2,
      id,
      takenAt: `2020-01-0${day}T00:00:00Z`,
      recipients,
      files,
      encryption: [],
    });
    settings = { backupPolicy: { store: { kind: "directory", path: node.path("store") }, recipients } };
    return id;
  }

  async function plan(peers = [], own = node.observe()) {
    const controlPlane = node.declare(undefined, settings, 1 + peers.length);
    const observations = [own, ...peers.map((peer, index) => ({ ...peer, node: `cp-${index + 1}` }))];
    const search = new BackupKeySearch(controlPlane, { lastRevision: undefined }, env);
    await search.update(observations);
    const facts = { controlPlane, observations, history: search.found };
    return { writes: [], ...planCertificates(controlPlane, "cp-0", observations, search.found), facts };
  }

  function expectRefusal({ writes, steps, blockers }, reason: string): void {
    expect([writes, steps, blockers[0]?.reason]).to.deep.equal([[], [], reason]);
    const lines = blockers.flatMap(({ message, nextStep }) => [message, String(nextStep)]);
    expectWording(lines.map((line) => line.replace(/sha256:\w+/g, "sha256:ID").replace(/-[0-9a-f]{10}\b/g, "-ID")));
  }

  function giveConsent({ blockers }): void {
    settings = { ...settings, accept: blockers[0].risks.map(({ id }) => id) };
  }

  it("keeps a new service account key in later runs, once its risk was accepted", async () => {
    node.change(newServiceAccountKey);
    const { blockers, facts } = await plan();
    const run = (recorded: object, accept?: readonly string[]) => {
      const controlPlane = node.declare(undefined, { accept });
      const planner = new Planner({ controlPlane, recorded, listSnapshots: () => ({ backups: [] }) });
      const made = planner.plan(facts.observations);
      return { drifts: made.drifts.filter(({ kind }) => kind === "certificate"), state: planner.memory.settle(made) };
    };
    expect(run(run({}).state).drifts).not.to.be.empty;
    expect(run(run({}, actionsOf(blockers[0]).at(-1).ids).state).drifts).to.deep.equal([]);
  });

  it("gets its public parts back from the node itself", async () => {
    const before = ["ca.crt", "sa.pub"].map((name) => node.read(`${pki}/${name}`));
    node.change("echo rubbish > $P/ca.crt; openssl pkey -in other.key -pubout -out $P/sa.pub");
    const { writes, blockers } = await plan();
    expect([writes.map(({ source }) => source.text), blockers]).to.deep.equal([before, []]);
    expect(writes.map((write) => write.sparesWorkingReaders)).to.deep.equal([true, false]);
  });

  it("gets back a CA that was created again under another name, and issues nothing [guard: accept-renamed-ca]", async () => {
    const before = node.read(`${pki}/ca.crt`);
    // The second name only has another string type, which OpenSSL accepts and Go does not.
    node.change("printf '[req]\\nstring_mask=nombstr\\ndistinguished_name=name\\n[name]\\n' > printable.conf");
    const printable = "/CN=kubernetes -config printable.conf -addext basicConstraints=CA:TRUE";
    for (const subject of ["/CN=other", printable]) {
      node.change(`openssl req -x509 -days 3000 -key $P/ca.key -subj ${subject} -out $P/ca.crt`);
      const { writes, steps, blockers } = await plan();
      expect([writes.map(({ source }) => source.text), steps, blockers]).to.deep.equal([[before], [], []]);
    }
  });

  it("keeps the issuer of a certificate while its CA is overwritten [guard: capture-without-issuer]", async () => {
    expect(objectToUpdate((await plan()).facts, "cp-0", `${pki}/apiserver.crt`)).to.equal(undefined);
    node.change("cp $P/apiserver.crt $P/ca.crt");
    const { facts } = await plan();
    expect(objectToUpdate(facts, "cp-0", `${pki}/apiserver.crt`)).to.contain("ca.crt is missing or damaged");
  });

  it("leaves a damaged key of a certificate to up", async () => {
    node.change(": > $P/apiserver.key");
    const { facts, ...planned } = await plan();
    const repairs = (path: string) =>
      isRepaired({ where: "cp-0", code: "key-other", path }, planned, facts.observations[0]);
    expect([`${pki}/apiserver.key`, `${pki}/other.key`].map(repairs)).to.deep.equal([true, false]);
  });

  it("issues nothing with a renamed CA of which there is no copy", async () => {
    node.change("openssl req -x509 -days 3000 -key $P/ca.key -subj /CN=other -out $P/ca.crt; rm $K/*.conf");
    expectRefusal(await plan(), "key-file-lost");
  });

  it("comes back from a single peer before the certificates are issued", async () => {
    const peer = node.observe();
    node.change("rm -r $P");
    const { writes, steps, blockers } = await plan([peer]);
    expect([writes.map(({ source }) => source.node), blockers]).to.deep.equal([Array(5).fill("cp-1"), []]);
    expect(steps.map(({ kind, isForecast }) => [kind, isForecast])).to.deep.equal([["renewCertificates", true]]);
  });

  it("comes back from an encrypted backup once its key is given", async () => {
    const identity = await generateIdentity();
    await backUp(1, [await identityToRecipient(identity)]);
    const before = node.read(`${pki}/sa.key`);
    node.change(": > $P/sa.key");
    expectRefusal(await plan(), "key-file-lost");
    node.write("identity", identity);
    env = { QUORATE_AGE_IDENTITY_FILE: "identity", PWD: node.path(".") };
    const { writes, facts } = await plan();
    const [{ source, path }] = writes;
    expect(String(await readBackupCopy(facts.controlPlane, { ...source, path }, env))).to.equal(before);
  });

  it("comes back from a backup stack", async () => {
    node.change(`tar -czf ${node.path("pki.tar.gz")} etc; rm $P/ca.key`);
    const archives = { "cp-0": readFileSync(node.path("pki.tar.gz")) };
    await storeStackBackup(node.path("stack"), "2020-01-01", { archives });
    settings = { backups: node.path("stack") };
    expect((await plan()).writes[0].source).to.include({ kind: "backup", backup: "20200101T000000Z" });
  });

  it("restarts etcd's pod if its certificate directory was removed", () => {
    const files = { [`${pki}/etcd/server.crt`]: { kind: "issued", subject: "/CN=cp-0", authority: `${pki}/ca.crt` } };
    const controlPlane = node.declare(files);
    const observed = node.observe(controlPlane);
    const restarted = (own) => planCertificates(controlPlane, "cp-0", [own]).steps[0].restarted?.programs;
    expect([restarted(observed), restarted({ ...observed, containers: running() })]).to.deep.equal([
      undefined,
      ["etcd"],
    ]);
  });

  it("keeps a running pod that has lost its key [guard: restart-without-key]", async () => {
    node.change("rm $P/sa.key");
    const { blockers, facts } = await plan([], { ...node.observe(), containers: running() });
    const steps = ["kube-apiserver", "kube-scheduler"].map((pod) => ({ kind: "restartPod", node: "cp-0", pod }));
    expect(holdHazards({ steps, blockers }, facts).steps).to.deep.equal([steps[0]]);
  });

  describe("an encryption configuration", () => {
    beforeEach(() => backUp());

    it("is restored if it is damaged, although etcd still mentions a retired key", async () => {
      node.change(`sed -i 's/secret: ..../secret: /' ${encryptionPath}`);
      expect((await plan()).writes[0]).to.include({ path: encryptionPath, sparesWorkingReaders: false });
      expectRefusal(await plan([], { ...node.observe(), containers: running() }), "key-file-lost");
    });

    it("is overwritten only with consent [guard: overwrite-valid-key]", async () => {
      node.change(`encryption key1 key2; sed -i 's/providers:/& \\&all/' ${encryptionPath}`);
      const refused = await plan();
      expectRefusal(refused, "key-file-changed");
      expect(objectToUpdate(refused.facts, "cp-0", encryptionPath)).to.equal(undefined);
      giveConsent(refused);
      expect((await plan()).writes).to.have.length(1);
    });

    it("never goes back once etcd has data under a new key [guard: restore-encryption-without-stored-key]", async () => {
      node.change("encryption key2 key1; store key2");
      giveConsent(await plan());
      expectRefusal(await plan(), "key-file-lost");
      node.change(`rm ${encryptionPath}`);
      expectRefusal(await plan(), "key-file-lost");
    });

    it("is not taken from an older backup if a newer one has another version [guard: restore-files-rotated-encryption]", async () => {
      node.change("encryption key2 key1");
      await backUp(2);
      node.change(`rm ${encryptionPath}`);
      const { facts, ...refused } = await plan();
      expectRefusal(refused, "key-file-lost");
      const site = { ...facts, history: () => ({}) };
      const error = await chooseBackup(
        site,
        [{ node: "cp-0", paths: [pki] }],
        { identities: [] },
        placesOf(site.controlPlane, {}),
      ).catch((thrown) => thrown);
      expect(error.message).to.contain("has another version");
    });

    it("is not restored if etcd's database cannot be read", async () => {
      node.change(`rm -r ${encryptionPath} /var/lib/etcd`);
      expectRefusal(await plan(), "key-file-lost");
    });

    it("comes from a peer after a finished rotation, although etcd still mentions the old key", async () => {
      const providers = [
        { aescbc: { keys: [{ name: "key2", secret: `${"+/Ab".repeat(10)}AAA=` }] } },
        { identity: {} },
      ];
      const type = { apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration" };
      const json = JSON.stringify({ ...type, resources: [{ resources: ["secrets"], providers }] });
      node.change(`printf %s '${json}' > ${encryptionPath}; store key1; store key2`);
      const rotated = { ...node.observe(), containers: running() };
      node.change(`rm ${encryptionPath}`);
      const { facts } = await plan([rotated]);
      const updated = rotatedOnPeers(facts, "cp-0");
      for (const name of ["cp-0", "cp-1"]) Object.assign(facts.controlPlane.nodes[name].files, updated);
      expect(updated[encryptionPath].retiredKeys).to.include("aescbc:key1");
      expect(planKeyFiles(facts, "cp-0").writes[0].source).to.include({ kind: "peer", node: "cp-1" });
    });

    it("comes from the rotated node if it is lost half-way through a rotation [guard: restore-rotated-key]", async () => {
      const old = node.observe();
      node.change("encryption key1 key2");
      const rotated = { ...node.observe(), containers: running() };
      node.change(`rm ${encryptionPath}`);
      const { facts, ...refused } = await plan([old, rotated]);
      expectRefusal(refused, "key-file-lost");
      const updated = rotatedOnPeers(facts, "cp-0");
      for (const name of ["cp-0", "cp-2"]) Object.assign(facts.controlPlane.nodes[name].files, updated);
      expect(planKeyFiles(facts, "cp-0").writes[0].source).to.include({ kind: "peer", node: "cp-2" });
    });
  });

  describe("the cluster's identity", () => {
    it("is neither used nor captured after a regeneration, before any `up` [guard: capture-replaced-identity]", async () => {
      await backUp();
      node.change(regenerate);
      const { facts, ...refused } = await plan();
      expectRefusal(refused, "certificates-ca-replaced");
      expect(objectToUpdate(facts, "cp-0", `${pki}/ca.crt`)).to.contain("was replaced");
      const kinds = findFaults(facts.controlPlane, facts.observations).map(({ kind }) => kind);
      expect(kinds.filter((kind) => kind.startsWith("certificate"))).to.deep.equal(["certificates-ca-replaced"]);
    });

    it("comes back from the newest backup that has it [guard: restore-files-other-identity]", async () => {
      const id = await backUp(1);
      node.change(regenerate);
      await backUp(2);
      const site = { controlPlane: node.declare(undefined, settings), history: () => ({}) };
      expect(
        await chooseBackup(site, [{ node: "cp-0", paths: [pki] }], { identities: [] }, placesOf(site.controlPlane, {})),
      ).to.include({ id });
      expect(await backupAt(node.path(`store/snapshots/${id}`))).to.include({ kind: "policy", id });
      node.run(`tar -xzf store/snapshots/${id}/files.tar.gz --wildcards '*/[cs]a.*'`);
      const [step] = (await plan()).steps;
      expect(step.restarted.programs).to.have.length(3);
      node.run(renderStep(step));
      expect(await plan()).to.deep.include({ drifts: [], blockers: [] });
    });

    it("settles which of two nodes has the right CA", async () => {
      const intact = node.observe();
      node.change(regenerate);
      const replaced = node.observe();
      expect((await plan([replaced], intact)).blockers).to.deep.equal([]);
      const refused = await plan([intact], replaced);
      expect(refused.blockers.map(({ reason }) => reason)).to.deep.equal(["certificates-ca-replaced"]);
      giveConsent(refused);
      expect((await plan([intact], replaced)).writes).to.have.length(4);
    });

    it("includes the service account key, which the printed command puts back", async () => {
      await backUp();
      node.change(newServiceAccountKey);
      const refused = await plan();
      expectRefusal(refused, "certificates-ca-replaced");
      giveConsent(refused);
      const { writes, blockers } = await plan();
      expect([writes.map(({ path }) => path), blockers]).to.deep.equal([[`${pki}/sa.key`, `${pki}/sa.pub`], []]);
    });
  });
});
