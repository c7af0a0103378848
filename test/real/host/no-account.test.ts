// An operator whose user ID has no entry in the password file, as in many CI containers.

import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { skip } from "../../skip";

const repository = path.resolve(__dirname, "../../..");
const quorate = path.join(repository, "bin/quorate.js");
const uid = "54321";

describe("an operator without an account", function () {
  this.timeout(300_000);
  let home: string;

  const asOperator = (env: NodeJS.ProcessEnv, ...words: string[]) => {
    const { status, stdout, stderr } = spawnSync(
      "setpriv",
      [`--reuid=${uid}`, `--regid=${uid}`, "--clear-groups", ...words],
      {
        cwd: home,
        encoding: "utf8",
        env: { PATH: process.env.PATH, PULUMI_CONFIG_PASSPHRASE: "", ...env },
      },
    );
    return { status, output: `${stdout}${stderr}` };
  };
  const run = (env: NodeJS.ProcessEnv, exitCode: number, ...args: string[]) => {
    const { status, output } = asOperator(env, process.execPath, quorate, ...args);
    expect(status, output).to.equal(exitCode);
    return output;
  };

  before(function () {
    // Other users cannot enter the test run's directory.
    home = fs.mkdtempSync("/tmp/quorate-no-account-");
    if (process.getuid?.() !== 0) skip(this, "changing the user ID requires root");
    if (spawnSync("id", [uid]).status === 0) skip(this, `the user ID ${uid} has an account`);
    fs.chownSync(home, Number(uid), Number(uid));
    execFileSync(process.execPath, [quorate, "--version"]);
    if (asOperator({}, process.execPath, "--check", quorate).status !== 0)
      skip(this, "other users cannot read the repository or run Node.js");
  });
  after(() => fs.rmSync(home, { recursive: true, force: true }));

  it("previews and repairs a stack, with or without HOME", () => {
    for (const env of [{ HOME: home }, {}]) expect(run(env, 0, "demo")).to.contain("in sync");
  });

  it("is told what ssh needs, and not that the node is gone", () => {
    const output = run({ HOME: home }, 4, "doctor", "--node", "cp-0=root@127.0.0.1");
    expect(output)
      .to.contain("/etc/passwd")
      .and.not.to.match(/retire|restore/);
  });
});
