// A user who follows the docs against real nodes. The user's ssh config maps the documented addresses to the lab's hosts, so each
// command runs exactly as printed and no traffic goes to those addresses.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { Terminal } from "../../pages/terminal";
import type { KubeadmLab, SystemdEtcdLab } from "./lab";

const repository = path.resolve(__dirname, "../../..");

export class Reader<Lab extends KubeadmLab | SystemdEtcdLab = KubeadmLab | SystemdEtcdLab> {
  readonly home = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-reader-"));
  readonly terminal: Terminal;

  constructor(readonly lab: Lab) {
    for (const name of [".ssh", "srv", "bin"]) fs.mkdirSync(path.join(this.home, name), { mode: 0o700 });
    fs.copyFileSync(lab.knownHosts, this.inHome(".ssh/known_hosts"));
    this.configureSsh();
    fs.symlinkSync(path.join(repository, "bin/quorate.js"), this.inHome("bin/quorate"));
    const env = {
      HOME: this.home,
      PATH: `${this.inHome("bin")}:${process.env.PATH}`,
      npm_config_prefix: this.inHome(".npm-global"),
      PULUMI_CONFIG_PASSPHRASE: "",
    };
    // OpenSSH finds its files through the account rather than HOME.
    const mounts =
      'mkdir -p ~root/.ssh && mount --bind "$0/.ssh" ~root/.ssh && mount --bind "$0/srv" /srv && exec "$@"';
    this.terminal = new Terminal(this.home, { cwd: this.home, env }, [
      "unshare",
      "--mount",
      "sh",
      "-c",
      mounts,
      this.home,
    ]);
  }

  inHome(...names: readonly string[]): string {
    return path.join(this.home, ...names);
  }

  /** `more`: options for every node, such as a jump host. */
  configureSsh(more = ""): void {
    const own = `  IdentityFile ${this.lab.identity}\n  IdentitiesOnly yes\n`;
    const nodes = this.lab.hosts.map(
      ({ name, address }, index) => `Host 10.0.0.${10 + index} ${name}\n  HostName ${address}\n${own}${more}`,
    );
    const bastion = `Host bastion.example.org\n  HostName ${this.lab.hosts[2]?.address}\n${own}`;
    fs.writeFileSync(this.inHome(".ssh/config"), [...nodes, bastion].join("\n"));
  }

  remove(): void {
    fs.rmSync(this.home, { recursive: true, force: true });
  }
}
