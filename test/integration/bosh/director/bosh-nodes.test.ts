// Failures of nodes that are accessed through a director must never leave an ssh user behind. The lab tests cover successful access,
// with a real sshd.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { thisProcess } from "../../../../src/adapters/process-identity";
import { openBoshNodes } from "../../../../src/bosh/director/bosh-nodes";
import { ShellRecords } from "../../../../src/bosh/director/shell-records";
import { type DirectorServerOptions, serveDirector } from "../../../../src/bosh/simulated/https-server";
import { pksBrokenMaster, pksDeploymentName } from "../../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../../src/bosh/simulated/simulated-director";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import type { NodeObservation } from "../../../../src/nodes/observation";
import {
  instanceOf,
  practiceDirector,
  testAuthentication,
  testCertificate,
} from "../../../bosh/simulated/practice-director";
import { expectWording } from "../../../wording";

const master = { group: "master", id: "9b8ad6e0-a438-4033-9767-46c586fb4771" };
const hostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKh1Xo0y1lJc5HnJ8rQY2pXGJ0mPz1bq0k3M4Yx8n6aB";

describe("openBoshNodes", () => {
  let directory: string;
  let records: ShellRecords;
  let director: SimulatedDirector;
  let close: (() => Promise<void>) | undefined;
  let notes: string[];
  let made: string[];

  const open = async (
    options: { readonly hostKey?: string; readonly fault?: DirectorServerOptions["faultFor"] } = {},
  ) => {
    director = practiceDirector({
      hostPublicKeyOf: () => options.hostKey,
      shellHooks: { created: (_instance, user) => void made.push(user), removed: () => {} },
    });
    const certificate = await testCertificate();
    const face = options.fault === undefined ? {} : { faultFor: options.fault };
    const served = await serveDirector(director, { certificate, authentication: testAuthentication, port: 0, ...face });
    close = () => served.close();
    const access = {
      kind: "bosh",
      deployment: pksDeploymentName,
      instance: `${master.group}/${master.id}`,
      director: {
        environment: `https://127.0.0.1:${served.port}`,
        client: "admin",
        clientSecret: "not-a-secret",
        caCert: certificate.certificate,
      },
    };
    const controlPlane = controlPlaneSchema.parse({ nodes: { "master-0": { access } } });
    const sources = { variables: {}, homeDirectory: directory, readFile: () => undefined };
    return openBoshNodes(controlPlane, { sources, records, clock: director.clock, tell: (note) => notes.push(note) });
  };
  const users = () =>
    director.deployment(pksDeploymentName).instances.flatMap(({ vm }) => vm?.shellUsers.map(({ name }) => name) ?? []);
  const messageOf = (seen: NodeObservation) => (seen.kind === "unreachable" ? seen.message : undefined);

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-test-"));
    records = new ShellRecords(directory);
    notes = [];
    made = [];
  });
  afterEach(async () => {
    await close?.();
    close = undefined;
    rmSync(directory, { recursive: true });
  });

  it("sends no request to the director until a node is observed", async () => {
    const nodes = await open({ hostKey });
    await nodes.close();
    expect([made, director.tasks.list()]).to.deep.equal([[], []]);
  });

  it("reports a node as unreachable when its agent reports no host key, and removes the new user", async () => {
    const nodes = await open();
    const message = messageOf(await nodes.observe("master-0"));
    expect(message).to.contain(`master-0 (master/${master.id})`).and.contain("host key");
    expectWording(message);
    expect([made.length, users()]).to.deep.equal([1, []]);
    await nodes.close();
  });

  it("removes the user immediately when the login fails, and creates another for the next observation", async () => {
    const nodes = await open({ hostKey });
    Object.assign(instanceOf(director, master.group, master.id), { address: "127.0.0.1" });
    for (const observations of [1, 2]) {
      expect((await nodes.observe("master-0")).kind).to.equal("unreachable");
      expect([made.length, users()]).to.deep.equal([observations, []]);
    }
    await nodes.close();
    expect(records.leftBehind()).to.deep.equal([]);
  });

  it("reports a node as unreachable when its director fails, and retries at the next observation", async () => {
    let isDown = true;
    const fault = () => (isDown ? ({ kind: "status", status: 401, body: "", isProcessed: false } as const) : undefined);
    const nodes = await open({ fault });
    const message = messageOf(await nodes.observe("master-0"));
    expect(message).to.match(/^master-0 .*127\.0\.0\.1.*401/);
    expectWording(message);
    expect(made).to.deep.equal([]);
    isDown = false;
    expect(messageOf(await nodes.observe("master-0"))).to.contain("host key");
    await nodes.close();
  });

  it("reports a step on an unreachable node as interrupted", async () => {
    const nodes = await open();
    const step = {
      kind: "restartService",
      node: "master-0",
      service: "etcd",
      manager: "monit",
      reason: "down",
    } as const;
    const outcome = await nodes.apply(step);
    expect(outcome.kind === "interrupted" && outcome.message).to.contain("host key");
    await nodes.close();
    expect(users()).to.deep.equal([]);
  });

  for (const [command, change] of [
    ["bosh stop", { state: "stopped" }],
    ["bosh ignore", { isIgnored: true }],
  ])
    it(`marks a node under ${command}, and runs no step on it [guard: step-on-set-aside-node]`, async () => {
      const nodes = await open();
      Object.assign(instanceOf(director, master.group, master.id), change);
      const step = { kind: "restartService", node: "master-0", service: "etcd", manager: "monit", reason: "" } as const;
      expect([await nodes.apply(step), made]).to.deep.equal([
        { kind: "failed", message: `master-0 is left alone because of \`${command}\`` },
        [],
      ]);
      expect((await nodes.observe("master-0")).setAsideBy).to.equal(command);
      await nodes.close();
    });

  it("first removes a user that a killed run left on another instance, and reports it", async () => {
    const nodes = await open({ hostKey });
    const user = "bosh_0123456789abcde";
    instanceOf(director, pksBrokenMaster.group, pksBrokenMaster.id).vm?.shellUsers.push({ name: user, publicKey: "x" });
    Object.assign(instanceOf(director, master.group, master.id), { address: "127.0.0.1" });
    const where = { ...pksBrokenMaster, deployment: pksDeploymentName, directorUuid: director.uuid };
    records.add({ user, ...where, ...thisProcess(), pid: exitedPid() });
    await nodes.observe("master-0");
    expect(users()).to.deep.equal([]);
    expect(notes).to.have.length(1);
    expect(notes[0]).to.contain(user).and.contain(`master/${pksBrokenMaster.id}`);
    expectWording(notes);
    await nodes.close();
  });
});

/** Returns the id of a process that has exited. */
function exitedPid(): number {
  return spawnSync("true").pid;
}
