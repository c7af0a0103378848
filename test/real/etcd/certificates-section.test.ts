// Runs the probe's certificates section on files from openssl, to check that CAs with the same name are distinguished.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { foreignCaFaults } from "../../../src/etcd/plan/assess/foreign-ca";
import { parseCertificates } from "../../../src/etcd/probe/certificates";
import { lateMember } from "../../etcd/probe/late-member";
import { Authority } from "../lab/certificates";

describe("the certificates section of the probe", () => {
  let folder = "";
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-certificates-"));
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  /** Observes a node whose certificate was signed by the given CA. */
  const observe = async (name: string, issuer: Authority) => {
    const { certificate, key } = await issuer.issue({ commonName: name, alternativeNames: [`DNS:${name}.lab`] });
    const [ca, peer] = [join(folder, `${name}-ca.crt`), join(folder, `${name}.crt`)];
    writeFileSync(ca, issuer.own.certificate);
    writeFileSync(peer, `${key}${certificate}`);
    const script = renderTemplate("etcd/probe/certificates", {
      certificates: [
        { role: "ca", path: ca },
        { role: "peer", path: peer },
      ],
    });
    const stdout = execFileSync("sh", ["-c", script], { encoding: "utf8" });
    const certificates = parseCertificates({ stdout, stderr: "", exitCode: 0, timedOut: false });
    return { ...lateMember, certificates };
  };

  it("detects that a node's CA differs from that of its peers, and prints no private key", async () => {
    const ours = await Authority.create(join(folder, "ours"));
    const another = await Authority.create(join(folder, "another"));
    const [first, second, rebuilt] = [
      await observe("cp-0", ours),
      await observe("cp-1", ours),
      await observe("cp-2", another),
    ];
    expect(rebuilt.certificates.map(({ isSignedByCa }) => isSignedByCa)).to.deep.equal([true, true]);
    expect(JSON.stringify(rebuilt.certificates)).to.not.contain("PRIVATE KEY");
    expect(foreignCaFaults(second, [{ node: "cp-0", etcd: first }])).to.deep.equal([]);
    expect(foreignCaFaults(rebuilt, [{ node: "cp-0", etcd: first }]).join()).to.match(/cp-2.crt is not signed by/);
  });
});
