// Sources each completion script in its shell. A fake `quorate` prints the arguments that it is called with.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { commandGroups } from "../../../../src/cli/command-groups";
import { renderCompletion } from "../../../../src/cli/completion/script";
import { TestContext } from "../../../cli/test-context";
import { skip } from "../../../skip";

type Shell = Parameters<typeof renderCompletion>[0];

/** A script for each shell that completes the last word and prints one candidate per line. */
const drivers: Readonly<Record<Shell, string>> = {
  // compopt fails outside a real completion, so it is replaced.
  bash: `source "$0"; compopt() { echo "<\${2}>"; }
    COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _quorate; printf '%s\\n' "\${COMPREPLY[@]}"`,
  // The completion functions of zsh need the line editor, so they are replaced.
  zsh: `compdef() { }; source "$0"
    _describe() { print -l -- \${(P)2%%:*} }; _files() { print "<files$*>" }; _message() { }; compset() { }
    compadd() { if [[ $1 == -V ]]; then print -l -- \${(P)4}; else shift; print -l -- "$@"; fi }
    words=("$@") CURRENT=$#; _quorate`,
  fish: `source $argv[1]; functions --copy __fish_complete_path own
    function __fish_complete_path; echo "<files>"; end; function __fish_complete_directories; echo "<directories>"; end
    complete --do-complete (string join ' ' -- $argv[2..-1])`,
};

/** The markers that each shell prints when it would complete files or directories itself. */
const places = { "<default>": "<files>", "<dirnames>": "<directories>", "<files-/>": "<directories>" } as const;

const cases: readonly (readonly [typed: string, wanted: readonly string[]])[] = [
  ["u", ["undelete", "undo", "up"]],
  ["stack s", ["select"]],
  ["stack select ", ["__complete+stack"]],
  ["up --stack ", ["__complete+stack"]],
  ["show ", ["__complete+run"]],
  ["undo --stack prod ", ["__complete+run+prod"]],
  ["up --expect", ["--expect-no-changes"]],
  ["capture --node stack --no", ["--no-etcd", "--no-files", "--node"]],
  ["up --stack stack --sk", ["--skip-preview"]],
  ["inventory --flavor ", ["kubespray", "taco"]],
  ["completion f", ["fish"]],
  ["up --report ", ["<files>"]],
  ["up --cwd ", ["<directories>"]],
  ["inventory --kubespray-dir ", ["<directories>"]],
  ["history ", []],
];

/** An option and its value in one word, which bash splits into three. */
const joined: Readonly<Record<Shell, (typeof cases)[number]>> = {
  bash: ["up --stack = ", ["__complete+stack"]],
  zsh: ["up --stack=", ["__complete+stack"]],
  fish: ["up --stack=", ["--stack=__complete+stack"]],
};

describe("quorate completion", function () {
  this.timeout(60_000);
  let folder: string;
  before(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-completion-"));
    fs.writeFileSync(path.join(folder, "quorate"), '#!/bin/sh\nIFS=+; echo "$*"\n', { mode: 0o755 });
    const program = new Command("quorate").version("1");
    for (const { load } of commandGroups) load()(program, new TestContext());
    for (const shell of Object.keys(drivers) as Shell[])
      fs.writeFileSync(path.join(folder, shell), renderCompletion(shell, program));
  });
  after(() => fs.rmSync(folder, { recursive: true, force: true }));

  for (const [shell, driver] of Object.entries(drivers) as [Shell, string][]) {
    describe(`in ${shell}`, () => {
      before(function () {
        if (spawnSync(shell, ["-c", "true"]).status === 0) return;
        skip(this, `${shell} is not installed`);
      });

      for (const [typed, wanted] of [...cases, joined[shell]]) {
        it(`offers ${wanted.join(", ") || "nothing"} after "quorate ${typed}"`, () => {
          const words = ["quorate", ...typed.split(" ")];
          const { stdout, stderr } = spawnSync(shell, ["-c", driver, path.join(folder, shell), ...words], {
            encoding: "utf8",
            cwd: folder,
            env: { HOME: folder, PATH: `${folder}:${process.env.PATH}` },
          });
          const found = stdout
            .split("\n")
            .map((line) => line.replace(/\t.*/, ""))
            .map((line): string => places[line as keyof typeof places] ?? line)
            .filter((line) => line !== "" && (/^<|^__/.test(line) || line.startsWith(words.at(-1) ?? "")));
          expect([found.sort(), stderr]).to.deep.equal([wanted, ""]);
        });
      }
    });
  }
});
