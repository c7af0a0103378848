import { createPublicKey } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { thisProcess } from "../../../src/adapters/process-identity";
import {
  gatewayFromVariables,
  removeLeftoverShellUsers,
  type ShellTarget,
  withInstanceShell,
} from "../../../src/bosh/director/instance-shell";
import { generateShellKeyPair, generateShellUserName } from "../../../src/bosh/director/shell-keys";
import { ShellRecords } from "../../../src/bosh/director/shell-records";
import type { ShellUser } from "../../../src/bosh/director-access";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { pksDeploymentName as deployment } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector, SimulatedDirectorOptions } from "../../../src/bosh/simulated/simulated-director";
import { isRecoveryError } from "../../../src/core/errors";
import { expectWording } from "../../wording";
import { instanceOf, practiceDirector, servePractice } from "../simulated/practice-director";

const master = { group: "master", id: "9b8ad6e0-a438-4033-9767-46c586fb4771" };
const hostKey = "ssh-rsa AAAAB3NzaC1yc2E= root@vm";

describe("withInstanceShell", () => {
  let directory: string;
  let records: ShellRecords;
  let director: SimulatedDirector;

  function arrange(options: Partial<SimulatedDirectorOptions> = {}) {
    director = practiceDirector({ hostPublicKeyOf: () => hostKey, ...options });
    const access = accessDirectly(director);
    return { director: access, directorUuid: director.uuid, records, gateway: {} };
  }
  const users = (): readonly string[] =>
    director.deployment(deployment).instances.flatMap(({ vm }) => vm?.shellUsers.map(({ name }) => name) ?? []);

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-test-"));
    records = new ShellRecords(directory);
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it("gives OpenSSH a private key and the agent's host key, and leaves neither user nor file behind", async () => {
    let seen: ShellTarget | undefined;
    const result = await withInstanceShell(arrange(), deployment, master, async (target) => {
      seen = target;
      expect(users()).to.deep.equal([target.user]);
      expect([target.host, target.hostKey]).to.deep.equal(["172.28.3.2", "ssh-rsa AAAAB3NzaC1yc2E="]);
      expect(readFileSync(target.identityFile, "utf8")).to.match(/^-----BEGIN RSA PRIVATE KEY-----/);
      expect(statSync(target.identityFile).mode & 0o777).to.equal(0o600);
      return "done";
    });
    expect([result, users(), existsSync(seen?.identityFile ?? "")]).to.deep.equal(["done", [], false]);
  });

  it("removes the user and rethrows when the callback fails", async () => {
    const failure = new Error("the script failed");
    const thrown = await withInstanceShell(arrange(), deployment, master, () => Promise.reject(failure)).catch(
      (error: unknown) => error,
    );
    expect([thrown, users()]).to.deep.equal([failure, []]);
  });

  it("refuses to connect when the agent reports no host key, and removes the user", async () => {
    const options = arrange({ hostPublicKeyOf: () => undefined });
    const thrown = await withInstanceShell(options, deployment, master, async () => "never").catch(
      (error: unknown) => error,
    );
    expect(isRecoveryError(thrown) && [thrown.level, users()]).to.deep.equal(["host-key", []]);
  });

  const key = "ssh-rsa AAAA";
  const invalid: readonly (readonly [string, Pick<ShellUser, "ip" | "hostPublicKey" | "gateway">])[] = [
    ["host", { ip: "-oProxyCommand=touch /tmp/pwned", hostPublicKey: key, gateway: undefined }],
    ["host", { ip: "10.0.0.1\nHost *", hostPublicKey: key, gateway: undefined }],
    ["hostKey", { ip: "10.0.0.1", hostPublicKey: "@cert-authority *", gateway: undefined }],
    ["jumpHost", { ip: "10.0.0.1", hostPublicKey: key, gateway: { host: "gw\n  ProxyCommand reboot", user: "vcap" } }],
  ];
  for (const [field, answer] of invalid) {
    it(`passes nothing to OpenSSH when the reported ${field} is invalid: ${JSON.stringify(answer)}`, async () => {
      const options = arrange();
      options.director.createShellUser = async (_, instance) => ({ kind: "ready", user: { instance, ...answer } });
      const thrown = await withInstanceShell(options, deployment, master, async () => "never").catch(
        (error: unknown) => error,
      );
      const message = isRecoveryError(thrown) ? thrown.message : undefined;
      expect(message).to.contain(`master/${master.id}`).and.contain(` ${field} `);
      expectWording(message);
    });
  }

  it("reports why no shell can be opened when the agent is unresponsive", async () => {
    const options = arrange();
    const { vm } = instanceOf(director, master.group, master.id);
    if (vm !== undefined) vm.isAgentAlive = false;
    const thrown = await withInstanceShell(options, deployment, master, async () => "never").catch(
      (error: unknown) => error,
    );
    expect(isRecoveryError(thrown) && thrown.message).to.match(
      /^cannot open a shell on master\/9b8a.*: Timed out sending 'ssh'/,
    );
    expect(readdirSync(directory)).to.deep.equal([]);
  });

  it("finds and removes the user that a killed run left behind, and only that one", async () => {
    const options = arrange();
    const left = "bosh_00112233445566f";
    await options.director.createShellUser(deployment, master, left, "ssh-rsa AAAA\n");
    await options.director.createShellUser(deployment, master, "bosh_fedcba987654321", "ssh-rsa AAAA\n");
    // No process has this number: the kernel's largest is 2^22.
    records.add({ user: left, directorUuid: director.uuid, deployment, ...master, ...thisProcess(), pid: 4_194_305 });
    const notes = await removeLeftoverShellUsers(options);
    expect(users()).to.deep.equal(["bosh_fedcba987654321"]);
    expect(notes).to.have.length(1);
    expect(notes[0]).to.contain(left).and.contain(`master/${master.id}`);
    expectWording(notes);
    expect(await removeLeftoverShellUsers(options)).to.deep.equal([]);
  });

  it("keeps the record while the agent is unresponsive, so that a later run removes the user", async () => {
    const options = arrange();
    const left = "bosh_00112233445566f";
    await options.director.createShellUser(deployment, master, left, "ssh-rsa AAAA\n");
    records.add({ user: left, directorUuid: director.uuid, deployment, ...master, ...thisProcess(), pid: 4_194_305 });
    const { vm } = instanceOf(director, master.group, master.id);
    if (vm !== undefined) vm.isAgentAlive = false;
    expectWording(await removeLeftoverShellUsers(options));
    expect(users()).to.deep.equal([left]);
    if (vm !== undefined) vm.isAgentAlive = true;
    await removeLeftoverShellUsers(options);
    expect(users()).to.deep.equal([]);
  });

  it("keeps the users of a run that is still active", async () => {
    const options = arrange();
    records.add({ user: "bosh_00112233445566f", directorUuid: director.uuid, deployment, ...master, ...thisProcess() });
    expect(await removeLeftoverShellUsers(options)).to.deep.equal([]);
  });

  it("uses the director's gateway unless BOSH_GW_* overrides or disables it (over HTTPS)", async () => {
    director = practiceDirector({ hostPublicKeyOf: () => hostKey, gateway: { host: "jump", user: "vcap" } });
    const { served, access } = await servePractice(director);
    const gatewayWith = (variables: Readonly<Record<string, string>>) =>
      withInstanceShell(
        { director: access, directorUuid: director.uuid, records, gateway: gatewayFromVariables(variables) },
        deployment,
        master,
        async ({ gateway }) => gateway,
      );
    expect(await gatewayWith({})).to.deep.equal({ host: "jump", user: "vcap", identityFile: undefined });
    const own = { BOSH_GW_HOST: "other", BOSH_GW_PRIVATE_KEY: "/key" };
    expect(await gatewayWith(own)).to.deep.equal({ host: "other", user: "vcap", identityFile: "/key" });
    expect(await gatewayWith({ ...own, BOSH_GW_DISABLE: "true" })).to.equal(undefined);
    // Every call targets exactly one instance.
    const targets = served.requests
      .filter(({ url }) => url.endsWith("/ssh"))
      .map(({ body }) => (JSON.parse(body) as { target: object }).target);
    expect(targets).to.have.length(6);
    for (const target of targets)
      expect(target).to.deep.equal({ job: "master", indexes: [master.id], ids: [master.id] });
    await served.close();
  });
});

describe("generateShellKeyPair", () => {
  it("returns an authorized_keys line that matches the private key", () => {
    const { privateKey, publicKey } = generateShellKeyPair();
    const blob = Buffer.from(publicKey.split(" ")[1] ?? "", "base64");
    const parts: Buffer[] = [];
    for (let at = 0; at < blob.length; at += 4 + blob.readUInt32BE(at))
      parts.push(blob.subarray(at + 4, at + 4 + blob.readUInt32BE(at)));
    const jwk = createPublicKey(privateKey).export({ format: "jwk" });
    expect(parts[0]?.toString()).to.equal("ssh-rsa");
    expect(parts[1]?.toString("base64url")).to.equal(jwk.e);
    // The modulus has its top bit set, so it is prefixed with a zero byte.
    expect([parts[2]?.[0], parts[2]?.subarray(1).toString("base64url")]).to.deep.equal([0, jwk.n]);
  });

  it("generates user names in the format that agents require", () =>
    expect(generateShellUserName()).to.match(/^bosh_[0-9a-f]{15}$/));
});
