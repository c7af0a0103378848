import { ConfigureRequest, DiffResponse } from "@pulumi/pulumi/proto/provider_pb";
import { expect } from "chai";
import { type JsonObject, valueAt } from "../../../src/core/json";
import type { OpenNodes } from "../../../src/runs/open/nodes";
import { unwrapProperties } from "../../../src/runs/state/property-value";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type WorldHolder,
} from "../../../src/simulator";
import { RunDirectory } from "../../../src/stack/run-directory";
import { initFailureOf, openProvider } from "../../provider/provider-client";
import { kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const typo: Fault = {
  kind: "manifest-edited",
  node: "cp-0",
  fileName: "kube-scheduler.yaml",
  from: "kube-scheduler",
  to: "kube-schedulerrrr",
};
const field = (node: string) => `nodes["${node}"].staticPods["kube-scheduler"].spec.containers[0].command[0]`;

describe("the ControlPlane resource", () => {
  let world: WorldHolder;
  let provider: Awaited<ReturnType<typeof openProvider>>;
  const inputs = kubeadmDeclaration(3) as unknown as JsonObject;

  const openNodes: OpenNodes = async () => ({ nodes: simulatedNodes(world), clock: simulatedClock(world) });
  const inject = (...faults: readonly Fault[]) =>
    world.change((before) => ({ world: faults.reduce(injectFault, before), result: undefined }));
  const failure = async (call: Promise<unknown>) =>
    initFailureOf(
      await call.then(
        () => undefined,
        (error: unknown) => error,
      ),
    );
  // A read of an unhealthy resource fails, but the error carries the observed state too.
  const readEither = (
    recorded: JsonObject,
    outputs: JsonObject,
  ): Promise<{ inputs: JsonObject; properties: JsonObject }> =>
    provider
      .read("ControlPlane", recorded, outputs)
      .catch((error: unknown) => initFailureOf(error) ?? Promise.reject(error));
  const adopt = async () => (await provider.create("ControlPlane", inputs, false)).properties;

  beforeEach(async () => {
    world = memoryWorld(kubeadmWorld(3));
    provider = await openProvider(openNodes);
  });
  afterEach(() => provider.close());

  it("adopts a healthy control plane and changes nothing", async () => {
    const before = world.read().trace.count;
    const created = await provider.create("ControlPlane", inputs, false);
    expect(created.id).to.equal("it");
    expect(created.refreshBeforeUpdate).to.equal(true);
    expect(provider.logged).to.deep.equal([]);
    expect(world.read().trace.count).to.equal(before);
  });

  it("reads no drift on a healthy control plane", async () => {
    const outputs = await adopt();
    const read = await provider.read("ControlPlane", inputs, outputs);
    expect((await provider.diff("ControlPlane", read.inputs, inputs)).paths).to.deep.equal([]);
    expect(read.properties).to.deep.equal(outputs);
  });

  const { DIFF_NONE, DIFF_SOME } = DiffResponse.DiffChanges;
  for (const [outcome, faults, changes] of [
    ["no change on healthy nodes", [], DIFF_NONE],
    ["an edited manifest", [typo], DIFF_SOME],
    ["an unreachable node", [{ kind: "power-lost", node: "cp-1" }], DIFF_SOME],
  ]) {
    it(`reports ${outcome} to an engine that compares without reading first`, async () => {
      await provider.send("configure", new ConfigureRequest());
      await inject(...faults);
      expect(await provider.diff("ControlPlane", inputs, inputs)).to.deep.equal({ changes, paths: [] });
    });
  }

  it("adds the CAs to a state that has none when it reads a healthy control plane", async () => {
    await provider.close();
    provider = await openProvider(async (controlPlane) => ({
      nodes: simulatedNodes(world, { controlPlane }),
      clock: simulatedClock(world),
    }));
    const { lastAuthorities, ...earlier } = (await provider.create("ControlPlane", inputs, false)).properties;
    expect(lastAuthorities).to.be.an("object");
    expect((await readEither(inputs, earlier)).properties.lastAuthorities).to.deep.equal(lastAuthorities);
    await inject(typo);
    expect((await readEither(inputs, earlier)).properties.lastAuthorities).to.equal(undefined);
  });

  it("fails the read after a CA was replaced, although certificates are not declared", async () => {
    await provider.close();
    provider = await openProvider(async (controlPlane) => ({
      nodes: simulatedNodes(world, { controlPlane }),
      clock: simulatedClock(world),
    }));
    const { certificates: _certificates, ...undeclared } = inputs;
    const { properties } = await provider.create("ControlPlane", undeclared, false);
    await provider.read("ControlPlane", undeclared, properties);
    const earlier = { ...properties, lastAuthorities: { "/etc/kubernetes/pki/ca.crt": ["another key"] } };
    const failed = await failure(provider.read("ControlPlane", undeclared, earlier));
    expect(failed?.reasons.join()).to.match(/ca.crt.*was replaced/);
  });

  it("does not report a manifest as undeclared when it returns after a read found it missing", async () => {
    const outputs = await adopt();
    const healthy = world.read();
    await inject({ kind: "manifest-removed", node: "cp-2", fileName: "kube-scheduler.yaml" });
    const missing = await readEither(inputs, outputs);
    await world.change(() => ({ world: healthy, result: undefined }));
    const stray = { kind: "manifest-copied", node: "cp-2", fileName: "kube-scheduler.yaml", to: "other.yaml" } as const;
    provider.logged.length = 0;
    await readEither(missing.inputs, missing.properties);
    expect(provider.logged.map(({ message }) => message)).to.deep.equal([]);
    await inject(stray, {
      kind: "manifest-set",
      node: "cp-2",
      fileName: "other.yaml",
      path: ["metadata", "name"],
      value: "other",
    });
    await readEither(missing.inputs, missing.properties);
    expect(provider.logged.map(({ message }) => message).join()).to.contain("other.yaml");
    expectWording(provider.logged.map(({ message }) => message));
  });

  it("names the misspelled command at its exact path after a read", async () => {
    const outputs = await adopt();
    await inject(misspeltScheduler("cp-0"));
    const read = await provider.read("ControlPlane", inputs, outputs);
    const diff = await provider.diff("ControlPlane", read.inputs, inputs);
    expect(diff).to.deep.equal({ changes: 2, paths: [field("cp-0")] });
  });

  it("logs the drift, the plan and the container's error in the preview of a create, and changes nothing", async () => {
    await inject(misspeltScheduler("cp-0"));
    await simulatedClock(world).sleep(60_000);
    const before = world.read().trace.count;
    await provider.create("ControlPlane", inputs, true);
    const text = provider.logged.map((entry) => entry.message).join("\n");
    expect(text).to.contain('"kube-schedulerrrr" => "kube-scheduler"');
    expect(text).to.contain('exec: "kube-schedulerrrr": executable file not found in $PATH');
    expect(text).to.match(/1\. cp-0: .*\/etc\/kubernetes\/manifests\/kube-scheduler\.yaml/);
    expectWording(text.split("\n").filter((line) => /^\s*\d+\. /.test(line)));
    expect(world.read().trace.count).to.equal(before);
  });

  it("restores the pod on update, and then reads no drift", async () => {
    const outputs = await adopt();
    await inject(misspeltScheduler("cp-0"));
    await provider.create("ControlPlane", inputs, false);
    const read = await provider.read("ControlPlane", inputs, outputs);
    expect((await provider.diff("ControlPlane", read.inputs, inputs)).paths).to.deep.equal([]);
  });

  it("reports a crash-looping pod as an unhealthy resource with the container's error", async () => {
    const outputs = await adopt();
    await inject(misspeltScheduler("cp-0"));
    await simulatedClock(world).sleep(60_000);
    const failed = await failure(provider.read("ControlPlane", inputs, outputs));
    expect(failed?.id).to.equal("it");
    expect(failed?.refreshBeforeUpdate).to.equal(true);
    expect(failed?.reasons.join("\n")).to.contain('exec: "kube-schedulerrrr": executable file not found in $PATH');
    expect((await provider.diff("ControlPlane", failed?.inputs ?? {}, inputs)).paths).to.deep.equal([field("cp-0")]);
  });

  describe("with one node of three powered off", () => {
    const broken: readonly Fault[] = [
      misspeltScheduler("cp-0"),
      misspeltScheduler("cp-1"),
      { kind: "power-lost", node: "cp-2" },
    ];

    it("shows the drift of the two others and keeps the third as recorded, with the reason", async () => {
      const outputs = await adopt();
      await inject(...broken);
      const failed = await failure(provider.read("ControlPlane", inputs, outputs));
      expect(failed?.reasons.filter((reason) => reason.includes("cp-2"))).to.have.length(1);
      const diff = await provider.diff("ControlPlane", failed?.inputs ?? {}, inputs);
      expect(diff.paths).to.deep.equal([field("cp-0"), field("cp-1")]);
    });

    it("repairs the two, fails naming the third, and later finds only the third's own drift", async () => {
      const outputs = await adopt();
      await inject(misspeltScheduler("cp-2"), ...broken);
      const failed = await failure(provider.create("ControlPlane", inputs, false));
      expect(failed?.reasons).to.have.length(1);
      expect(failed?.reasons[0]).to.contain("cp-2").and.contain("unreachable");
      await inject({ kind: "power-back", node: "cp-2" });
      await simulatedClock(world).sleep(120_000);
      const later = await failure(provider.read("ControlPlane", inputs, outputs));
      expect((await provider.diff("ControlPlane", later?.inputs ?? {}, inputs)).paths).to.deep.equal([field("cp-2")]);
    });
  });

  it("still tracks a declared pod after a read recorded its manifest as missing", async () => {
    const outputs = await adopt();
    await inject({ kind: "manifest-removed", node: "cp-0", fileName: "kube-scheduler.yaml" });
    const gone = await readEither(inputs, outputs);
    const again = await readEither(gone.inputs, gone.properties);
    await inject({
      kind: "manifest-content",
      node: "cp-0",
      fileName: "kube-scheduler.yaml",
      content: { kind: "empty" },
    });
    const empty = await readEither(again.inputs, again.properties);
    const diff = await provider.diff("ControlPlane", empty.inputs, inputs);
    expect(diff.paths).to.deep.equal(['nodes["cp-0"].staticPods["kube-scheduler"]']);
    expectWording(JSON.stringify(valueAt(empty.inputs, "nodes", "cp-0", "staticPods", "kube-scheduler")));
  });

  it("stops before the next step when cancelled, and reports the cancellation", async () => {
    await inject(misspeltScheduler("cp-0"));
    await provider.cancel();
    const failed = await failure(provider.create("ControlPlane", inputs, false));
    expectWording(failed?.reasons[0]);
  });

  it("leaves an ignored property out of the difference", async () => {
    const other = JSON.parse(JSON.stringify(inputs).replace('kube-scheduler"', 'kube-schedulerrrr"')) as JsonObject;
    const all = await provider.diff("ControlPlane", other, inputs);
    expect(all.changes).to.equal(2);
    expect((await provider.diff("ControlPlane", other, inputs, ["nodes"])).changes).to.equal(1);
  });

  it("repairs every name that sed replaced in a manifest", async () => {
    await inject(typo);
    await provider.create("ControlPlane", inputs, false);
    const read = await provider.read("ControlPlane", inputs, {});
    expect((await provider.diff("ControlPlane", read.inputs, inputs)).paths).to.deep.equal([]);
  });

  describe("read from another stack with `get`", () => {
    it("is read using its declaration, and does not fail when it is unhealthy", async () => {
      await inject({ kind: "power-lost", node: "cp-2" });
      const { properties } = await provider.read("ControlPlane", inputs, inputs);
      expect(properties).to.have.nested.property("status.cp-2.isReachable", false);
      expect(properties).to.have.nested.property("status.cp-0.isReachable", true);
      expect(provider.logged.map(({ message }) => message).join("\n")).to.match(/cp-2.*unreachable/);
    });

    it("cannot be read by its id alone, and the error gives the next step", async () => {
      const refused = await provider.read("ControlPlane", {}, {}).catch((error: Error) => error.message);
      expect(refused).to.contain("ControlPlane.get");
      expectWording(String(refused));
    });
  });

  describe("check", () => {
    it("marks a director's credentials as secret even if the program did not", async () => {
      const director = { client: "admin", clientSecret: "hunter2hunter2", caCert: "PEM" };
      const access = {
        kind: "bosh",
        director,
        deployment: "pks",
        instance: "master/0f1e2d3c-1111-4222-8333-444455556666",
      };
      const checked = await provider.check("ControlPlane", { nodes: { "cp-0": { access } } });
      expect(checked.failures).to.deep.equal([]);
      expect(unwrapProperties(checked.inputs).secretPaths).to.deep.equal(
        ["caCert", "clientSecret"].map((name) => `nodes["cp-0"].access.director.${name}`),
      );
    });

    const node = { access: { kind: "ssh", host: "cp-0" }, staticPods: {}, services: {} };
    const hostile = ["-oProxyCommand=x", "a b", "$(reboot)", "a'b", 'a"b', "a\nb", "`x`", "a;b", "../a", ""];

    it("marks the secret key of an S3 store as secret even if the program did not", async () => {
      const store = { kind: "s3", bucket: "backups", accessKeyId: "backup", secretAccessKey: "hunter2hunter2" };
      const backupPolicy = { store, recipients: [] };
      const checked = await provider.check("ControlPlane", { nodes: { "cp-0": node }, backupPolicy });
      expect(checked.failures).to.deep.equal([]);
      expect(unwrapProperties(checked.inputs).secretPaths).to.deep.equal(["backupPolicy.store.secretAccessKey"]);
    });

    it("fills in the defaults", async () => {
      const { inputs: checked, failures } = await provider.check("ControlPlane", { nodes: { "cp-0": node } });
      expect(failures).to.deep.equal([]);
      expect(checked).to.include({ manifestDirectory: "/etc/kubernetes/manifests", containerStartTimeoutSeconds: 90 });
    });

    it("reports every invalid input with its path in the reason, and prints no value", async () => {
      const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "other" }, spec: { containers: [] } };
      const { failures } = await provider.check("ControlPlane", {
        nodes: { "cp-0": { ...node, staticPods: { etcd: pod }, access: { kind: "ssh", host: "secret host" } } },
        manifestDirectory: "relative",
        sudo: true,
      });
      expect(failures.map((one) => one.property)).to.deep.equal(failures.map(() => ""));
      const text = failures.map((one) => one.reason).join("\n");
      expect(text).to.contain('nodes["cp-0"].access.host').and.contain('nodes["cp-0"].staticPods.etcd.spec.containers');
      expect(text).to.contain("manifestDirectory").and.contain("sudo").and.not.contain("secret host");
    });

    for (const name of hostile) {
      it(`refuses ${JSON.stringify(name)} as a host, a node and a service`, async () => {
        const asHost = await provider.check("ControlPlane", {
          nodes: { "cp-0": { ...node, access: { kind: "ssh", host: name } } },
        });
        const asNode = await provider.check("ControlPlane", { nodes: { [name]: node } });
        const asService = await provider.check("ControlPlane", {
          nodes: { "cp-0": { ...node, services: { [name]: {} } } },
        });
        for (const { failures } of [asHost, asNode, asService]) expect(failures).to.have.length(1);
      });
    }

    it("accepts a declared etcd, and fills in the fields that a diff compares", async () => {
      const member = { name: "cp-0", peerUrl: "https://10.0.0.1:2380", clientUrl: "https://10.0.0.1:2379" };
      const etcd = { runner: { kind: "systemd" }, members: { "cp-0": member } };
      const access = { kind: "ssh", host: "cp-0.test" };
      const checked = await provider.check("ControlPlane", { nodes: { "cp-0": { ...node, access } }, etcd });
      expect(checked.failures).to.deep.equal([]);
      expect(JSON.stringify(checked.inputs)).to.contain('"state":"voting"').and.to.contain('"strayMembers":[]');
    });

    it("refuses an etcd without members", async () => {
      const wrong = await provider.check("ControlPlane", { nodes: { "cp-0": node }, etcd: {} });
      expect(wrong.failures.map(({ reason }) => reason).join("\n"))
        .to.contain("etcd.runner")
        .and.contain("etcd.members");
    });

    it("refuses two nodes at one address", async () => {
      const { failures } = await provider.check("ControlPlane", { nodes: { a: node, b: node } });
      expect(failures[0]?.reason).to.match(/\ba\b.*\bb\b/);
      expectWording(failures[0]?.reason);
    });

    it("does not check unknown values", async () => {
      const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
      const { failures } = await provider.check("ControlPlane", {
        nodes: { a: { ...node, access: { kind: "ssh", host: unknown } } },
      });
      expect(failures).to.deep.equal([]);
    });
  });

  it("groups a fault and a working change in its log, and repairs only the fault with repairsOnly", async () => {
    const outputs = await adopt();
    const hardening = { fileName: "kube-apiserver.yaml", from: "privileged=true", to: "privileged=false" };
    await inject(typo, { ...typo, ...hardening });
    await world.change((before) => ({ world: advance(before, 180), result: undefined }));
    const log = await provider.previewUpdate("ControlPlane", outputs, inputs);
    expect(log).to.contain("1 working change on the nodes").and.to.contain("--repairs-only");

    await provider.create("ControlPlane", { ...inputs, repairsOnly: true }, false);
    expect(JSON.stringify(world.read().nodes["cp-0"].manifests))
      .to.contain("privileged=false")
      .and.not.to.contain("kube-schedulerrrr");
  });

  describe("with a secret in a Pod", () => {
    const secret = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", value: "hunter2hunter2" };
    const env = (value: unknown) => [{ name: "TOKEN", value }];
    const withEnv = (value: unknown) => {
      const copy = JSON.parse(JSON.stringify(inputs));
      copy.nodes["cp-0"].staticPods["kube-scheduler"].spec.containers[0].env = env(value);
      return copy as JsonObject;
    };

    /** Without an earlier `up`, the running Pod counts as a working change. */
    async function acceptedSecret(): Promise<JsonObject> {
      await provider.create("ControlPlane", withEnv(secret), true);
      return {
        ...withEnv(secret),
        accept: JSON.stringify(provider.logged)
          .match(/revert-change-\w+/)
          .slice(0, 1),
      };
    }

    it("shows it neither in the plan nor in plain outputs, in preview and update alike", async () => {
      const declared = await acceptedSecret();
      const preview = await provider.create("ControlPlane", declared, true);
      const created = await provider.create("ControlPlane", declared, false);
      const logged = JSON.stringify(provider.logged);
      expect(logged).to.contain("env");
      expect(logged).not.to.contain("hunter2");
      for (const outputs of [preview.properties, created.properties]) {
        const text = JSON.stringify(outputs).replaceAll(JSON.stringify(secret), "");
        expect(text).not.to.contain("hunter2");
      }
    });

    for (const showSecrets of [false, true])
      it(`${showSecrets ? "writes" : "keeps"} it ${showSecrets ? "into" : "out of"} the runbook of a preview ${showSecrets ? "with showSecrets" : "by default"}`, async () => {
        const folder = new RunDirectory({ showSecrets });
        const recording = await openProvider(openNodes, Object.values(folder.environment)[0]);
        try {
          await recording.create("ControlPlane", await acceptedSecret(), true);
          const [runbook] = folder.read().flatMap((record) => record.filter(({ kind }) => kind === "runbook"));
          expectWording(runbook?.kind === "runbook" ? (runbook.text.match(/^#+ .*kube-scheduler.*$/gm) ?? []) : []);
          expect(JSON.stringify(runbook).includes("hunter2")).to.equal(showSecrets);
        } finally {
          recording.close();
          folder.remove();
        }
      });

    it("keeps it secret when its list has grown on the node", async () => {
      const command = (node: string) => ["kube-scheduler", `--token=${node}`];
      const declared = JSON.parse(JSON.stringify(inputs));
      declared.nodes["cp-0"].staticPods["kube-scheduler"].spec.containers[0].command = [
        "kube-scheduler",
        { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", value: "--token=hunter2" },
      ];
      const live = [
        "kube-scheduler",
        "--profiling=false",
        ...command("hunter1").slice(1),
        ...command("hunter2").slice(1),
      ];
      await inject({
        kind: "manifest-set",
        node: "cp-0",
        fileName: "kube-scheduler.yaml",
        path: ["spec", "containers", 0, "command"],
        value: live,
      });
      await simulatedClock(world).sleep(60_000);
      const read = await readEither(declared as JsonObject, {});
      const text = JSON.stringify(read.inputs).replaceAll(
        /\{"4dabf18193072939515e22adb298388d":"[0-9a-f]+","value":"[^"]*"\}/g,
        "",
      );
      expect(text).not.to.contain("hunter");
      const failure = await provider
        .read("ControlPlane", declared as JsonObject, {})
        .then(() => undefined, initFailureOf);
      expect(JSON.stringify(failure?.reasons ?? [])).not.to.contain("hunter2");
    });

    it("does not show it when it remains on a node but is no longer declared", async () => {
      const created = await provider.create("ControlPlane", await acceptedSecret(), false);
      const shown = await provider.previewUpdate("ControlPlane", created.properties, inputs as JsonObject);
      expect(shown).to.contain("env").and.not.to.contain("hunter2");
    });

    it("does not show an undeclared secret that was added to the manifest on a node", async () => {
      await inject({
        kind: "manifest-set",
        node: "cp-0",
        fileName: "kube-scheduler.yaml",
        path: ["spec", "containers", 0, "env"],
        value: [{ name: "DB_PASSWORD", value: "hunter2hunter2" }],
      });
      await simulatedClock(world).sleep(60_000);
      const read = await readEither(inputs as JsonObject, {});
      expect(JSON.stringify(read.inputs).replaceAll(/"value":"hunter2hunter2"\}\}/g, "")).not.to.contain("hunter2");
      const shown = await provider.previewUpdate("ControlPlane", read.inputs, inputs as JsonObject);
      expect(shown).to.contain("env").and.contain("[secret]").and.not.to.contain("hunter2");
    });

    it("does not show the live value of a credential that is declared in plain text", async () => {
      const path = ["spec", "containers", 0, "env"] as const;
      const value = [{ name: "DB_PASSWORD", value: "hunter2hunter2" }];
      await inject({ kind: "manifest-set", node: "cp-0", fileName: "kube-scheduler.yaml", path, value });
      await simulatedClock(world).sleep(60_000);
      const declared = JSON.parse(JSON.stringify(inputs));
      declared.nodes["cp-0"].staticPods["kube-scheduler"].spec.containers[0].env = [
        { name: "DB_PASSWORD", value: "changeme" },
      ];
      const shown = await provider.previewUpdate("ControlPlane", declared, declared as JsonObject);
      expect(shown).to.contain("env[0].value").and.contain("[secret]").and.not.to.contain("hunter2");
    });

    it("keeps the value secret in the result of a read", async () => {
      const created = await provider.create("ControlPlane", await acceptedSecret(), false);
      const read = await provider.read("ControlPlane", withEnv(secret), created.properties);
      expect(JSON.stringify(read.inputs).replaceAll(JSON.stringify(secret), "")).not.to.contain("hunter2");
    });
  });
});
