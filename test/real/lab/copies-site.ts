// One operator's machine with a project for each cluster, for the tests of the copies that restores leave on it.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parseDocument } from "yaml";
import { newIdentity, recipientOf } from "../../../src/backup/repository/age";
import type { SystemdEtcdLab } from "./lab";
import { Newcomer } from "./newcomer";

export const copiesDirectory = ".local/state/quorate/snapshots";

export class CopiesSite {
  readonly user = new Newcomer();
  readonly nodes: string;

  constructor(private readonly lab: SystemdEtcdLab) {
    this.nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    fs.mkdirSync(this.user.at("scratch"));
  }

  /** Returns a shell command that runs in a project, with a TMPDIR in the operator's home. */
  line(project: string, command: string): string {
    const variables = `PULUMI_CONFIG_PASSPHRASE=x TMPDIR=${this.user.at("scratch")} XDG_STATE_HOME=${this.user.at(".local/state")}`;
    return `cd ${project} && export ${variables} && exec ${command}`;
  }

  run(project: string, exitCode: number, command: string): Promise<string> {
    return this.user.expect(exitCode, this.line(project, command));
  }

  /** Adopts the running cluster with an encrypted backup policy, and returns its public key. The private key is in PROJECT.key. */
  async adopt(project: string): Promise<string> {
    await this.run(".", 0, `quorate init ${project} ${this.nodes}`);
    const identity = await newIdentity();
    const recipient = (await recipientOf(identity)) ?? expect.fail("no public key");
    fs.writeFileSync(this.user.at(`${project}.key`), `${identity}\n`, { mode: 0o600 });
    const store = { kind: "directory", path: this.user.at(`${project}-store`) };
    this.set(project, ["quorate:backupPolicy"], { store, recipients: [recipient] });
    await this.run(project, 0, "quorate stack init prod");
    await this.run(project, 0, "quorate up --yes");
    return recipient;
  }

  /** Sets a key in the stack config file. Undefined removes it. */
  set(project: string, key: readonly string[], value: unknown): void {
    const file = this.user.at(`${project}/stacks/Pulumi.prod.yaml`);
    const document = parseDocument(fs.readFileSync(file, "utf8"));
    if (value === undefined) document.deleteIn(["config", ...key]);
    else document.setIn(["config", ...key], value);
    fs.writeFileSync(file, String(document));
  }

  async loseData(...indexes: readonly number[]): Promise<void> {
    const hosts = this.lab.hosts.filter((_host, index) => indexes.includes(index));
    await Promise.all(hosts.map((host) => host.run("systemctl stop etcd; rm -rf /var/lib/etcd/member")));
  }

  /** Returns the files below a directory of the operator's home. Links are not followed. */
  files(directory: string): readonly string[] {
    if (!fs.existsSync(this.user.at(directory))) return [];
    const entries = fs.readdirSync(this.user.at(directory), { withFileTypes: true });
    return entries.flatMap((entry) => {
      const name = path.join(directory, entry.name);
      if (entry.isDirectory()) return this.files(name);
      return entry.isFile() ? [name] : [];
    });
  }

  /** Returns the paths of the stored copies, without their labels. */
  copies(): readonly string[] {
    return this.files(copiesDirectory)
      .filter((file) => !file.endsWith(".json"))
      .map((file) => this.user.at(file));
  }
}
