// Tests the dialog with a fake sudo that prints the messages of sudo 1.9.13. test/real/lab/sudo.test.ts uses the real programs.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect } from "chai";
import { localTransport } from "../../../src/adapters/local-node";
import { installOperator, localOperator, takeSudoPassword } from "../../../src/adapters/operator";
import { remoteOperator, serveOperator } from "../../../src/adapters/operator-socket";
import { privateDirectory } from "../../../src/adapters/private-directory";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { withoutPasswords } from "../../../src/core/password";
import { captureVerbose, expectNoSecrets } from "../../adapters/verbose-capture";

const password = "planted sudo p@ss'$word";
const toCommand = 'while [ "$1" != -- ]; do shift; done; shift; export SUDO_USER=ops';
const withoutPassword = `${toCommand}; exec "$@"`;
const withPassword = `
[ "$1" = -S ] || { echo "sudo: a password is required" >&2; exit 1; }
while printf "$3" >&2; do
  IFS= read -r line || exit 1
  echo attempt >>"$0.log"
  [ "$line" != "$(cat "$0.password")" ] || break
  echo "Sorry, try again." >&2
done
${withoutPassword}`;

describe("sudo", function () {
  this.timeout(60_000);
  const cleanUps: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });

  /** The links reach the operator through its socket, as those of a plugin do. */
  function site(sudo: string, typed?: string) {
    const { path, remove } = privateDirectory();
    writeFileSync(join(path, "sudo"), `#!/bin/sh\necho call >>"$0.log"\n${sudo}\n`, { mode: 0o755 });
    writeFileSync(join(path, "id"), '#!/bin/sh\nif [ "$1" = -u ]; then echo 1000; else echo ops; fi\n', {
      mode: 0o755,
    });
    writeFileSync(join(path, "sudo.password"), password);
    const shown: string[] = [];
    const askPassword = async (login: string) => {
      shown.push(login);
      return typed;
    };
    const server = serveOperator(localOperator({ askPassword }));
    const fallback = localOperator({ askPassword: () => expect.fail("the socket was not used") });
    cleanUps.push(remove, server.close, installOperator(remoteOperator(server.path, fallback)));
    const environment = { PATH: `${path}:${process.env.PATH}` };
    const command = (shell: string) => ({ file: "sh", args: ["-c", shell], environment });
    const open = (sudoPassword?: string) => {
      const link = new SessionLink(
        "cp-0",
        {
          ...localTransport(true),
          accountId: path,
          sudoPassword,
          command,
          connect: (shell, _seconds, start) => start(command(shell)).reply,
        },
        { timeoutSeconds: 10 },
      );
      cleanUps.push(() => link.close());
      return link;
    };
    const count = (event: string) => readFileSync(join(path, "sudo.log"), "utf8").split(event).length - 1;
    return { open, shown, count };
  }

  const echo = (link: SessionLink) => link.run("cat", 30, { data: Readable.from(["data"]) });
  const echoed = { stdout: Buffer.from("data"), stderr: "", exitCode: 0 };

  it("asks the operator once for all links, and logs no password", async () => {
    const { open, shown } = site(withPassword, password);
    const log = await captureVerbose(async () => {
      for (const run of await Promise.all([echo(open()), echo(open())])) expect(run).to.deep.include(echoed);
    });
    expect(shown).to.deep.equal(["ops on cp-0"]);
    expectNoSecrets(log, [password, "planted sudo"]);
  });

  it("names the sudoers rule if there is no password, and the rule is not masked as one", async () => {
    const run = await echo(site(withPassword).open());
    expect(withoutPasswords("stderr" in run && run.stderr)).to.contain("`ops ALL=(root) NOPASSWD: /usr/bin/timeout`");
  });

  it("sends no password unless sudo asks for it [guard: sudo-password-without-prompt]", async () => {
    expect(await echo(site(withoutPassword).open(password))).to.deep.include(echoed);
  });

  it("sends a wrong password once, although several links log in together [guard: sudo-password-sent-again]", async () => {
    const { open, count } = site(withPassword);
    for (const run of await Promise.all([echo(open("wrong")), echo(open("wrong"))]))
      expect(run).to.have.property("stderr").that.contains("sudo on cp-0 rejected the password of ops");
    expect(count("attempt")).to.equal(1);
  });

  it("does not log in again with a rejected password, but does with another [guard: sudo-password-rejected-earlier]", async () => {
    const { open, count } = site(withPassword);
    await echo(open("wrong"));
    expect(await open("wrong").runSections({ sections: [], timeoutSeconds: 10 })).to.include({ level: "sudo" });
    expect(count("call")).to.equal(1);
    expect(await echo(open(password))).to.deep.include(echoed);
  });

  it("takes the password out of the environment, and refuses one with several lines", () => {
    const env = { QUORATE_SUDO_PASSWORD: `${password}\n` };
    expect([takeSudoPassword(env), env]).to.deep.equal([password, {}]);
    expect(() => takeSudoPassword({ QUORATE_SUDO_PASSWORD: "a\nb" })).to.throw("must be one line");
  });
});
