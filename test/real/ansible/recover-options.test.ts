// recover.sh with real Ansible: its options reach every playbook. The playbooks here only write a file on this machine.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import { deriveRecovery } from "../../../src/kubespray/prove/recovery";
import { loadRecoveryOptions } from "../../../src/kubespray/read/recovery-options";
import { writeRecovery } from "../../../src/kubespray/write/write-recovery";
import { threeNodes, writeFiles } from "../../kubespray/source-cases";
import { skip } from "../../skip";
import { type AnsibleTools, ansibleEnvironment, ansibleTools, kubesprayTag } from "./ansible";

describe("recover.sh with real Ansible", function () {
  this.timeout(400_000);
  let tools: AnsibleTools & { readonly kind: "ready" };
  let folder: string;

  before(async function () {
    const found = await ansibleTools();
    if (found.kind === "missing") return skip(this, found.reason);
    tools = found;
  });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-options-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function run(program: string, ...words: readonly string[]) {
    const env = { ...ansibleEnvironment(tools), KUBESPRAY_DIR: join(folder, "tree") };
    return spawnSync(program, words, { cwd: folder, env, encoding: "utf8" });
  }

  function writeSite(): void {
    const kubesprayVersion = kubesprayTag();
    writeFiles(folder, { "site/hosts": threeNodes, "site/group_vars/all.yml": "secret: opened\n", password: "word\n" });
    const vault = join(dirname(tools.playbook), "ansible-vault");
    expect(run(vault, "encrypt", "--vault-password-file", "password", "site/group_vars/all.yml").status).to.equal(0);
    const asked = { inventory: ["site"], output: "out", brokenEtcd: ["cp2"], ansible: tools.playbook };
    const order = loadRecoveryOptions({ ...asked, baseFolder: folder, flavor: "kubespray", kubesprayVersion });
    const result = deriveRecovery(order.site, order.request, undefined);
    if (result.kind === "refused") throw new Error(result.violations[0]?.message);
    writeRecovery(order.folder, result.files, order.site);
    const tasks = [{ raw: `echo {{ secret }} >> ${join(folder, "played")}` }];
    const play = JSON.stringify([{ hosts: "cp1", connection: "local", become: false, gather_facts: false, tasks }]);
    for (const name of ["out/prepare", "out/finish", "out/verify", "tree/recover-control-plane"])
      writeFiles(folder, { [`${name}.yml`]: play });
  }

  it("opens vaulted variables with a password file that is named by a relative path", () => {
    writeSite();
    const { status, stdout, stderr } = run("out/recover.sh", "--vault-id", "site@password");
    expect(status, stdout + stderr).to.equal(0);
    expect(readFileSync(join(folder, "played"), "utf8")).to.equal("opened\n".repeat(4));
  });

  it("reads the load balancer from kube_apiserver_endpoint", () => {
    writeSite();
    const plays = parse(readFileSync(join(folder, "out/preflight.yml"), "utf8"));
    const facts = plays.find(({ name }) => name === "Inspect the hosts").tasks.at(-1);
    const vars = { quorate_known_address: "", quorate_is_reachable: false, quorate_connection: {}, vip: "10.0.0.99" };
    const tasks = [facts, { debug: { var: "quorate_facts" } }];
    const play = { hosts: "cp1", gather_facts: false, vars, vars_files: ["settings.yml"], tasks };
    writeFiles(folder, { "out/show.yml": JSON.stringify([play]) });
    const show = (value: string) => {
      const extra = JSON.stringify({ kube_apiserver_endpoint: value, credentials_dir: folder });
      return run(tools.playbook, "-i", "cp1,", "--vault-password-file=password", "-e", extra, "out/show.yml").stdout;
    };
    expect(show("https://{{ vip }}:6443")).to.contain("cp1 declared-endpoint 10.0.0.99\\n");
    // The default after v2.32.
    expect(show("{{ undef() }}")).to.contain("cp1 declared-endpoint \\n");
  });

  it("finds the snapshot and the certificates of a program's recovery after the project has moved", () => {
    writeFiles(folder, { "old/hosts": threeNodes });
    const order = loadRecoveryOptions({
      ...{ inventory: ["hosts"], output: "out", flavor: "kubespray", kubesprayVersion: kubesprayTag() },
      ...{ brokenEtcd: ["cp1", "cp2"], snapshot: "it's.db", pkiBackup: "../pki.tgz" },
      ...{ baseFolder: join(folder, "old"), isInProgram: true },
    });
    const result = deriveRecovery(order.site, order.request, undefined);
    if (result.kind === "refused") throw new Error(result.violations[0]?.message);
    writeRecovery(order.folder, result.files, order.site);
    renameSync(join(folder, "old"), join(folder, "new"));
    const tasks = [{ debug: { msg: "{{ quorate_plan.SNAPSHOT }} {{ quorate_plan.PKI_BACKUP }}" } }];
    const play = { hosts: "localhost", gather_facts: false, vars_files: ["settings.yml"], tasks };
    writeFiles(folder, { "new/out/show.yml": JSON.stringify([play]) });
    const { stdout, stderr } = run(tools.playbook, "-i", "localhost,", "-c", "local", "new/out/show.yml");
    expect(stdout, stderr).to.contain(`${folder}/new/it's.db ${folder}/pki.tgz`);
  });
});
