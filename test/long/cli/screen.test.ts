// Tests that every command escapes control characters in untrusted text before it reaches the terminal.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "chai";
import { commandGroups } from "../../../src/cli/command-groups";
import { printable } from "../../../src/core/printable";
import { typescriptHook } from "../../../src/engine/child-process";
import { DemoProject } from "../../engine/fixture/demo-project";

const main = resolve(__dirname, "../../../src/cli/main.ts");
/** Clears the screen, sets the title, rings the bell, returns the cursor and reverses the text, using C0, C1 and Unicode controls. */
const hostile = "\u001b[2J\u001b]0;title\u0007\rfine\u009b8m\u202e";
const shown = "\\u001b[2J\\u001b]0;title\\u0007\\u000dfine\\u009b8m\\u202e";

function run(words: readonly string[], env: NodeJS.ProcessEnv = process.env, cwd = "/"): string {
  const command = ["--require", typescriptHook, main, ...words];
  const { stdout, stderr } = spawnSync(process.execPath, command, { encoding: "utf8", env, cwd });
  return stdout + stderr;
}

/** Required options, without which a command fails before it prints the unknown option. */
const required: Readonly<Record<string, readonly string[]>> = {
  capture: ["-s", "prod", "-n", "cp-0=cp-0"],
  inventory: ["-i", "hosts.ini"],
};

const expectPrintable = (text: string): void => {
  expect(text).to.contain(shown);
  expect(text).to.equal(printable(text));
};

describe("the operator's screen", function () {
  this.timeout(120_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-screen-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const command of commandGroups.flatMap(({ commands }) => commands)) {
    it(`gets no control characters from \`quorate ${command}\``, () => {
      expectPrintable(run([command, ...(required[command] ?? []), `--${hostile}`]));
    });
  }

  it("gets no control characters from an ssh error, in doctor", () => {
    mkdirSync(join(folder, "bin"));
    const words = `ssh: connect to host cp-0 port 22: ${hostile}`;
    writeFileSync(join(folder, "words"), `${words}\n`);
    writeFileSync(join(folder, "bin/ssh"), `#!/bin/sh\ncat ${folder}/words >&2\nexit 255\n`, { mode: 0o755 });
    const env = { ...process.env, PATH: `${folder}/bin:${process.env.PATH}` };
    expectPrintable(run(["doctor", "-n", "cp-0=root@cp-0"], env));
  });

  it("gets no control characters from a lock file, in up", () => {
    const demo = new DemoProject("");
    try {
      const locks = join(demo.root, "state/.pulumi/locks/organization/demo/prod");
      mkdirSync(locks, { recursive: true });
      const holder = { pid: 1, username: hostile, hostname: "elsewhere", timestamp: "now" };
      writeFileSync(join(locks, "1.json"), JSON.stringify(holder));
      expectPrintable(run(["up", "--yes", "--stack", "prod"], demo.env, demo.root));
    } finally {
      demo.remove();
    }
  });

  it("gets no control characters from a program's log, in preview", () => {
    const demo = new DemoProject(`pulumi.log.warn(${JSON.stringify(hostile)});`);
    try {
      expectPrintable(run(["preview", "--stack", "prod"], demo.env, demo.root));
    } finally {
      demo.remove();
    }
  });
});

describe("printable", () => {
  it("keeps newlines, tabs and non-Latin text, and does not change the meaning of JSON", () => {
    const text = "a\tb\nö 漢字 🙂 שלום\n";
    expect(printable(text)).to.equal(text);
    expect(JSON.parse(printable(JSON.stringify({ hostile })))).to.deep.equal({ hostile });
  });
});
