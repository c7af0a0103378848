// No restore, rollback or capture loses a secret that stored data needs.

import { expect } from "chai";
import { identifyKeyFile } from "../../../src/certificates/key-material";
import { describeWithCredentials } from "../../../src/certificates/probe/credentials";
import { rotatedOnPeers } from "../../../src/control-plane/capture/credentials";
import {
  hasNewEncryption,
  objectToEncryption,
  withProvenEncryption,
} from "../../../src/control-plane/capture/encryption";
import { updateFiles } from "../../../src/control-plane/capture/files";
import { planCaCopy } from "../../../src/control-plane/plan/certificates/copy-cas";
import { recordFiles } from "../../../src/control-plane/plan/changes/applied-files";
import { consentsOf } from "../../../src/control-plane/plan/consents";
import { planKeyFiles } from "../../../src/control-plane/plan/keys/files";
import { allKeyStates, overwriteRisk } from "../../../src/control-plane/plan/keys/states";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { seen } from "../../../src/nodes/observation";
import { parseCertificates } from "../../../src/nodes/probe/diagnostics/certificates";
import { observeNode } from "../../../src/simulator";
import { encryptionPath, usePkiNode } from "../../certificates/pki-node";
import { holdHazards } from "../../control-plane/plan/hazards";
import { kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const newSecret = `sed -i 's#secret: [^}]*#secret: ${Buffer.alloc(32, 7).toString("base64")}#' ${encryptionPath}`;
const addKms = String.raw`sed -i 's#^  providers:#&\n  - kms: {apiVersion: v2, name: site, endpoint: "unix:///kms.sock"}#' ${encryptionPath}`;
const undecryptable =
  'Internal error occurred: unable to transform key "/registry/secrets/default/a": output array was not large enough for encryption';
const reloading = (text: string) =>
  text.replaceAll('"--tls-cert-file', '"--encryption-provider-config-automatic-reload=true",$&');

/** The backup is taken at 200, and the file changes at 400. */
const [beforeBackup, afterBackup, afterChange] = [100, 300, 500];

describe("encryption keys", () => {
  const node = usePkiNode();
  let history: object;
  let intact: object;

  beforeEach(() => {
    const version = identifyKeyFile("encryption", Buffer.from(node.read(encryptionPath)));
    const copy = { ...version, path: encryptionPath, node: "cp-0", backup: "b", takenAtSeconds: 200, sha256: "a" };
    history = { backupKeys: { copies: [copy] } };
    intact = node.observe();
  });

  function observeAfter(script: string) {
    node.change(`: > /var/lib/etcd/member/snap/db; store key1; ${script}`);
    const observed = node.observe(node.declare(), true);
    observed.files.value.files.find(({ path }) => path === encryptionPath).changedAtSeconds = 400;
    return observed;
  }

  /** Adds an API server. With `error`, it cannot list the Secrets. */
  function serving(observed, startedAtSeconds: number, { ready = true, error = undefined } = {}) {
    const { value } = observeNode(kubeadmWorld(1), "cp-0", node.declare()).containers;
    const containers = value.containers.map((container) => ({ ...container, startedAtSeconds, ready }));
    const responses = [
      { check: "readyz", status: ready ? 200 : 500 },
      { check: "secrets", status: error ? 500 : 200, message: error },
    ].map((response) => ({ ...response, kubeconfig: "/etc/kubernetes/admin.conf" }));
    return {
      ...observed,
      containers: seen({ ...value, containers }),
      api: seen({ timeSeconds: 1, errors: [], responses }),
    };
  }

  function factsOf(nodes, settings = {}, edit = (text: string) => text) {
    const controlPlane = JSON.parse(edit(JSON.stringify(node.declare(undefined, settings, nodes.length))));
    return { controlPlane, observations: nodes.map((own, index) => ({ ...own, node: `cp-${index}` })), history };
  }

  const materialOf = (observed) =>
    observed.certificates.value.credentials.materials.find(({ path }) => path === encryptionPath);

  it("have the same digests on a node and in a backup, and the probe prints no secret", () => {
    const { keyDigests } = materialOf(observeAfter(`encryption key2 key1; ${addKms}`));
    const text = node.read(encryptionPath);
    expect(keyDigests)
      .to.have.length(2)
      .and.deep.equal(identifyKeyFile("encryption", Buffer.from(text)).keyDigests);
    expect(node.probe()).not.to.contain(/secret: ([^}]*)/.exec(text)[1]);
  });

  describe("in a rollback with consent", () => {
    const consenting = (nodes, edit?) => {
      const facts = factsOf(nodes, {}, edit);
      const changed = allKeyStates(facts.controlPlane, facts.observations).filter(({ state }) => state === "changed");
      const accept = changed.map((file) => consentsOf(facts).name(overwriteRisk(file, facts)).id);
      return factsOf(nodes, { accept }, edit);
    };
    const outcome = (...nodes) => {
      const { writes, blockers } = planKeyFiles(consenting(nodes), "cp-0");
      return [...writes.map(() => "written"), ...blockers.map(({ reason }) => reason)].join();
    };
    const stuck = { ready: false, error: undecryptable };

    it("stay if data may have been written with a new secret under the old name [guard: roll-back-secret-in-use]", () => {
      const changed = observeAfter(newSecret);
      const outcomes = {
        works: outcome(serving(changed, afterChange)),
        down: outcome(changed),
        unready: outcome(serving(changed, afterChange, { ready: false })),
        servesWithErrors: outcome(serving(changed, afterChange, { error: undecryptable })),
        mayHaveLoadedIt: outcome(serving(changed, afterBackup)),
        worksOnPeer: outcome(serving(changed, afterChange, stuck), serving(changed, afterChange)),
        peerCannotRead: outcome(serving(changed, afterChange), serving(intact, beforeBackup, { error: undecryptable })),
      };
      for (const [name, result] of Object.entries(outcomes)) expect(result, name).to.equal("key-file-lost");
      const [{ message, nextStep }] = planKeyFiles(consenting([changed]), "cp-0").blockers;
      expectWording([message, nextStep]);
    });

    it("go back if the new secret never worked, was not loaded, or a peer reads everything without it", () => {
      const changed = observeAfter(newSecret);
      expect([
        outcome(serving(changed, afterChange, stuck)),
        outcome(serving(changed, afterChange, stuck), serving(changed, afterChange, stuck)),
        outcome(serving(changed, beforeBackup)),
        outcome(serving(changed, afterChange), serving(intact, beforeBackup)),
      ]).to.deep.equal(Array(4).fill("written"));
    });

    it("stay if the peer has only reloaded the declared file [guard: trust-read-after-reload]", () => {
      const peer = structuredClone(intact);
      peer.files.value.files.find(({ path }) => path === encryptionPath).changedAtSeconds = 400;
      const nodes = [serving(observeAfter(newSecret), afterChange), serving(peer, afterBackup)];
      const { writes, blockers } = planKeyFiles(consenting(nodes, reloading), "cp-0");
      expect([writes, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["key-file-lost"]]);
    });

    it("go back from an added KMS provider that has written nothing", () => {
      expect(outcome(serving(observeAfter(addKms), afterChange, { ready: false }))).to.equal("written");
    });

    it("stay if a retired name is in use again, or the database cannot be searched", () => {
      expect(outcome(serving(observeAfter("encryption key0 key1; store key0"), afterChange))).to.equal("key-file-lost");
      const unsearched = observeAfter("encryption key2 key1; rm -r /var/lib/etcd");
      expect(outcome(serving(unsearched, afterChange))).to.equal("key-file-lost");
    });

    it("make the plan ask for the API checks", () => {
      const changed = serving(observeAfter(newSecret), afterChange);
      const asks = (facts) => planOnce({ ...facts, history: { ...history, backups: [] } }).needsApiChecks;
      expect([asks(consenting([changed])), asks(factsOf([changed]))]).to.deep.equal([true, undefined]);
    });
  });

  describe("in a restore", () => {
    const steps = ["etcdStopWriters", "etcdStopMember", "startService"].map((kind) => ({
      kind,
      node: "cp-0",
      writers: [{ kind: "static-pod", pod: "kube-apiserver" }],
    }));
    const hold = (nodes, edit?) =>
      holdHazards({ steps, blockers: [] }, { ...factsOf(nodes, {}, edit), readHistory: () => history });

    it("keep the API server and etcd running if the file is lost or changed [guard: restore-without-key]", () => {
      const changed = observeAfter(newSecret);
      const lost = observeAfter(`rm ${encryptionPath}`);
      const holds = [
        hold([serving(lost, afterBackup)]),
        hold([serving(changed, afterBackup)]),
        hold([serving(lost, beforeBackup)], reloading),
      ];
      for (const held of holds)
        expect([held.steps, held.blockers.map(({ reason }) => reason)]).to.deep.equal([
          steps.slice(0, 2),
          ["key-only-in-memory"],
        ]);
      expectWording(holds.slice(0, 2).flatMap(({ blockers: [{ message, nextStep }] }) => [message, nextStep]));
      const unread = { ...serving(lost, afterBackup), files: { kind: "unknown", reason: "timed out" } };
      expect(hold([unread]).blockers[0].reason).to.equal("observation-unknown");
    });

    it("hold nothing if the loaded keys have another copy, or no API server runs", () => {
      const changed = observeAfter(newSecret);
      const lost = observeAfter(`rm ${encryptionPath}`);
      const etcd = seen({ ...lost.etcd.value, writers: [] });
      const safe = [
        [{ ...lost, containers: { kind: "unknown", reason: "the runtime is not running" }, etcd }],
        [lost],
        [serving(intact, afterBackup)],
        [serving(changed, afterChange)],
        [serving(lost, beforeBackup)],
        [serving(lost, afterBackup), serving(intact, beforeBackup)],
      ];
      expect(safe.map((nodes) => hold(nodes).steps)).to.deep.equal(safe.map(() => []));
    });
  });

  describe("that are not proven", () => {
    const flagged = (text: string) =>
      text.replaceAll('"--tls-cert-file', `"--encryption-provider-config=${encryptionPath}",$&`);

    it("are not copied to a new machine [guard: copy-changed-encryption]", () => {
      const foreign = [{ path: "/ca.crt", isMissing: true, others: ["cp-0"], right: { fingerprints: ["a"] } }];
      const isCopied = (peer) => {
        const { controlPlane, observations } = factsOf([peer, intact], {}, flagged);
        return planCaCopy(controlPlane, "cp-1", foreign, observations)[0].settings.includes(encryptionPath);
      };
      expect([isCopied(intact), isCopied(observeAfter(newSecret))]).to.deep.equal([true, false]);
    });

    it("are not loaded or copied on a node that was adopted while broken [guard: unverified-encryption]", () => {
      const restart = { kind: "restartPod", node: "cp-0", pod: "kube-apiserver" };
      const copy = {
        kind: "copyAuthorities",
        node: "cp-1",
        from: "cp-0",
        authorities: [],
        others: [],
        added: [],
        settings: [encryptionPath],
      };
      const hold = (ready: boolean, marks: object) => {
        const facts = factsOf([serving(intact, afterBackup, { ready }), intact], {}, flagged);
        Object.assign(facts.controlPlane.nodes["cp-0"], marks);
        return holdHazards({ steps: [restart, copy] }, facts);
      };
      const marked = { unverified: "etcd is down", files: undefined };
      const holds = [hold(true, marked), hold(false, marked), hold(true, { files: undefined })];
      expect(holds.map(({ steps }) => steps)).to.deep.equal([[restart, copy], [copy], []]);
      expectWording(holds[0].blockers.flatMap(({ message, nextStep }) => [message, nextStep]));
    });

    it("are not loaded by an API server whose containers are unknown [guard: unverified-encryption]", () => {
      const restart = { kind: "restartPod", node: "cp-0", pod: "kube-apiserver" };
      const containers = { kind: "unknown", reason: "crictl timed out" };
      const facts = factsOf([{ ...serving(intact, afterBackup), containers }, intact], {}, flagged);
      Object.assign(facts.controlPlane.nodes["cp-0"], { unverified: "etcd is down", files: undefined });
      expect(holdHazards({ steps: [restart] }, facts).steps).to.deep.equal([restart]);
    });
  });

  describe("in `capture --update`", () => {
    function capture(nodes, edit?, origin?, lastApplied?) {
      const { controlPlane, observations } = factsOf(nodes, {}, edit);
      const { files, kept } = updateFiles(
        controlPlane,
        observations,
        { backups: [], lastApplied },
        () => undefined,
        origin,
      );
      const entry = files["cp-0"][encryptionPath];
      const isAdopted = entry?.fingerprint !== controlPlane.nodes["cp-0"].files[encryptionPath]?.fingerprint;
      const objections = kept.filter(({ node: name, path }) => name === "cp-0" && path === encryptionPath);
      return { isAdopted, entry, objections };
    }

    it("are not adopted unless the API server has loaded them and reads the Secrets [guard: capture-unproven-encryption]", () => {
      const changed = observeAfter(newSecret);
      const undeclared = (text: string) => {
        const declared = JSON.parse(text);
        delete declared.nodes["cp-0"].files[encryptionPath];
        return JSON.stringify(declared);
      };
      const results = [
        capture([serving(changed, afterBackup)]),
        capture([serving(changed, afterChange, { error: undecryptable })]),
        capture([{ ...serving(changed, afterChange), api: { kind: "unknown", reason: "timed out" } }]),
        capture([serving(changed, afterBackup)], reloading),
        capture([serving(observeAfter("encryption key7"), afterBackup)], reloading),
      ];
      expect(results.map(({ isAdopted }) => isAdopted)).to.deep.equal(results.map(() => false));
      expectWording(
        results.map(({ objections: [{ kind, reason, nextStep = "" }] }) => `${kind}: ${reason}; ${nextStep}`),
      );
      const first = factsOf([serving(changed, afterBackup)], {}, undeclared);
      expect(objectToEncryption(first, "cp-0", encryptionPath).kind).to.equal("unloaded");
      const lost = observeAfter(`rm ${encryptionPath}`);
      expect(rotatedOnPeers(factsOf([lost, serving(changed, afterBackup)]), "cp-0")).to.deep.equal({});
    });

    it("are not adopted while /readyz fails, although the kubelet calls the API server ready", () => {
      const withKms = serving(observeAfter(addKms), afterChange);
      expect(capture([withKms]).isAdopted).to.equal(true);
      withKms.api.value.responses.find(({ check }) => check === "readyz").status = 500;
      expect(capture([withKms]).isAdopted).to.equal(false);
    });

    it("are not adopted after an automatic reload, until the API server has restarted [guard: capture-reloaded-encryption]", () => {
      const edits = {
        droppedKeyInUse: "encryption key2; store key2",
        newFirstKey: "encryption key2 key1",
        appendedKey: "encryption key1 key2",
        addedKms: `encryption key1; ${addKms}`,
        otherResources: `encryption key1; sed -i s/secrets/configmaps/ ${encryptionPath}`,
      };
      const lost = observeAfter(`rm ${encryptionPath}`);
      const reasons = Object.entries(edits).map(([name, script]) => {
        const reloaded = serving(observeAfter(script), afterBackup);
        const { isAdopted, objections } = capture([reloaded], reloading);
        expect([isAdopted, objections[0]?.kind], name).to.deep.equal([false, "unloaded"]);
        expect(capture([lost, reloaded], reloading).isAdopted, name).to.equal(false);
        return `${name}: ${objections[0].reason}`;
      });
      expectWording(reasons);
    });

    it("are not adopted from a peer whose API server is down [guard: capture-encryption-of-stopped-server]", () => {
      const nodes = [observeAfter(`rm ${encryptionPath}`), observeAfter("encryption key2")];
      expect(rotatedOnPeers(factsOf(nodes), "cp-0")).to.deep.equal({});
      expect(objectToEncryption(factsOf(nodes), "cp-1", encryptionPath).reason).to.contain("is not running");
    });

    it("are adopted after a restart, also for a node that has lost the file", () => {
      expect(capture([serving(observeAfter(newSecret), afterChange)]).isAdopted).to.equal(true);
      const rotated = serving(observeAfter("encryption key2; store key2"), afterChange);
      const { isAdopted, entry } = capture([rotated], reloading);
      expect([isAdopted, entry.keyDigests]).to.deep.equal([true, materialOf(rotated).keyDigests]);
      expect(capture([observeAfter(`rm ${encryptionPath}`), rotated], reloading).entry).to.deep.equal(entry);
    });

    /** Writes a file whose second list has these resources and keys. Secrets keep all keys. */
    const covering = (resources: string, keys = "key1", secretKeys = "key2 key1") =>
      `encryption ${keys}; tail -n +5 ${encryptionPath} > list; encryption ${secretKeys}; printf '%s\\n' '- resources:' ${resources
        .split(" ")
        .map((name) => `'  - "${name}"'`)
        .join(" ")} | cat - list >> ${encryptionPath}`;
    const declaring = (entry: object | undefined) => (text: string) => {
      const declared = JSON.parse(text);
      for (const own of Object.values(declared.nodes)) own.files[encryptionPath] = entry;
      return JSON.stringify(declared);
    };

    it("are not adopted if another resource may need a dropped key [guard: capture-dropped-key-of-other-resource]", () => {
      const edited = (script: string, entry?: object) =>
        capture([serving(observeAfter(script), afterChange)], entry && declaring(entry));
      const { entry } = edited(covering("configmaps *.apps"));
      const keys = ["aescbc:key1", "identity"];
      expect(entry.otherResources).to.deep.equal({ configmaps: keys, "*.apps": keys });
      const rotated = covering("configmaps *.apps", "key2", "key2");
      const refused = [
        rotated,
        `${rotated}; : > /var/lib/etcd/member/snap/db; store key9`,
        covering("configmaps *.apps", "key2"),
        covering("configmaps"),
        "encryption key2 key1",
        `${covering("configmaps *.apps")}; ${newSecret}`,
        `${covering("configmaps *.apps")}; sed -i '$d' ${encryptionPath}`,
      ].map((script) => edited(script, entry));
      expect(refused.map(({ isAdopted }) => isAdopted)).to.deep.equal(refused.map(() => false));
      expectWording([...refused.map(({ objections }) => objections[0].reason), refused[0].objections[0].nextStep]);
      const adopted = [
        edited(covering("*.*", "key2 key1"), entry),
        edited(rotated, { ...entry, retiredKeys: ["aescbc:key1"] }),
        edited(`${rotated}; : > /var/lib/etcd/member/snap/db; store key2`, entry),
      ];
      expect(adopted.map(({ isAdopted }) => isAdopted)).to.deep.equal([true, true, true]);
      expect(edited(`${rotated}; rm -r /var/lib/etcd`, entry).isAdopted).to.equal(false);
    }).timeout(60_000);

    it("are not adopted while a cache cannot decrypt its resource [guard: capture-undecryptable-resource]", () => {
      const failing = serving(observeAfter("encryption key2 key1"), afterChange);
      const text = `cacher (configmaps): unexpected ListAndWatch error: ${undecryptable}`;
      const errors = [597, 598, 599].map((atSeconds) => ({ pod: "kube-apiserver", atSeconds, text }));
      Object.assign(failing.api.value, { timeSeconds: 600, errors });
      expect(capture([failing]).objections[0].reason).to.contain("cannot decrypt the stored configmaps");
    });

    it("are not adopted if a link or directory was swapped after the start [guard: trust-swapped-encryption]", () => {
      node.change(`encryption key2 key1; mkdir $P/old; mv ${encryptionPath} $P/old/file`);
      node.change(`ln -s old $P/current; ln -s current/file ${encryptionPath}`);
      const stdout = node.probe();
      // The links, the directory and the file behind them are all on the way.
      const count = (text: string) => text.match(/^encryption-way \S+ \d+ \d+/gm).length;
      expect(count(stdout)).to.be.greaterThan(3 * node.path(encryptionPath).split("/").length - 4);
      const certificates = seen(describeWithCredentials(parseCertificates(stdout), stdout));
      node.change(`rm ${encryptionPath}`);
      const swapped = { ...observeAfter("encryption key2 key1"), certificates };
      const { swappedAtSeconds } = materialOf(swapped);
      expect(swappedAtSeconds).to.be.closeTo(Date.now() / 1000, 60);
      const objection = (start: number) =>
        objectToEncryption(factsOf([serving(swapped, start)]), "cp-0", encryptionPath);
      expect([objection(afterChange)?.kind, objection(swappedAtSeconds)]).to.deep.equal(["unloaded", undefined]);
    });

    it("are not adopted from an API server that runs as a service [guard: capture-encryption-of-service]", () => {
      const changed = observeAfter("encryption key2 key1");
      changed.files.value.readers = [{ service: "kube-apiserver", startedAtSeconds: afterChange }];
      const { nextStep } = objectToEncryption(factsOf([changed]), "cp-0", encryptionPath);
      expect(nextStep.toString()).to.contain(materialOf(changed).ids[0]);
    });

    it("are first declared as unverified unless proven, so `up` does not use them [guard: declare-unproven-encryption]", () => {
      const changed = observeAfter("encryption key2 key1");
      changed.files.value.search = { found: [], hostNames: [] };
      const { entry } = capture([serving(changed, afterChange)]);
      const first = (observed) =>
        withProvenEncryption(factsOf([observed], {}, declaring(undefined)), "cp-0", { [encryptionPath]: entry }).files[
          encryptionPath
        ];
      expect(first(serving(changed, afterChange))).to.deep.equal(entry);
      const unloaded = serving(changed, afterBackup);
      const marked = first(unloaded);
      expect(marked.fingerprint).to.equal("unverified");
      expect(first(serving(changed, afterChange, { error: undecryptable }))).to.deep.equal(marked);
      expect(capture([unloaded], declaring(undefined)).entry).to.deep.equal(marked);

      const facts = factsOf([unloaded, observeAfter(`rm ${encryptionPath}`)], {}, declaring(marked));
      const steps = [{ kind: "restartPod", node: "cp-0", pod: "kube-apiserver" }];
      const { blockers } = planKeyFiles(facts, "cp-0");
      expect(holdHazards({ steps, blockers }, facts).steps).to.deep.equal(steps);
      expect(planKeyFiles(facts, "cp-1").writes).to.deep.equal([]);
      expectWording([blockers[0].message, blockers[0].nextStep]);
      expect(capture([serving(changed, afterChange)], declaring(marked)).entry.fingerprint).to.equal(entry.fingerprint);
    });

    it("need the API checks only if a file is new or changed", () => {
      const needs = ({ controlPlane, observations }) => hasNewEncryption(controlPlane, observations);
      expect([needs(factsOf([intact])), needs(factsOf([observeAfter(newSecret)]))]).to.deep.equal([false, true]);
    });

    it("keep a fingerprint that the owner has edited [guard: capture-over-edited-credential]", () => {
      const origin = { isEntryEdited: () => true, isAsCaptured: () => undefined, isIgnored: () => false };
      const rotated = serving(observeAfter("encryption key2 key1"), afterChange);
      for (const nodes of [[rotated], [observeAfter(`rm ${encryptionPath}`), rotated]]) {
        const { isAdopted, objections } = capture(nodes, undefined, origin);
        expect([isAdopted, objections.at(-1).kind]).to.deep.equal([false, "conflict"]);
      }
      // Once `up` has found the edited fingerprint on the node, it is no longer a pending edit.
      const applied = recordFiles(undefined, node.declare().nodes["cp-0"], intact, []);
      expect(capture([rotated], undefined, origin, { "cp-0": applied }).isAdopted).to.equal(true);
    });
  });
});
