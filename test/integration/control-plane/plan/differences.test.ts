// `up` repairs the faults first, and reverts a working change only if that has no risk, or the risk is accepted.

import { expect } from "chai";
import { updateDeclaration } from "../../../../src/control-plane/capture/declaration";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { plannedSteps } from "../../../../src/control-plane/plan/report/planned-steps";
import { findingsOf } from "../../../../src/control-plane/text/findings";
import { mapStrings } from "../../../../src/core/json";
import { fileAt } from "../../../../src/nodes/world/disk";
import { renderFindings } from "../../../../src/reports/text/finding-list";
import { recordedState } from "../../../../src/runs/state/etcd-history";
import { advance, type Fault, injectFault, observeNode } from "../../../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../../../src/simulator/kubeadm-files";
import { edited, reasonsOf, removed, Site, writesOf } from "../../../control-plane/plan/changes/site";

const node = "cp-0";
const apiServer = "kube-apiserver";
const scheduler = "kube-scheduler";
const { kubeletConfiguration, auditPolicy, runtimeConfiguration } = kubeadmPaths;
const hosts = "/etc/hosts";

const typo = edited(node, scheduler, "scheduler.conf", "scheduler.cnof");
const hardened = (on = node) => edited(on, apiServer, "--allow-privileged=true", "--allow-privileged=false");
const readdressed = edited(node, apiServer, "InternalIP,", "");
const restart = (reader: string, on = node): Fault => ({ kind: "reader-restarted", node: on, reader });
const change = (path: string, from: string, to: string, on = node): Fault => ({
  kind: "file-edited",
  node: on,
  path,
  from,
  to,
});
const stop = (service: string, on = node): Fault => ({ kind: "service-stopped", node: on, service });

async function siteWithFiles(count: 1 | 3 = 1): Promise<Site> {
  const site = new Site(count);
  site.world = withKubeadmFiles(site.world);
  site.controlPlane = declareKubeadmFiles(structuredClone(site.controlPlane));
  for (const name of site.nodes) {
    const declared = site.controlPlane.nodes[name];
    declared.files = { ...declared.files, [hosts]: { kind: "shared", entries: { api: ["192.0.2.1"] } } };
    site.inject({ kind: "file-written", node: name, path: hosts, text: "192.0.2.1 api\n" });
  }
  await site.settles();
  return site;
}

const textOf = (site: Site, path: string, on = node) => fileAt(site.world, on, path).text;
const kindsOf = (site: Site) => site.preview().differences?.map(({ subject, kind }) => `${subject} ${kind}`);

/** Runs `up`, and expects that only held reverts are left. */
async function repairs(site: Site) {
  const result = await site.up();
  expect(result.failures).to.deep.equal([]);
  expect(reasonsOf(result.plan)).to.deep.equal(["revert-needs-consent"]);
  expect(result.plan.drifts.filter(({ kind }) => !/^(manifest-differs|file-)/.test(kind))).to.deep.equal([]);
  expect(site.world.incidents).to.deep.equal([]);
  return result;
}

function acceptAll(site: Site): void {
  const accept = site.preview().blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id));
  site.controlPlane = { ...site.controlPlane, accept };
}

describe("the differences from the declaration", function () {
  this.timeout(120_000);

  it("repairs a typo on a hardened node, and reverts the rest only with consent [guard: revert-working-change]", async () => {
    const site = await siteWithFiles();
    const chmods = [kubeletConfiguration, runtimeConfiguration].map(
      (path): Fault => ({ kind: "file-mode-set", node, path, mode: "0600" }),
    );
    site.inject(...chmods, change(auditPolicy, "Metadata", "RequestResponse"));
    site.inject(hardened());
    site.inject(typo);
    const { applied, plan } = await repairs(site);
    expect(applied.map(({ kind }) => kind)).to.deep.equal(["writeManifest"]);
    expect(writesOf(applied)).to.deep.equal([`${node} ${scheduler}`]);
    expect(plan.blockers).to.have.lengthOf(3);
    for (const { nextStep } of plan.blockers) expect(nextStep).to.match(/capture --update.*--accept revert-/);
    acceptAll(site);
    await site.settles();
    expect(site.live(node, apiServer)).to.contain("--allow-privileged=true");
  });

  it("does not write the address of a former load balancer back", async () => {
    const site = await siteWithFiles();
    site.inject(change(hosts, "192.0.2.1", "192.0.2.9"), typo);
    expect(writesOf((await repairs(site)).applied)).to.deep.equal([`${node} ${scheduler}`]);
    expect(textOf(site, hosts)).to.contain("192.0.2.9");
  });

  it("does not point a moved node's name at its former address [guard: write-lost-address]", async () => {
    const site = await siteWithFiles();
    const { address } = site.world.nodes[node];
    site.controlPlane.nodes[node].files[hosts] = { kind: "shared", entries: { [node]: [address] } };
    site.inject({ kind: "file-written", node, path: hosts, text: `10.0.0.77 ${node}\n` });
    site.inject({ kind: "address-changed", node, address: "10.0.0.77" });
    const { plan } = await site.up();
    expect(textOf(site, hosts)).to.equal(`10.0.0.77 ${node}\n`);
    expect(plan.blockers.map(({ nextStep }) => String(nextStep)).join()).to.contain(`readdress ${node}=10.0.0.77`);
  });

  it("reverts tuning that its working peers do not have, and asks about a data directory", async () => {
    const site = await siteWithFiles(3);
    site.inject(readdressed);
    await site.settles();
    site.inject(change(runtimeConfiguration, "/var/lib/containerd", "/data/containerd"), restart("containerd"));
    expect((await repairs(site)).applied).to.deep.equal([]);
  });

  it("checks the node after an accepted revert of a hosts entry", async () => {
    const site = await siteWithFiles();
    site.inject(change(hosts, "192.0.2.1", "192.0.2.9"));
    acceptAll(site);
    expect((await site.settles()).applied.map(({ kind }) => kind)).to.deep.equal(["writeFile", "settleFiles"]);
  });

  it("keeps a stricter setting that has reached only one node", async () => {
    const site = await Site.adopted(3);
    site.inject(hardened("cp-1"), typo);
    await repairs(site);
    expect(site.live("cp-1", apiServer)).to.contain("--allow-privileged=false");
  });

  for (const seconds of [0, 25, 40])
    it(`keeps a stricter setting that was made ${seconds} s ago, while the kubelet replaces the pod`, async () => {
      const site = await Site.adopted(3);
      site.world = advance(injectFault(site.world, hardened("cp-1")), seconds);
      expect(writesOf((await repairs(site)).applied)).to.deep.equal([]);
      expect(site.live("cp-1", apiServer)).to.contain("--allow-privileged=false");
    });

  it("keeps a fresh stricter setting although the start timeout is shorter than the old pod's shutdown", async () => {
    const site = await Site.adopted(1);
    site.controlPlane = { ...site.controlPlane, containerStartTimeoutSeconds: 30 };
    site.world = injectFault(site.world, hardened());
    expect(writesOf((await repairs(site)).applied)).to.deep.equal([]);
  });

  it("takes a manifest that was moved into place for a fresh one", async () => {
    const site = await Site.adopted(1);
    const seen = structuredClone(observeNode(injectFault(site.world, hardened()), node, site.controlPlane));
    const file = seen.manifests.value.find(({ fileName }) => fileName === `${apiServer}.yaml`);
    const history = { ...site.recorded, backups: [] };
    const reasons = () => reasonsOf(planOnce({ controlPlane: site.controlPlane, observations: [seen], history }));
    file.modifiedAtSeconds -= 600;
    expect(reasons()).to.deep.equal(["revert-needs-consent"]);
    file.placedAtSeconds = file.modifiedAtSeconds + 600;
    expect(reasons()).to.deep.equal([]);
  });

  it("keeps a stricter setting that was made while the runtime was stopped", async () => {
    const site = await Site.adopted(3);
    site.inject(stop("containerd"), hardened());
    expect(writesOf((await repairs(site)).applied)).to.deep.equal([]);
  });

  it("keeps a fresh stricter setting if the kubelet's state is unknown", async () => {
    const site = await Site.adopted(3);
    const unseen: Fault = { kind: "section-unseen", node, section: "services", reason: "it timed out" };
    site.world = [hardened(), unseen].reduce(injectFault, site.world);
    expect(writesOf((await site.up()).applied)).to.deep.equal([]);
  });

  it("keeps a fresh stricter setting if the kubelet's start time is unknown", async () => {
    const site = await Site.adopted(1);
    const seen = structuredClone(observeNode(injectFault(site.world, hardened()), node, site.controlPlane));
    seen.manifests.value.find(({ fileName }) => fileName === `${apiServer}.yaml`).modifiedAtSeconds -= 600;
    delete seen.services.value.find(({ name }) => name === "kubelet").startedAtSeconds;
    const history = { ...site.recorded, backups: [] };
    const { steps } = planOnce({ controlPlane: site.controlPlane, observations: [seen], history });
    expect(writesOf(steps)).to.deep.equal([]);
  });

  for (const [what, deliberate] of Object.entries({ "a stricter setting": hardened(), "an address": readdressed }))
    it(`does not blame ${what} for an error that names no setting`, async () => {
      const site = await Site.adopted(1);
      site.inject(deliberate);
      site.world = structuredClone(site.world);
      site.world.nodes[node].files["/etc/kubernetes/pki/sa.pub"] = { kind: "file", isEmpty: true };
      site.inject({ kind: "containers-stopped", node });
      const { applied, plan } = await site.up();
      expect(writesOf(applied)).to.deep.equal([]);
      expect(plan.blockers.map(({ message }) => message).join()).to.contain("fails, but no error rejects a setting");
    });

  it("does not blame a stricter setting for a kubelet that starts no pods", async () => {
    const site = await Site.adopted(1);
    site.inject({ kind: "kubelet-ignores", node, what: "starts" }, hardened());
    expect(writesOf((await repairs(site)).applied)).to.deep.equal([]);
  });

  it("keeps the hardening of a scheduler that is in back-off because its API server was down", async () => {
    const site = await Site.adopted(3);
    site.inject(edited(node, scheduler, "--leader-elect=true", "--profiling=false"));
    site.inject(edited(node, apiServer, "apiserver.crt", "apiserver.ctr"));
    await repairs(site);
    expect(site.live(node, scheduler)).to.contain("--profiling=false");
  });

  it("repairs a volume's type together with its path", async () => {
    const site = await Site.adopted(1);
    const [path, value] = [["spec", "volumes", 0, "hostPath"], { path: "/nope", type: "Directory" }];
    site.inject({ kind: "manifest-set", node, fileName: `${scheduler}.yaml`, path, value });
    await site.settles();
  });

  for (const pod of [apiServer, "etcd"])
    it(`repairs a typo that was made just now in the only ${pod}`, async () => {
      const site = await Site.adopted(1);
      const path = ["spec", "containers", 0, "command", 0];
      site.world = injectFault(site.world, {
        kind: "manifest-set",
        node,
        fileName: `${pod}.yaml`,
        path,
        value: "typo",
      });
      await site.settles();
    });

  it("repairs first, and then reverts ordinary drift and applies edits [guard: repair-before-changes]", async () => {
    const site = await siteWithFiles();
    site.inject(change(kubeadmPaths.kubeletFlags, "--v=2", "--v=6"), restart("kubelet"));
    site.declare("--allow-privileged=true", "--allow-privileged=false", [apiServer]);
    site.inject(typo);
    expect(kindsOf(site)).to.have.members([
      `${scheduler} fault`,
      `${apiServer} edit`,
      `${kubeadmPaths.kubeletFlags} working-change`,
    ]);
    const plan = site.preview();
    expect(plannedSteps(plan)[0]).to.include({ kind: "writeManifest", subject: `${scheduler}.yaml` });
    expect(plannedSteps(plan).map(({ subject }) => subject)).to.include.members([
      `${apiServer}.yaml`,
      kubeadmPaths.kubeletFlags,
    ]);
    expect(renderFindings(findingsOf(plan)).join("\n")).to.match(
      /^1 fault found \(live => declared\):.*scheduler.*\n1 edit of .*apiserver.*\n1 working change .*minutes old.*--repairs-only/s,
    );
    const { applied } = await site.settles();
    expect(writesOf(applied.slice(0, 1))).to.deep.equal([`${node} ${scheduler}`]);
    expect(textOf(site, kubeadmPaths.kubeletFlags)).to.contain("--v=2");
  });

  it("leaves edits and working changes alone with repairsOnly, and succeeds", async () => {
    const site = await siteWithFiles();
    site.inject(change(auditPolicy, "Metadata", "Request"), restart(apiServer), typo);
    site.declare("--allow-privileged=true", "--allow-privileged=false", [apiServer]);
    site.controlPlane = { ...site.controlPlane, repairsOnly: true };
    const { applied, plan } = await site.settles();
    expect(applied).to.have.lengthOf(1);
    expect(plan.notes.filter(({ kind }) => kind === "difference-left")).to.have.lengthOf(2);
    site.controlPlane = { ...site.controlPlane, repairsOnly: false };
    expect(kindsOf(site)).to.have.members([`${apiServer} edit`, `${auditPolicy} working-change`]);
  });

  it("repairs only the faulty setting of a manifest [guard: repair-reverts-working-change]", async () => {
    const site = await Site.adopted(1);
    site.inject(hardened());
    site.inject(edited(node, apiServer, "pki/apiserver.crt", "pki/apiserver.ctr"));
    await repairs(site);
    expect(site.live(node, apiServer)).to.contain("--allow-privileged=false").and.contain("pki/apiserver.crt");
  });

  it("repairs only the faulty setting of a file", async () => {
    const site = await siteWithFiles();
    site.inject(change(kubeletConfiguration, "cgroupDriver", "readOnlyPort: 0\ncgroupDriver"), restart("kubelet"));
    site.inject(change(kubeletConfiguration, "maxPods: 110", "maxPods: -1"), restart("kubelet"));
    await repairs(site);
    expect(textOf(site, kubeletConfiguration)).to.contain("readOnlyPort: 0").and.contain("maxPods: 110");
  });

  it("takes back a whole audit rule that is broken, and keeps one that works", async () => {
    const base = await siteWithFiles();
    const wanted = `${textOf(base, auditPolicy)}  - level: RequestResponse\n    verbs: [delete]\n`;
    for (const rule of [
      ...["   verbs: [get]", "  verbs: [get]", "\tverbs: [get]", "  # noisy\n\n    verbs: [get"].map(
        (rest) => `None\n${rest}`,
      ),
      "Everything\n    verbs: [get]",
    ]) {
      const site = Object.assign(new Site(1), base);
      const text = wanted.replace("rules:\n", `$&  - level: ${rule}\n`);
      site.inject({ kind: "file-written", node, path: auditPolicy, text }, restart(apiServer));
      await repairs(site);
      expect(textOf(site, auditPolicy), rule).to.equal(wanted);
    }
  });

  it("repairs a cgroup driver that the other side does not use, and keeps one that both use", async () => {
    const site = await siteWithFiles();
    const setting = (value: boolean) => `oom_score = 0\nSystemdCgroup = ${value}`;
    site.inject(change(runtimeConfiguration, "oom_score = 0", setting(false)), restart("containerd"));
    await site.settles();
    expect(textOf(site, runtimeConfiguration)).not.to.contain("SystemdCgroup");
    site.inject(change(runtimeConfiguration, "oom_score = 0", setting(true)), restart("containerd"));
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["revert-needs-consent"]);
  });

  it("restarts no working reader with a kept file that it has never loaded", async () => {
    const site = await siteWithFiles();
    site.inject(change(kubeletConfiguration, "110", "250"), restart("kubelet"));
    site.inject(change(kubeletConfiguration, "250", "300"), {
      kind: "file-removed",
      node,
      path: kubeadmPaths.kubeletFlags,
    });
    const { applied } = await site.up();
    expect(applied.map(({ kind }) => kind)).to.deep.equal(["writeFile"]);
  });

  it("starts stopped readers with their live files", async () => {
    const site = await siteWithFiles();
    site.inject(change(kubeletConfiguration, "110", "250"), restart("kubelet"), hardened());
    site.inject(stop("kubelet"), stop("containerd"));
    await repairs(site);
    expect(textOf(site, kubeletConfiguration)).to.contain("maxPods: 250");
  });

  it("reverts a change that turns out to stop its reader", async () => {
    const site = await siteWithFiles();
    site.inject(stop("kubelet"));
    site.inject(change(kubeletConfiguration, "110", "-1"));
    await site.settles();
  });

  it("gives a lost manifest the protection that its peers have [guard: lost-manifest-without-working-changes]", async () => {
    const site = await Site.adopted(3);
    site.onEach(hardened);
    site.inject(removed(node, apiServer));
    await repairs(site);
    expect(site.live(node, apiServer)).to.contain("--allow-privileged=false");
  });

  it("regains quorum before it applies an edit of etcd", async () => {
    const site = await Site.adopted(3);
    site.inject(
      ...["cp-1", "cp-2"].flatMap((name): Fault[] => [
        stop("kubelet", name),
        { kind: "member-fault", node: name, fault: { kind: "etcd-killed", node: name } },
      ]),
    );
    site.declare("--snapshot-count=10000", "--snapshot-count=20000", ["etcd"]);
    site.controlPlane = { ...site.controlPlane, repairsOnly: true };
    await site.settles();
    for (const name of site.nodes) expect(site.live(name, "etcd")).to.contain("--snapshot-count=10000");
    site.controlPlane = { ...site.controlPlane, repairsOnly: false };
    await site.settles();
    for (const name of site.nodes) expect(site.live(name, "etcd")).to.contain("--snapshot-count=20000");
  });

  it("keeps the hardening of API servers that crash only because etcd has lost its quorum", async () => {
    const site = await Site.adopted(3);
    site.onEach(hardened);
    for (const name of ["cp-1", "cp-2"])
      site.inject(stop("kubelet", name), {
        kind: "member-fault",
        node: name,
        fault: { kind: "etcd-killed", node: name },
      });
    site.inject({ kind: "containers-stopped", node });
    site.inject();
    await repairs(site);
    for (const name of site.nodes) expect(site.live(name, apiServer)).to.contain("--allow-privileged=false");
  });

  it("repairs an API server that starts, and then times out without its certificate for etcd", async () => {
    const site = await Site.adopted(1);
    const fault = edited(node, apiServer, "--etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt", "--v=0");
    site.world = advance(injectFault(site.world, fault), 25);
    const timeOut = (own) =>
      own.name === apiServer ? { ...own, state: "exited", ready: false, message: "context deadline exceeded" } : own;
    const seen = structuredClone(observeNode(site.world, node, site.controlPlane));
    seen.containers.value.containers = seen.containers.value.containers.map(timeOut);
    const history = { ...site.recorded, backups: [] };
    const { steps } = planOnce({ controlPlane: site.controlPlane, observations: [seen], history });
    expect(writesOf(steps)).to.deep.equal([`${node} ${apiServer}`]);
  });

  it("leaves a node alone that is set aside with BOSH [guard: set-aside-node]", async () => {
    const site = await Site.adopted(1);
    site.inject(typo);
    const observations = [{ ...observeNode(site.world, node, site.controlPlane), setAsideBy: "bosh stop" as const }];
    const plan = planOnce({
      controlPlane: site.controlPlane,
      observations,
      history: { ...site.recorded, backups: [] },
    });
    expect([plan.steps, plan.drifts, plan.blockers]).to.deep.equal([[], [], []]);
    expect(plan.notes.map(({ cause }) => cause).join()).to.contain("left alone because of `bosh stop`: kube-scheduler");
  });

  it("blames no setting for a crash while the quorum depends on members that it cannot see", async () => {
    const site = await Site.adopted(3);
    site.world = advance(injectFault(site.world, readdressed), 60);
    const [own, ...peers] = site.nodes.map((name) => structuredClone(observeNode(site.world, name, site.controlPlane)));
    const server = own.containers.value.containers.find(({ name }) => name === apiServer);
    Object.assign(server, { state: "exited", ready: false, attempt: 4, message: "exit status 1" });
    const kindWith = (others) =>
      planOnce({
        controlPlane: site.controlPlane,
        observations: [own, ...others],
        history: { ...site.recorded, backups: [] },
      }).differences[0].kind;
    const unseen = peers.map((peer) => ({ ...peer, kind: "unreachable", level: "timeout", message: "no answer" }));
    expect([peers, [peers[0], unseen[1]], unseen].map(kindWith)).to.deep.equal(["fault", "fault", "working-change"]);
  });

  it("waits for a pod that is down, before it keeps a change", async () => {
    const site = await Site.adopted(1);
    site.inject(hardened());
    const seen = structuredClone(observeNode(site.world, node, site.controlPlane));
    const server = seen.containers.value.containers.find(({ name }) => name === apiServer);
    Object.assign(server, { state: "exited", ready: false, message: "context deadline exceeded" });
    const history = { ...site.recorded, backups: [] };
    const { steps, blockers } = planOnce({ controlPlane: site.controlPlane, observations: [seen], history });
    expect(blockers).to.deep.equal([]);
    expect(steps.at(-1)).to.include({ kind: "waitForPod", pod: apiServer });
    expect([steps.at(-1).reason, writesOf(steps)]).to.deep.equal([
      "kube-apiserver must show whether it works with the settings on the node",
      [],
    ]);
  });

  for (const [line, kind] of [
    ["# a comment", "edit"],
    ["force-new-cluster: false", "edit"],
    ["force-new-cluster: true", "fault"],
    ["readOnlyPort: 0", "working-change"],
  ])
    it(`classes an edited file that has gained "${line}" on the node: ${kind}`, async () => {
      const site = await siteWithFiles();
      site.inject(change(kubeletConfiguration, "maxPods", `${line}\nmaxPods`), restart("kubelet"));
      const { files } = site.controlPlane.nodes[node];
      const declared = files[kubeletConfiguration];
      files[kubeletConfiguration] = { ...declared, content: declared.content.replace("110", "120") };
      expect(kindsOf(site)).to.deep.equal([`${kubeletConfiguration} ${kind}`]);
    });

  it("does not take an outdated checkout for an edit", async () => {
    const site = await siteWithFiles();
    const old = site.controlPlane;
    site.controlPlane = mapStrings(old, (text) =>
      text.replace("privileged=true", "privileged=false").replace("level: Metadata", "level: Request"),
    ) as Site["controlPlane"];
    await site.settles();
    site.controlPlane = old;
    site.inject(typo);
    expect((await repairs(site)).plan.blockers).to.have.lengthOf(2);
  });

  it("keeps another operator's captured changes, although no `up` has applied the outdated checkout", async () => {
    const site = await siteWithFiles();
    const first = site.controlPlane;
    const capture = (lastDeclared = first.nodes) => {
      const observations = [observeNode(site.world, node, site.controlPlane)];
      const history = { ...site.recorded, lastDeclared, backups: [] };
      site.controlPlane = updateDeclaration(site.controlPlane, observations, history).declaration;
    };
    site.inject(hardened(), change(auditPolicy, "rules:", "omitStages: []\nrules:"));
    site.inject(restart(apiServer));
    capture();
    const pulled = site.controlPlane;
    site.inject(
      change(auditPolicy, "Metadata", "RequestResponse"),
      edited(node, apiServer, "token-auth=true", "token-auth=false"),
    );
    site.inject({ kind: "file-mode-set", node, path: kubeletConfiguration, mode: "0600" }, restart(apiServer));
    capture();
    const newest = site.controlPlane;
    await site.settles();

    site.controlPlane = pulled;
    site.inject(typo);
    await repairs(site);
    const kept = [apiServer, auditPolicy, kubeletConfiguration].map((subject) => `${subject} working-change`);
    expect(kindsOf(site)).to.have.members(kept);
    capture(newest.nodes);
    expect(site.preview().drifts).to.deep.equal([]);
  });

  it("keeps a captured file that an outdated checkout lacks, and archives one that the first `up` had", async () => {
    const site = await siteWithFiles();
    const first = site.controlPlane;
    const { kubeletDropIn } = kubeadmPaths;
    const path = kubeletDropIn.replace("10-kubeadm", "20-proxy");
    const text = "[Service]\nEnvironment=HTTPS_PROXY=http://127.0.0.1:3128\n";
    site.inject({ kind: "file-written", node, path, text }, restart("kubelet"));
    const observations = [observeNode(site.world, node, first)];
    const history = { ...site.recorded, lastDeclared: first.nodes, backups: [] };
    site.controlPlane = updateDeclaration(first, observations, history).declaration;
    await site.settles();

    site.controlPlane = first;
    site.inject(typo);
    await repairs(site);
    expect([kindsOf(site), textOf(site, path)]).to.deep.equal([[`${path} working-change`], text]);

    site.controlPlane = structuredClone(first);
    delete site.controlPlane.nodes[node].files[kubeletDropIn];
    expect(kindsOf(site)).to.contain(`${kubeletDropIn} edit`);
  });

  it("suspects its own edit of a failure, and goes back from it without consent", async () => {
    const site = await Site.adopted(1);
    site.declarePassword(apiServer, "0ld-passw0rd");
    await site.settles();
    const old = site.controlPlane;
    // The old password is in no record, so this edit cannot be taken back.
    site.declarePassword(apiServer, "n3w-passw0rd");
    site.declare("pki/apiserver.crt", "pki/apiserver.ctr", [apiServer]);
    site.declare("--allow-privileged=true", "--allow-privileged=false", [apiServer]);
    const [suspect] = (await site.up()).plan.notes;
    expect(suspect.cause).to.match(
      /stopped working during this run; the first suspect is .*kube-apiserver.yaml on cp-0/,
    );
    site.controlPlane = old;
    await site.settles();
  });

  it("repairs a setting that the pod's own probe would fail with", async () => {
    for (const [flag, kind] of [
      ["--anonymous-auth=false", "fault"],
      ["--secure-port=7443", "fault"],
      ["--bind-address=192.0.2.77", "fault"],
      ["--bind-address=0.0.0.0", "working-change"],
    ]) {
      const site = await Site.adopted(1);
      site.inject(
        edited(node, apiServer, flag.includes("port") ? "--secure-port=6443" : "--allow-privileged=true", flag),
      );
      expect(kindsOf(site), flag).to.deep.equal([`${apiServer} ${kind}`]);
    }
  });

  it("keeps an edit in the project when a working change is adopted [guard: adopt-over-edit]", async () => {
    const site = await Site.adopted(1);
    site.inject(hardened());
    site.declare("--leader-elect=true", "--leader-elect=false", [scheduler]);
    const seen = [observeNode(site.world, node, site.controlPlane)];
    const { adopted, kept } = updateDeclaration(site.controlPlane, seen, { ...site.recorded, backups: [] });
    expect([adopted.map(({ pod }) => pod), kept.map(({ kind }) => kind)]).to.deep.equal([[apiServer], ["edited"]]);
  });

  it("refuses to adopt a working change over an edit of the same manifest, but not after an earlier capture", async () => {
    const site = await Site.adopted(1);
    const history = { ...site.recorded, backups: [], lastDeclared: site.controlPlane.nodes };
    const capture = (known = history) =>
      updateDeclaration(site.controlPlane, [observeNode(site.world, node, site.controlPlane)], known);
    site.inject(hardened());
    site.controlPlane = capture().declaration;
    site.inject(edited(node, apiServer, "NodeRestriction", "NodeRestriction,AlwaysPullImages"));
    expect([capture().adopted.length, capture().kept]).to.deep.equal([1, []]);
    site.declare("Node,RBAC", "Node,RBAC,Webhook", [apiServer]);
    for (const { adopted, kept } of [capture(), capture({ ...history, lastDeclared: {} })])
      expect([adopted, kept.map(({ kind }) => kind)]).to.deep.equal([[], ["conflict"]]);
  });

  it("adopts a second change after an `up` that found the first in sync, and so recorded nothing", async () => {
    const site = await Site.adopted(1);
    for (const change of [hardened(), edited(node, apiServer, "NodeRestriction", "NodeRestriction,AlwaysPullImages")]) {
      site.inject(change);
      const history = { ...site.recorded, backups: [], lastDeclared: site.controlPlane.nodes };
      const seen = [observeNode(site.world, node, site.controlPlane)];
      const { adopted, kept, declaration } = updateDeclaration(site.controlPlane, seen, history);
      expect([adopted.length, kept]).to.deep.equal([1, []]);
      site.controlPlane = declaration;
    }
  });

  it("shows all differences of a manifest that it repairs in part", async () => {
    const site = await Site.adopted(1);
    site.inject(hardened(), edited(node, apiServer, "apiserver.crt", "apiserver.ctr"));
    const { drifts, notes } = site.preview();
    expect(notes.map(({ kind }) => kind)).to.include("repair-keeps-changes");
    expect(drifts.flatMap(({ changes = [] }) => changes.map(({ flag }) => flag))).to.have.members([
      "--allow-privileged",
      "--tls-cert-file",
    ]);
  });

  it("recognizes an edit with a state that has no digests", async () => {
    const site = new Site(1);
    site.recorded = recordedState({ nodes: site.controlPlane.nodes });
    site.declare("--allow-privileged=true", "--allow-privileged=false", [apiServer]);
    expect(kindsOf(site)).to.deep.equal([`${apiServer} edit`]);
  });

  const etcdKilled = (on: string): Fault => ({
    kind: "member-fault",
    node: on,
    fault: { kind: "etcd-killed", node: on },
  });
  for (const [condition, faults] of Object.entries({
    "": [],
    ", also if its peers were down at first": [etcdKilled("cp-1")],
  }))
    it(`replaces a member despite a typo in its manifest, which its stopped kubelet has not tried${condition}`, async () => {
      const site = await Site.adopted();
      const path = ["spec", "containers", 0, "command", 0];
      site.inject(
        stop("kubelet"),
        { kind: "manifest-set", node, fileName: "etcd.yaml", path, value: "etcdddd" },
        { kind: "etcd-data-lost", node, state: "empty" },
        etcdKilled(node),
      );
      expect(reasonsOf(site.preview())).to.deep.equal([]);
      site.world = faults.reduce(injectFault, site.world);
      const { applied } = await site.settles();
      expect(applied.map(({ kind }) => kind)).to.include("etcdPromoteMember");
    });
});
