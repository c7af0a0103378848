// Key material that its owner is rotating or extending is never reverted, and a running API server keeps its keys.

import { expect } from "chai";
import { planCertificates } from "../../../src/control-plane/plan/certificates";
import { seen } from "../../../src/nodes/observation";
import { observeNode } from "../../../src/simulator";
import { encryptionPath, pki, usePkiNode } from "../../certificates/pki-node";
import { holdHazards } from "../../control-plane/plan/hazards";
import { kubeadmWorld } from "../../simulator/worlds";

describe("key material in a rotation", () => {
  const node = usePkiNode();
  const observeAfter = (script: string) => {
    node.change(script);
    return node.observe();
  };

  function running(observed, startedAtSeconds: number) {
    const { value } = observeNode(kubeadmWorld(1), "cp-0", node.declare()).containers;
    const containers = value.containers.map((container) => ({ ...container, startedAtSeconds }));
    return { ...observed, containers: seen({ ...value, containers }) };
  }

  function plan(nodes, history = {}, edit = (text: string) => text) {
    const controlPlane = JSON.parse(edit(JSON.stringify(node.declare(undefined, {}, nodes.length))));
    const observations = nodes.map((own, index) => ({ ...own, node: `cp-${index}` }));
    const made = planCertificates(controlPlane, "cp-0", observations, history);
    const outcome = [
      ...(made.writes ?? []).map(({ source }) => source.node ?? source.kind),
      ...made.blockers.map(({ reason }) => reason),
    ];
    return { ...made, outcome, facts: { controlPlane, observations } };
  }

  it("keeps an API server that may have a new secret under the old name [guard: restart-onto-unproven-keys]", () => {
    const peer = node.observe();
    const material = peer.certificates.value.credentials.materials.find(({ path }) => path === encryptionPath);
    const history = { backupKeys: { copies: [{ ...material, backup: "b", node: "cp-0", takenAtSeconds: 200 }] } };
    const lost = observeAfter(`: > /var/lib/etcd/member/snap/db; store key1; rm ${encryptionPath}`);
    const reloading = (text: string) =>
      text.replace('"--tls-cert-file', '"--encryption-provider-config-automatic-reload=true",$&');
    const api = seen({ timeSeconds: 1, errors: [], responses: [{ check: "secrets", status: 500 }] });
    const refused = [
      plan([running(lost, 300)], history),
      plan([running(lost, 100)], history, reloading),
      plan([running(lost, 300), peer]),
      plan([running(lost, 300), { ...running(peer, 100), api }]),
    ];
    for (const { outcome } of refused) expect(outcome).to.deep.equal(["key-file-lost"]);
    expect(plan([running(lost, 100)], history).outcome).to.deep.equal(["cp-0"]);
    expect(plan([running(lost, 300), running(peer, 100)], {}, reloading).outcome).to.deep.equal(["cp-1"]);
  });

  it("restarts no API server onto keys that nobody has accepted", () => {
    const changed = observeAfter("encryption key2");
    changed.files.value.files.find(({ path }) => path === encryptionPath).changedAtSeconds = 200;
    const steps = [{ kind: "restartPod", node: "cp-0", pod: "kube-apiserver" }];
    const held = [100, 300].map((startedAt) => {
      const { blockers, facts } = plan([running(changed, startedAt)]);
      return holdHazards({ steps, blockers }, facts).steps;
    });
    expect(held).to.deep.equal([steps, []]);
  });

  it("keeps a bundle, and a public key with which a peer signs [guard: overwrite-staged-public-key]", () => {
    const old = node.observe();
    const bundle = observeAfter("key next.key; openssl pkey -in next.key -pubout >> $P/sa.pub");
    expect(plan([bundle]).drifts).to.deep.equal([]);
    expect(plan([observeAfter("rm $P/sa.pub"), old, bundle]).outcome).to.deep.equal(["cp-2"]);
    const staged = observeAfter("openssl pkey -in next.key -pubout > $P/sa.pub");
    expect(plan([staged]).outcome).to.deep.equal(["text"]);
    expect(plan([staged, observeAfter("cp next.key $P/sa.key")]).outcome).to.deep.equal(["key-file-changed"]);

    const idsIn = (own) =>
      own.certificates.value.credentials.materials.find(({ path }) => path === `${pki}/sa.pub`).ids;
    const declaringBundle = (text: string) => {
      const declared = JSON.parse(text);
      declared.nodes["cp-0"].files[`${pki}/sa.pub`].fingerprint = idsIn(bundle).join(",");
      return JSON.stringify(declared);
    };
    expect(plan([staged], {}, declaringBundle).drifts[0].fault).to.contain("does not match");
  });

  it("keeps a CA that was extended or bundled on one node [guard: revert-extended-ca]", () => {
    const old = node.observe();
    const renewing = (text: string) =>
      JSON.stringify({ ...JSON.parse(text), certificates: node.declare(undefined, { certificates: {} }).certificates });
    const { drifts } = plan([old, old, old], {}, renewing);
    const extended = observeAfter("openssl req -x509 -days 3000 -key $P/ca.key -subj /CN=kubernetes -out $P/ca.crt");
    for (const own of [extended, observeAfter("cat other.crt >> $P/ca.crt")])
      for (const peers of [[old], [old, old]])
        expect(plan([own, ...peers], {}, renewing)).to.deep.include({ drifts, outcome: [] });
    expect(plan([observeAfter("rm $P/ca.crt"), old, extended]).outcome).to.deep.equal(["cp-2"]);
  });
});
