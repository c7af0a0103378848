// Every printed command can be pasted into a shell, whatever its paths and names contain.

import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { register } from "../../../src/cli/inventory";
import { findUnquotedValues } from "../../cli/command-values";
import { TestContext } from "../../cli/test-context";
import { threeNodes, writeFiles } from "../../kubespray/source-cases";

/** These texts only look like a command for the operator. */
const noCommands = [
  "src/adapters/session/sudo-messages.ts: user",
  "src/kubespray/derive/broken-groups.ts: broken",
  "src/reports/text/html/index.ts: author.quorate",
  "src/reports/text/html/index.ts: packageVersion()",
];

const listed = (modules?: ReadonlyMap<string, string>) =>
  findUnquotedValues(modules).map(({ file, node }) => `${file}: ${node.getText()}`);

describe("a command in the sources", function () {
  this.timeout(300_000);

  it("has every value quoted", () => {
    expect(listed(), "pass these through quoteWord, or build the command with quorate()").to.have.members(noCommands);
  });

  it("is found in each way that it can be written", () => {
    const source = `declare const a: string, b: string, c: string, d: string, e: string, f: string, pid: number;
      declare function quoteWord(word: string): string;
      const word = quoteWord(a);
      const remove = (path: string) => \`rm \${quoteWord(path)}\`;
      export const texts = [
        \`run \\\`ls \${a}\\\` on \${b}\`, \`convert it: iconv \${b} > out\`, \`To run both: \${c}\`, \`--stack \${d}\`,
        ["quorate", "up", e].join(" "), \`run \\\`\${word} \${f}\\\`\`,
        \`run \\\`kill \${pid} && ls \${word} && \${remove(a)}\\\`\`, \`ssh on \${a} failed\`,
      ];`;
    expect(listed(new Map([["src/a.ts", source]]))).to.deep.equal([..."abcdef"].map((name) => `src/a.ts: ${name}`));
  });
});

describe("the commands that quorate inventory and recover.sh print", () => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-pasted-"));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  for (const name of ["my site", "$(touch made)", `it's "ours"`, "a;b&*\\c"])
    it(`work in a directory named ${name}`, async () => {
      const site = join(root, name);
      writeFiles(site, { "hosts.ini": threeNodes });
      const record = `printf '%s\\n' "$@" >'${root}/words'`;
      const ansible = `case $* in --version) echo "ansible-playbook [core 2.19.1]" ;; *) ${record} ;; esac`;
      const fakes = { "ansible-playbook": ansible, quorate: record };
      for (const [program, text] of Object.entries(fakes)) {
        writeFiles(root, { [`bin/${program}`]: `#!/bin/sh\n${text}\n` });
        chmodSync(join(root, "bin", program), 0o755);
      }
      const paste = (text: string, pattern: RegExp) => {
        const command = pattern.exec(text)?.[1] ?? expect.fail(text);
        const env = { PATH: `${root}/bin:${process.env.PATH}` };
        const { status, stdout, stderr } = spawnSync("sh", ["-c", command], { cwd: root, env, encoding: "utf8" });
        return { status, printed: stdout + stderr };
      };
      const words = () => readFileSync(join(root, "words"), "utf8").split("\n");

      const context = new TestContext();
      const program = new Command();
      register(program, context);
      const options = ["-i", join(site, "hosts.ini"), "-o", join(site, "out"), "--kubespray-version", "v2.32.0"];
      await program.parseAsync(["inventory", ...options, "--broken-etcd", "cp1"], { from: "user" });

      paste(context.out, /^Playbook command:\n(.*)/m);
      expect(words()).to.include.members([join(site, "out/hosts.ini"), join(site, "out/guard-reset.yml")]);
      const outside = paste(context.out, /^To run both: (.*)/m);
      writeFiles(root, { "DIR/recover-control-plane.yml": "[]\n" });
      const finished = paste(outside.printed, /or run: (.*)/);
      expect(finished.status, finished.printed).to.equal(0);
      expect(paste(finished.printed, /run: (patch .*)/).status).to.equal(0);
      expect(readFileSync(join(site, "hosts.ini"), "utf8")).to.contain("etcd_member_name=cp1");
      paste(finished.printed, /run in it: (.*)/);
      expect(words()).to.include(join(site, "hosts.ini"));
      expect(readdirSync(root)).to.have.members(["bin", "DIR", "words", name]);
    });
});
