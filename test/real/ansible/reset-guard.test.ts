// The guard of `kubeadm reset` with real Ansible. `env` and `kubeadm` are fakes that record their arguments, so nothing is reset.

import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { recoveryOf } from "../../kubespray/derived-situation";
import { writeFiles } from "../../kubespray/source-cases";
import { skip } from "../../skip";
import { type AnsibleTools, ansibleEnvironment, ansibleTools } from "./ansible";

describe("guard-reset.yml with real Ansible", function () {
  this.timeout(400_000);
  const { files } = recoveryOf("only-etcd1-broken");
  let tools: AnsibleTools & { readonly kind: "ready" };
  let folder: string;

  before(async function () {
    const found = await ansibleTools();
    if (found.kind === "missing") return skip(this, found.reason);
    tools = found;
  });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-guard-"));
    writeFiles(join(folder, "my recovery"), files);
    for (const name of ["env", "kubeadm"]) {
      writeFiles(folder, { [`bin/${name}`]: `#!/bin/sh\nprintf '%s\\0' ${name} "$@" END >>${folder}/calls\n` });
      chmodSync(join(folder, "bin", name), 0o755);
    }
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function play(tasks: readonly object[]) {
    const environment = { PATH: `${folder}/bin:/usr/bin:/bin` };
    const vars = { bin_dir: `${folder}/bin`, ansible_python_interpreter: "/usr/bin/python3" };
    writeFiles(folder, {
      "tree/site.yml": JSON.stringify([{ hosts: "cp2", gather_facts: false, environment, vars, tasks }]),
    });
    const words = ["-i", "cp1,cp2,cp3", "-c", "local", "my recovery/guard-reset.yml", "tree/site.yml"];
    const { status, stdout } = spawnSync(tools.playbook, words, { cwd: folder, env: ansibleEnvironment(tools) });
    const log = existsSync(`${folder}/calls`) ? readFileSync(`${folder}/calls`, "utf8") : "";
    const calls = log.split("END\0").slice(0, -1);
    return { status, stdout: String(stdout), calls: calls.map((call) => call.split("\0").slice(0, -1)) };
  }

  it("runs each spelling of a reset through the script, and other commands as they are", () => {
    const reset = "{{ bin_dir }}/kubeadm reset -f --cert-dir /ssl";
    const resets = [
      { block: [{ command: "false" }], rescue: [{ command: reset }] },
      { shell: `if true; then\n${reset};\nfi` },
      { command: { cmd: reset } },
      { "ansible.builtin.command": reset },
      { "ansible.builtin.shell": reset },
      { command: { argv: ["{{ bin_dir }}/kubeadm", "reset", "-f", "--cert-dir", "/ssl"] } },
    ];
    const { status, stdout, calls } = play([...resets, { command: "{{ bin_dir }}/kubeadm join 'reset me'" }]);
    expect(status, stdout).to.equal(0);
    const settings = ["MANIFESTS=/etc/kubernetes/manifests", "KEPT=/var/lib/quorate"];
    const script = ["env", ...settings, "sh", "-c", files["scripts/guard-reset.sh"], "sh"];
    expect(calls).to.deep.equal([
      ...resets.map(() => [...script, `${folder}/bin/kubeadm`, "reset", "-f", "--cert-dir", "/ssl"]),
      ["kubeadm", "join", "reset me"],
    ]);
  });

  it("stops the run before kubespray's playbook if the plugin is missing", () => {
    rmSync(join(folder, "my recovery/action_plugins"), { recursive: true });
    const { status, calls } = play([{ command: "{{ bin_dir }}/kubeadm reset" }]);
    expect({ status, calls }).to.deep.equal({ status: 2, calls: [] });
  });
});
