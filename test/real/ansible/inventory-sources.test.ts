// Several sources and directories, read by quorate and by the real ansible-inventory with kubespray's ignore rules.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect } from "chai";
import { deriveRecovery } from "../../../src/kubespray/prove/recovery";
import { EffectiveVariables } from "../../../src/kubespray/read/effective-variables";
import { loadRecoveryOptions } from "../../../src/kubespray/read/recovery-options";
import { writeRecovery } from "../../../src/kubespray/write/write-recovery";
import { sourceCases, writeFiles } from "../../kubespray/source-cases";
import { skip } from "../../skip";
import { type AnsibleListing, type AnsibleTools, ansibleEnvironment, ansibleTools, kubesprayTags } from "./ansible";

const ignoreRules = {
  ANSIBLE_INVENTORY_IGNORE: "~,.orig,.bak,.ini,.cfg,.retry,.pyc,.pyo,.creds,.gpg",
  ANSIBLE_INVENTORY_IGNORE_REGEX: "artifacts,credentials",
};

for (const [version, kubesprayVersion] of Object.entries(kubesprayTags)) {
  describe(`several inventory sources under ansible-core ${version}`, function () {
    this.timeout(400_000);
    let tools: AnsibleTools & { readonly kind: "ready" };
    let folder: string;

    before(async function () {
      const found = await ansibleTools(version);
      if (found.kind === "missing") return skip(this, found.reason);
      tools = found;
    });
    beforeEach(() => {
      folder = mkdtempSync(join(tmpdir(), "quorate-sources-"));
    });
    afterEach(() => rmSync(folder, { recursive: true }));

    async function list(sources: readonly string[]): Promise<AnsibleListing> {
      const words = [...sources.flatMap((source) => ["-i", source]), "--list"];
      const env = { ...ansibleEnvironment(tools), ...ignoreRules };
      const { stdout } = await promisify(execFile)(tools.inventory, words, { cwd: folder, env });
      return JSON.parse(stdout) as AnsibleListing;
    }

    for (const { name, files, sources } of sourceCases) {
      it(`agrees on ${name}, in the site and in its recovery`, async () => {
        writeFiles(folder, files);
        const asked = { baseFolder: folder, inventory: sources, output: "out", brokenEtcd: ["cp2"], kubesprayVersion };
        const { site, request, folder: output } = loadRecoveryOptions({ ...asked, flavor: "kubespray" });
        const result = deriveRecovery(site, request, undefined);
        if (result.kind === "refused") throw new Error(result.violations[0]?.message);
        writeRecovery(output, result.files, site);
        const original = await list(sources);
        const recovery = await list([...result.command.matchAll(/ -i (\S+)/g)].map(([, path = ""]) => path));
        const variables = new EffectiveVariables(site);
        const hosts = site.inventory.hosts.map((host) => host.name);
        expect(hosts).to.include.members(Object.keys(original._meta.hostvars));
        for (const host of hosts) {
          const values = Object.fromEntries([...variables.of(host)].map(([key, { value }]) => [key, value]));
          expect(original._meta.hostvars[host] ?? {}, host).to.deep.equal(values);
          expect(recovery._meta.hostvars[host] ?? {}, host).to.deep.include(values);
        }
        for (const group of site.inventory.groups.filter((entry) => entry.hosts.length > 0))
          expect(original[group.name], group.name).to.deep.include({ hosts: group.hosts.map((host) => host.name) });
      });
    }
  });
}
