// What recover.sh runs, prints and refuses.

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { recoveryOf } from "../../kubespray/derived-situation";
import { type RecoverOptions, runRecover } from "../../kubespray/run-recover";
import { writeFiles } from "../../kubespray/source-cases";
import { treeOfTag } from "../../kubespray/trees";
import { expectWording } from "../../wording";

const maskTime = (text: string) => text.replace(/\d{4}-\d\d-\d\dT[\d:]+Z/g, "<time>");
const afterLastRecap = (text: string) => text.replace(/^.*changed=1[^\n]*\n/s, "").trim();

describe("recover.sh", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-recover-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const recover = (situation: string, options?: RecoverOptions) => runRecover(folder, situation, options);
  const exists = (name: string) => existsSync(join(folder, "out", name));

  it("prepares, runs the playbook and verifies, and does nothing on a second run [guard: recover-again-after-finish]", async () => {
    const first = await recover("only-etcd1-broken");
    expect(first).to.deep.include({ code: 0, error: "" });
    expectWording(afterLastRecap(first.out));
    const common = "-b -i recovery/hosts.ini -e @recovery/recovery-vars.yml";
    expect(first.calls).to.deep.equal([
      `${common} ${folder}/out/prepare.yml`,
      `${common} ${folder}/out/guard-reset.yml recover-control-plane.yml --limit etcd,kube_control_plane`,
      `${common} ${folder}/out/finish.yml ${folder}/out/verify.yml`,
    ]);
    const second = await recover("only-etcd1-broken");
    expect(second).to.deep.include({ code: 0, error: "" });
    expectWording(maskTime(second.out));
    expect(second.calls).to.have.length(3);
  });

  it("changes nothing if a syntax check fails, and saves Ansible's output to a file [guard: recover-invalid-playbook]", async () => {
    for (const broken of ["prepare.yml", "recover-control-plane.yml"]) {
      const { code, out, error, calls } = await recover("only-etcd1-broken", { broken });
      const file = join(folder, "out", "syntax-check.log");
      expect(code).to.equal(1);
      expect(error).to.contain(file);
      expectWording(error);
      expect(out + error).not.to.contain("secret");
      expect(statSync(file).mode & 0o777).to.equal(0o600);
      expect(calls).to.deep.equal([]);
    }
  });

  it("changes nothing outside the kubespray directory, and explains where to run it [guard: recover-outside-kubespray]", async () => {
    const out = join(folder, "out");
    writeFiles(out, recoveryOf("only-etcd1-broken").files);
    const script = join(out, "recover.sh");
    writeFileSync(script, readFileSync(script, "utf8").replaceAll("recover-control-plane.yml", "gone.yml"));
    const { code, error, calls } = await recover("only-etcd1-broken");
    expect(code).to.equal(1);
    expect(error).to.match(/^gone\.yml .*KUBESPRAY_DIR=/);
    expectWording(error);
    expect(calls).to.deep.equal([]);
  });

  it("changes nothing if the declared kubespray directory lacks the playbook [guard: recover-missing-playbook]", async () => {
    const tree = { ...treeOfTag("v2.26.0"), directory: join(folder, "bin") };
    const { code, error, calls } = await recover("only-etcd1-broken", { request: { tree } });
    expect({ code, calls }).to.deep.equal({ code: 1, calls: [] });
    expectWording(error);
  });

  it("fails --preflight after the recovery finished, because it checks no host [guard: recover-preflight-after-finish]", async () => {
    const first = await recover("only-etcd1-broken");
    const { code, calls } = await recover("only-etcd1-broken", { args: ["--preflight"] });
    expect({ code, calls }).to.deep.equal({ code: 1, calls: first.calls });
  });

  it("says how to resume after ^C, and runs no later playbook", async () => {
    const { code, error, calls } = await recover("only-etcd1-broken", {
      whilePreparing: "echo noon >out/started; kill -INT $PPID",
    });
    expect([code, calls.length]).to.deep.equal([130, 1]);
    expect(error).to.contain("recover.sh again to resume it");
  });

  for (const failing of ["--limit", "verify.yml"]) {
    it(`resumes from the preparation when ${failing === "--limit" ? "the playbook" : "the check"} failed`, async () => {
      const failed = await recover("only-etcd1-broken", {
        failing,
        whilePreparing: "mkdir out/decrypted; echo noon >out/started",
      });
      expect([failed.code, exists("finished"), exists("decrypted")]).to.deep.equal([2, false, true]);
      expectWording(failed.error);
      const second = await recover("only-etcd1-broken");
      expect([second.code, exists("finished"), exists("decrypted")]).to.deep.equal([0, true, false]);
      expectWording(second.out.split("\n")[0]);
      expect(second.calls).to.have.length(failed.calls.length + 3);
      expect(second.calls.at(-3)).to.match(/prepare\.yml$/);
    });
  }

  for (const [failing, code] of [
    ["nothing", 0],
    ["preflight.yml", 2],
  ] as const) {
    it(`runs only the preflight with --preflight, and prints its report if ${failing} fails`, async () => {
      const result = await recover("only-etcd1-broken", { args: ["--preflight"], failing });
      expect([result.code, exists("started"), exists("finished")]).to.deep.equal([code, false, false]);
      expect(result.calls.map((call) => call.split(" ").at(-1))).to.deep.equal([`${folder}/out/preflight.yml`]);
      expect(result.out).to.contain("the preflight's report");
    });
  }

  it("keeps --preflight when it restarts itself in a new session", async () => {
    expect((await recover("only-etcd1-broken", { args: ["--preflight"], isTied: true })).calls).to.have.length(1);
  });

  it("refuses a second run while the first is running [guard: recover-while-running]", async () => {
    const whilePreparing = '[ -e second ] || { sh out/recover.sh 9>&-; echo "exit $?"; } >second 2>&1';
    const { code, calls } = await recover("only-etcd1-broken", { whilePreparing });
    expect([code, calls.length, exists("preflight.txt")]).to.deep.equal([0, 3, true]);
    const second = readFileSync(join(folder, "second"), "utf8");
    expect(second).to.match(/exit 1\n$/);
    expectWording(second);
  });

  for (const field of ["inventoryAs", "recoveryVarsAs"]) {
    it(`refuses to run if the path in ${field} holds another recovery's file [guard: recover-moved-directory]`, async () => {
      writeFiles(folder, { other: "# another recovery\n" });
      const { code, error, calls } = await recover("only-etcd1-broken", {
        request: { [field]: join(folder, "other") },
      });
      expect({ code, calls }).to.deep.equal({ code: 1, calls: [] });
      expectWording(error);
    });
  }

  it("prints a guard's message, but not the rest of the task result, when quorate runs it", async () => {
    const whilePreparing = `echo 'fatal: [cp1]: FAILED! => {"stderr_lines": ["quorate: cp1: refused"], "stdout": "secret"}'; exit 2`;
    const { code, out, error } = await recover("only-etcd1-broken", { isTied: true, whilePreparing });
    expect(code).to.equal(2);
    expect(error).to.match(/^cp1: refused$/m);
    expect(out + error).not.to.contain("secret");
  });

  it("prints only progress and the recap when quorate runs it, and saves task results to a private file", async () => {
    const { code, out, error } = await recover("only-etcd1-broken", { isTied: true });
    expect(code, error).to.equal(0);
    expect(out).to.contain("PLAY [Recover etcd]").and.to.contain("TASK [etcd : Configure | {}]\nchanged: [cp1]\n");
    expect(out.match(/PLAY RECAP \*{4}\ncp1 {3}: ok=3 changed=1\n/g)).to.have.length(3);
    expect(out + error).not.to.contain("secret");
    const file = join(folder, "out", "ansible.log");
    expect(readFileSync(file, "utf8").match(/ok: \[cp2\] => \{secret\}/g)).to.have.length(3);
    expect(statSync(file).mode & 0o777).to.equal(0o600);
  });

  it("reports the failed task, host and log file, but not the task result, when quorate runs it [guard: recover-after-failed-logged-playbook]", async () => {
    const { code, out, error, calls } = await recover("only-etcd1-broken", { isTied: true, failing: "prepare.yml" });
    expect(code).to.equal(2);
    expect(error).to.contain("TASK [etcd : Start {{ item }}]").and.to.contain("cp1");
    expect(error).to.contain(`${folder}/out/ansible.log`);
    expectWording(error);
    expect(out + error).not.to.contain("secret");
    expect(calls).to.have.length(1);
  });

  it("reports that Ansible exited without a recap", async () => {
    const { code, out, error } = await recover("only-etcd1-broken", {
      isTied: true,
      failing: "--limit",
      isKilled: true,
    });
    expect(code).to.equal(2);
    expect(error).to.contain(`${folder}/out/ansible.log`);
    expectWording(error);
    expect(out + error).not.to.contain("secret");
  });

  it("does not run the playbook when the preparation fails, and can then be started again [guard: recover-after-failed-playbook]", async () => {
    const failed = await recover("only-etcd1-broken", { failing: "prepare.yml" });
    expect(failed.code).to.equal(2);
    expect(failed.calls).to.have.length(1);
    const again = await recover("only-etcd1-broken");
    expect(again.code).to.equal(0);
    expect(again.calls).to.have.length(4);
  });

  const versions: readonly { readonly banner: string; readonly situation: string; readonly isAccepted: boolean }[] = [
    { banner: "ansible-playbook [core 2.16.4]", situation: "only-etcd1-broken", isAccepted: true },
    { banner: "ansible-playbook [core 2.16.3]", situation: "only-etcd1-broken", isAccepted: false },
    { banner: "ansible-playbook [core 2.17.0]", situation: "only-etcd1-broken", isAccepted: false },
    { banner: "ansible-playbook [core 2.9.27]", situation: "only-etcd1-broken", isAccepted: false },
    { banner: "ansible-playbook 2.10.17", situation: "tacoplay-survivor-named", isAccepted: true },
    { banner: "ansible-playbook [core 2.18.19]", situation: "tacoplay-survivor-named", isAccepted: false },
    { banner: "command not found", situation: "only-etcd1-broken", isAccepted: false },
  ];
  for (const { banner, situation, isAccepted } of versions) {
    const claim = isAccepted ? "" : " [guard: recover-wrong-ansible-version]";
    it(`${isAccepted ? "accepts" : "refuses"} "${banner}" for ${situation}${claim}`, async () => {
      const { code, error, calls } = await recover(situation, { banner });
      expect(code, error).to.equal(isAccepted ? 0 : 1);
      expect(calls).to.have.length(isAccepted ? 3 : 0);
      if (!isAccepted) expectWording(error);
    });
  }

  it("runs cluster.yml without a limit after the playbook if requested", async () => {
    const { calls } = await recover("lost-quorum-etcd-3.5-snapshot", {
      request: { source: { kind: "survivor", host: "cp3" }, withFollowUp: true },
    });
    expect(calls.map((line) => line.replace(/^.*recovery-vars\.yml /, ""))).to.deep.equal([
      `${folder}/out/prepare.yml`,
      `${folder}/out/guard-reset.yml recover-control-plane.yml --limit etcd,kube_control_plane`,
      `${folder}/out/guard-reset.yml cluster.yml`,
      `${folder}/out/finish.yml ${folder}/out/verify.yml`,
    ]);
  });
});
