// The TLS pipe works with every openssl that a node may have, trusts only the declared CA, and runs only a program that root controls.

import { chmodSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { installOpenssl } from "../lab/binaries";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { type ClientSettings, TlsCluster } from "./tls-cluster";
import { useEtcd } from "./use-etcd";

describe("the TLS pipe", function () {
  this.timeout(openTimeoutMs);
  const etcd = useEtcd("3.5");
  let lab: TlsCluster;
  before(async () => {
    lab = await TlsCluster.open(etcd(), "misnamed");
    await lab.cluster.untilServing(["cp-0", "cp-1"]);
  });
  after(() => lab?.close());

  for (const version of ["1.0.2", "1.1.1", "3"])
    it(`gives the same results with openssl ${version}`, async function () {
      const { directory } = labOrSkip(this, await installOpenssl(version));
      const environment = { PATH: `${join(directory, "bin")}:${process.env.PATH}`, SSL_CERT_FILE: lab.file("ca.crt") };
      const cases: readonly (readonly [string, string, ClientSettings])[] = [
        ["seen", "cp-0", {}],
        ["seen", "cp-0", { host: "localhost" }],
        // The system's CA file would accept the server.
        ["certificate", "cp-0", { ca: "other-ca" }],
        ["certificate", "cp-0", { identity: "expired" }],
        ["certificate", "cp-1", {}],
        ["certificate", "cp-1", { host: "localhost" }],
        ["refused", "cp-2", {}],
      ];
      for (const [expected, name, settings] of cases) {
        const { answers, isDirect } = await lab.client(name, { ...settings, environment }).observe();
        const outcome = answers.read.kind === "seen" ? "seen" : answers.read.failure;
        expect([outcome, isDirect], `${name} ${JSON.stringify([settings, answers.read])}`).to.deep.equal([
          expected,
          true,
        ]);
      }
    });

  it("does not run an openssl that another user can change, and falls back to etcdctl", async () => {
    const [directory, ran] = [lab.file("bin"), lab.file("ran")];
    mkdirSync(directory, { mode: 0o755 });
    writeFileSync(join(directory, "openssl"), `#!/bin/sh\ntouch ${ran}\n`);
    const observe = async (mode: number) => {
      chmodSync(join(directory, "openssl"), mode);
      const { answers, isDirect } = await lab
        .client("cp-0", { environment: { PATH: `${directory}:${process.env.PATH}` } })
        .observe();
      return { read: answers.read.kind, isDirect, hasRun: existsSync(ran) };
    };
    expect(await observe(0o777)).to.deep.equal({ read: "seen", isDirect: false, hasRun: false });
    expect(await observe(0o755)).to.include({ hasRun: true });
  });
});
