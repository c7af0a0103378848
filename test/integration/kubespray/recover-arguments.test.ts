// The arguments of recover.sh: each is passed to every ansible-playbook run, or refused before any.

import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { recoveryOf } from "../../kubespray/derived-situation";
import { writeFiles } from "../../kubespray/source-cases";
import { expectWording } from "../../wording";

const fakeAnsible = `#!/bin/sh
if [ "$1" = --version ]; then
  echo 'ansible-playbook [core 2.16.14]'
  exit 0
fi
printf '%s|' "$@" >>"$HOME/calls"
echo >>"$HOME/calls"
`;

describe("the arguments of recover.sh", () => {
  let folder: string;
  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "quorate-arguments-")));
    writeFiles(join(folder, "out"), recoveryOf("only-etcd1-broken").files);
    writeFiles(folder, {
      "bin/ansible-playbook": fakeAnsible,
      "tree/recover-control-plane.yml": "",
      "a key": "",
      b: "",
    });
    chmodSync(join(folder, "bin/ansible-playbook"), 0o755);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function recover(words: readonly string[], more: NodeJS.ProcessEnv = {}) {
    const env = { PATH: `${folder}/bin:/usr/bin:/bin`, HOME: folder, KUBESPRAY_DIR: join(folder, "tree"), ...more };
    const { status, stdout, stderr } = spawnSync("sh", ["out/recover.sh", ...words], { cwd: folder, env });
    const log = join(folder, "calls");
    const calls = existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [];
    return { status, out: String(stdout), error: String(stderr), calls };
  }

  for (const env of [{}, { QUORATE_TIED: "1" }]) {
    it(`passes the password options to both syntax checks and all playbooks, with ${JSON.stringify(env)}`, () => {
      const { status, error, calls } = recover(["-K", "--ask-vault-pass", "-u", "ops", "--user=ops"], env);
      expect(status, error).to.equal(0);
      expect(calls).to.have.length(5);
      for (const call of calls) expect(call).to.contain("|-K|--ask-vault-pass|-u|ops|--user|ops|");
    });
  }

  it("makes paths absolute, because the playbooks run in another directory", () => {
    const ids = ["--vault-id", "prod@b", "--vault-id=dev@prompt"];
    const { calls } = recover(["--vault-password-file", "a key", ...ids, "--private-key=~/b"]);
    expect(calls[4]).to.contain(
      `|--vault-password-file|${folder}/a key|--vault-id|prod@${folder}/b|--vault-id|dev@prompt|--private-key|${folder}/b|`,
    );
  });

  it("prints its help and runs nothing", () => {
    const { status, out, calls } = recover(["-K", "--help"]);
    expect({ status, calls }).to.deep.equal({ status: 0, calls: [] });
    expect(out).to.contain("Usage: recover.sh").and.to.contain("--vault-id");
  });

  const refused = [
    [["--check", "-K", "--ask-vault-pass"], "--check", "recover-dry-run"],
    [["-K", "-C"], "-C", "recover-dry-run"],
    [["-KC"], "-KC", "recover-unknown-option"],
    [["--limit=cp1"], "--limit", "recover-unknown-option"],
    [["cluster.yml"], "cluster.yml", "recover-unknown-option"],
    [["-e", "a=1"], "-e", "recover-other-inventory"],
    [["-K", "--vault-id"], "--vault-id", "recover-option-without-value"],
    [["-u", "--check"], "-u", "recover-option-without-value"],
    [["--preflight=no"], "--preflight", "recover-preflight-with-value"],
    [["--ask-pass=no"], "--ask-pass", "recover-flag-with-value"],
    [["--vault-id", "prod@none"], "--vault-id", "recover-unreadable-option-file"],
    [["--become-password-file", "-"], "--become-password-file", "recover-option-without-value"],
    [["-u", "a", "--user", "b"], "--user", "recover-conflicting-options"],
    [
      ["--become-pass-file", "b", "--become-password-file", "a key"],
      "--become-password-file",
      "recover-conflicting-options",
    ],
  ] as const;
  for (const [words, option, guard] of refused) {
    it(`refuses ${words.join(" ")} and runs nothing [guard: ${guard}]`, () => {
      const { status, error, calls } = recover(words);
      expect({ status, calls }).to.deep.equal({ status: 1, calls: [] });
      expect(error).to.contain(option);
      expectWording(error);
    });
  }
});
