// Every command that a message, a help text or a next step prints works as printed, where it is printed.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { commandGroups } from "../../../src/cli/command-groups";
import { createDemoProject } from "../../../src/cli/demo/project";
import { advance, createWorldFile, injectFault } from "../../../src/simulator";
import { commandsIn, printedCommands } from "../../cli/printed-commands";
import { parseErrorOf } from "../../cli/shown-command";
import { TestContext } from "../../cli/test-context";
import { kubeadmWorld } from "../../simulator/worlds";

const root = path.resolve(__dirname, "../../..");

/** A printed command that is run below, in order, on simulated nodes. */
interface Typed {
  /** The command as it appears in the source; `…` stands for an interpolated value. */
  readonly printed: string;
  /** The command that prints it. */
  readonly by?: string;
  /** The command to run instead, with real names, or with --yes because there is no terminal. */
  readonly as?: string;
  readonly input?: string;
  /** Default: 0. */
  readonly exitCode?: number;
  readonly shows?: RegExp;
}

const limited = "--node cp-0 --target control-plane --accept last-copy-0123456789";

const typed: readonly Typed[] = [
  { printed: "stack init …", by: "preview --stack prod", shows: /Created stack 'prod'/ },
  { printed: "stack init prod", exitCode: 1 },
  { printed: "stack init NAME", as: "stack init prod", exitCode: 1 },
  { printed: "stack select …", by: "stack init prod" },
  { printed: "stack select NAME", as: "stack select prod" },
  { printed: "config set quorate:etcd …", by: "preview" },
  {
    printed: "preview --stack prod --expect-no-changes",
    exitCode: 7,
    shows: /remove member \S+ \(cp-1\)/,
  },
  { printed: "runbook --show-secrets", shows: /member remove/ },
  { printed: "up --stack prod --yes", shows: /repaired .*cp-1; etcd kept quorum/ },
  { printed: "preview --expect-no-changes" },
  { printed: "preview --json" },
  { printed: "rehearse --stack prod", shows: /All passed\.$/m },
  { printed: "preview --stack …", as: "preview --stack prod" },
  { printed: "history", by: "show 20200101T000000Z", shows: /^\d+T\d+Z +up /m },
  { printed: "history --stack prod", shows: /^\d+T\d+Z +up /m },
  { printed: "show ……", by: "history --stack prod", shows: /repaired .*cp-1/ },
  { printed: "show 20261223T175501Z --stack prod", by: "history --stack prod", shows: /repaired .*cp-1/ },
  { printed: "up --node … --target … --accept …", as: `up --yes ${limited}`, shows: /nothing was changed/ },
  {
    printed: "up --stack … --node … --target … --accept …",
    as: `up --yes --stack prod ${limited}`,
    shows: /nothing was changed/,
  },
  { printed: "up --repairs-only", as: "up --repairs-only --stack prod --yes", shows: /nothing was changed/ },
  { printed: "config set quorate:repairsOnly …", as: "config set quorate:repairsOnly false" },
  { printed: "up --yes", as: "up --stack prod --yes", shows: /nothing was changed/ },
  { printed: "stack export", by: "stack import --file Pulumi.yaml", shows: /"deployment"/ },
  { printed: "stack export --file prod.json" },
  { printed: "config --stack prod", shows: /quorate:topology +kubeadm/ },
  { printed: "config set --path quorate:nodes.cp-0.access.host 10.0.0.10" },
  { printed: "config get --path quorate:nodes.cp-0.access.host", shows: /^10.0.0.10$/m },
  {
    printed: "config set --path quorate:etcd.members.….… …",
    as: "config set --path quorate:etcd.members.cp-0.dataDirectory /data/etcd",
  },
  { printed: "config set --path quorate:etcd.restore.source.files.settings declared" },
  { printed: "config rm --path …", as: "config rm --path quorate:etcd.restore" },
  { printed: "config set --path 'names[0]' first" },
  { printed: "config get …", by: "config set --path names.x y", exitCode: 0 },
  { printed: "config rm --path quorate:etcd.restore", as: "config rm --path quorate:nodes.cp-0.access.host" },
  { printed: "config set --secret KEY", as: "config set --secret token", input: "hunter2" },
  { printed: "config rm …", by: "config set token plain" },
  { printed: "config set --secret quorate:clientSecret < secret.txt", input: "hunter2" },
  { printed: "config set --secret …", by: "config set quorate:sudoPassword plain", input: "hunter2" },
  { printed: "config set --secret quorate:backupKey", input: "hunter2" },
  { printed: "config set --secret quorate:sudoPassword", input: "hunter2" },
  { printed: "config set --secret quorate:etcdPassword", input: "hunter2" },
  {
    printed: "config set --secret --path ….NAME",
    as: "config set --secret --path quorate:secretValues.password",
    input: "hunter2",
  },
  { printed: "destroy", by: "stack rm prod --yes", as: "destroy --yes" },
  { printed: "destroy --stack prod", as: "destroy --stack prod --yes" },
  { printed: "explain", by: "explain no-such-code", shows: /etcd-quorum-lost/ },
  { printed: "explain etcd-quorum-lost", shows: /restore/ },
  { printed: "explain certificates-not-signable", shows: /expired-authority/ },
  { printed: "explain key-file-lost", shows: /--files-only/ },
  { printed: "explain certificates-ca-replaced", shows: /--files-only/ },
];

/** Commands that need hosts, a director or minutes are run by other tests. Maps a command's first word to its test. */
const elsewhere: Readonly<Record<string, string>> = {
  backup: "test/real/lab/backup-create.test.ts",
  restore: "test/real/lab/restore.test.ts",
  salvage: "test/integration/cli/salvage.test.ts",
  undelete: "test/real/lab/undelete.test.ts",
  completion: "test/integration/cli/completion/script.test.ts",
  undo: "test/integration/cli/undo/run.test.ts",
  watch: "test/long/cli/watch/run.test.ts",
  cancel: "test/integration/engine/cli/commands.test.ts",
  capture: "test/real/lab/project.ts",
  demo: "test/real/host/install.test.ts",
  doctor: "test/real/lab/access.test.ts",
  drill: "test/long/cli/drill.test.ts",
  fleet: "test/cli/fleet-contract.ts",
  init: "test/real/lab/adopt.test.ts",
  inventory: "test/cli/inventory.test.ts",
  link: "test/real/clis/cloned-project.test.ts",
  refresh: "test/integration/engine/cli/commands.test.ts",
  "add-node": "test/cli/members.test.ts",
  retire: "test/cli/members.test.ts",
  readdress: "test/cli/readdress.test.ts",
  rehearse: "test/long/cli/rehearse.test.ts",
  runbook: "test/cli/runbook.test.ts",
  show: "test/long/cli/up-report.test.ts",
  trust: "test/real/host/trust.test.ts",
};

describe("the commands that are printed", function () {
  this.timeout(120_000);
  const all = printedCommands();
  let project: ReturnType<typeof createDemoProject>;

  before(() => {
    project = createDemoProject(fs.mkdtempSync(path.join(os.tmpdir(), "quorate-printed-")), root);
    fs.renameSync(path.join(project.folder, "Pulumi.demo.yaml"), path.join(project.folder, "Pulumi.prod.yaml"));
    const wiped = injectFault(kubeadmWorld(), { kind: "etcd-data-lost", node: "cp-1", state: "empty" });
    const ended = injectFault(wiped, {
      kind: "member-fault",
      node: "cp-1",
      fault: { kind: "etcd-killed", node: "cp-1" },
    });
    createWorldFile(project.world, advance(ended, 120));
  });
  after(() => fs.rmSync(project.folder, { recursive: true, force: true }));

  async function quorate(line: string, input = "") {
    const { PULUMI_STACK: _stack, ...environment } = project.environment;
    const streams = new TestContext(input);
    const { stdin, stdout, stderr, exit, onInterrupt } = streams;
    const env = { ...process.env, ...environment };
    const program = new Command("quorate");
    for (const { load } of commandGroups)
      load()(program, { cwd: project.folder, env, stdin, stdout, stderr, exit, onInterrupt });
    for (const command of program.commands) command.exitOverride();
    const words = line.replace(/ [<>] .*/, "").match(/(?:'[^']*'|[^\s'])+/g) ?? [];
    await program.parseAsync(
      words.map((word) => word.replaceAll("'", "")),
      { from: "user" },
    );
    return streams;
  }

  it("exist, and accept the printed options and arguments", () => {
    const whole = (text: string) =>
      text
        .replace(/ [<>] .*/, "")
        .replaceAll("--accept …", "--accept last-copy-0123456789")
        .replaceAll("…", "1");
    const isNamed = (text: string) => !text.includes(" ");
    expect(all.flatMap((text) => parseErrorOf({ text: whole(text), isWhole: !isNamed(text) }) ?? [])).to.deep.equal([]);
  });

  it("are each run by a test", () => {
    const here = typed.map(({ printed }) => printed);
    const first = (text: string) => text.split(" ", 1)[0] ?? "";
    // A sentence may name a command by its first word alone.
    const isTyped = (text: string) =>
      here.includes(text) || first(text) in elsewhere || here.some((other) => first(other) === text);
    expect(all.filter((text) => !isTyped(text))).to.deep.equal([]);
    expect(here.filter((text) => !all.includes(text))).to.deep.equal([]);
    for (const [word, file] of Object.entries(elsewhere))
      expect(fs.readFileSync(path.join(root, file), "utf8"), file).to.include(word);
  });

  for (const { printed, by, as, input, exitCode = 0, shows } of typed) {
    it(`quorate ${printed}: ${by === undefined ? "works" : `works as \`quorate ${by}\` prints it`}`, async () => {
      let line = as ?? printed;
      if (by !== undefined) {
        const { out, err } = await quorate(by);
        const start = printed.replace(/ ?[…<\d].*/, "");
        const found = commandsIn(`${out}${err}`).find((text) => text.startsWith(start));
        expect(found, `${out}${err}`).to.be.a("string");
        line = as ?? found ?? "";
      }
      const { code, out, err } = await quorate(line, input);
      expect(code, `${line}\n${out}${err}`).to.equal(exitCode);
      if (shows !== undefined) expect(out).to.match(shows);
    });
  }
});
