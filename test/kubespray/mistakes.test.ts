// Options that look valid, but would harm a host or lose data unnoticed.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { deriveRecovery } from "../../src/kubespray/prove/recovery";
import { loadRecoveryOptions } from "../../src/kubespray/read/recovery-options";

const hosts = `[kube_control_plane]
cp1 ip=10.0.0.1
cp2 ip=10.0.0.2
cp3 ip=10.0.0.3
[etcd:children]
kube_control_plane
[kube_node]
w1 ansible_host=10.0.0.4
`;

describe("a kubespray recovery with a mistaken option", () => {
  let baseFolder = "";
  before(() => {
    baseFolder = mkdtempSync(join(tmpdir(), "quorate-mistakes-"));
    mkdirSync(join(baseFolder, "tree"));
    writeFileSync(join(baseFolder, "hosts.ini"), hosts);
    writeFileSync(join(baseFolder, "tree/recover-control-plane.yml"), "---\n");
    writeFileSync(join(baseFolder, "tree/galaxy.yml"), "version: 2.30.0\n");
  });
  after(() => rmSync(baseFolder, { recursive: true }));

  function derive(options) {
    const defaults = { inventory: ["hosts.ini"], output: "out", flavor: "kubespray", extraVars: [], replacements: [] };
    const { site, request } = loadRecoveryOptions({ ...defaults, baseFolder, kubesprayDirectory: "tree", ...options });
    return deriveRecovery(site, request, undefined);
  }

  it("is refused if a replacement has another host's address", () => {
    const replace = (address) => derive({ replacements: [{ oldHost: "cp3", newHost: "cp4", address }] });
    expect(replace("10.0.0.2").violations[0].message).to.contain("is the address of cp2");
    expect(replace("10.0.0.4").violations[0].message).to.contain("is the address of w1");
    expect(replace("10.0.0.3").kind).to.equal("proven");
  });

  it("is refused if the checkout is another release than the specified one", () => {
    expect(() => derive({ brokenEtcd: ["cp3"], kubesprayVersion: "v2.20.0" })).to.throw("is kubespray v2.30.0");
    expect(derive({ brokenEtcd: ["cp3"], kubesprayVersion: "v2.31.0" }).kind).to.equal("proven");
  });

  it("says first that a snapshot loses the survivor's newer writes", () => {
    const { proof } = derive({ brokenEtcd: ["cp1", "cp3"], snapshot: "old.db" });
    expect(proof.notes[0]).to.match(/old\.db.* are lost\. cp2 .*--survivor/);
  });
});
