import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { register } from "../../src/cli/inventory";
import type { EtcdFacts } from "../../src/kubespray/recovery";
import { expectWording } from "../wording";
import { expectLines } from "./expect-lines";
import { TestContext } from "./test-context";

interface Run {
  readonly out: string;
  readonly error: string;
  readonly code: number;
}

const hosts = "[kube_control_plane]\ncp1 ip=10.0.0.1\ncp2 ip=10.0.0.2\ncp3 ip=10.0.0.3\n[etcd]\ncp1\ncp2\ncp3\n";

describe("quorate inventory", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-cli-"));
    write({ "site/hosts.ini": hosts });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
  }

  async function run(args: readonly string[], facts?: EtcdFacts): Promise<Run> {
    const context = new TestContext();
    const program = new Command().exitOverride().configureOutput({ writeErr: context.stderr.write });
    register(program, context, async () => {
      if (facts === undefined) throw new Error("no host should be observed");
      return { facts, summary: facts.verdict, evidence: ["cp3: empty"], notes: [] };
    });
    for (const command of program.commands) command.exitOverride().configureOutput({ writeErr: context.stderr.write });
    try {
      await program.parseAsync(
        ["inventory", "-i", join(folder, "site/hosts.ini"), "-o", join(folder, "out"), ...args],
        { from: "user" },
      );
    } catch (thrown) {
      if (!String((thrown as { code?: unknown }).code).startsWith("commander.")) throw thrown;
      context.code = 1;
    }
    return { out: context.out, error: context.err, code: context.code };
  }

  it("writes the inventory, variables, playbooks, script and proof, and copies the files next to the original", async () => {
    write({
      "site/group_vars/all/etcd.yml": "etcd_data_dir: /data/etcd\n",
      "site/group_vars/k8s_cluster.yml": "$ANSIBLE_VAULT;1.1;AES256\n616263\n",
      "site/credentials/kube_encrypt_token.creds": "secret\n",
      "site/notes.txt": "not Ansible's\n",
    });
    const { out, code } = await run([
      "--broken-etcd",
      "cp2",
      "--broken-control-plane",
      "cp2",
      "--kubespray-version",
      "v2.28.1",
    ]);
    expect(code).to.equal(0);
    expect(readdirSync(join(folder, "out")).sort()).to.deep.equal([
      "PROOF.md",
      "action_plugins",
      "fetch-snapshot.yml",
      "finish.yml",
      "group_vars",
      "guard-reset.yml",
      "hosts.ini",
      "inventory.patch",
      "preflight.yml",
      "prepare.yml",
      "recover.sh",
      "recovery-vars.yml",
      "scripts",
      "settings.yml",
      "verify.yml",
    ]);
    expect(statSync(join(folder, "out/recover.sh")).mode & 0o777).to.equal(0o700);
    expect(readFileSync(join(folder, "out/group_vars/k8s_cluster.yml"), "utf8")).to.contain("$ANSIBLE_VAULT");
    expect(out).to.contain(
      `ansible-playbook -b -i ${folder}/out/hosts.ini -e @${folder}/out/recovery-vars.yml recover-control-plane.yml --limit etcd,kube_control_plane\n`,
    );
    expect(readdirSync(folder).sort()).to.deep.equal(["out", "site"]);
  });

  it("exits with 3, lists every violation and writes nothing when verification fails", async () => {
    write({
      "site/hosts.ini": "[kube_control_plane]\ncp1\n[etcd]\ncp1\ncp2 ip=10.0.0.2\n",
      "extra.yml": "ip: 1.2.3.4\n",
    });
    const { out, error, code } = await run([
      "--broken-etcd",
      "cp2",
      "--extra-vars",
      join(folder, "extra.yml"),
      "--kubespray-version",
      "v2.28.1",
    ]);
    expect(code).to.equal(3);
    expect(out).to.equal("");
    for (const part of ["even-etcd-count", "extra-vars-override", "data-source-missing", "smallest change: "])
      expect(error).to.contain(part);
    expect(existsSync(join(folder, "out"))).to.equal(false);
    expect(readdirSync(folder).sort()).to.deep.equal(["extra.yml", "site"]);
  });

  it("prints the refusal as JSON with codes and locations", async () => {
    const { out, code } = await run(["--broken-etcd", "cpp2", "--kubespray-version", "v2.28.1", "--json"]);
    expect(code).to.equal(3);
    const [{ reason, where, message, nextStep }, ...others] = JSON.parse(out).blockers;
    expect([reason, where, others]).to.deep.equal(["unknown-host", join(folder, "site/hosts.ini"), []]);
    expectLines(`${message}\n${nextStep}`, "'cpp2'", /cp1, cp2, cp3.*cp2\?/);
  });

  it("prints the proof as JSON", async () => {
    const { out } = await run(["--broken-etcd", "cp2", "--kubespray-version", "v2.28.1", "--json"]);
    const { verdict, details: result } = JSON.parse(out);
    expectWording(verdict);
    expect(result.proof.procedure).to.deep.equal({ kind: "replace-members" });
    expect(result.files).to.include.members(["hosts.ini", "PROOF.md", "recover.sh"]);
    expect(result.proof.rules.map((rule: { rule: string }) => rule.rule)).to.include.members([
      "join-names-free",
      "odd-etcd-count",
    ]);
  });

  it("prints the exact command of the tacoplay recovery guide, with the guide's paths", async () => {
    const masters = "taco-m1,taco-m2,taco-m3";
    const all = masters.replaceAll(",", "\n");
    write({
      "site/hosts.ini": `[kube_control_plane]\n${all}\n\n[etcd]\n${all}\ntaco-w1\ntaco-w2\n`,
      "taco/recover-k8s-control-plane.yml": "- import_playbook: kubespray/recover-control-plane.yml\n",
      "taco/inventory/sample/extra-vars.yml": "a: 1\n",
    });
    const common = [
      "--broken-etcd",
      masters,
      "--broken-control-plane",
      masters,
      "--flavor",
      "taco",
      "--inventory-as",
      "inventory/sample/hosts.ini",
      "--extra-vars",
      "inventory/sample/extra-vars.yml",
      "--kubespray-dir",
      join(folder, "taco"),
    ];
    const before =
      "ansible-playbook -b -i inventory/sample/hosts.ini -e @inventory/sample/extra-vars.yml recover-k8s-control-plane.yml --limit etcd,kube_control_plane";
    const after = "-e etcd_retries=10 --skip-tags=external-provisioner";
    const survivor = await run([...common, "--survivor", "taco-w1"]);
    expect(survivor.out).to.contain(`:\n  ${before} ${after}\n`);
    expect(readdirSync(join(folder, "out"))).to.not.include("recovery-vars.yml");
    const snapshot = await run([...common, "--snapshot", "/home/sample/k8s_backup/etcd-snapshot.db"]);
    expect(snapshot.out).to.contain(
      `:\n  ${before} -e etcd_snapshot=/home/sample/k8s_backup/etcd-snapshot.db ${after}\n`,
    );
    expect(readFileSync(join(folder, "out/recover.sh"), "utf8")).to.contain(
      `\nplay ${before.replace(" recover-", ' "$here/guard-reset.yml"$&')} -e etcd_snapshot=`,
    );
  });

  it("uses the observed facts, and compares them with the hosts that are named as broken", async () => {
    const facts: EtcdFacts = {
      verdict: "minority-lost",
      hosts: ["cp1", "cp2", "cp3"].map((host, index) => ({
        host,
        isReachable: true,
        isHealthyVoter: host !== "cp3",
        member: { id: `a${index}`, name: `etcd${index + 1}`, peerUrl: `https://10.0.0.${index + 1}:2380` },
      })),
    };
    const observed = await run(["--observe", "--kubespray-version", "v2.28.1", "--json"], facts);
    expect(JSON.parse(observed.out).details.proof.preparation).to.deep.include({
      kind: "removeMember",
      via: "cp1",
      memberName: "etcd3",
      memberId: "a2",
    });
    const compared = await run(["--observe", "--broken-etcd", "cp2", "--kubespray-version", "v2.28.1"], facts);
    expect(compared.error).to.contain("declared-broken-but-healthy").and.to.contain("observed-broken-not-declared");
  });

  it("reads facts from a file", async () => {
    write({ "facts.json": '{"verdict":"forked","hosts":[]}' });
    const { error, code } = await run([
      "--facts",
      join(folder, "facts.json"),
      "--broken-etcd",
      "cp2",
      "--kubespray-version",
      "v2.28.1",
    ]);
    expect(code).to.equal(3);
    expectLines(error, "forked");
  });

  it("names file and line of an inventory that cannot be read", async () => {
    write({ "site/hosts.ini": "[etcd]\ncp1 = 5\n" });
    const { error, code } = await run(["--broken-etcd", "cp1", "--kubespray-version", "v2.28.1"]);
    expect(code).to.equal(1);
    expectLines(error, `${folder}/site/hosts.ini:2: `);
  });

  it("refuses invalid options in one sentence each", async () => {
    expectLines((await run(["--replace", "cp1"])).error, "OLD=NEW:ADDRESS");
    expectLines((await run(["--kubespray-version", "latest"])).error, "'latest'");
    expect((await run(["--snapshot", "a", "--survivor", "b"])).error).to.contain("cannot be used with");
    expect((await run(["--broken-etcd", "cp1"])).error).to.contain("kubespray-version-unknown");
    expectLines(
      (await run(["--broken-etcd", "cp1", "--kubespray-dir", join(folder, "site")])).error,
      join(folder, "site"),
    );
    expect((await run(["--observed"])).error).to.contain("unknown option");
  });

  const broken = (host: string) => ["--broken-etcd", host, "--kubespray-version", "v2.28.1"];

  it("warns about an --earlier directory in which no recovery was started", async () => {
    const { code, error } = await run([...broken("cp2"), "--earlier", join(folder, "mistyped")]);
    expect(code).to.equal(0);
    expect(error).to.contain("--earlier").and.to.contain(join(folder, "mistyped"));
  });

  it("writes a recover.sh that refuses to run after its directory was moved or replaced", async () => {
    await run(broken("cp2"));
    renameSync(join(folder, "out"), join(folder, "moved"));
    const expectRefusal = () => {
      const { status, stderr } = spawnSync("sh", [join(folder, "moved/recover.sh")], { cwd: folder, encoding: "utf8" });
      expect(status).to.equal(1);
      expect(stderr).to.contain(join(folder, "out/hosts.ini")).and.to.contain(join(folder, "moved/hosts.ini"));
    };
    expectRefusal();
    await run(broken("cp3"));
    expectRefusal();
  });

  it("replaces its own earlier output, but not a started recovery or an unrelated directory", async () => {
    const args = ["--broken-etcd", "cp2", "--kubespray-version", "v2.28.1"];
    expect((await run(args)).code).to.equal(0);
    expect((await run(args)).code).to.equal(0);
    write({ "out/started": "2026-01-01\n" });
    expectLines((await run(args)).error, join(folder, "out"));
    rmSync(join(folder, "out"), { recursive: true });
    write({ "out/mine.txt": "mine" });
    expectLines((await run(args)).error, join(folder, "out"));
    expect(readFileSync(join(folder, "out/mine.txt"), "utf8")).to.equal("mine");
  });

  it("takes the playbook and the version from a kubespray directory", async () => {
    write({ "tree/recover-control-plane.yml": "---\n", "tree/galaxy.yml": "name: kubespray\nversion: 2.27.1\n" });
    const { out } = await run(["--broken-etcd", "cp2", "--kubespray-dir", join(folder, "tree"), "--follow-up"]);
    expect(out).to.contain("recover-control-plane.yml --limit");
    const script = readFileSync(join(folder, "out/recover.sh"), "utf8");
    expect(script).to.contain(`\ncd ${folder}/tree\n`);
    expectLines(script, /v2\.27\.1 .*ansible-core .*2\.16\.4 .*2\.17\.0/);
    expect(script).to.match(/ cluster\.yml "\$@"\n/);
  });

  it("shows an example in its help", async () => {
    let help = "";
    const program = new Command().exitOverride();
    register(program, new TestContext());
    const command = program.commands[0]?.configureOutput({ writeOut: (text) => (help += text) });
    command?.outputHelp();
    expect(help).to.contain("Examples:\n  quorate inventory -i ");
  });
});
