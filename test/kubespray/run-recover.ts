// Runs recover.sh as an operator would, with a fake ansible-playbook that records its arguments.

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { RecoveryRequest } from "../../src/kubespray/recovery";
import { recoveryOf } from "./derived-situation";
import { writeFiles } from "./source-cases";

export interface RecoverOptions {
  readonly request?: Partial<RecoveryRequest>;
  readonly args?: readonly string[];
  readonly banner?: string;
  /** ansible-playbook fails for the command that contains this text. */
  readonly failing?: string;
  readonly isTied?: boolean;
  readonly isKilled?: boolean;
  /** The syntax check fails for the command that contains this text. */
  readonly broken?: string;
  /** A shell command that runs during prepare.yml. */
  readonly whilePreparing?: string;
}

/** Runs the script in `folder`/out. The first call writes the situation's recovery there. */
export async function runRecover(folder: string, situation: string, options: RecoverOptions = {}) {
  const out = join(folder, "out");
  const log = join(folder, "calls");
  if (!existsSync(out)) writeFiles(out, recoveryOf(situation, options.request).files);
  const banner = options.banner ?? "ansible-playbook [core 2.16.14]";
  const fake = [
    "#!/bin/sh",
    `if [ "$1" = --version ]; then echo '${banner}'; echo '  config file = None'; exit 0; fi`,
    `case "$*" in *--syntax-check*) case "$*" in *${options.broken ?? "nothing-is-broken"}*) echo "ERROR! secret"; exit 4;; esac; exit 0;; esac`,
    `echo "$*" >> ${log}`,
    `case "$*" in */preflight.yml | */prepare.yml) echo "the preflight's report" >out/preflight.txt;; esac`,
    `case "$*" in */prepare.yml) ${options.whilePreparing ?? "echo 2026-01-02T03:04:05Z >out/started"};; esac`,
    `case "$*" in */verify.yml) echo "the verification's report" >out/verify.txt;; esac`,
    'echo; echo "PLAY [Recover etcd] ****"; echo "TASK [etcd : Configure | {}] ****"; echo "ok: [cp2] => {secret}"',
    'echo "changed: [cp1] => (item=secret)"',
    // One ignored failure and one real failure. Ansible prints a recap unless it is killed.
    `echo 'failed: [cp2] (item=secret)'; echo ...ignoring; echo 'TASK [etcd : Start {{ item }}] ***'`,
    `failed='cp1   : ok=3    changed=1    unreachable=0    failed=1    skipped=0    rescued=0    ignored=0'`,
    `end() { echo 'fatal: [cp1 -> cp2]: FAILED! => {"msg": "secret"}'; ${options.isKilled === true ? "" : `echo 'PLAY RECAP ****'; echo "$failed"; echo 'cp2   : ok=3    changed=1    unreachable=0    failed=0';`} exit 2; }`,
    `case "$*" in *${options.failing ?? "nothing-fails"}*) end;; esac`,
    'echo "PLAY RECAP ****"; echo "cp1   : ok=3 changed=1"',
  ];
  for (const name of ["recover-control-plane.yml", "recover-k8s-control-plane.yml", "cluster.yml"])
    writeFileSync(join(folder, name), "[]\n");
  const program = join(folder, "bin", "ansible-playbook");
  mkdirSync(dirname(program), { recursive: true });
  writeFileSync(program, `${fake.join("\n")}\n`, { mode: 0o755 });
  const env = {
    PATH: `${dirname(program)}:/usr/bin:/bin`,
    HOME: folder,
    KUBESPRAY_DIR: folder,
    ...(options.isTied === true ? { QUORATE_TIED: "1" } : {}),
  };
  const ended = await new Promise<{ code: number; out: string; error: string }>((resolve) => {
    execFile("sh", [join(out, "recover.sh"), ...(options.args ?? [])], { env }, (failure, stdout, stderr) => {
      resolve({ code: failure === null ? 0 : Number(failure.code), out: stdout, error: stderr });
    });
  });
  const calls = existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [];
  return { ...ended, calls };
}
