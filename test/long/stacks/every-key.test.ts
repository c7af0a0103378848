// Every stack config key must reach a resource. A key that is accepted and then ignored would mislead the user.

import * as pulumi from "@pulumi/pulumi";
import { expect } from "chai";
import type { z } from "zod";
import { cloudFoundryConfig, declareCloudFoundry } from "../../../stacks/cloud-foundry";
import { declareKubeadm, kubeadmConfig } from "../../../stacks/kubeadm";
import { declareKubespray, recoveryConfig } from "../../../stacks/kubespray";
import { declarePks, pksConfig } from "../../../stacks/pks";

type Values = Readonly<Record<string, unknown>>;
interface Stack {
  readonly schema: z.ZodObject;
  readonly declare: () => void;
  readonly base: Values;
  /** Another value for each key. */
  readonly others: Values;
}

const etcd = {
  runner: { kind: "monit" },
  members: { a: { name: "a", peerUrl: "https://a:2380", clientUrl: "https://a:2379" } },
};
const ssh = (host: string) => ({ a: { access: { kind: "ssh", host } } });
const bosh = {
  director: { environment: "https://10.0.0.1" },
  clientSecret: "secret",
  deployment: "other",
  quorumGroups: ["database"],
  mustRun: ["router"],
  massRecovery: "never",
  monitorIntervalSeconds: 90,
  accept: ["last-copy-0a1b2c3d4e"],
  resurrection: { enabled: false },
  acceptance: [{ name: "page", command: "true" }],
};
const secrets = { privateKey: "key", sudoPassword: "123456", etcdPassword: "true", backupKey: "words" };
const restore = { name: "night", source: { kind: "backup", id: "20260301T130200Z" } };
const check = { name: "first", command: "true" };

const stacks: Readonly<Record<string, Stack>> = {
  pks: {
    schema: pksConfig,
    declare: declarePks,
    base: { deployment: "pks", nodes: { ...ssh("a"), b: { instance: "u-1" } }, acceptance: [check] },
    others: {
      ...bosh,
      nodes: { a: { instance: "u-2" } },
      processes: ["kube-apiserver"],
      etcd,
      archiveDirectory: "/var/archive",
      probeTimeoutSeconds: 30,
      rehearse: true,
      backups: "/srv/backups",
      backupPolicy: { store: { kind: "directory", path: "/srv/backups" }, recipients: [] },
      masters: "control",
      ...secrets,
      snapshotDirectory: "/var/snapshots",
      alwaysCheck: true,
    },
  },
  "cloud-foundry": {
    schema: cloudFoundryConfig,
    declare: declareCloudFoundry,
    base: { deployment: "cf", acceptance: [check] },
    others: { ...bosh, foundation: { zones: ["z1"] }, checks: { boshTasks: true }, alwaysCheck: true },
  },
  kubeadm: {
    schema: kubeadmConfig,
    declare: declareKubeadm,
    base: { manifests: "demo/manifests", nodes: { a: { ...ssh("a").a, values: { address: "10.0.0.1" } } } },
    others: {
      manifests: "demo/kubespray",
      nodes: { a: { ...ssh("b").a, values: { address: "10.0.0.1" } } },
      services: { kubelet: {} },
      ...secrets,
      manifestDirectory: "/etc/manifests",
      archiveDirectory: "/var/archive",
      containerStartTimeoutSeconds: 77,
      certificates: { renewBeforeDays: 60 },
      files: "../test/stacks/node-files",
      secretValues: { address: "10.0.0.2" },
      secretFiles: { "nodes/a/etc/default/kubelet": "TOKEN=hunter22" },
      repairsOnly: true,
      revertWorkingChanges: true,
      accept: ["last-copy-0a1b2c3d4e"],
      etcd,
      probeTimeoutSeconds: 30,
      rehearse: true,
      backups: "/srv/backups",
      backupPolicy: { store: { kind: "directory", path: "/srv/backups" }, recipients: [] },
    },
  },
  kubespray: {
    schema: recoveryConfig,
    declare: declareKubespray,
    base: { inventory: "hosts.ini", output: "recovery", run: true },
    others: {
      inventory: "other.ini",
      output: "other",
      brokenEtcd: ["a"],
      brokenControlPlane: ["a"],
      replacements: [{ oldHost: "a", newHost: "b", address: "10.0.0.2" }],
      snapshot: "snapshot.db",
      sourceSurvivor: "b",
      additionalInventories: ["more.ini"],
      extraVars: ["vars.yaml"],
      kubesprayDirectory: "kubespray",
      kubesprayVersion: "v2.31.0",
      flavor: "taco",
      pkiBackup: "backup",
      backup: "latest",
      at: "2026-01-01T00:00:00Z",
      filesFrom: "latest",
      identity: "key.txt",
      accept: ["other-members-0a1b2c3d4e"],
      backupPolicy: { store: { kind: "directory", path: "/srv/backups" }, recipients: [] },
      facts: "facts.yaml",
      observe: true,
      sshConfig: "ssh_config",
      followUp: true,
      brokenGroups: true,
      run: false,
      ansible: "ansible-playbook",
      virtualenv: { folder: "venv" },
    },
  },
};

/** Returns the inputs of all resources that this configuration declares. */
async function declaredBy(
  topology: string,
  { declare }: Stack,
  values: Values,
  secretKeys = [...Object.keys(secrets), "secretFiles", "secretValues"].map((name) => `quorate:${name}`),
): Promise<string> {
  const inputs: string[] = [];
  await pulumi.runtime.setMocks({
    call: () => ({}),
    newResource: (resource) => {
      inputs.push(JSON.stringify([resource.type, resource.name, resource.inputs]));
      // The outputs that commands are built from.
      const outputs = {
        script: "recover.sh",
        digest: "digest",
        ansibleRequirement: "ansible",
        firstProgramFolder: "/site",
        stdout: "",
      };
      return { id: resource.name, state: { ...outputs, ...resource.inputs } };
    },
  });
  const entries = Object.entries({ topology, ...values }).map(([key, value]) => {
    return [`quorate:${key}`, typeof value === "string" ? value : JSON.stringify(value)];
  });
  pulumi.runtime.setAllConfig(Object.fromEntries(entries));
  Object.assign(process.env, { PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(secretKeys) });
  try {
    declare();
    await pulumi.runtime.disconnect();
  } finally {
    pulumi.runtime.setAllConfig({});
    Reflect.deleteProperty(process.env, "PULUMI_CONFIG_SECRET_KEYS");
  }
  return inputs.sort().join("\n");
}

describe("the configuration of a stack", function () {
  this.timeout(60_000);

  it("gives each node the pods and services of its role", async () => {
    const stack = stacks.kubeadm ?? expect.fail();
    const nodes = {
      a: { ...ssh("a").a, values: { address: "10.0.0.1" } },
      b: { ...ssh("b").a, role: "worker" },
      c: { ...ssh("c").a, role: "etcd-only" },
    };
    const [, , inputs] = JSON.parse(await declaredBy("kubespray", stack, { ...stack.base, nodes }));
    const { a, b, c } = inputs.nodes;
    expect(a.staticPods).to.have.property("kube-apiserver");
    expect([b.staticPods, b.services]).to.deep.equal([{}, { containerd: {}, kubelet: {} }]);
    expect([c.staticPods, c.services]).to.deep.equal([{}, {}]);
  });

  it("gives the private key to every ssh access without a key file, and refuses a key that is not encrypted", async () => {
    const stack = stacks.kubeadm ?? expect.fail();
    const { access } = ssh("a").a;
    const node = stack.base.nodes.a;
    const nodes = { a: node, b: { ...node, access: { ...access, identityFile: "id" } } };
    const values = { ...stack.base, nodes, etcd: { ...etcd, retired: { c: { access } } }, privateKey: "hunter22" };
    const [, , inputs] = JSON.parse(await declaredBy("kubeadm", stack, values));
    const keys = [inputs, inputs.nodes.a.access, inputs.nodes.b.access, inputs.etcd.retired.c.access];
    expect(keys.map(({ privateKey }) => privateKey)).to.deep.equal([undefined, "hunter22", undefined, "hunter22"]);
    for (const plain of [
      values,
      { ...stack.base, nodes: { a: { ...node, access: { ...access, privateKey: "hunter22" } } } },
    ]) {
      const refusal = await declaredBy("kubeadm", stack, plain, []).catch(String);
      expect(refusal).to.contain("config set --secret quorate:privateKey").and.not.contain("hunter22");
    }
  });

  it("passes passwords on as text, and refuses those that are not encrypted", async () => {
    const stack = stacks.kubeadm ?? expect.fail();
    const [, , inputs] = JSON.parse(await declaredBy("kubeadm", stack, { ...stack.base, etcd, ...secrets }));
    expect([inputs.nodes.a.access.sudoPassword, inputs.etcd.client.password]).to.deep.equal(["123456", "true"]);
    for (const plain of [
      { sudoPassword: "hunter22" },
      { etcd, etcdPassword: "hunter22" },
      { nodes: { a: { ...stack.base.nodes.a, access: { kind: "local", sudoPassword: "hunter22" } } } },
      { etcd: { ...etcd, client: { password: "hunter22" } } },
    ]) {
      const refusal = await declaredBy("kubeadm", stack, { ...stack.base, ...plain }, []).catch(String);
      expect(refusal)
        .to.match(/config set --secret quorate:\w+Password/)
        .and.not.contain("hunter22");
    }
  });

  for (const [topology, stack] of Object.entries(stacks)) {
    it(`passes every key of ${topology} to a resource`, async () => {
      const before = await declaredBy(topology, stack, stack.base);
      const dropped: string[] = [];
      for (const key of Object.keys(stack.schema.shape).filter((name) => name !== "topology")) {
        expect(stack.others, "another value to try").to.have.property(key);
        // These keys have an effect only together with another one.
        const needed = {
          brokenGroups: { run: false },
          etcdPassword: { etcd },
          backupKey: { etcd: { ...etcd, restore } },
          secretFiles: { files: stack.others.files },
        }[key];
        const base = needed === undefined ? stack.base : { ...stack.base, ...needed };
        const after = await declaredBy(topology, stack, { ...base, [key]: stack.others[key] });
        if (after === (base === stack.base ? before : await declaredBy(topology, stack, base))) dropped.push(key);
      }
      expect(before).to.not.equal("");
      expect(dropped).to.deep.equal([]);
    });
  }
});
