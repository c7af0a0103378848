// Runs the programs of an old OpenSSH release, from the directory in QUORATE_TEST_OPENSSH.

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { trustHost } from "../../../../src/cli/trust";
import { awkward, collectStep, deliverStep, sumOf } from "../../../adapters/transfer-contract";
import { captureVerbose } from "../../../adapters/verbose-capture";
import { TestContext } from "../../../cli/test-context";
import { skip } from "../../../skip";
import { type Access, unreachable, useOperator } from "./operator";

describe("an old OpenSSH", function () {
  this.timeout(120_000);
  const programs = process.env.QUORATE_TEST_OPENSSH ?? "";
  const { PATH } = process.env;
  before(function () {
    if (programs === "") skip(this, "QUORATE_TEST_OPENSSH does not name a directory with an old OpenSSH");
  });
  const operator = useOperator();
  const { sshd } = operator;
  const inRoot = (name: string) => join(sshd.root, name);
  const publicKey = (name: string) =>
    readFileSync(inRoot(`${name}.pub`), "utf8")
      .split(" ", 2)
      .join(" ");
  const configure = (...lines: readonly string[]) => sshd.configure(["IgnoreUnknown IdentityAgent", ...lines]);
  const jump = () => `127.0.0.1:${sshd.port}`;

  beforeEach(() => {
    process.env.PATH = `${programs}:${PATH}`;
    configure();
    sshd.trustHostKey();
  });
  afterEach(() => {
    process.env.PATH = PATH;
  });

  async function expectTransfers(access: Access): Promise<void> {
    const directory = mkdtempSync(inRoot("files-"));
    const [here, there, back] = [join(directory, "here"), join(directory, "there"), join(directory, "back")];
    writeFileSync(here, awkward);
    const nodes = operator.open(access);
    const sent = await nodes.deliver(deliverStep("cp-0", there, here, sumOf(awkward)), { path: here });
    expect(sent, JSON.stringify(sent)).to.include({ kind: "done" });
    expect(await nodes.collect(collectStep("cp-0", there, sumOf(awkward)), { path: back })).to.include({
      kind: "done",
    });
    await nodes.close();
  }

  it("logs in once with a pinned host key and a declared private key, and leaves no file", async () => {
    writeFileSync(sshd.knownHosts, "");
    const { logins } = sshd;
    const privateKey = readFileSync(inRoot("user"), "utf8");
    const log = await captureVerbose(() => expectTransfers({ hostKey: sshd.hostKey, privateKey }));
    const directory = /UserKnownHostsFile=(\S+)\//.exec(log)?.[1] ?? expect.fail(log);
    expect(sshd.logins - logins).to.equal(1);
    expect([existsSync(directory), readFileSync(sshd.knownHosts, "utf8")]).to.deep.equal([false, ""]);
  });

  it("refuses a host that is known but is not the pinned one, also behind a jump host", async () => {
    const hostKey = publicKey("user");
    const direct = unreachable(await operator.open({ hostKey }).observe("cp-0"));
    expect(direct.message).to.contain(sshd.fingerprint).and.contain("the declared hostKey");
    const jumped = await operator.open({ hostKey, host: "localhost", jumpHost: jump() }).observe("cp-0");
    expect(unreachable(jumped).message).to.contain("the declared hostKey");
  });

  it("goes through two jump hosts", async () => {
    configure("Host first", "  HostName localhost", `  Port ${sshd.port}`, `  HostKeyAlias [127.0.0.1]:${sshd.port}`);
    const { logins } = sshd;
    await expectTransfers({ host: "localhost", hostKey: sshd.hostKey, jumpHost: `first,${jump()}` });
    expect(sshd.logins - logins).to.equal(3);
  });

  it("refuses an unknown host until `quorate trust` has replaced its key", async () => {
    writeFileSync(sshd.knownHosts, `[127.0.0.1]:${sshd.port} ${publicKey("user")}\n`);
    expect(unreachable(await operator.open().observe("cp-0")).message).to.contain(sshd.fingerprint);
    const { port, configFile, fingerprint } = sshd;
    await trustHost("127.0.0.1", { port, sshConfig: configFile, fingerprint, yes: true }, new TestContext());
    expect(await operator.open().observe("cp-0")).to.include({ kind: "observed" });
  });

  for (const client of ["old", "current"]) {
    it(`serves the ${client} client, with RSA keys as BOSH uses them`, async () => {
      if (client === "current") process.env.PATH = PATH;
      const key = inRoot(client);
      execFileSync("ssh-keygen", ["-q", "-t", "rsa", "-b", "2048", "-m", "PEM", "-N", "", "-f", key]);
      writeFileSync(`${key}.authorized`, `environment="QUORATE_LOCK_FOLDER=${inRoot("locks")}" ${publicKey(client)}\n`);
      const settings = [
        `HostKey ${key}`,
        `AuthorizedKeysFile ${key}.authorized`,
        "PermitUserEnvironment yes",
        "StrictModes no",
      ];
      writeFileSync(`${key}.config`, `${settings.join("\n")}\n`);
      configure(`ProxyCommand ${programs}/sshd -i -f ${key}.config`);
      await expectTransfers({ hostKey: publicKey(client), identityFile: key });
    });
  }
});
