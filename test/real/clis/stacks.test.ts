// The `quorate` commands on stacks that only the real Pulumi CLI can run.

import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { json } from "node:stream/consumers";
import { expect } from "chai";
import { parse } from "yaml";
import { packageRoot } from "../../../src/core/package-root";
import { injectFault, openWorldFile } from "../../../src/simulator";
import { stackEngine } from "../../../src/stack/choose-engine";
import { findPulumi } from "../../../src/stack/pulumi/pulumi-cli";
import { OwnStack, s3Backend } from "../../stack/own-stack";
import { recordingFile, useRemoteStack } from "../../stack/remote-contract";
import { useS3 } from "../etcd/s3-server";
import { runProcess } from "../lab/run-process";
import { needPulumi } from "./pulumi-cli";

describe("quorate on a stack that needs the Pulumi CLI", function () {
  this.timeout(600_000);
  const directory = findPulumi(process.env) ?? "";
  let site: OwnStack;
  before(function () {
    needPulumi(this);
  });
  beforeEach(() => {
    site = new OwnStack();
  });
  afterEach(() => site.remove());

  it("runs a program with a StackReference once, and shows no trace of the embedded engine", async () => {
    await site.run(0, "stack init other");
    await site.run(0, "stack init prod");
    site.program(`
      const store = new pulumi.StackReference("organization/site/other").getOutput("none").apply(() => root + "/store");
      plane({ store }, { parent: new pulumi.ComponentResource("my:index:Site", "site") });
      append("first");`);
    await site.stopKubelet();
    expect(await site.run(0, "up --yes --skip-preview --target main")).to.contain("repaired cp-0");
    expect(site.ran()).to.deep.equal([]);
    expect(await site.run(0, "up --yes")).not.to.match(/embedded|error/);
    expect(site.ran()).to.deep.equal(["first"]);
    expect(await site.run(2, "backup list"))
      .to.contain(site.file("store"))
      .and.not.contain("warning");
    expect(await site.run(1, "preview --target mian")).to.contain("target mian not found");
    expect((await site.json(0, "refresh --yes")).changeSummary).to.have.property("same");
    expect(await site.run(0, "destroy --yes")).to.contain("from the state");
  });

  it("previews and runs every operation, and leaves the selected stack alone", async () => {
    await site.run(0, "stack init prod");
    await site.run(0, "stack init other");
    const selected = await site.run(0, "stack ls");
    site.program('new pulumi.StackReference("organization/site/other"); plane();');
    await site.stopKubelet();
    expect(await site.run(0, "up --yes --stack prod")).to.contain("repaired cp-0");
    expect((await site.json(0, "refresh --yes --stack prod")).changeSummary).to.have.property("same");
    expect(await site.run(0, "refresh --yes --stack prod")).not.to.contain("error");
    expect(await site.run(0, "destroy --yes --stack prod")).to.contain("from the state");
    expect(await site.run(0, "stack ls")).to.equal(selected);
  });

  it("finishes an update whose need for the CLI no preview shows, and applies nothing twice", async () => {
    await site.run(0, "stack init prod");
    site.program('append("first").stdout.apply(() => append("second", { deleteBeforeReplace: true }));');
    const result = await site.json(0, "up --yes");
    expect(result.changeSummary).to.deep.equal({ create: 3 });
    expect(JSON.stringify(result)).not.to.contain("embedded");
    expect(site.ran()).to.deep.equal(["first", "second"]);
  });

  it("reports an unreachable node and invalid inputs as the embedded engine does", async () => {
    await site.run(0, "stack init prod");
    await site.run(0, "up --yes --skip-preview");
    const fault = { kind: "unreachable", node: "cp-0", level: "timeout", message: "no answer" } as const;
    await openWorldFile(site.file("world.json")).change((world) => ({ world: injectFault(world, fault), result: 0 }));
    for (const args of ["{}", "{ probeTimeoutSeconds: -1 }"]) {
      const upWith = async (options: string) => {
        site.program(`plane(${args}, ${options});`);
        const { verdict, blockers, resources, changeSummary } = await site.json(4, "up --yes");
        return { verdict, blockers, resources, changeSummary };
      };
      const embedded = await upWith("{}");
      expect(await upWith("{ deleteBeforeReplace: true }")).to.deep.equal(embedded);
    }
  });

  it("reads the declaration through another language host, although a provider's plugin is missing", async () => {
    fs.symlinkSync(path.join(directory, "pulumi-language-nodejs"), site.file("bin/pulumi-language-other"));
    site.env.PATH = `${site.file("bin")}:${process.env.PATH}`;
    const project = site.file("site/Pulumi.yaml");
    fs.writeFileSync(project, fs.readFileSync(project, "utf8").replace("name: nodejs", "name: other"));
    await site.run(0, "stack init prod");
    site.program("machine(); plane();");
    expect(await site.run(2, "backup list"))
      .to.contain(site.file("store"))
      .and.contain("pulumi-resource-cloud");
  });

  it("needs no passphrase with another secrets provider", async () => {
    // The two calls of Vault's transit engine, without encryption.
    const vault = createServer(async (request, response) => {
      const { plaintext, ciphertext } = (await json(request)) as Record<string, string>;
      response.end(JSON.stringify({ data: { ciphertext: plaintext, plaintext: ciphertext } }));
    });
    await once(vault.listen(0, "127.0.0.1"), "listening");
    try {
      const url = `http://127.0.0.1:${(vault.address() as AddressInfo).port}`;
      Object.assign(site.env, {
        VAULT_SERVER_URL: url,
        VAULT_SERVER_TOKEN: "test",
        PULUMI_CONFIG_PASSPHRASE: undefined,
      });
      fs.writeFileSync(site.file("site/stacks/Pulumi.prod.yaml"), "secretsprovider: hashivault://key\n");
      await site.run(0, "stack init prod");
      await site.run(0, `config set --secret --path stores.all[0] ${site.file("store")}`);
      expect(await site.run(0, "config get --path stores.all[0]")).to.equal(`${site.file("store")}\n`);
      expect(await site.run(0, "config")).not.to.contain(site.file("store"));
      site.program('plane({ store: new pulumi.Config().requireSecretObject("stores").all[0] });');
      await site.run(0, "up --yes --skip-preview");
      expect(await site.run(0, "doctor -s prod"))
        .to.contain("cp-0")
        .and.not.contain("could not compare");
    } finally {
      vault.close();
    }
  });

  describe("with an s3:// backend", () => {
    const server = useS3("minio");
    beforeEach(async () => Object.assign(site.env, s3Backend(await server().newBucket())));

    it("has the embedded engine's results, and outlasts an outage of its backend", async () => {
      const pulumi = path.join(directory, "pulumi");
      await useRemoteStack(site, { pulumi, stop: () => server().kill(), start: () => server().start() });
      expect(site.ran()).to.deep.equal(["other"]);
      if (process.env.QUORATE_TEST_GOLDEN === "update") fs.copyFileSync(site.file("calls.ndjson"), recordingFile);
    });

    it("undoes a plain pulumi up, and holds the backend's own lock", async () => {
      const manifests = () => JSON.stringify(openWorldFile(site.file("world.json")).read().nodes["cp-0"]?.manifests);
      const pulumiUp = async (release: string) => {
        const pod = parse(fs.readFileSync(path.join(packageRoot, "stacks/demo/manifests/kube-scheduler.yaml"), "utf8"));
        pod.metadata.labels = { release };
        site.program(`plane(${JSON.stringify({ staticPods: { "kube-scheduler": pod } })});`);
        const variables = Object.entries(site.env).map((pair) => pair.join("="));
        const end = await runProcess("env", [...variables, "pulumi", "up", "--yes", "--skip-preview", "-C", site.cwd]);
        expect(end.exitCode, end.stdout + end.stderr).to.equal(0);
      };
      await site.run(0, "stack init prod");
      await pulumiUp("release-first");
      await pulumiUp("release-second");
      const [{ id }] = await site.json(0, "history");
      expect(await site.run(0, `show ${id}`))
        .to.contain("pulumi up: prod")
        .and.contain("manifest of kube-scheduler");
      const env = { ...process.env, ...site.env, XDG_STATE_HOME: site.file("other-operator") };
      const other = stackEngine({ cwd: site.cwd, stack: "prod", env, warn: expect.fail });
      const before = (await other.state()).checkpoint;
      const lock = await other.lock();
      expect(await site.run(1, `undo ${id} --yes`).finally(lock.release)).to.contain("stack prod is locked by");
      expect(manifests()).to.contain("release-second");
      await site.run(0, `undo ${id} --yes`);
      expect(manifests()).to.contain("release-first");
      expect((await other.state()).checkpoint).to.deep.equal(before);
      await site.run(0, "cancel --yes");
      expect(await site.run(0, "stack ls")).to.equal("prod*\n");
      await site.run(0, "stack rm --force --yes");
      expect(await site.run(1, "preview")).to.contain("not found in s3://");
    });
  });
});
