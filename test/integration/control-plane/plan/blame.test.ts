// `up` reverts a risky setting alone only if the error is that setting's own.

import { expect } from "chai";
import { updateDeclaration } from "../../../../src/control-plane/capture/declaration";
import { mapPods } from "../../../../src/control-plane/plan/changes/adopt";
import { fileAt } from "../../../../src/nodes/world/disk";
import { advance, injectFault, observeNode } from "../../../../src/simulator";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import { reasonsOf, Site, writesOf } from "../../../control-plane/plan/changes/site";

const node = "cp-0";
const [apiServer, scheduler] = ["kube-apiserver", "kube-scheduler"];
const { auditPolicy, kubeletConfiguration, kubeletFlags, runtimeConfiguration } = kubeadmPaths;

const podOf = (site: Site, name: string) =>
  structuredClone(site.world.nodes[node].manifests[`${name}.yaml`].content.pod);
const flag = (text: string) => (container) => {
  container.command = [...container.command.filter((own) => own.split("=")[0] !== text.split("=")[0]), text];
};
const resources = (kind: string, values: object) => (container) => {
  container.resources[kind] = values;
};

function edit(site: Site, name: string, change): void {
  const pod = podOf(site, name);
  change(pod.spec.containers[0], pod);
  site.inject({ kind: "manifest-content", node, fileName: `${name}.yaml`, content: { kind: "pod", pod } });
}

/** From now on, the pod exits with its present command line. */
function failWith(site: Site, name: string, message: string): void {
  const [{ image, command }] = podOf(site, name).spec.containers;
  site.world = structuredClone(site.world);
  site.world.nodes[node].images.push({ name: image, executables: [], failure: { command, message } });
  site.inject({ kind: "containers-stopped", node });
}

/** Writes the file, and has its reader exit with that text. */
function writeBroken(site: Site, reader: string, path: string, text: string, message: string): void {
  site.inject({ kind: "file-written", node, path, text });
  site.world = structuredClone(site.world);
  const { readers } = site.world.nodes[node].disk;
  const failures = [...(readers[reader]?.failures ?? []), { file: fileAt(site.world, node, path), message }];
  readers[reader] = { ...readers[reader], failures };
  site.inject({ kind: "reader-restarted", node, reader });
}

const outOfMemory = "runc create failed: unable to start container process: container init was OOM-killed";
const ownFile = "/etc/kubernetes/profiles.yaml";
const auditLog = flag("--audit-log-path=/var/log/audit.log");

describe("the blame for a failure", function () {
  this.timeout(120_000);

  for (const [what, pod, change, error] of [
    ["an audit log for a full disk", apiServer, auditLog, "open /var/log/audit.log: no space left on device"],
    ["an audit log for a read-only disk", apiServer, auditLog, "open /var/log/audit.log: read-only file system"],
    [
      "an address for a port that is taken",
      scheduler,
      flag("--bind-address=0.0.0.0"),
      "listen tcp 0.0.0.0:10259: bind: address already in use",
    ],
    [
      "--config for a kubeconfig whose repair has that flag",
      scheduler,
      (container, pod) => {
        flag(`--config=${ownFile}`)(container);
        container.volumeMounts.push({ name: "own", mountPath: ownFile });
        pod.spec.volumes.push({ name: "own", hostPath: { path: ownFile, type: "File" } });
      },
      "invalid configuration: no configuration has been provided, try setting KUBERNETES_MASTER environment variable",
    ],
    ["a request for a lack of memory", apiServer, resources("requests", { cpu: "1", memory: "2Gi" }), outOfMemory],
    ["a limit for a lack of CPUs", apiServer, resources("limits", { cpu: "8" }), "Pod admission denied: OutOfcpu"],
  ])
    it(`does not fall on ${what}`, async () => {
      const site = await Site.adopted(1);
      site.world = structuredClone(site.world);
      site.world.nodes[node].files[ownFile] = { kind: "file" };
      edit(site, pod, change);
      failWith(site, pod, `"command failed" err="${error}"`);
      const { applied, plan } = await site.up();
      expect(writesOf(applied)).to.deep.equal([]);
      const [refusal] = plan.blockers.filter(({ reason }) => reason === "revert-needs-consent");
      expect(refusal.message).to.contain(`${pod} fails`);
      expect(String(refusal.nextStep)).not.to.contain("capture");
    });

  for (const [memory, writes] of [
    ["4Gi", []],
    ["8Mi", [`${node} ${apiServer}`]],
  ])
    it(`${writes.length === 0 ? "spares" : "falls on"} a memory limit of ${memory} in the place of 1Gi`, async () => {
      const site = await Site.adopted(1);
      site.controlPlane = mapPods(site.controlPlane, (declared, _node, name) => {
        const pod = structuredClone(declared);
        if (name === apiServer) pod.spec.containers[0].resources.limits = { memory: "1Gi" };
        return pod;
      });
      await site.settles();
      edit(site, apiServer, resources("limits", { memory }));
      failWith(site, apiServer, outOfMemory);
      expect(writesOf(site.preview().steps)).to.deep.equal(writes);
    });

  it("falls on a mistyped mountPath", async () => {
    const site = await Site.adopted(1);
    edit(site, apiServer, ({ volumeMounts }) => {
      volumeMounts.find(({ name }) => name === "k8s-certs").mountPath += "i";
    });
    await site.settles();
  });

  it("falls on a volume's wrong type", async () => {
    const site = await Site.adopted(1);
    edit(site, scheduler, (_container, pod) => {
      pod.spec.volumes[0].hostPath.type = "Directory";
    });
    await site.settles();
  });

  it("spares the working settings next to a wrong one", async () => {
    const site = await Site.withFiles(1);
    const working = `${fileAt(site.world, node, kubeletConfiguration).text}cpuManagerPolicy: static\nsystemReserved:\n  memory: 2Gi\n`;
    const text = `${working}evictionSoft:\n  nodefs.available: 15%\n`;
    const error =
      "failed to run Kubelet: grace period must be specified for the soft eviction threshold nodefs.available";
    writeBroken(site, "kubelet", kubeletConfiguration, text, error);
    const { failures, plan } = await site.up();
    expect([failures, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
    expect(fileAt(site.world, node, kubeletConfiguration).text).to.equal(working);
  });

  it("falls on the next setting if that depended on the repaired one", async () => {
    const site = await Site.withFiles(1);
    const enforced = `${fileAt(site.world, node, kubeletConfiguration).text}enforceNodeAllocatable: [pods, kube-reserved]\n`;
    const invalid =
      "invalid configuration: kubeReservedCgroup must be specified when included in enforceNodeAllocatable";
    writeBroken(site, "kubelet", kubeletConfiguration, enforced, invalid);
    const missing = 'Failed to enforce Kube Reserved Cgroup Limits on "/kubelet.slice"';
    writeBroken(site, "kubelet", kubeletConfiguration, `${enforced}kubeReservedCgroup: /kubelet.slice\n`, missing);
    await site.settles();
  });

  const invalidCgroup = 'invalid configuration: kubeReservedCgroup: Invalid value: "/kubelet.slice"';
  for (const restarts of [0, 1, 3])
    it(`falls on an invalid cgroup, and spares the reservation, after ${restarts} restarts`, async () => {
      const site = await Site.withFiles(1);
      const working = `${textOf(site, kubeletConfiguration)}kubeReserved: {cpu: 100m}\n`;
      writeBroken(
        site,
        "kubelet",
        kubeletConfiguration,
        `${working}kubeReservedCgroup: /kubelet.slice\n`,
        invalidCgroup,
      );
      site.world = structuredClone(site.world);
      site.world.nodes[node].services.kubelet.crashes.restarts = restarts;
      expect(site.preview().differences.map(({ kind }) => kind)).to.deep.equal(["fault"]);
      expect((await site.up()).failures).to.deep.equal([]);
      expect(textOf(site, kubeletConfiguration)).to.equal(working);
    });

  it("spares a setting that was corrected by hand, before the crash loop loads it", async () => {
    const site = await Site.withFiles(1);
    const declared = textOf(site, kubeletConfiguration);
    const error = "invalid configuration: podPidsLimit must not be negative";
    writeBroken(site, "kubelet", kubeletConfiguration, `${declared}podPidsLimit: -5\n`, error);
    const text = `${declared}podPidsLimit: 4096\n`;
    site.world = injectFault(advance(site.world, 2), { kind: "file-written", node, path: kubeletConfiguration, text });
    expect(site.world.nodes[node].services.kubelet.state).to.equal("starting");
    await site.up();
    expect(textOf(site, kubeletConfiguration)).to.equal(text);
  });

  it("spares a setting that was corrected by hand, once the crash loop has loaded it", async () => {
    const site = await Site.withFiles(1);
    const declared = textOf(site, kubeletConfiguration);
    const error = "invalid configuration: podPidsLimit must not be negative";
    writeBroken(site, "kubelet", kubeletConfiguration, `${declared}podPidsLimit: -5\n`, error);
    const { crashes } = site.world.nodes[node].services.kubelet;
    const corrected = `${declared}podPidsLimit: 4096\n`;
    site.world = injectFault(site.world, { kind: "file-written", node, path: kubeletConfiguration, text: corrected });
    site.world = structuredClone(advance(site.world, 12));
    // systemd keeps the restart count and the last error after an automatic restart.
    expect(site.world.nodes[node].services.kubelet.state).to.equal("running");
    site.world.nodes[node].services.kubelet.crashes = crashes;
    await site.up();
    expect(textOf(site, kubeletConfiguration)).to.equal(corrected);
  });

  it("falls on the one changed setting that an error of its kind is about", async () => {
    const site = await Site.withFiles(1);
    const text = fileAt(site.world, node, runtimeConfiguration).text.replace("/var/lib/containerd", "");
    writeBroken(site, "containerd", runtimeConfiguration, text, "containerd: root must be specified");
    await site.settles();
  });

  it("falls on neither of two such settings [guard: blame-one-of-several]", async () => {
    const site = await Site.withFiles(1);
    const text = `${fileAt(site.world, node, kubeletConfiguration).text}kubeReserved:\n  cpu: "500"\nsystemReserved:\n  memory: 2Gi\n`;
    const error =
      "failed to run Kubelet: invalid Node Allocatable configuration. Resource cpu has a reservation of 500";
    writeBroken(site, "kubelet", kubeletConfiguration, text, error);
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["revert-needs-consent"]);
    expect(fileAt(site.world, node, kubeletConfiguration).text).to.equal(text);
  });

  const commandOf = (site: Site) => podOf(site, apiServer).spec.containers[0].command;
  const textOf = (site: Site, path: string) => fileAt(site.world, node, path).text;

  it("spares an added flag whose file is lost, if the declaration needs that file too", async () => {
    const site = await Site.withFiles(1);
    const hardening = "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt";
    edit(site, apiServer, flag(hardening));
    site.world = structuredClone(site.world);
    delete site.world.nodes[node].files["/etc/kubernetes/pki/ca.crt"];
    site.inject({ kind: "containers-stopped", node });
    expect(reasonsOf((await site.up()).plan)).to.include("revert-needs-consent");
    expect(commandOf(site)).to.include(hardening);
  });

  it("falls on a declared policy with a typo, and not on the flag that names it", async () => {
    const site = await Site.withFiles(1);
    const [policy, auditing] = [textOf(site, auditPolicy), `--audit-policy-file=${auditPolicy}`];
    edit(site, apiServer, flag(auditing));
    site.inject({ kind: "file-written", node, path: auditPolicy, text: policy.replace("Metadata", "Everything") });
    site.inject({ kind: "reader-restarted", node, reader: apiServer });
    const { failures, plan } = await site.up();
    expect([failures, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
    expect(textOf(site, auditPolicy)).to.equal(policy);
    expect(commandOf(site)).to.include(auditing);
  });

  const plugins = "--enable-admission-plugins=NodeRestriction,AlwaysPullImages";
  for (const [wrong, item, repaired, error] of [
    [
      [`${plugins},PodNodeSelecter`],
      "PodNodeSelecter",
      [plugins],
      'enable-admission-plugins plugin "PodNodeSelecter" is unknown',
    ],
    [
      ["--authorization-mode=Node,RBCA,Webhook"],
      "RBCA",
      ["--authorization-mode=Node,RBAC,Webhook"],
      'authorization-mode "RBCA" is not a valid mode',
    ],
    [
      ["--feature-gates", "Typo=true,KMSv1=true"],
      "Typo",
      ["--feature-gates", "KMSv1=true"],
      'invalid argument "Typo=true,KMSv1=true" for "--feature-gates" flag: unrecognized feature gate: Typo',
    ],
  ] as const)
    for (const nodes of [1, 3])
      it(`falls on ${item} alone in ${wrong.join(" ")}, with ${nodes} nodes`, async () => {
        const site = await Site.adopted(nodes);
        const [name] = wrong[0].split("=");
        edit(site, apiServer, (container) => {
          container.command = [...container.command.filter((own) => own.split("=")[0] !== name), ...wrong];
        });
        failWith(site, apiServer, `"command failed" err=${JSON.stringify(error)}`);
        site.world = advance(site.world, 300);
        const { failures } = await site.up();
        expect(failures).to.deep.equal([]);
        const own = commandOf(site).filter((word) => word.startsWith(name) || word.includes("KMSv1"));
        expect(own).to.deep.equal(repaired);
      });

  for (const separator of ["=", " "])
    it(`falls on the named item alone, in a file with "--flag${separator}LIST"`, async () => {
      const site = await Site.withFiles(1);
      const withGates = (gates: string) =>
        textOf(site, kubeletFlags).replace("--v=2", `--v=2 --feature-gates${separator}${gates}`);
      const [working, text] = [
        withGates("UserNamespacesSupport=true"),
        withGates("Typo=true,UserNamespacesSupport=true"),
      ];
      writeBroken(site, "kubelet", kubeletFlags, text, "failed to set feature gates: unrecognized feature gate: Typo");
      const { failures, plan } = await site.up();
      expect([failures, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
      expect(textOf(site, kubeletFlags)).to.equal(working);
    });

  it("falls on one item of a list that only the error's subject points at", async () => {
    const site = await Site.adopted(1);
    const [manager, working] = ["kube-controller-manager", "--controllers=*,bootstrapsigner,tokencleaner,-ttl"];
    edit(site, manager, flag(`${working},-nodelifecyle`));
    failWith(site, manager, '"command failed" err="\\"nodelifecyle\\" is not in the list of known controllers"');
    expect((await site.up()).failures).to.deep.equal([]);
    expect(podOf(site, manager).spec.containers[0].command).to.include(working);
  });

  it("spares a key that another section has too", async () => {
    const site = await Site.withFiles(1);
    const working = `${textOf(site, kubeletConfiguration)}evictionHard:\n  memory.available: 1Gi\n`;
    const error =
      "failed to run Kubelet: grace period must be specified for the soft eviction threshold memory.available";
    writeBroken(site, "kubelet", kubeletConfiguration, `${working}evictionSoft:\n  memory.available: 2Gi\n`, error);
    expect((await site.up()).failures).to.deep.equal([]);
    expect(textOf(site, kubeletConfiguration)).to.equal(working);
  });

  it("spares a key that a flag in another file has too, also after that flag's repair", async () => {
    const site = await Site.withFiles(1);
    const working = `${textOf(site, kubeletConfiguration)}evictionHard:\n  memory.available: 1Gi\n`;
    site.inject({ kind: "file-written", node, path: kubeletConfiguration, text: working });
    const text = textOf(site, kubeletFlags).replace("--v=2", "--v=2 --eviction-soft=memory.available<2Gi");
    const error = "grace period must be specified for the soft eviction threshold memory.available";
    writeBroken(site, "kubelet", kubeletFlags, text, error);
    expect((await site.up()).failures).to.deep.equal([]);
    expect(textOf(site, kubeletConfiguration)).to.equal(working);
  });

  for (const [what, reader, path, added, error] of [
    [
      "a key that is also a plain word",
      "kubelet",
      kubeletConfiguration,
      "systemReserved:\n  memory: 2Gi\n",
      "failed to run Kubelet: fork/exec /usr/sbin/iptables: cannot allocate memory",
    ],
    [
      "hardening for a lost sysctl",
      "kubelet",
      kubeletConfiguration,
      "protectKernelDefaults: true\n",
      "invalid kernel flag: vm/overcommit_memory, expected value: 1, actual value: 0",
    ],
    [
      "the only change of a file that cannot be opened",
      "kubelet",
      kubeletConfiguration,
      "podPidsLimit: 4096\n",
      `failed to load kubelet config file, path: ${kubeletConfiguration}, error: permission denied`,
    ],
    [
      "a directory with a damaged database",
      "containerd",
      runtimeConfiguration,
      'state = "/data/containerd"\n',
      "containerd: failed to open database file /data/containerd/io.containerd.metadata.v1.bolt/meta.db: invalid database",
    ],
  ])
    it(`does not fall on ${what}`, async () => {
      const site = await Site.withFiles(1);
      const text = added + textOf(site, path);
      writeBroken(site, reader, path, text, error);
      expect(reasonsOf((await site.up()).plan)).to.include("revert-needs-consent");
      expect(textOf(site, path)).to.equal(text);
    });

  it("falls on the only change of a file whose content is rejected", async () => {
    const site = await Site.withFiles(1);
    const text = `${textOf(site, kubeletConfiguration)}podPidsLimit: 4096\n`;
    writeBroken(
      site,
      "kubelet",
      kubeletConfiguration,
      text,
      `failed to load kubelet config file, path: ${kubeletConfiguration}, error: failed to decode: illegal base64 data`,
    );
    await site.settles();
  });

  const rewrite = (site: Site, reader: string, path: string, text: string) =>
    site.inject({ kind: "file-written", node, path, text }, { kind: "reader-restarted", node, reader });

  it("spares the cgroup driver of another runtime", async () => {
    const site = await Site.withFiles(1);
    const text = `${textOf(site, runtimeConfiguration)}[plugins.cri.containerd.runtimes.kata.options]\nSystemdCgroup = false\n`;
    rewrite(site, "containerd", runtimeConfiguration, text);
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["revert-needs-consent"]);
    expect(textOf(site, runtimeConfiguration)).to.equal(text);
  });

  for (const isDeclared of [true, false])
    it(`${isDeclared ? "falls on" : "spares"} the kubelet's driver if containerd's imports are ${isDeclared ? "" : "not "}declared`, async () => {
      const site = await Site.withFiles(1);
      const config = `imports = ["conf.d/*.toml"]\nSystemdCgroup = true\n${textOf(site, runtimeConfiguration)}`;
      site.controlPlane = structuredClone(site.controlPlane);
      const { files } = site.controlPlane.nodes[node];
      files[runtimeConfiguration].content = config;
      if (isDeclared)
        files["/etc/containerd/conf.d/*.toml"] = { kind: "configuration", absent: true, services: ["containerd"] };
      rewrite(site, "containerd", runtimeConfiguration, config);
      await site.settles();
      rewrite(site, "kubelet", kubeletConfiguration, textOf(site, kubeletConfiguration).replace("systemd", "cgroupfs"));
      expect(reasonsOf((await site.up()).plan)).to.deep.equal(isDeclared ? [] : ["revert-needs-consent"]);
      expect(textOf(site, kubeletConfiguration)).to.contain(isDeclared ? "systemd" : "cgroupfs");
      rewrite(site, "kubelet", kubeletConfiguration, files[kubeletConfiguration].content);
      rewrite(site, "containerd", runtimeConfiguration, config.replace("Cgroup = true", "Cgroup = false"));
      await site.settles();
    });

  it("is open if the kubelet fails beside a changed runtime, whose change is then not captured", async () => {
    const site = await Site.withFiles(1);
    const text = `state = "/data/state"\n${textOf(site, runtimeConfiguration)}`;
    rewrite(site, "containerd", runtimeConfiguration, text);
    writeBroken(
      site,
      "kubelet",
      kubeletConfiguration,
      textOf(site, kubeletConfiguration),
      "unknown service runtime.v1",
    );
    expect(JSON.stringify(site.preview().blockers)).to.contain("no error rejects").and.not.to.contain("capture");
    const observations = [observeNode(site.world, node, site.controlPlane)];
    const { declaration } = updateDeclaration(site.controlPlane, observations, { ...site.recorded, backups: [] });
    expect(declaration.nodes[node].files[runtimeConfiguration].content).not.to.contain("/data/state");
  });

  it("falls on a list that needs another setting, and not on the words that the error quotes", async () => {
    const site = await Site.withFiles(1);
    const working = `${textOf(site, kubeletConfiguration)}kubeReserved: {cpu: 100m}\n`;
    const error =
      '"command failed" err="failed to validate kubelet configuration, error: invalid configuration: kubeReservedCgroup (--kube-reserved-cgroup) must be specified when \\"kube-reserved\\" or \\"kube-reserved-compressible\\" included in enforceNodeAllocatable (--enforce-node-allocatable), path: &TypeMeta{Kind:,APIVersion:,}"';
    writeBroken(
      site,
      "kubelet",
      kubeletConfiguration,
      `${working}enforceNodeAllocatable: [pods, kube-reserved]\n`,
      error,
    );
    expect((await site.up()).failures).to.deep.equal([]);
    expect(textOf(site, kubeletConfiguration)).to.equal(working);
  });

  it("falls on one of the first flags in a unit's command", async () => {
    const site = await Site.withFiles(1);
    const path = "/etc/systemd/system/kubelet.service.d/20-site.conf";
    const content = "[Service]\nExecStartPre=/bin/true\n";
    Object.assign(site.controlPlane.nodes[node].files, {
      [path]: { kind: "configuration", content, services: ["kubelet"] },
    });
    await site.settles();
    const withFlags = (flags: string) => content.replace("true", `true ${flags}`);
    writeBroken(
      site,
      "kubelet",
      path,
      withFlags("--cloud-provider=vsphere --a=b"),
      "built-in cloud providers are disabled",
    );
    await site.up();
    expect(textOf(site, path)).to.equal(withFlags("--a=b"));
  });

  it("leaves the header of a TOML section whole", async () => {
    const site = await Site.withFiles(1);
    const registry = '[plugins."io.containerd.grpc.v1.cri".registry';
    const mirror = `${registry}.mirrors."localhost:5000"]\nendpoint = ["http://127.0.0.1:5000"]\n`;
    const before = textOf(site, runtimeConfiguration);
    const text = `${before}${registry}]\nconfig_path = "/etc/containerd/certs.d"\n${mirror}`;
    writeBroken(
      site,
      "containerd",
      runtimeConfiguration,
      text,
      'config_path: Invalid value: "/etc/containerd/certs.d"',
    );
    expect((await site.up()).failures).to.deep.equal([]);
    expect(textOf(site, runtimeConfiguration)).to.equal(`${before}${registry}]\n${mirror}`);
  });

  for (const isLoaded of [true, false])
    it(`restarts a running reader after a partial repair ${isLoaded ? "if" : "only if"} it has loaded the rest`, async () => {
      const site = await Site.withFiles(1);
      const before = textOf(site, runtimeConfiguration);
      const working = `state = "/data/state"\n${before}`;
      rewrite(
        site,
        "containerd",
        runtimeConfiguration,
        isLoaded ? `SystemdCgroup = false\n${working}` : `temp = "/data/tmp"\n${before}`,
      );
      if (!isLoaded)
        site.inject({
          kind: "file-written",
          node,
          path: runtimeConfiguration,
          text: `SystemdCgroup = false\n${working}`,
        });
      const { applied, failures, plan } = await site.up();
      expect([failures, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
      expect(textOf(site, runtimeConfiguration)).to.equal(working);
      expect(applied.some(({ kind, service }) => kind === "restartService" && service === "containerd")).to.equal(
        isLoaded,
      );
    });
});
