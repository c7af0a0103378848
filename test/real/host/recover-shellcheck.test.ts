// Every generated recover.sh, and every script that the playbooks run, is clean under shellcheck.

import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { expect } from "chai";
import { recoveryOf } from "../../kubespray/derived-situation";
import { provenSituations } from "../../kubespray/proven-situations";
import { templates } from "../../kubespray/scripts/fake-host";
import { hasShellcheck } from "../../shell/shellcheck";
import { skip } from "../../skip";

function expectClean(input: string | undefined, ...options: readonly string[]): void {
  expect(input).to.be.a("string");
  const { status, stdout } = spawnSync("shellcheck", [...options, "-"], {
    input: input ?? "",
    cwd: `${templates}/scripts`,
    encoding: "utf8",
  });
  expect(status, stdout).to.equal(0);
}

describe("shellcheck on a kubespray recovery", function () {
  this.timeout(120_000);
  before(function () {
    if (hasShellcheck()) return;
    skip(this, "shellcheck is not on PATH");
  });

  it("accepts recover.sh", () => {
    const unusual = recoveryOf("only-etcd1-broken", { inventoryAs: "/out/hosts.ini" });
    const recoveries = [unusual, ...provenSituations.map(({ name }) => recoveryOf(name))];
    for (const script of new Set(recoveries.map(({ files }) => files["recover.sh"]))) expectClean(script);
  });

  const single = readdirSync(`${templates}/scripts`).filter((name) => !/^(common|assess-)/.test(name));
  for (const names of [
    ["assess-hosts.sh", "assess-etcd.sh", "assess-control-plane.sh"],
    ...single.map((name) => [name]),
  ]) {
    it(`accepts ${names.join(", ")} after common.sh`, () => {
      const input = ["common.sh", ...names].map((name) => `. ./${name}\n`).join("");
      // SC2153 mistakes the variables from settings.yml for misspellings.
      expectClean(input, "--shell=sh", "--external-sources", "--check-sourced", "--exclude=SC2153");
    });
  }
});
