// A password in a site's variables reaches only the private files that Ansible reads: no proof, output, error, log or state.

import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { expect } from "chai";
import { Command } from "commander";
import { register } from "../../../src/cli/inventory";
import { filesBelow } from "../../../src/core/files-below";
import { controlPlaneOfSite } from "../../../src/kubespray/derive/observed-control-plane";
import { readSite } from "../../../src/kubespray/read/read-site";
import { recoveryInventoryResource } from "../../../src/provider/kubespray/inventory";
import { TestContext } from "../../cli/test-context";
import { writeFiles } from "../../kubespray/source-cases";
import { treeOfTag } from "../../kubespray/trees";

const secret = "hunter2";
const names = ["cp1", "cp2", "cp3"];
const groups = `[etcd:children]\nkube_control_plane\n[kube_node]\ncp1\n`;
const ini = (more = "") =>
  `[kube_control_plane]\n${names.map((name, index) => `${name} ip=10.0.0.${index + 1} ${more}\n`).join("")}${groups}`;
const yaml = (more: string) =>
  `kube_control_plane:\n  hosts:\n${names.map((name, index) => `    ${name}: {ip: 10.0.0.${index + 1}, ${more}}\n`).join("")}etcd:\n  children: {kube_control_plane: }\n`;
const withAll = (text: string) => ({ hosts: ini(), "group_vars/all.yml": text });

const accepted: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "on a host's line": { hosts: ini(`ansible_become_password=${secret}`) },
  "under a name of the site's own": { hosts: ini(`x='a ${secret}' y=b ${secret}=c # ${secret}`) },
  "in a YAML inventory": { hosts: yaml(`ansible_password: ${secret}`) },
  "in the variables of a group that a replaced host leaves": { hosts: `${ini()}[etcd:vars]\ntoken=${secret}\n` },
  "in a list in group_vars": { hosts: ini(), "group_vars/etcd.yml": `tokens: [${secret}]\n` },
  "in host_vars that a replacement inherits": { hosts: ini(), "host_vars/cp1.yml": `token: ${secret}\n` },
};

const refused: typeof accepted = {
  "in a variable that the new host would change": {
    hosts: `${ini()}[all:vars]\ntoken=${secret}-a\n`,
    "host_vars/cp4.yml": `token: ${secret}-b\n`,
  },
  "with an unquoted space": { hosts: ini(`ansible_password=my ${secret}`) },
  "on a line of its own among hosts": { hosts: `[etcd]\nansible_password=${secret}\n${ini()}` },
  "that looks like a host range": { hosts: `${ini()}${secret}[1:2:${secret}]\n${secret}[\n${secret}:\n` },
  "in YAML's syntax in a vars section": { hosts: `${ini()}[all:vars]\nansible_password: ${secret}\n` },
  "in a children section": { hosts: `${ini()}[all:children]\ncp1 ansible_password=${secret}\n` },
  "after a section's name": { hosts: `${ini()}[all:vars] passwords=[${secret}]\n` },
  "that YAML reads as a tag": withAll(`password: !${secret}^\n`),
  "that YAML reads as a tag handle": withAll(`password: !${secret}!x\n`),
  "that YAML reads as an alias": withAll(`password: *${secret}\n`),
};

describe("a secret of a kubespray site", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-secrets-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const observe = () => expect.fail("no host is observed");
  const shown = (value: unknown) => inspect(value, { depth: null, maxStringLength: null, maxArrayLength: null });

  async function runCommand(...more: readonly string[]) {
    const context = new TestContext();
    const program = new Command();
    register(program, context, observe);
    const paths = ["-i", join(folder, "site/hosts"), "-o", join(folder, "out")];
    const words = ["inventory", ...paths, "--replace", "cp1=cp4:10.0.0.4", "--kubespray-version", "v2.32.0", ...more];
    await program.parseAsync(words, { from: "user" });
    return { code: context.code, printed: context.out + context.err };
  }

  /** Returns the state, the log and the errors of a preview and an update. */
  async function runResource(): Promise<string> {
    const resource = recoveryInventoryResource(observe, folder);
    const replacements = [{ oldHost: "cp1", newHost: "cp4", address: "10.0.0.4" }];
    const checked = resource.check({
      inventory: "site/hosts",
      output: "out",
      kubesprayVersion: "v2.32.0",
      replacements,
    });
    const inputs = checked.kind === "valid" ? checked.inputs : expect.fail(checked.problems.join());
    const seen: unknown[] = [];
    const log = async (...messages: readonly unknown[]) => void seen.push(messages);
    const no = () => false;
    const context = { recorded: {}, log, status: log, isSecret: no, isCancelled: no, openRecord: () => undefined };
    for (const call of [resource.preview, resource.read, resource.converge])
      seen.push(await call(inputs, context).catch((error: unknown) => error));
    return shown(seen);
  }

  for (const [place, files] of Object.entries(accepted))
    it(`is only in private files for Ansible if it is ${place}`, async () => {
      writeFiles(join(folder, "site"), files);
      expect(await runResource())
        .to.contain("digest")
        .and.not.to.contain(secret);
      for (const more of [[], ["--json"]]) {
        const { code, printed } = await runCommand(...more);
        expect(code, printed).to.equal(0);
        expect(printed).not.to.contain(secret);
      }
      const out = (name: string) => join(folder, "out", name);
      const carriers = filesBelow(out("")).filter((name) => readFileSync(out(name), "utf8").includes(secret));
      expect(carriers).not.to.be.empty;
      for (const name of carriers) {
        expect(name).to.match(/^(hosts\.(ini|yml)|inventory\.patch|(group|host)_vars\/.*)$/);
        expect(statSync(out(name)).mode & 0o777, name).to.equal(0o600);
      }
      expect(statSync(out("")).mode & 0o777).to.equal(0o700);
    });

  for (const [place, files] of Object.entries(refused))
    it(`is not in the refusal if it is ${place}`, async () => {
      writeFiles(join(folder, "site"), files);
      expect(await runResource()).not.to.contain(secret);
      for (const more of [[], ["--json"]]) {
        const { code, printed } = await runCommand(...more);
        expect(code, printed).not.to.equal(0);
        expect(printed).to.contain("site/").and.not.to.contain(secret);
      }
    });

  it("is not in a note or an error about ssh options", () => {
    const read = (value: string) => {
      writeFiles(folder, withAll(`ansible_ssh_common_args: ${JSON.stringify(value)}\n`));
      const site = readSite(join(folder, "hosts"), { paths: [], playbookFolder: undefined });
      return controlPlaneOfSite(site, treeOfTag("v2.32.0"), { baseFolder: folder });
    };
    const seen = shown(read(`-o ProxyCommand="sshpass -p ${secret} ssh -W %h:%p gate" -o ${secret} ${secret}`));
    expect(seen).to.contain("ignores -o ProxyCommand ").and.not.to.contain(secret);
    expect(() => read(`{{ lookup('file', 'x') }} ${secret}`)).to.throw(/only Ansible can evaluate$/);
  });
});
