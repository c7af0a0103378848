// Sites as people write them: Quorate sees a host as kubespray does, and its edits fit back into the site's own inventory.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import { addressArguments } from "../../../src/adapters/open-ssh-node/ssh-options";
import { controlPlaneOfSite } from "../../../src/kubespray/derive/observed-control-plane";
import { deriveRecovery } from "../../../src/kubespray/prove/recovery";
import { EffectiveVariables } from "../../../src/kubespray/read/effective-variables";
import { parseIniInventory } from "../../../src/kubespray/read/parse-ini";
import { loadRecoveryOptions } from "../../../src/kubespray/read/recovery-options";
import { tacoRequest, tacoSite } from "../../kubespray/situation-case";
import { threeNodes, writeFiles } from "../../kubespray/source-cases";
import { skip } from "../../skip";
import { expectWording } from "../../wording";

describe("a site", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-sites-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function load(files, options = {}) {
    writeFiles(join(folder, "site"), files);
    const inventory = [`site/${Object.keys(files)[0]}`];
    const common = { baseFolder: folder, output: "out", flavor: "kubespray", kubesprayVersion: "v2.30.0" };
    return loadRecoveryOptions({ ...common, inventory, ...options });
  }

  function derive(files, options) {
    const { site, request } = load(files, options);
    const result = deriveRecovery(site, request, undefined);
    if (result.kind === "refused")
      return { refusals: result.violations.map(({ code, message }) => `${code}: ${message}`) };
    const texts = Object.fromEntries(result.files.map(({ path, text }) => [path, text]));
    const read = (name = "hosts.ini") =>
      new EffectiveVariables({ ...site, inventory: parseIniInventory(name, texts[name]) });
    return { ...result, texts, read, refusals: [] };
  }

  const accessOf = (files, options = {}) => {
    const { site, request } = load(files, options);
    return controlPlaneOfSite(site, request.tree, { baseFolder: folder }).controlPlane.nodes.cp1.access;
  };
  const lost = (...hosts) => ({ brokenEtcd: hosts, brokenControlPlane: hosts });

  describe("as kubespray sees it", () => {
    it("has the variables of k8s_cluster without that group, from the release that builds it", () => {
      const files = {
        "hosts.ini": `${threeNodes}[kube_node]\nw1 ip=10.0.0.9\n`,
        "group_vars/k8s_cluster/site.yml": "kube_encrypt_secret_data: true\nansible_user: ops\nwins: cluster\n",
        "group_vars/etcd.yml": "wins: etcd\n",
      };
      const variables = derive(files, lost("cp2")).read();
      const values = [variables.text("w1", "kube_encrypt_secret_data"), variables.text("cp1", "wins")];
      expect(values).to.deep.equal(["true", "cluster"]);
      expect([accessOf(files).user, accessOf(files, { kubesprayVersion: "v2.26.0" }).user]).to.deep.equal([
        "ops",
        undefined,
      ]);
    });

    it("keeps its own inventory_dir, also in a project that is moved", () => {
      const files = {
        "hosts.ini": threeNodes,
        "group_vars/all.yml":
          'ansible_ssh_private_key_file: "{{ keys | default(credentials_dir) }}/{{ inventory_hostname }}"\n',
      };
      expect(accessOf(files).identityFile).to.equal(join(folder, "site/credentials/cp1"));
      const directory = (more) =>
        parse(derive(files, { ...lost("cp2"), ...more }).texts["recovery-vars.yml"]).inventory_dir;
      expect(directory({})).to.equal(join(folder, "site"));
      expect(directory({ isInProgram: true })).to.equal("{{ inventory_file | dirname }}/../site");
    });

    it("is reached through the host named bastion, with the same key, unless it sets its own route", () => {
      const hosts = `${threeNodes}[bastion]\nbastion ansible_host=192.0.2.1 ansible_user=jump ansible_port=2222\n`;
      const files = (more) => ({ "hosts.ini": `${hosts}[all:vars]\nansible_ssh_private_key_file=/keys/id\n${more}` });
      expect(addressArguments(accessOf(files(""))).at(-1)).to.equal(
        "ProxyCommand=ssh -p 2222 -l jump -i /keys/id -W '[%h]:%p' -- 192.0.2.1",
      );
      expect(accessOf(files("ansible_ssh_common_args=-A\n"))).not.to.have.property("jumpHost");
      const own =
        "ansible_ssh_common_args=-J {{ hostvars.bastion.ansible_user }}@{{ hostvars['bastion']['ansible_host'] }}\n";
      expect(accessOf(files(own)).jumpHost).to.equal("jump@192.0.2.1");
    });
  });

  describe("with a replaced host", () => {
    const yaml = `all:
  hosts:
    cp1:  # the first
      ansible_host: 10.0.0.1
      ip: "10.0.0.1"
    cp2: { ip: 10.0.0.2 }
    cp3:
      ip: 10.0.0.3
  children:
    kube_control_plane: &masters
      hosts:
        cp1:
        cp2:
        cp3:
    etcd: *masters
`;
    const ini = threeNodes.replace("cp1 ip=10.0.0.1", "cp1  ansible_host=10.0.0.1 ip=10.0.0.1  # the first");
    const replacing = (newHost, address) => ({ replacements: [{ oldHost: "cp1", newHost, address }] });

    for (const [name, text] of Object.entries({
      "hosts.ini": ini,
      "hosts.yml": yaml,
      hosts: ini.replaceAll("\n", "\r\n"),
    }))
      it(`gets a patch for ${name} that changes its name, its address or both`, function () {
        if (spawnSync("patch", ["--version"]).status !== 0) skip(this, "needs patch");
        for (const [newHost, address] of [
          ["cp1", "10.0.0.21"],
          ["cp4", "10.0.0.1"],
          ["cp4", "10.0.0.21"],
        ]) {
          const { texts, proof } = derive({ [name]: text }, replacing(newHost, address));
          const isSucceeded = newHost === "cp4" && address === "10.0.0.1";
          expect(parse(texts["settings.yml"]).quorate_plan.SUCCEEDED_HOSTS).to.equal(isSucceeded ? "cp1" : "");
          writeFiles(folder, { "out/inventory.patch": texts["inventory.patch"] });
          const command = /run: (patch .*)/.exec(proof.followUp.join("\n"))[1];
          expect(spawnSync("sh", ["-c", command]).status, command).to.equal(0);
          const patched = readFileSync(join(folder, "site", name), "utf8");
          const variables = new EffectiveVariables(load({ [name]: patched }).site);
          const values = ["ansible_host", "ip", "etcd_member_name"].map((key) => variables.text(newHost, key));
          expect([variables.tree.hostsOf("etcd")[0], ...values]).to.deep.equal([newHost, address, address, newHost]);
          expect(patched).to.contain("# the first");
        }
      });

    it("gets sentences instead if lines cannot express the edit [guard: patch-with-other-edits]", () => {
      const ranges = "[kube_control_plane]\ncp[1:3]\n[etcd:children]\nkube_control_plane\n";
      const { texts, proof } = derive({ "hosts.ini": ranges }, { ...lost("cp1"), kubesprayVersion: "v2.27.0" });
      expect(texts).not.to.have.property("inventory.patch");
      expect(proof.followUp[0]).to.contain("set etcd_member_name=cp1 for cp1");
    });

    it("leaves the secrets of host_vars out of the patch, and refuses what it cannot hand on", () => {
      const renamed = (vars, hosts = threeNodes) =>
        derive({ "hosts.ini": hosts, "host_vars/cp1.yml": vars }, replacing("cp4", "10.0.0.21"));
      const { texts, proof } = renamed("ansible_become_password: S3cret\nnode_labels: {a: b}\n");
      expect(texts["inventory.patch"]).to.contain("+cp4 ip=10.0.0.21").and.not.to.contain("S3cret");
      expect(proof.followUp.join()).to.contain("In host_vars, rename cp1 to cp4");
      expect(renamed("$ANSIBLE_VAULT;1.1;AES256\n6162\n").refusals.join()).to.contain("vault-encrypted");
      expect(renamed("ansible_host: 192.0.2.1\n").proof.notes.join()).to.contain("one address for ssh and another");
    });

    it("is refused if host_vars would keep the old address", () => {
      const files = { "hosts.ini": threeNodes, "host_vars/cp1.yml": "ip: 10.0.0.1\n" };
      expect(derive(files, replacing("cp1", "10.0.0.21")).refusals.join()).to.match(
        /^replacement-name: .*cp1\.yml:1 sets ip/,
      );
    });
  });

  describe("whose etcd is run by kubeadm", () => {
    const files = { "hosts.ini": threeNodes, "group_vars/all.yml": "etcd_deployment_type: kubeadm\n" };

    it("loses the member of a reinstalled master, which then joins through cluster.yml", () => {
      const { proof, command, restoreCommand } = derive(files, { brokenControlPlane: ["cp1"] });
      expect(proof.preparation.filter(({ kind }) => kind === "removeMember")).to.deep.equal([
        { kind: "removeMember", via: "cp2", memberName: "cp1", memberId: undefined },
      ]);
      expect([command.includes(" cluster.yml "), restoreCommand, proof.followUp.length]).to.deep.equal([
        true,
        undefined,
        1,
      ]);
    });

    it("is restored on its survivors first if quorum is lost", () => {
      expect(derive(files, lost("cp1", "cp2")).refusals.join()).to.match(/^data-source-missing/);
      const { proof, restoreCommand, read } = derive(files, { ...lost("cp1", "cp2"), sourceSurvivor: "cp3" });
      expect(restoreCommand).to.equal(`quorate restore --inventory ${folder}/out/survivors.ini --survivor cp3`);
      const survivors = read("survivors.ini");
      expect([survivors.tree.hostsOf("etcd"), survivors.text("cp3", "inventory_dir")]).to.deep.equal([
        ["cp3"],
        join(folder, "site"),
      ]);
      expect(proof.preparation.map(({ kind }) => kind)).not.to.include("restore");
    });

    it("is refused without a survivor [guard: kubeadm-etcd-without-survivor]", () => {
      const { refusals } = derive(files, { ...lost("cp1", "cp2", "cp3"), snapshot: "s.db" });
      expect(refusals.join()).to.match(/^kubeadm-etcd: .*no control-plane host is left/);
    });
  });

  describe("that must follow kubespray's own procedure", () => {
    const stock = (options, hosts = threeNodes, more = {}) =>
      derive({ "hosts.ini": hosts, ...more }, { brokenGroups: true, ...options });

    it("gets the groups of the tacoplay guide's example, and no script", () => {
      const options = { ...tacoRequest, kubesprayVersion: undefined, sourceSurvivor: "taco-w1" };
      const { read, texts, proof, command } = stock(options, tacoSite);
      const masters = ["taco-m1", "taco-m2", "taco-m3"];
      const groups = ["etcd", "broken_etcd", "broken_kube_control_plane"].map((name) => read().tree.hostsOf(name));
      expect(groups).to.deep.equal([["taco-w1", ...masters, "taco-w2"], masters, masters]);
      expect(read().text("taco-w1", "etcd_member_name")).to.equal("etcd4");
      const guard = ["guard-reset.yml", "action_plugins/command.py", "scripts/guard-reset.sh"];
      expect(texts).to.have.all.keys("hosts.ini", "PROOF.md", ...guard);
      expectWording([...proof.notChecked, ...proof.notes, command]);
    });

    it("keeps a member's name, at the position from which it can join", () => {
      const variables = stock(lost("cp2")).read();
      expect([variables.tree.hostsOf("etcd"), variables.text("cp2", "etcd_member_name")]).to.deep.equal([
        ["cp1", "cp2", "cp3"],
        "etcd2",
      ]);
    });

    it("caches the facts of the workers before the role deletes anything", () => {
      const commandFor = (hosts) => stock({ ...lost("cp2"), kubesprayVersion: "v2.31.0" }, hosts).command;
      expect(commandFor(`${threeNodes}[kube_node]\nw1 ip=10.0.0.9\n`)).to.match(
        / playbooks\/facts\.yml && .* recover-control-plane\.yml --limit /,
      );
      expect(commandFor(threeNodes)).not.to.contain("facts.yml");
    });

    it("is refused where the role does harm [guard: stock-recovery-harms]", () => {
      const etcdOf = (line) => ({ "group_vars/all.yml": `${line}\n` });
      const found = [
        stock(lost("cp1")),
        stock({ replacements: [{ oldHost: "cp1", newHost: "m4", address: "10.0.0.21" }] }),
        stock(lost("cp2"), `${threeNodes}[kube_node]\ncp20\n`),
        stock({ ...lost("cp2", "cp3"), sourceSurvivor: "cp1", kubesprayVersion: "v2.31.0" }),
        stock({ ...lost("cp1", "cp2", "cp3"), snapshot: "s.db" }),
        stock(lost("cp2"), threeNodes, etcdOf("etcd_version: v3.4.13")),
        stock(lost("cp2"), threeNodes, etcdOf("etcd_deployment_type: kubeadm")),
      ].map(({ refusals }) => refusals);
      expect(found.map((refusals) => refusals.length)).to.deep.equal(Array(7).fill(1));
      expectWording(found.flat());
    });
  });
});
