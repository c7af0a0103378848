// The scripts that undelete runs on a node, in a local shell: the copy of the WAL, and an API session without credentials.

import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { openApiClient } from "../../../src/adapters/api-client";
import { localTransport } from "../../../src/adapters/local-node";
import { type PrivateDirectory, privateDirectory } from "../../../src/adapters/private-directory";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { downloadWal } from "../../../src/adapters/wal-download";

describe("undelete's scripts on a node", function () {
  this.timeout(60_000);
  const link = new SessionLink("local", localTransport(false), { timeoutSeconds: 60 });
  let directory: PrivateDirectory;
  const made = (name: string): string => {
    mkdirSync(join(directory.path, name));
    return join(directory.path, name);
  };
  before(() => {
    directory = privateDirectory();
  });
  after(async () => {
    await link.close();
    directory.remove();
  });

  it("copy the WAL files byte for byte, and no other file", async () => {
    const [from, into] = [made("it's a wal"), made("copy")];
    const [name, content] = ["0000000000000000-0000000000000000.wal", randomBytes(3_000_000)];
    writeFileSync(join(from, name), content);
    for (const other of ["0.tmp", "other.wal"]) writeFileSync(join(from, other), "");
    expect(await downloadWal(link, from, into)).to.deep.equal({ kind: "done" });
    expect(readdirSync(into).filter((file) => /wal|tmp/.test(file))).to.deep.equal([name]);
    expect(readFileSync(join(into, name)).equals(content)).to.equal(true);
  });

  it("report a WAL directory that is empty or missing", async () => {
    expect(await downloadWal(link, made("empty"), made("a")))
      .to.have.property("message")
      .that.contains("no WAL files");
    expect(await downloadWal(link, join(directory.path, "none"), made("b"))).to.have.property("kind", "failed");
  });

  it("send no request with a kubeconfig that has no client certificate", async () => {
    const kubeconfig = join(directory.path, "token.conf");
    writeFileSync(kubeconfig, "users:\n- user:\n    token: abc\n");
    const api = openApiClient(link, [kubeconfig]);
    expect(await api.request({ method: "GET", path: "/api" })).to.deep.equal({
      kind: "failed",
      message: `no kubeconfig with a single cluster and a client certificate in ${kubeconfig}`,
    });
    await api.close();
  });
});
