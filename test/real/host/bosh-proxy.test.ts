// The director, its UAA and instance shells through a real sshd as the jumpbox, and shells through SOCKS5 and HTTP proxies.
// A second sshd is the instance. Everything is on loopback.

import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "chai";
import { SshConnection } from "../../../src/adapters/open-ssh-node/connection";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { connectDirector } from "../../../src/bosh/director/connect-director";
import { openInstances, shellAccess } from "../../../src/bosh/director/instance-access";
import { withInstanceShell } from "../../../src/bosh/director/instance-shell";
import { ShellRecords } from "../../../src/bosh/director/shell-records";
import { createServerCertificate, serveDirector } from "../../../src/bosh/simulated/https-server";
import { pksBrokenMaster, pksDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { VirtualClock } from "../../../src/core/virtual-clock";
import { startProxy } from "../../adapters/loopback-proxies";
import {
  clientOf,
  errorOf,
  settingsOf,
  startDirectorWithUaa,
  type Variables,
} from "../../bosh/director/director-with-uaa";
import {
  instanceOf,
  practiceDirector,
  testAuthentication,
  testCertificate,
} from "../../bosh/simulated/practice-director";
import { skip } from "../../skip";
import { installTimeoutMs, prepareSshd, RealSshd } from "./open-ssh-node/real-sshd";

describe("BOSH through a jumpbox or proxy", () => {
  const [jumpbox, instance] = [new RealSshd(), new RealSshd()];
  const programs = mkdtempSync(join(tmpdir(), "q-proxy-"));
  const originalPath = process.env.PATH;
  const opened: { close(): unknown }[] = [];
  const user = userInfo().username;
  const key = join(jumpbox.root, "user");
  const viaJumpbox = (identityFile = key, port = jumpbox.port): Variables => ({
    BOSH_ALL_PROXY: `ssh+socks5://${user}@127.0.0.1:${port}?private-key=${identityFile}`,
  });
  const label = () => `the jumpbox 127.0.0.1:${jumpbox.port} (BOSH_ALL_PROXY)`;

  before(async function () {
    this.timeout(installTimeoutMs);
    const missing = await prepareSshd();
    if (missing !== undefined) skip(this, missing);
    await jumpbox.start();
    await instance.start();
    const config = join(programs, "config");
    writeFileSync(
      config,
      `UserKnownHostsFile ${jumpbox.knownHosts}\nGlobalKnownHostsFile /dev/null\nIdentityAgent none\n`,
    );
    // ssh finds ~/.ssh through the account and not through HOME, so a wrapper supplies the operator's configuration. It also maps
    // the temporary bosh_ user and port 22 to those of the test's sshd.
    const wrapper = [
      "#!/bin/sh",
      `case "$*" in *" bosh_"*) set -- -l ${user} -p ${instance.port} "$@" ;; esac`,
      `PATH='${originalPath}' exec ssh -F ${config} "$@"`,
    ];
    writeFileSync(join(programs, "ssh"), `${wrapper.join("\n")}\n`, { mode: 0o755 });
    process.env.PATH = `${programs}:${originalPath}`;
    instance.shim("sudo", 'shift; exec "$@"');
    instance.shim("monit", `echo "The Monit daemon 5.2.5 uptime: 1m"; echo "Process 'etcd' running"`);
  });
  afterEach(async () => {
    for (const server of opened.splice(0)) await server.close();
    jumpbox.trustHostKey();
    chmodSync(key, 0o600);
  });
  after(async () => {
    process.env.PATH = originalPath;
    await Promise.all([jumpbox.close(), instance.close()]);
    rmSync(programs, { recursive: true });
  });

  async function director(host = "localhost", certificate = testCertificate()) {
    const started = await startDirectorWithUaa(await certificate, host, "127.0.0.1");
    opened.push(started);
    return started;
  }

  /** Serves the simulated director, whose instance is the second sshd. Returns the variables that name it. */
  async function deployment(directorHost: string, address: string): Promise<Variables> {
    const simulated = practiceDirector({
      hostPublicKeyOf: () => instance.hostKey,
      shellHooks: {
        created: (_instance, _user, publicKey) => appendFileSync(join(instance.root, "authorized"), publicKey),
        removed: () => {},
      },
    });
    Object.assign(instanceOf(simulated, pksBrokenMaster.group, pksBrokenMaster.id), { address });
    const certificate = await createServerCertificate([directorHost]);
    const beforeAnswer = () => simulated.clock.advance(5000);
    const served = await serveDirector(simulated, {
      certificate,
      authentication: testAuthentication,
      port: 0,
      beforeAnswer,
    });
    opened.push(served);
    return {
      BOSH_ENVIRONMENT: `${directorHost}:${served.port}`,
      BOSH_CA_CERT: certificate.certificate,
      BOSH_CLIENT: "admin",
      BOSH_CLIENT_SECRET: "not-a-secret",
    };
  }

  function shellOptions(variables: Variables, gateway = {}) {
    const connected = connectDirector(settingsOf(variables), { clock: new VirtualClock(0) });
    const records = new ShellRecords(join(programs, "records"));
    return { director: connected, directorUuid: "u-1", records, gateway };
  }

  function observeMonit(variables: Variables, gateway = {}) {
    return openInstances(shellOptions(variables, gateway)).observeMonit(pksDeploymentName, pksBrokenMaster);
  }

  async function expectMonit(variables: Variables, gateway = {}): Promise<void> {
    const seen = await observeMonit(variables, gateway);
    expect(seen.kind === "observed" ? seen.processes.map(({ name }) => name) : seen.message).to.deep.equal(["etcd"]);
  }

  it("reaches the director and the UAA through the jumpbox, even with NO_PROXY", async () => {
    const { variables } = await director();
    const logins = jumpbox.logins;
    const info = await clientOf({ ...variables, ...viaJumpbox(), NO_PROXY: "localhost,127.0.0.1" }).observeDirector();
    expect(info.uuid).to.equal("u-1");
    expect(jumpbox.logins - logins).to.equal(2);
  });

  it("checks the certificate against the director's name, not the jumpbox's", async () => {
    const { variables, directorAddress, requests } = await director(
      "localhost",
      createServerCertificate(["127.0.0.1"]),
    );
    const error = await errorOf(clientOf({ ...variables, ...viaJumpbox() }).observeDirector());
    expect(error.message).to.contain(`the certificate of the director ${directorAddress} is not trusted`);
    expect(requests).to.deep.equal([]);
  });

  it("reaches HTTPS_PROXY through the jumpbox", async () => {
    const certificate = createServerCertificate(["director.localhost", "127.0.0.1"]);
    const { variables, directorAddress } = await director("director.localhost", certificate);
    const proxy = await startProxy("http", { login: "me:s3cr3t" });
    opened.push(proxy);
    const logins = jumpbox.logins;
    await clientOf({ ...variables, ...viaJumpbox(), HTTPS_PROXY: proxy.url() }).observeDirector();
    expect([proxy.targets, jumpbox.logins - logins]).to.deep.equal([[directorAddress], 2]);
  });

  it("refuses an unknown host key and names the command that accepts it", async () => {
    const { variables, requests } = await director();
    writeFileSync(jumpbox.knownHosts, "");
    const error = await errorOf(clientOf({ ...variables, ...viaJumpbox() }).observeDirector());
    expect(error.message)
      .to.contain(`${label()}: 127.0.0.1 is not a known host`)
      .and.contain(`ED25519 ${jumpbox.fingerprint}`);
    expect(error.message).to.contain(`\`quorate trust -p ${jumpbox.port} 127.0.0.1\``);
    expect([error.level, requests, readFileSync(jumpbox.knownHosts, "utf8")]).to.deep.equal(["host-key", [], ""]);
  });

  it("distinguishes a wrong key, an unprotected key, a jumpbox that is down and a director that is down", async () => {
    const { variables, directorAddress, close } = await director();
    const fail = (proxy: Variables) => errorOf(clientOf({ ...variables, ...proxy }).observeDirector());
    const wrongKey = await fail(viaJumpbox(join(instance.root, "user")));
    expect([wrongKey.message, wrongKey.retriable]).to.deep.equal([
      `cannot read the director's info: ${label()} rejected the login: ${user}@127.0.0.1: Permission denied (publickey).`,
      false,
    ]);
    chmodSync(key, 0o644);
    expect((await fail(viaJumpbox())).hint).to.equal(`run \`chmod 600 ${key}\``);
    chmodSync(key, 0o600);
    close();
    const directorDown = await fail(viaJumpbox());
    expect(directorDown.message).to.contain(`${label()} could not connect to ${directorAddress} (Connection refused)`);
    const jumpboxDown = await fail(viaJumpbox(key, Number(directorAddress.split(":")[1])));
    expect(jumpboxDown.message).to.match(/the jumpbox .* is unreachable: .*Connection refused/);
    expect([directorDown.retriable, jumpboxDown.retriable]).to.deep.equal([true, true]);
  });

  it("reports a jumpbox that forbids forwarding", async () => {
    const { variables, directorAddress } = await director();
    const publicKey = readFileSync(join(jumpbox.root, "host.pub"), "utf8");
    appendFileSync(join(jumpbox.root, "authorized"), `no-port-forwarding ${publicKey}`);
    const error = await errorOf(
      clientOf({ ...variables, ...viaJumpbox(join(jumpbox.root, "host")) }).observeDirector(),
    );
    expect(error.message).to.contain(`${label()} does not allow connections to ${directorAddress}`);
  });

  it("opens a shell through the jumpbox instead of the gateway", async () => {
    const variables = { ...(await deployment("localhost", "127.0.0.1")), ...viaJumpbox() };
    await expectMonit(variables, { host: "127.0.0.1:1" });
  });

  for (const [kind, name] of [
    ["socks5", "BOSH_ALL_PROXY"],
    ["http", "HTTPS_PROXY"],
  ] as const) {
    it(`opens a shell through a ${kind} proxy with a password`, async () => {
      const proxy = await startProxy(kind, { login: "me:s3cr3t", greetingPort: instance.port });
      opened.push(proxy);
      await expectMonit({ ...(await deployment("director.localhost", "vm.localhost")), [name]: proxy.url() });
      expect(proxy.targets).to.include(`vm.localhost:${instance.port}`);
    });
  }

  it("carries a large output through a shell unchanged", async () => {
    const data = randomBytes(16 * 1024 * 1024);
    writeFileSync(join(instance.root, "data"), data);
    const options = shellOptions({ ...(await deployment("localhost", "127.0.0.1")), ...viaJumpbox() });
    const result = await withInstanceShell(options, pksDeploymentName, pksBrokenMaster, async (target) => {
      const connection = new SshConnection("vm", shellAccess(target), dirname(target.identityFile), 0);
      const link = new SessionLink("vm", connection, { timeoutSeconds: 15 });
      return link.run(`cat ${instance.root}/data`, 30).finally(() => link.close());
    });
    expect("stdout" in result && data.equals(result.stdout)).to.equal(true);
  });

  it("names the proxy that forbids a shell", async () => {
    const target = `vm.localhost:${instance.port}`;
    const proxy = await startProxy("socks5", { faultFor: (asked) => (asked === target ? "forbidden" : undefined) });
    opened.push(proxy);
    const seen = await observeMonit({
      ...(await deployment("localhost", "vm.localhost")),
      BOSH_ALL_PROXY: proxy.url(),
    });
    expect(seen.kind === "unreachable" && seen.message).to.contain(
      `(BOSH_ALL_PROXY) does not allow connections to ${target}`,
    );
  });

  for (const fault of ["forbidden", "silent"] as const) {
    it(`opens a shell directly when HTTPS_PROXY is ${fault} for the ssh port`, async () => {
      // The resolver reads "127.1" as 127.0.0.1, but the proxy rules see a name.
      const target = `127.1:${instance.port}`;
      const proxy = await startProxy("http", { faultFor: (asked) => (asked === target ? fault : undefined) });
      opened.push(proxy);
      await expectMonit({ ...(await deployment("director.localhost", "127.1")), HTTPS_PROXY: proxy.url() });
      expect(proxy.targets).to.include(target);
    });
  }

  /** Runs code in a child process, with `director` and the shell `options` in scope. */
  function runClient(variables: Variables, code: string) {
    const script = `
      const { clientOf } = require("./test/bosh/director/director-with-uaa.ts");
      const { ShellRecords } = require("./src/bosh/director/shell-records.ts");
      const director = clientOf(process.env);
      const options = { director, directorUuid: "u-1", records: new ShellRecords("${programs}/records"), gateway: {} };
      ${code}`;
    const child = spawn(process.execPath, ["--require", "./src/engine/typescript.js", "-e", script], {
      cwd: join(__dirname, "../../.."),
      env: { PATH: process.env.PATH, ...variables },
      stdio: ["ignore", "pipe", "inherit"],
    });
    opened.push({ close: () => child.kill("SIGKILL") });
    return child;
  }

  async function until(isDone: () => boolean): Promise<void> {
    for (let polls = 0; polls < 300 && !isDone(); polls += 1) await sleep(50);
    expect(isDone(), isDone.toString()).to.equal(true);
  }

  it("exits by itself and leaves no ssh process", async () => {
    const { variables, directorAddress } = await director();
    const child = runClient(
      { ...variables, ...viaJumpbox() },
      "director.observeDirector().then(({ uuid }) => console.log(uuid));",
    );
    const [[output], [exitCode]] = await Promise.all([once(child.stdout, "data"), once(child, "exit")]);
    expect([String(output), exitCode]).to.deep.equal(["u-1\n", 0]);
    await until(() => jumpbox.processesWith(`-W ${directorAddress}`).length === 0);
  });

  it("leaves no ssh process after kill -9, even if the server never closes the connection", async () => {
    const server = createServer({ allowHalfOpen: true });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const child = runClient({ BOSH_ENVIRONMENT: address, ...viaJumpbox() }, "director.observeDirector();");
    const [socket] = (await once(server, "connection")) as [Socket];
    opened.push(server, { close: () => socket.destroy() });
    expect(jumpbox.processesWith(`-W ${address}`)).to.have.length(1);
    child.kill("SIGKILL");
    await until(() => jumpbox.processesWith(`-W ${address}`).length === 0);
  });

  it("keeps a shell's socket private, and leaves no process or socket after kill -9", async () => {
    const variables = { ...(await deployment("localhost", "127.0.0.1")), ...viaJumpbox() };
    const child = runClient(
      variables,
      `const { openInstanceShell } = require("./src/bosh/director/instance-shell.ts");
      const { shellAccess } = require("./src/bosh/director/instance-access.ts");
      const { SshConnection } = require("./src/adapters/open-ssh-node/connection.ts");
      const { SessionLink } = require("./src/adapters/session/session-link.ts");
      openInstanceShell(options, "${pksDeploymentName}", ${JSON.stringify(pksBrokenMaster)}).then(async ({ target }) => {
        const directory = require("./src/adapters/private-directory.ts").privateDirectory().path;
        const connection = new SshConnection("vm", shellAccess(target), directory, 0);
        await new SessionLink("vm", connection, { timeoutSeconds: 15 }).run("true", 10);
        console.log(target.identityFile);
      });`,
    );
    const directory = dirname(String((await once(child.stdout, "data"))[0]));
    expect(statSync(directory).mode & 0o777).to.equal(0o700);
    const forwarders = () => jumpbox.processesWith(`-W 127.0.0.1:${instance.port}`);
    expect([forwarders().length, jumpbox.processesWith(`${directory}/relay.sock`).length > 0]).to.deep.equal([1, true]);
    child.kill("SIGKILL");
    await until(
      () => forwarders().length + jumpbox.processesWith(directory).length + instance.sessionProcesses.length === 0,
    );
    await until(() => !existsSync(directory));
  });
});
