// Checks a snapshot's etcd users before a restore.

import { expect } from "chai";
import { writeMessage } from "../../../src/core/protobuf";
import { writeWithoutAuthentication } from "../../../src/etcd-data/users";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { requireSnapshotAccess, survivorAccessWarnings } from "../../../src/runs/restore/etcd-users";
import { TestCa } from "../../causes/certificates";
import { change, declare, fields, healthyViews, membership, silent } from "../../etcd/plan/builders";
import { keySpaceOf, keyValue, pair } from "../../etcd-data/key-spaces";
import { useScratchDirectory } from "../../etcd-data/scratch-directory";

const password = "hunter2 é";
/** From libxcrypt. */
const hash = "$2a$04$abcdefghijklmnopqrstuuVisQqXDVwhaWoyi70UhhCLcmnrgcq6u";

describe("the users of a snapshot to restore", () => {
  const path = useScratchDirectory();

  /** Returns the warnings. */
  function check(client: object, pem?: string, file = "snapshot"): readonly string[] {
    const printed: string[] = [];
    const certificates = [{ role: "client" as const, path: "/c.crt", state: "readable" as const, names: [], pem }];
    const views = change(healthyViews(membership(["cp-0"]), ["cp-0"]), "cp-0", fields({ certificates }));
    const etcd = declare(1, "systemd", { client: { certificate: "/c.crt", ...client } });
    requireSnapshotAccess({ etcd, views, print: (line) => printed.push(line) }, path(file));
    return printed;
  }

  beforeEach(() => {
    const user = (name: string, role: string, stored: string) =>
      pair(name, writeMessage({ 1: name, 2: stored, 3: role }));
    const buckets = new Map([
      ["auth", [pair("authEnabled", "\x01")]],
      ["authUsers", [user("admin", "root", ""), user("app", "reader", hash), user("root", "root", hash)]],
    ]);
    writeSnapshot(path("snapshot"), keySpaceOf([keyValue("/a", "value")]), { otherBuckets: () => buckets });
  });

  it("must include the user, with its password and the root role [guard: restore-snapshot-without-access]", () => {
    expect(check({ password })).to.deep.equal([]);
    for (const client of [{ password: "hunter2" }, { user: "app", password }, { user: "admin", password }])
      expect(() => check(client)).to.throw("would deny");
  });

  it("must include the certificate's common name if there is no password", () => {
    const authority = new TestCa("etcd-ca");
    const [admin, app] = ["admin", "app"].map((name) => authority.sign(name, "IP:10.0.0.10").certificate);
    authority.close();
    expect(check({}, admin)).to.deep.equal([]);
    expect(() => check({}, app)).to.throw("would deny");
    expect(check({ command: ["/opt/etcdctl"] }, app).join()).to.contain("could not be checked");
    expect(check({}).join()).to.contain("could not be checked");
  });

  it("do not matter in a copy without authentication", () => {
    writeWithoutAuthentication(path("snapshot"), path("copy"));
    expect(check({ password: "lost" }, undefined, "copy")).to.deep.equal([]);
  });
});

describe("a survivor that accepts no login", () => {
  it("causes a warning only if there is a password to check", () => {
    const views = change(healthyViews(membership(["cp-0"]), ["cp-0"]), "cp-0", silent("no-answer", "timed out"));
    const warnings = (client: object) =>
      survivorAccessWarnings({ etcd: declare(1, "systemd", { client }), views }, "cp-0");
    expect(warnings({ password }).join()).to.contain("cannot be checked").and.not.contain(password);
    expect(warnings({})).to.deep.equal([]);
  });
});
