// Runs the script of an acceptance check in a real shell, to test when it passes and what it prints when it fails.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { checkScript } from "../../../src/resources";
import { expectWording } from "../../wording";

const listing = "printf 'pod/wordpress-5787  1/1  Running\\nservice/wordpress  LoadBalancer\\n'";

describe("checkScript", () => {
  const run = (check: Omit<Parameters<typeof checkScript>[0], "name">) => {
    const { status, stdout, stderr } = spawnSync("/bin/sh", ["-c", checkScript({ name: "shop", ...check })]);
    return { status, stdout: stdout.toString(), stderr: stderr.toString() };
  };

  it("passes and prints the output when the command succeeds and every pattern matches", () => {
    const { status, stdout, stderr } = run({
      command: listing,
      expect: ["^pod/.* 1/1 +Running", "^service/wordpress +"],
    });
    expect([status, stderr]).to.deep.equal([0, ""]);
    expect(stdout).to.equal("pod/wordpress-5787  1/1  Running\nservice/wordpress  LoadBalancer\n");
  });

  const failures: readonly (readonly [string, Parameters<typeof run>[0], RegExp])[] = [
    ["a line is missing", { command: listing, expect: ["^service/shop "] }, / \^service\/shop $/m],
    ["one of two lines is missing", { command: listing, expect: ["^pod", "^node"] }, / \^node$/m],
    ["the command fails", { command: "echo no route >&2; exit 7" }, /^no route\n.* 7$/m],
    ["the command is not found", { command: "no-such-program-here" }, / 127$/m],
    ["the expected text starts with a dash", { command: "true", expect: ["--all"] }, / --all$/m],
    ["the pattern contains a quote", { command: "echo x", expect: ["it's"] }, / it's$/m],
  ];
  for (const [name, check, want] of failures) {
    it(`fails with the check's name and the command's output when ${name}`, () => {
      const { status, stderr } = run(check);
      expect(status).to.equal(1);
      expect(stderr)
        .to.match(/check shop: /)
        .and.to.match(want);
      expectWording(stderr.trimEnd().split("\n").at(-1));
    });
  }

  it("retries until it passes, within its timeout", () => {
    const folder = mkdtempSync(join(tmpdir(), "quorate-test-"));
    const tries = join(folder, "tries");
    try {
      const command = `echo once more >> '${tries}'; test "$(wc -l < '${tries}')" -ge 2`;
      expect(run({ command, timeoutSeconds: 60 }).status).to.equal(0);
      expect(readFileSync(tries, "utf8")).to.equal("once more\nonce more\n");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
