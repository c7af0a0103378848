// A systemd etcd lab and a project that has captured it, for the tests of etcd's files.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";

export class EtcdFileSite {
  lab!: SystemdEtcdLab;
  project!: Project;
  /** The host that the tests damage. */
  host!: LabHost;

  /** Adds the hooks to the current suite. After each test, etcd must be healthy with the same members. */
  constructor(beforeCapture?: (site: EtcdFileSite) => Promise<void>) {
    const site = this;
    let members: string;
    before(async function () {
      this.timeout(openTimeoutMs);
      site.lab = labOrSkip(this, await openSystemdEtcdLab());
      [, site.host] = site.lab.hosts;
      await beforeCapture?.(site);
      members = await site.lab.etcdctl("member list", site.host);
      site.project = await site.capture();
    });
    afterEach(async () => {
      await this.lab.waitHealthy();
      expect(await this.lab.etcdctl("member list", this.host)).to.equal(members);
    });
    after(async () => {
      this.project?.remove();
      await this.lab?.close();
    });
  }

  /** Captures the lab into a new project, and runs its first `up`. */
  async capture(...flags: readonly string[]): Promise<Project> {
    const project = new Project("site");
    const nodes = this.lab.hosts.flatMap(({ name }) => ["--node", `${name}=${name}`]);
    await project.succeed("capture", "--stack", "site", ...nodes, "--ssh-config", this.lab.sshConfig, ...flags);
    await project.initStack("site");
    expectExit(await project.up(), 0);
    return project;
  }

  async up(exitCode: number): Promise<string> {
    return expectExit(await this.project.run("up", "--stack", "site", "--yes"), exitCode);
  }

  /** Appends a setting to the declared environment files. Returns a function that removes it again. */
  declare(setting: string): () => void {
    const directory = join(this.project.folder, "stacks");
    const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((file) =>
      file.endsWith("/etc/etcd.env"),
    );
    expect(files).not.to.deep.equal([]);
    const texts = files.map((file) => [join(directory, file), readFileSync(join(directory, file), "utf8")] as const);
    for (const [path, text] of texts) writeFileSync(path, `${text}\n${setting}\n`);
    return () => {
      for (const [path, text] of texts) writeFileSync(path, text);
    };
  }
}
