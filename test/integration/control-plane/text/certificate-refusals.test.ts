// The refusals of the steps that copy, restore and renew certificates, with real tar and openssl.

import { execFileSync } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { rmSync } from "node:fs";
import { expect } from "chai";
import { renderPkiStep } from "../../../../src/certificates/text/step-command";
import { renderStep } from "../../../../src/control-plane/text/step-command";
import type { DeliverPkiStep } from "../../../../src/nodes/steps/deliver-pki";
import { expectRefusal, foreignLinks, useScratchNode } from "../../../control-plane/text/scratch-node";

const base = { node: "cp-0", reason: "test" };
const fullArchive = 'tar() { command tar "$@"; case $1 in -c*) echo "No space left" >&2; return 2 ;; esac; }';

describe("the certificate steps", () => {
  const node = useScratchNode();
  const pair = (name: string) => ({ path: node.path(`${name}.crt`), keyPath: node.path(`${name}.key`) });
  const installed = () => Object.fromEntries(node.list("pki").map((name) => [name, node.read(`pki/${name}`)]));
  const old = { "ca.crt": "old certificate", "ca.key": "old key" };

  beforeEach(() => {
    for (const [name, text] of Object.entries(old)) node.write(`pki/${name}`, text);
  });

  /** Writes a self-signed certificate and its key. */
  function createPair(name: string, { isCa = true } = {}): void {
    node.write("openssl.conf", `[req]\ndistinguished_name=name\n[name]\n[own]\nbasicConstraints=CA:${isCa}\n`);
    node.write(`${name}.key`, "");
    const request = "openssl req -x509 -config openssl.conf -extensions own -subj /CN=kubernetes -nodes";
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout ${name}.key`;
    const { status, stderr } = node.run(`${request} ${key} -out ${name}.crt`);
    expect(status, stderr).to.equal(0);
  }

  /** Returns an archive in which the files of `sent/` have the paths of `pki/`. */
  const archive = () =>
    execFileSync("tar", ["-cz", "-C", node.path("."), `--transform=s,^sent,${node.path("pki").slice(1)},`, "sent"]);

  describe("copyAuthorities", () => {
    let script: string;
    beforeEach(() => {
      createPair("sent/ca");
      const fingerprint = new X509Certificate(node.read("sent/ca.crt")).fingerprint256;
      script = renderStep({
        kind: "copyAuthorities",
        ...base,
        from: "cp-1",
        authorities: [{ ...pair("pki/ca"), fingerprint }],
        others: [],
        added: [],
        replaced: [],
        settings: [],
        archiveDirectory: node.path("archive"),
      });
    });

    function expectRefused(code: number, reason: string, { setup = "", input = archive() } = {}): void {
      expectRefusal(node.run(script, { setup, input }), code, reason);
      expect([installed(), node.list("state")]).to.deep.equal([old, []]);
    }

    it("installs the agreed CA and archives the old one", () => {
      expect(node.run(script, { input: archive() })).to.include({ status: 0, stderr: "" });
      expect(installed()).to.deep.equal({ "ca.crt": node.read("sent/ca.crt"), "ca.key": node.read("sent/ca.key") });
      expect(node.list("archive")).to.have.length(1);
    });

    it("refuses a truncated archive [guard: copy-ca-from-truncated-archive]", () => {
      expectRefused(2, "unexpected end of file", { input: archive().subarray(0, -4) });
    });

    for (const name of Object.keys(old)) {
      it(`refuses an archive without ${name} [guard: copy-ca-without-pair]`, () => {
        rmSync(node.path(`sent/${name}`));
        expectRefused(65, "does not contain both");
      });

      it(`refuses an archive in which ${name} is a link [guard: copy-ca-without-pair]`, () => {
        node.write("elsewhere", node.read(`sent/${name}`));
        rmSync(node.path(`sent/${name}`));
        node.link(`sent/${name}`, "elsewhere");
        expectRefused(65, "does not contain both");
      });
    }

    it("refuses another CA with the same name [guard: copy-wrong-ca]", () => {
      createPair("sent/ca");
      expectRefused(65, "is not the CA that the other nodes agree on");
    });

    it("refuses the key of another CA [guard: copy-ca-with-wrong-key]", () => {
      createPair("other");
      node.write("sent/ca.key", node.read("other.key"));
      expectRefused(65, "the key in the archive does not match");
    });

    it("refuses to archive keys in a world-writable directory [guard: store-in-unsafe-directory]", () => {
      expectRefused(65, "only root can write to", { setup: "mkdir -m 777 archive" });
      expect(node.list("archive")).to.deep.equal([]);
    });

    it("keeps the old CA if it cannot be archived [guard: replace-unarchived-ca]", () => {
      expectRefused(2, "No space left", { setup: fullArchive });
    });
  });

  describe("collectPki", () => {
    it("prints no archive if none of the paths exists [guard: collect-pki-without-files]", () => {
      const script = renderPkiStep({ kind: "collectPki", ...base, paths: [node.path("none")], excluded: [] });
      expect(node.run(script)).to.include({ status: 66, stdout: "" });
    });

    it("prints no archive if systemd does not list a unit's files in time [guard: collect-pki-incomplete-list]", () => {
      node.write("bin/systemctl", "#!/bin/sh\nexit 124\n");
      const none = { files: [], declared: [], required: [], mounts: [], unwanted: [] };
      const references = { manifestDirectory: node.path("none"), units: ["etcd"], ...none };
      const step = { kind: "collectPki", ...base, paths: [node.path("bin")], excluded: [], references } as const;
      const setup = `chmod +x bin/systemctl; PATH=${node.path("bin")}:$PATH`;
      expect(node.run(renderPkiStep(step), { setup })).to.include({ status: 75, stdout: "" });
    });
  });

  describe("deliverPki", () => {
    beforeEach(() => node.write("sent/sa.key", "restored"));

    function deliver(changes: Partial<DeliverPkiStep> = {}, setup = "") {
      const input = archive();
      const sha256 = createHash("sha256").update(input).digest("hex");
      const step = { kind: "deliverPki", ...base, paths: [node.path("pki")], localFile: "pki.tgz", sha256 } as const;
      return node.run(renderStep({ ...step, ...changes }), { input, setup });
    }

    function expectRefused(code: number, reason: string, changes?: Partial<DeliverPkiStep>): void {
      expectRefusal(deliver(changes), code, reason);
      expect([installed(), node.list("state")]).to.deep.equal([old, []]);
    }

    it("installs a missing file next to an identical one", () => {
      node.write("sent/ca.key", old["ca.key"]);
      expect(deliver()).to.include({ status: 0, stderr: "" });
      expect(installed()).to.deep.equal({ ...old, "sa.key": "restored" });
    });

    it("refuses an archive with another checksum [guard: deliver-pki-wrong-checksum]", () => {
      expectRefused(65, "checksum mismatch", { sha256: "0".repeat(64) });
    });

    it("refuses an archive without the requested paths [guard: deliver-pki-without-files]", () => {
      expectRefused(66, "no files under the requested paths", { paths: [node.path("none")] });
    });

    it("installs nothing if one file exists with other content [guard: deliver-pki-over-other-files]", () => {
      node.write("sent/ca.key", "another key");
      expectRefused(73, node.path("pki/ca.key"));
    });

    it("installs nothing through another user's link [guard: deliver-pki-through-foreign-link]", () => {
      node.write("sent/etcd/ca.key", "restored");
      node.write("other/kept", "");
      node.link("pki/etcd", "other");
      expectRefusal(deliver({}, foreignLinks), 65, "symbolic link owned by another user");
      expect([node.list("other"), node.has("pki/sa.key")]).to.deep.equal([["kept"], false]);
    });

    it("replaces a file whose name has a space", () => {
      node.write("pki/old ca.crt", "old");
      node.write("sent/old ca.crt", "restored");
      expect(deliver({ archiveDirectory: node.path("archive") })).to.include({ status: 0, stderr: "" });
      expect(node.read("pki/old ca.crt")).to.equal("restored");
    });

    it("refuses to replace a file with a link [guard: deliver-pki-link-over-file]", () => {
      node.link("sent/ca.key", "sent/sa.key");
      expectRefused(65, "is a symbolic link in the backup", { archiveDirectory: node.path("archive") });
    });
  });

  describe("renewCertificates", () => {
    beforeEach(() => {
      createPair("pki/ca");
      createPair("pki/server", { isCa: false });
    });

    function renew(setup = "") {
      const request = { ...pair("pki/server"), holder: "file", subject: "/CN=server", names: [], usages: [] } as const;
      const script = renderStep({
        kind: "renewCertificates",
        ...base,
        certificates: [{ ...request, days: 1, authority: pair("pki/ca") }],
        archiveDirectory: node.path("archive"),
        isOfEtcd: false,
        restarted: { service: "kubelet", programs: [] },
      });
      return node.run(script, { setup });
    }

    function expectRefused(code: number, reason: string, setup?: string): void {
      const before = installed();
      expectRefusal(renew(setup), code, reason);
      expect([installed(), node.list("state"), node.has("calls")]).to.deep.equal([before, [], false]);
    }

    it("installs a certificate that the CA signed, and restarts the kubelet", () => {
      expect(renew()).to.include({ status: 0, stderr: "" });
      const { publicKey } = new X509Certificate(node.read("pki/ca.crt"));
      expect(new X509Certificate(node.read("pki/server.crt")).verify(publicKey)).to.equal(true);
      expect(node.read("calls")).to.equal("systemctl stop -- kubelet\nsystemctl start -- kubelet\n");
    });

    it("changes and stops nothing if the new certificate does not verify [guard: install-unverified-certificate]", () => {
      createPair("pki/ca", { isCa: false });
      expectRefused(2, "invalid CA certificate");
    });

    it("changes and stops nothing if the old one cannot be archived [guard: renew-unarchived-certificate]", () => {
      expectRefused(2, "No space left", fullArchive);
    });
  });
});
