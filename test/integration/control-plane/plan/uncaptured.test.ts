// What `up --yes` does after a change or an upgrade that was never captured.

import { expect } from "chai";
import { updateDeclaration } from "../../../../src/control-plane/capture/declaration";
import { mapPods } from "../../../../src/control-plane/plan/changes/adopt";
import { hasPodNeverWorked } from "../../../../src/control-plane/plan/differences/blamed";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { findingsOf } from "../../../../src/control-plane/text/findings";
import { sha256Of } from "../../../../src/nodes/files/record";
import { seen, unknown } from "../../../../src/nodes/observation";
import { fileAt, setAttributes } from "../../../../src/nodes/world/disk";
import { advance, observeNode } from "../../../../src/simulator";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import {
  edited,
  encrypted,
  newTags,
  oldTags,
  reasonsOf,
  removed,
  Site,
  upgraded,
  writesOf,
} from "../../../control-plane/plan/changes/site";
import { api } from "../../../nodes/api-builders";

const node = "cp-0";
const apiServer = "kube-apiserver";
const { auditPolicy, kubeletFlags, kubeletConfiguration, runtimeConfiguration } = kubeadmPaths;
const restart = (reader: string) => ({ kind: "reader-restarted", node, reader });
const write = (path: string, text: string) => ({ kind: "file-written", node, path, text });
const textOf = (site: Site, path: string) => fileAt(site.world, node, path).text;

function editPod(site: Site, on: string, change, name = apiServer): void {
  const pod = structuredClone(site.world.nodes[on].manifests[`${name}.yaml`].content.pod);
  change(pod.spec.containers[0], pod);
  site.inject({ kind: "manifest-content", node: on, fileName: `${name}.yaml`, content: { kind: "pod", pod } });
}

const add =
  (...flags: readonly string[]) =>
  (container) =>
    container.command.push(...flags);
const drop = (flag: string) => (container) => {
  container.command = container.command.filter((word) => word.split("=")[0] !== flag);
};

function declare(site: Site, change, name = apiServer): void {
  site.controlPlane = mapPods(site.controlPlane, (declared, _node, own) => {
    const pod = structuredClone(declared);
    if (own === name) change(pod.spec.containers[0], pod);
    return pod;
  });
}

/** The pod exits whenever it has this command line. */
function failWith(site: Site, message: string, command = site.live(node, apiServer).split(" ").slice(1)): void {
  const [name] = site.live(node, apiServer).split(" ");
  site.world = structuredClone(site.world);
  for (const own of Object.values(site.world.nodes))
    own.images.push({ name, executables: [], failure: { command, message } });
}

async function expectAsks(site: Site, reason = "revert-needs-consent") {
  const { applied, plan } = await site.up();
  expect(applied.map(({ kind }) => kind).filter((kind) => /^(write|archive)/.test(kind))).to.deep.equal([]);
  return plan.blockers.find((own) => own.reason === reason) ?? expect.fail(`no ${reason} in ${reasonsOf(plan)}`);
}

function capture(site: Site): void {
  const observations = site.nodes.map((name) => observeNode(site.world, name, site.controlPlane));
  site.controlPlane = updateDeclaration(site.controlPlane, observations, { ...site.recorded, backups: [] }).declaration;
}

describe("a change that was never captured", function () {
  this.timeout(120_000);

  for (const error of ["structure needs cleaning", "stale NFS file handle", "cannot allocate memory"])
    it(`keeps auditing on if its log fails with "${error}"`, async () => {
      const site = await Site.adopted(1);
      editPod(site, node, add("--audit-log-path=/var/log/audit.log"));
      failWith(site, `"command failed" err="open /var/log/audit.log: ${error}"`);
      site.inject({ kind: "containers-stopped", node });
      await expectAsks(site);
    });

  it("keeps an emulated version, and its removal, although the peers have the declared value", async () => {
    const site = await Site.adopted(3);
    editPod(site, node, add("--emulated-version=1.32"));
    await expectAsks(site);
    declare(site, add("--emulated-version=1.32"));
    await site.settles();
    editPod(site, node, drop("--emulated-version"));
    await expectAsks(site);
  });

  it("keeps a lower audit level", async () => {
    const site = await Site.withFiles(1);
    const lower = textOf(site, auditPolicy);
    site.controlPlane = structuredClone(site.controlPlane);
    site.controlPlane.nodes[node].files[auditPolicy].content = lower.replace("Metadata", "RequestResponse");
    await site.settles();
    site.inject(write(auditPolicy, lower), restart(apiServer));
    await expectAsks(site);
  });

  const authorization = "--authorization-config=/etc/kubernetes/pki/authorization.yaml";
  const useAuthorizationFile = (container) => {
    drop("--authorization-mode")(container);
    add(authorization)(container);
  };

  it("gives a lost manifest its peers' authorization file, without the flag that it has replaced", async () => {
    const site = await Site.adopted(3);
    for (const name of site.nodes) editPod(site, name, useAuthorizationFile);
    const before = site.live(node, apiServer).split(" ");
    site.inject(removed(node, apiServer));
    expect(writesOf((await site.up()).applied)).to.deep.equal([`${node} ${apiServer}`]);
    expect(site.live(node, apiServer).split(" ")).to.have.members(before);
  });

  it("puts the authorization modes back together with the repair of a mistyped file", async () => {
    const site = await Site.adopted(1);
    editPod(site, node, add("--event-ttl=2h"));
    const working = site.live(node, apiServer).split(" ");
    const broken = [...working.slice(1).filter((word) => !word.startsWith("--authorization-mode")), authorization];
    failWith(site, "open /etc/kubernetes/pki/authorization.yaml: no such file or directory", broken);
    editPod(site, node, useAuthorizationFile);
    await site.up();
    expect(site.live(node, apiServer).split(" ")).to.have.members(working);
  });

  for (const seconds of [900, 7200])
    it(`names the lost file of a setting that has worked for ${seconds} s [guard: blame-setting-that-worked]`, async () => {
      const site = await Site.adopted(1);
      editPod(site, node, add("--oidc-ca-file=/etc/kubernetes/pki/oidc.crt"));
      site.world = advance(site.world, seconds);
      failWith(site, '"command failed" err="open /etc/kubernetes/pki/oidc.crt: no such file or directory"');
      site.inject({ kind: "containers-stopped", node });
      const { message, nextStep } = await expectAsks(site);
      expect(message).to.contain("fails without /etc/kubernetes/pki/oidc.crt");
      expect(String(nextStep)).to.contain("bring back /etc/kubernetes/pki/oidc.crt");
    });

  it("restarts the kubelet with a runtime that gets another cgroup driver [guard: restart-runtime-without-kubelet]", async () => {
    const site = await Site.withFiles(1);
    site.controlPlane = structuredClone(site.controlPlane);
    const file = site.controlPlane.nodes[node].files[runtimeConfiguration];
    file.content += "SystemdCgroup = true\n";
    await site.settles();
    site.inject(write(runtimeConfiguration, file.content.replace("= true", "= false")), restart("containerd"));
    const { applied } = await site.settles();
    const restarted = applied.filter(({ kind }) => kind === "restartService").map(({ service }) => service);
    expect(restarted).to.deep.equal(["containerd", "kubelet"]);
  });

  it("lets a log level wait that is not loaded yet, and asks about any other such setting", async () => {
    const site = await Site.withFiles(1);
    site.inject(write(kubeletFlags, textOf(site, kubeletFlags).replace("--v=2", "--v=6")));
    expect(site.preview().differences.map(({ kind }) => kind)).to.deep.equal(["working-change"]);
    await site.settles();
    site.inject(write(kubeletConfiguration, `${textOf(site, kubeletConfiguration)}podPidsLimit: 4096\n`));
    await expectAsks(site);
  });

  it("says that a renewal waits, if its restart would load a setting that needs consent", async () => {
    const site = await Site.withFiles(1);
    site.inject(write(kubeletConfiguration, `${textOf(site, kubeletConfiguration)}podPidsLimit: 4096\n`));
    site.inject({ kind: "certificate-expired", node, path: "/var/lib/kubelet/pki/kubelet-client-current.pem" });
    const { plan, applied } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
    expect(plan.notes.map(({ kind }) => kind)).to.include("renewal-waits");
  });

  it("is neither captured nor offered for capture while its pod holds no lease", async () => {
    const site = await Site.adopted(1);
    editPod(site, node, (own) => Object.assign(own, { env: [{ name: "A", value: "b" }] }), "kube-scheduler");
    const idle = api({ "kube-scheduler-lease": { lease: undefined } });
    const observations = [{ ...observeNode(site.world, node, site.controlPlane), api: idle }];
    const history = { ...site.recorded, backups: [] };
    const { blockers } = planOnce({ controlPlane: site.controlPlane, observations, history });
    expect(JSON.stringify(blockers)).to.contain("kube-scheduler fails").and.not.to.contain("capture");
    const { adopted, kept } = updateDeclaration(site.controlPlane, observations, history);
    expect([adopted, kept.map(({ reason }) => reason)]).to.deep.equal([
      [],
      ["the pod runs, but no kube-scheduler holds the leader lease"],
    ]);
  });

  it("keeps a file's new owner while a unit has another user", async () => {
    const site = await Site.withFiles(1);
    site.world = setAttributes(site.world, node, kubeletConfiguration, { owner: "kube:kube" });
    expect(reasonsOf(site.preview())).to.deep.equal([]);
    const dropIn = kubeadmPaths.kubeletDropIn;
    site.inject(write(dropIn, `${textOf(site, dropIn)}User=kube\n`));
    const { applied } = await site.up();
    expect(applied).to.deep.equal([]);
  });

  it("is blamed only on evidence that its pod has never worked", async () => {
    const site = await Site.adopted(1);
    const observed = observeNode(site.world, node, site.controlPlane);
    const writtenAt = 10 ** 9;
    const withOther = (createdAtSeconds: number) =>
      seen({ ...observed.containers.value, containers: [{ pod: "etcd", createdAtSeconds }] });
    const cases = [withOther(writtenAt - 5), withOther(writtenAt + 86_400), unknown("the runtime is down")];
    const answers = cases.map((containers) => hasPodNeverWorked({ ...observed, containers }, apiServer, writtenAt));
    expect(answers).to.deep.equal([true, false, false]);
  });

  it("loses only the unknown flag of a unit's command line", async () => {
    const site = await Site.withFiles(1);
    const before = textOf(site, kubeadmPaths.kubeletDropIn);
    const withFlags = (flags: string) => before.replace(" --config", ` ${flags} --config`);
    site.inject(write(kubeadmPaths.kubeletDropIn, withFlags("--no-such-flag --pod-max-pids=4096")));
    site.inject({ kind: "power-lost", node }, { kind: "power-back", node });
    const { failures, plan } = await site.up();
    expect([failures, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
    expect(textOf(site, kubeadmPaths.kubeletDropIn)).to.equal(withFlags("--pod-max-pids=4096"));
  });

  it("is a fault if it lets everyone read a key", async () => {
    const site = await Site.withFiles(1);
    const path = "/etc/kubernetes/tokens.csv";
    site.inject(write(path, "a,b,1\n"), { kind: "file-mode-set", node, path, mode: "0644" });
    const key = { kind: "key", fingerprint: `sha256:${sha256Of("a,b,1\n")}`, mode: "0600" };
    Object.assign(site.controlPlane.nodes[node].files, { [path]: key });
    expect(site.preview().differences.map(({ kind }) => kind)).to.deep.equal(["fault"]);
    await site.settles();
  });

  it("is reverted with revertWorkingChanges, unless data or a version depends on it", async () => {
    const site = await Site.withFiles(1);
    site.controlPlane = { ...site.controlPlane, revertWorkingChanges: true };
    editPod(site, node, add("--event-ttl=2h", "--profiling=false"));
    site.inject(
      write(kubeletConfiguration, `${textOf(site, kubeletConfiguration)}podPidsLimit: 4096\n`),
      restart("kubelet"),
    );
    await site.settles();
    site.inject(encrypted(node));
    await expectAsks(site, "setting-not-revertible");
    site.inject(upgraded(node));
    await expectAsks(site, "version-newer-than-declared");
  });
});

describe("an upgrade that was never captured", function () {
  this.timeout(120_000);
  const encryption = "--encryption-provider-config";

  /** kubeadm writes the manifest from its own configuration. */
  function upgradeFrom(site: Site, plain: Site): void {
    for (const name of site.nodes) {
      site.inject(upgraded(name));
      editPod(site, name, (container, pod) => {
        const [original] = plain.controlPlane.nodes[name].staticPods[apiServer].spec.containers;
        Object.assign(container, {
          command: [...original.command, "--new-in-this-release=true"],
          volumeMounts: original.volumeMounts,
        });
        pod.spec.volumes = plain.controlPlane.nodes[name].staticPods[apiServer].spec.volumes;
      });
    }
    site.world = { ...site.world, incidents: [] };
  }

  async function siteWithOwnSettings(count: 1 | 3): Promise<Site> {
    const site = await Site.adopted(count);
    site.onEach(encrypted);
    site.updateDeclaration();
    await site.settles();
    declare(site, add("--event-ttl=2h"));
    site.declare("NodeRestriction", "NodeRestriction,AlwaysPullImages");
    await site.settles();
    upgradeFrom(site, new Site(count));
    return site;
  }

  function expectMerged(site: Site): void {
    for (const name of site.nodes) {
      const live = site.live(name, apiServer);
      for (const part of [
        newTags.kubernetes,
        encryption,
        "--event-ttl=2h",
        "AlwaysPullImages",
        "--new-in-this-release",
      ])
        expect(live).to.contain(part);
      const { volumes } = site.world.nodes[name].manifests[`${apiServer}.yaml`].content.pod.spec;
      expect(volumes.map((volume) => volume.name)).to.include("enc");
    }
  }

  for (const count of [1, 3] as const) {
    it(`gets the site's settings back on the new version, on ${count} nodes [guard: upgrade-drops-site-settings]`, async () => {
      const site = await siteWithOwnSettings(count);
      const { failures, applied } = await site.up();
      expect([failures, writesOf(applied)]).to.deep.equal([[], site.nodes.map((name) => `${name} ${apiServer}`)]);
      expectMerged(site);
      site.world = advance(site.world, 400);
      capture(site);
      expect((await site.settles()).applied).to.deep.equal([]);
    });

    it(`is captured with the site's settings, on ${count} nodes [guard: adopt-loss-of-setting]`, async () => {
      const site = await siteWithOwnSettings(count);
      capture(site);
      await site.settles();
      expectMerged(site);
    });
  }

  it("shows the dropped settings as the fault, and the new versions as changes that stay", async () => {
    const site = await siteWithOwnSettings(1);
    const findings = findingsOf(site.preview()).filter(({ difference }) => difference !== undefined);
    expect(
      findings.filter(({ difference }) => difference !== "working-change").map(({ about }) => about),
    ).to.deep.equal([apiServer]);
    expect(findings.find(({ about }) => about === apiServer)).to.include({ difference: "fault" });
    expect(JSON.stringify(findings.find(({ about }) => about === apiServer)))
      .to.contain("--encryption-provider-config")
      .and.not.to.contain(oldTags.kubernetes);
    site.controlPlane = { ...site.controlPlane, repairsOnly: true };
    await site.up();
    expectMerged(site);
  });

  it("is not captured from a node on which kubeadm runs, or may run [guard: adopt-from-locked-node]", async () => {
    const site = await Site.adopted(3);
    site.onEach(upgraded);
    const lock = { holder: "process 7", host: node, since: "", step: "kubeadm upgrade" };
    const [first, second, third] = site.nodes.map((name) => observeNode(site.world, name, site.controlPlane));
    const observations = [
      { ...first, host: seen({ ...first.host.value, lock }) },
      { ...second, host: unknown("it timed out") },
      third,
    ];
    const { adopted, kept } = updateDeclaration(site.controlPlane, observations, { ...site.recorded, backups: [] });
    expect(new Set(adopted.map((own) => own.node))).to.have.keys("cp-2");
    const keptNodes = kept.filter(({ pod }) => pod === undefined).map((own) => `${own.node} ${own.kind}`);
    expect(keptNodes).to.deep.equal(["cp-0 locked", "cp-1 unobserved"]);
  });

  it("is captured in full after a capture of its version alone, unless the project has an unapplied edit", async () => {
    const site = await siteWithOwnSettings(1);
    site.updateDeclaration();
    await site.up();
    site.world = advance(site.world, 400);
    const observations = [observeNode(site.world, node, site.controlPlane)];
    const history = { ...site.recorded, backups: [], lastDeclared: site.controlPlane.nodes };
    const withEdit = mapPods(site.controlPlane, (pod) => JSON.parse(JSON.stringify(pod).replace("ttl=2h", "ttl=3h")));
    expect(updateDeclaration(withEdit, observations, history).kept.map(({ kind }) => kind)).to.deep.equal(["conflict"]);
    const { declaration, kept } = updateDeclaration(site.controlPlane, observations, history);
    expect(kept).to.deep.equal([]);
    site.controlPlane = declaration;
    await site.settles();
    expectMerged(site);
  });

  it("takes a declared flag back out if the new version has dropped it", async () => {
    const site = await Site.adopted(3);
    declare(site, add("--retired=true"));
    await site.settles();
    upgradeFrom(site, new Site(3));
    for (const name of site.nodes) {
      const words = site.live(name, apiServer).split(" ").slice(1);
      failWith(site, "Error: unknown flag: --retired", words.toSpliced(-1, 0, "--retired=true"));
    }
    await site.up();
    site.world = advance(site.world, 400);
    expect(site.nodes.filter((name) => site.live(name, apiServer).includes("--retired"))).to.deep.equal([]);
    expect(site.preview().drifts.filter(({ kind }) => kind === "pod-not-running")).to.deep.equal([]);
    expect(writesOf((await site.up()).applied)).to.deep.equal([]);
  });

  it("does not restart etcd for another path inside its container", async () => {
    const site = await Site.adopted(1);
    const container = ["spec", "containers", 0];
    const [{ volumeMounts }] = site.world.nodes[node].manifests["etcd.yaml"].content.pod.spec.containers;
    const mount = volumeMounts.findIndex(({ mountPath }) => mountPath === "/var/lib/etcd");
    const path = [...container, "volumeMounts", mount, "mountPath"];
    site.inject(edited(node, "etcd", "--data-dir=/var/lib/etcd", "--data-dir=/data"), {
      kind: "manifest-set",
      node,
      fileName: "etcd.yaml",
      path,
      value: "/data",
    });
    await expectAsks(site, "revert-needs-consent");
  });

  it("keeps the drift of a held manifest in an undo, which classifies nothing", async () => {
    const site = await siteWithOwnSettings(1);
    const { controlPlane } = site;
    const observations = [observeNode(site.world, node, controlPlane)];
    const { drifts } = planOnce({
      controlPlane,
      observations,
      history: { ...site.recorded, backups: [] },
      isUndo: true,
    });
    expect(drifts.filter(({ kind }) => kind === "manifest-differs").map(({ pod }) => pod)).to.include("kube-scheduler");
  });

  it("is left alone while its image is on the way [guard: revert-upgrade-in-progress]", async () => {
    const site = await Site.adopted(3);
    site.inject(edited(node, apiServer, oldTags.kubernetes, newTags.kubernetes));
    const { nextStep } = await expectAsks(site, "version-newer-than-declared");
    expect(String(nextStep)).to.contain("let the upgrade finish").and.not.to.contain("capture");
  });

  it("runs the newer etcd again after kubeadm's old manifest was put back", async () => {
    const site = await Site.adopted(1);
    site.inject({ kind: "owner-upgraded", node, etcd: newTags.etcd });
    site.inject(edited(node, "etcd", newTags.etcd, oldTags.etcd));
    const { blockers } = (await site.up()).plan;
    expect(blockers.flatMap(({ risks = [] }) => risks.map(({ kind }) => kind))).to.deep.equal([]);
    capture(site);
    site.world = { ...site.world, incidents: [] };
    expect((await site.settles()).applied.map(({ kind }) => kind)).not.to.contain("etcdArchiveData");
    expect(site.live(node, "etcd")).to.contain(newTags.etcd);
  });
});
