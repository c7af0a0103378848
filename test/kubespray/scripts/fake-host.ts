// Runs the recovery's scripts in a temporary directory. PATH holds only fakes and harmless tools, so a script cannot reach this machine's
// services or processes.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { expect } from "chai";
import { quoteWord } from "../../../src/core/quote";
import { writeFiles } from "../source-cases";
import { type Answers, healthyAnswers } from "./answers";

export const templates = join(__dirname, "../../../templates/kubespray");
export type Texts = Readonly<Record<string, string>>;

/** The differences from a healthy host. Paths are relative to the host's root, which is `~` in variables and in output. */
export interface Setup {
  readonly variables?: Texts;
  readonly args?: readonly string[];
  readonly answers?: Answers;
  readonly files?: Texts;
  readonly without?: readonly string[];
  readonly environment?: Texts;
  /** Another process holds the host's lock. */
  readonly isLocked?: boolean;
}

const tools =
  "awk cat chmod chown cp cut date dirname du flock grep gzip find install ln mkdir mktemp mv od openssl paste readlink rm rmdir sed sh tail tar timeout touch tr wc";

const fake = `#!/bin/sh
call="\${0##*/}\${ETCDCTL_ENDPOINTS:+ $ETCDCTL_ENDPOINTS} $*"
printf '%s\\n' "$call" >>"$STATE/calls"
. "$STATE/answers"
`;
const readOnlyCall =
  /^(crictl ps|df|ip|mountpoint|pgrep|systemctl (is-|cat|show))| (get|endpoint|(alarm|member) list|snapshot (save|status)|--help)\b/;

/** The variables that settings.yml gives every script. */
export const settings = {
  HOST: "cp1",
  ID: "a1",
  KEPT: "~/kept/a1",
  TRANSFER: "~/transfer",
  STACKED: "no",
  WORKERS: "",
  ADDRESS: "10.0.0.1",
  BIND_ADDRESS: "10.0.0.1",
  IS_ADDRESS_SET: "yes",
  BIN: "~/bin",
  DATA: "~/data",
  ETCD_CERTS: "~/certs",
  ETCD_ENV: "~/etcd.env",
  FSTAB: "~/fstab",
  UNITS: "~/units",
  KUBE: "~/kube",
  KUBE_CERTS: "~/kube/ssl",
  KUBELET: "~/kubelet",
  MANIFESTS: "~/kube/manifests",
  API_ADDRESS: "127.0.0.1",
  API_PORT: "6443",
  WAIT_SECONDS: "0",
};

export const kubeconfig = (address: string): string => `clusters:\n- cluster:\n    server: https://${address}:6443\n`;

const healthyFiles = {
  "data/member/wal/0": "old data",
  "etcd.env": "ETCD_NAME=old\nETCD_FORCE_NEW_CLUSTER=true\nETCD_ELECTION_TIMEOUT=5000\n",
  "units/etcd.service": "unit",
  "units/kubelet.service": "unit",
  "kube/admin.conf": kubeconfig("10.0.0.1"),
  "kube/kubelet.conf": kubeconfig("127.0.0.1"),
  "kube/manifests/kube-apiserver.yaml": "pod",
  "kube/manifests/kube-controller-manager.yaml": "pod",
  "kube/manifests/kube-scheduler.yaml": "pod",
  "kubelet/config.yaml": "config",
};

function findTool(name: string): string {
  const candidates = (process.env.PATH ?? "").split(delimiter).map((directory) => join(directory, name));
  return candidates.find(fs.existsSync) ?? expect.fail(`${name} is not on PATH`);
}

function renderAnswers(answers: Answers): string {
  const branches = [...Object.entries(answers), ...Object.entries(healthyAnswers)].map(
    ([pattern, answer]) => `${pattern.split("*").map(quoteWord).join("*")}) ${answer} ;;`,
  );
  return `case $call in\n${branches.join("\n")}\n*) echo "$call" >>"$STATE/unexpected"; exit 1 ;;\nesac\n`;
}

/** Create one in a `describe`. Each test then starts with a healthy host that runs etcd and the control plane. */
export class FakeHost {
  private state = "";

  constructor() {
    beforeEach(() => {
      this.state = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "quorate-scripts-")));
      writeFiles(this.path(), healthyFiles);
      fs.mkdirSync(this.path("bin"));
      fs.mkdirSync(this.path("../tools"));
      const program = join(this.state, "fake");
      fs.writeFileSync(program, fake, { mode: 0o755 });
      for (const name of tools.split(" ")) fs.symlinkSync(findTool(name), this.path(`../tools/${name}`));
      for (const name of ["crictl", "df", "ip", "mountpoint", "pgrep", "pkill", "sleep", "systemctl"])
        fs.symlinkSync(program, this.path(`../tools/${name}`));
      for (const name of ["etcd", "etcdctl", "etcdutl", "kubeadm", "kubectl"])
        fs.symlinkSync(program, this.path(`bin/${name}`));
    });
    afterEach(() => fs.rmSync(this.state, { recursive: true }));
  }

  path(name = ""): string {
    return join(this.state, "root", name);
  }

  read(name: string): string {
    return this.mask(fs.readFileSync(this.path(name), "utf8"));
  }

  mode(name: string): number {
    return fs.statSync(this.path(name)).mode & 0o777;
  }

  /** Writes a tar.gz file, and returns its path. */
  pack(files: Texts): string {
    const directory = fs.mkdtempSync(join(this.state, "archive-"));
    writeFiles(directory, files);
    expect(spawnSync("tar", ["-czf", `${directory}.tgz`, "-C", directory, ...Object.keys(files)]).status).to.equal(0);
    return `${directory}.tgz`;
  }

  /** Runs the scripts, separated by spaces, as settings.yml does. */
  run(scripts: string, setup: Setup = {}) {
    for (const name of setup.without ?? []) fs.rmSync(this.path(name), { recursive: true });
    writeFiles(this.path(), { ...setup.files, ...(setup.isLocked ? { "kept/recovery.lock": "" } : {}) });
    writeFiles(this.state, { answers: renderAnswers(setup.answers ?? {}), calls: "", unexpected: "" });
    const variables = Object.entries({ ...settings, ...setup.variables }).map(
      ([name, value]) => `${name}=${quoteWord(value.replace(/^~/, this.path()))}`,
    );
    const texts = ["common", ...scripts.split(" ")].map((name) =>
      fs.readFileSync(`${templates}/scripts/${name}.sh`, "utf8"),
    );
    const before = this.files();
    const lock = setup.isLocked ? ["flock", this.path("kept/recovery.lock")] : [];
    const { status, stdout, stderr } = spawnSync(
      findTool("timeout"),
      ["50", ...lock, "sh", "-s", ...(setup.args ?? [])],
      {
        input: [...variables, "{", ...texts, "} </dev/null\n"].join("\n"),
        cwd: this.path(),
        // openssl is slow to start if it loads the CAs of this machine.
        env: {
          ...setup.environment,
          SSL_CERT_FILE: "/dev/null",
          PATH: this.path("../tools"),
          HOME: this.path(),
          STATE: this.state,
        },
        encoding: "utf8",
      },
    );
    expect(this.read("../unexpected"), "calls without an answer").to.equal("");
    expect(stderr, "an error of the shell").not.to.match(/^sh: /m);
    const after = this.files();
    const names = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
    const calls = this.read("../calls").split("\n").slice(0, -1);
    return {
      status,
      out: this.mask(stdout),
      error: this.mask(stderr),
      /** The new content of each changed file, or undefined if it is gone. */
      changed: Object.fromEntries(names.map((name) => [name, after[name]])),
      /** The calls that would change a real host or cluster. */
      actions: calls.filter((call) => !readOnlyCall.test(call)),
    };
  }

  /** Like `run`, and asserts that the scripts succeed. */
  pass(scripts: string, setup: Setup = {}) {
    const result = this.run(scripts, setup);
    expect(result.status, result.error).to.equal(0);
    return result;
  }

  private mask(text: string): string {
    return text.replaceAll(this.path(), "~");
  }

  private files(): Texts {
    const names = fs
      .readdirSync(this.path(), { recursive: true, encoding: "utf8" })
      .filter((name) => name !== "kept/recovery.lock" && fs.lstatSync(this.path(name)).isFile());
    return Object.fromEntries(names.map((name) => [name, this.read(name)]));
  }
}
