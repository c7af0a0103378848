// Checks the parts of Pulumi's protocol and files that differ between releases, against the Pulumi CLI on PATH.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { expect } from "chai";
import type { Context } from "mocha";
import { advance, injectFault, openWorldFile } from "../../../src/simulator";
import { skip } from "../../skip";
import { OwnStack } from "../../stack/own-stack";
import { testArgon2Salt } from "../../stack-secrets";
import { needPulumi } from "./pulumi-cli";

/** A program that the embedded engine passes to the CLI. */
const needsCli = "pulumi.runtime.registerResourceTransform(() => undefined); plane();";

/** A preload script that makes the program, and no other process, send the token. The SDK does so itself from 3.283 on. */
const programToken = `
  if (process.argv.includes("--monitor")) {
    const { InterceptingCall } = require(${JSON.stringify(require.resolve("@grpc/grpc-js"))});
    const { grpcClientOptions } = require(${JSON.stringify(require.resolve("@pulumi/pulumi/runtime/settings"))});
    const start = (metadata, listener, next) => {
      metadata.set("authorization", "Bearer " + process.env.PULUMI_RPC_TOKEN);
      next(metadata, listener);
    };
    grpcClientOptions.interceptors.push((options, nextCall) => new InterceptingCall(nextCall(options), { start }));
  }`;

describe("the protocol and files of the Pulumi CLI", function () {
  this.timeout(300_000);
  let own: OwnStack;

  function pulumi(exitCode: number, line: string, env: NodeJS.ProcessEnv = {}): string {
    const { status, stdout, stderr } = spawnSync("pulumi", [...line.split(" "), "--non-interactive"], {
      cwd: own.cwd,
      env: { ...process.env, ...own.env, PULUMI_SKIP_UPDATE_CHECK: "true", ...env },
      encoding: "utf8",
    });
    expect(status, stdout + stderr).to.equal(exitCode);
    return stdout + stderr;
  }

  /** Creates the project, or skips the test unless Pulumi 3.`minor` or newer and its language host are on PATH. */
  function start(context: Context, minor: number): void {
    needPulumi(context);
    const found = /^v3\.(\d+)/.exec(spawnSync("pulumi", ["version"], { encoding: "utf8" }).stdout)?.[1];
    if (!(Number(found) >= minor)) skip(context, `no pulumi 3.${minor} or newer on PATH`);
    own = new OwnStack();
  }

  const powerOff = (): Promise<void> =>
    openWorldFile(own.file("world.json")).change((world) => ({
      world: advance(injectFault(world, { kind: "power-lost", node: "cp-0" }), 120),
      result: undefined,
    }));

  afterEach(() => own?.remove());

  it("shows the plan, and reads the declaration, when every call needs the run's token", async function () {
    start(this, 283);
    fs.writeFileSync(own.file("token.js"), programToken);
    const auth = { PULUMI_GRPC_AUTH: "require", NODE_OPTIONS: `--require ${own.file("token.js")}` };
    await own.run(0, "stack init prod");
    await own.stopKubelet();
    expect(pulumi(0, "preview", auth)).to.match(/1\. cp-0: start .*kubelet/);
    await own.run(0, "up --yes", auth);
    own.program(needsCli);
    await own.run(0, "doctor", { ...auth, PULUMI_RPC_TOKEN: "of-an-outer-run" });
  });

  it("shares a config and a state with an Argon2id salt between the engines", async function () {
    start(this, 281);
    const config = own.file("site/stacks/Pulumi.prod.yaml");
    fs.writeFileSync(config, `encryptionsalt: ${testArgon2Salt}\n`);
    own.program(`export const word = new pulumi.Config("app").requireSecret("word");`);
    pulumi(0, "stack init prod");
    pulumi(0, "config set --secret app:word from-pulumi");
    pulumi(0, "up --yes --skip-preview");
    expect(await own.run(0, "stack output word --show-secrets")).to.contain("from-pulumi");
    await own.run(0, "config set --secret app:word from-quorate");
    await own.run(0, "up --yes");
    expect(pulumi(0, "stack output word --show-secrets")).to.contain("from-quorate");
    expect(pulumi(0, "config get app:word")).to.contain("from-quorate");
    expect(fs.readFileSync(config, "utf8")).to.contain(testArgon2Salt);
    expect(JSON.parse(pulumi(0, "stack export")).deployment.secrets_providers.state.salt).to.equal(testArgon2Salt);
  });

  it("reports the reasons of a failed update as the embedded engine does", async function () {
    start(this, 259);
    await own.run(0, "stack init prod");
    await own.run(0, "up --yes");
    await powerOff();
    const embedded = await own.json(4, "up --yes --skip-preview");
    own.program(needsCli);
    const cli = await own.json(4, "up --yes --skip-preview");
    expect(embedded.blockers).to.have.length(1);
    expect(cli).to.deep.include({ blockers: embedded.blockers, messages: [] });
  });

  it("shows no plan for a resource that is skipped because its dependency failed", async function () {
    start(this, 272);
    await own.run(0, "stack init prod");
    await own.stopKubelet();
    own.program(`const access = { kind: "simulated", world: root + "/missing.json" };
      plane({}, { dependsOn: new quorate.NodeService("first", { node: "gone", access, service: "haproxy" }) });`);
    const output = pulumi(1, "up --yes --skip-preview --continue-on-error");
    expect(output)
      .to.contain("not started: one of its dependencies did not succeed")
      .and.not.match(/cp-0: start/);
  });
});
