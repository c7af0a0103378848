// The effects of the scripts that preserve, stop, restore and verify etcd.

import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { renameSync, symlinkSync } from "node:fs";
import { expect } from "chai";
import {
  members,
  prints,
  restoreHelpOf34,
  thirdMemberDown,
  timesOut,
  unstartedMember,
  withoutQuorum,
} from "../../../kubespray/scripts/answers";
import { createCa } from "../../../kubespray/scripts/cluster-keys";
import { FakeHost } from "../../../kubespray/scripts/fake-host";

const wal = "member/wal/0";
const mounted = { "mountpoint -q */data": ":" };
const servesOnceStarted = { "etcdctl * get health": '[ -e "$STATE/started" ]' };
const variables = { FROM: "member", MEMBER_NAME: "etcd1" };

/** Returns certificates that openssl accepts, so that no slow RSA key is generated. */
function validCertificates() {
  const { certificate, key } = createCa();
  return Object.fromEntries(
    ["ca", "admin-cp1", "member-cp1"].flatMap((name) => [
      [`certs/${name}.pem`, certificate],
      [`certs/${name}-key.pem`, key],
    ]),
  );
}

describe("the recovery's etcd scripts", () => {
  const host = new FakeHost();

  it("keep the ID of a resumed recovery, and give the same plan a new ID in another directory", () => {
    const start = (name: string) =>
      host.pass("start", { files: { [`${name}/settings.yml`]: "" }, variables: { DIRECTORY: `~/${name}` } }).changed;
    expect(start("first")).to.have.all.keys("first/id", "first/started");
    expect(start("first")).to.deep.equal({});
    expect(start("second")["second/id"])
      .to.match(/^a[0-9a-f]{12}\n$/)
      .and.not.to.equal(host.read("first/id"));
  });

  it("preserve private copies once for each recovery", () => {
    const preserve = (KEPT: string, data: string, WITH_SNAPSHOT = "yes") =>
      host.pass("preserve", {
        files: { [`data/${wal}`]: data, "certs/ca.pem": data },
        variables: { KEPT, WITH_SNAPSHOT },
      }).changed;
    expect(preserve("~/kept/a1", "first")).to.include({ "kept/a1/etcd-snapshot.db": "first" });
    expect(preserve("~/kept/a1", "second")).to.deep.equal({});
    expect(preserve("~/kept/a2", "second")).to.include({ "kept/a2/etcd-snapshot.db": "second" });
    expect(preserve("~/kept/a3", "third", "no")).to.have.all.keys("kept/a3/pki.tar.gz");
    expect([host.mode("kept/a1"), host.mode("kept/a1/pki.tar.gz")]).to.deep.equal([0o700, 0o600]);
    const listing = String(execFileSync("tar", ["-tzf", host.path("kept/a1/pki.tar.gz")]));
    for (const name of ["certs/ca.pem", "etcd.env", "kube/admin.conf"]) expect(listing).to.contain(name);
  });

  for (const [place, mounts, archive] of [
    ["a directory", {}, "data.quorate-a1"],
    ["a mount point", mounted, "data/quorate-a1"],
  ] as const) {
    it(`archive the data in ${place}, and never overwrite an archive`, () => {
      const answers = { ...withoutQuorum, ...mounts };
      expect(host.pass("stop-etcd", { answers })).to.deep.include({
        changed: { [`data/${wal}`]: undefined, [`${archive}/${wal}`]: "old data" },
        actions: ["systemctl stop etcd.service", "systemctl disable etcd.service"],
      });
      expect(host.pass("stop-etcd", { answers }).changed).to.deep.equal({});
      const { changed } = host.pass("stop-etcd", { answers, files: { [`data/${wal}`]: "newer" } });
      expect(changed).to.deep.equal({ [`data/${wal}`]: undefined, [`${archive}.2/${wal}`]: "newer" });
    });

    it(`restore a snapshot into ${place} once, and keep the old data`, () => {
      const setup = { answers: { ...servesOnceStarted, ...mounts }, variables: { ...variables, FROM: "snapshot" } };
      const staged = host.pass("stage-restore", { ...setup, files: { "kept/a1/restore.db": "snapshot" } });
      expect(staged.changed).to.deep.equal({
        "kept/a1/restore.db": undefined,
        [`${archive}-staged/${wal}`]: "snapshot",
      });
      expect(staged.actions).to.have.length(1);
      expect(staged.actions[0]).to.match(/--initial-cluster-token quorate-a1 .*--bump-revision \d+ --mark-compacted/);
      expect(host.pass("start-restored", { ...setup, files: validCertificates() }).changed).to.deep.equal({
        [`${archive}-staged/${wal}`]: undefined,
        [`${archive}/${wal}`]: "old data",
        [`data/${wal}`]: "snapshot",
        "kept/a1/restored": "",
        "etcd.env":
          "ETCD_ELECTION_TIMEOUT=5000\nETCD_NAME=etcd1\nETCD_INITIAL_CLUSTER=etcd1=https://10.0.0.1:2380\nETCD_INITIAL_CLUSTER_STATE=existing\n",
      });
      expect(host.pass("start-restored", setup).changed).to.deep.equal({});
    });
  }

  it("archive the data next to the target of a symbolic link", () => {
    renameSync(host.path("data"), host.path("disk"));
    symlinkSync("disk", host.path("data"));
    expect(host.pass("stop-etcd", { answers: withoutQuorum }).changed).to.include({
      [`disk.quorate-a1/${wal}`]: "old data",
    });
  });

  it("stop nothing on a blank host", () => {
    const setup = { without: ["bin", "data", "units"], answers: { "* is-active *": "echo inactive; exit 3" } };
    expect(host.pass("stop-etcd", setup)).to.deep.include({ changed: {}, actions: [] });
  });

  it("stage the member's own data with etcdctl 3.4, which cannot bump the revision", () => {
    const setup = { variables, without: ["bin/etcdutl"], answers: { "* --help": restoreHelpOf34 } };
    const { changed, actions } = host.pass("stage-restore", setup);
    expect(changed).to.deep.equal({ [`data.quorate-a1-staged/${wal}`]: "old data" });
    expect(actions.join())
      .to.match(/^etcdctl snapshot restore/)
      .and.not.to.contain("--bump-revision");
  });

  it("do not replace the data if quorum returned after the restore was staged", () => {
    host.pass("stage-restore", { variables, files: validCertificates() });
    expect(host.run("start-restored", { variables })).to.deep.include({ status: 1, changed: {}, actions: [] });
  });

  it("give a blank IPv6 host certificates, settings and a unit", () => {
    const ca = createCa();
    host.pass("start-restored", {
      without: ["data", "etcd.env", "units/etcd.service"],
      files: { "certs/ca.pem": ca.certificate, "certs/ca-key.pem": ca.key, [`data.quorate-a1-staged/${wal}`]: "new" },
      variables: { ...variables, ADDRESS: "fd00::1", BIND_ADDRESS: "" },
      answers: { ...servesOnceStarted, "* is-active *": "echo inactive; exit 3" },
    });
    for (const role of ["admin", "member"]) {
      const certificate = new X509Certificate(host.read(`certs/${role}-cp1.pem`));
      expect(certificate.verify(new X509Certificate(ca.certificate).publicKey)).to.equal(true);
      for (const address of ["fd00::1", "127.0.0.1"]) expect(certificate.checkIP(address)).to.equal(address);
      expect(host.mode(`certs/${role}-cp1-key.pem`)).to.equal(0o600);
    }
    expect(host.read("etcd.env").split("\n")).to.include.members([
      "QUORATE_TEMPORARY=1",
      "ETCD_LISTEN_PEER_URLS=https://[fd00::1]:2380",
      "ETCD_CLIENT_CERT_AUTH=true",
    ]);
    expect(host.read("units/etcd.service")).to.contain("ExecStart=~/bin/etcd");
    expect(host.read(`data/${wal}`)).to.equal("new");
  });

  it("install the programs of a release that has no etcdutl", () => {
    const RELEASE = host.pack({ "v3.4/etcd": "server", "v3.4/etcdctl": "client", "v3.4/README.md": "" });
    const { changed } = host.pass("install-etcd", { without: ["bin"], variables: { RELEASE } });
    expect(changed).to.deep.equal({ "bin/etcd": "server", "bin/etcdctl": "client" });
    expect([host.mode("bin"), host.mode("bin/etcd")]).to.deep.equal([0o755, 0o755]);
  });

  it("remove down and unstarted members, and skip a member that is gone", () => {
    const ids = ["579e976e26c5d8dc", "20cb5d8cf89afbef"];
    const answers = { ...thirdMemberDown, "* member list": prints(members, unstartedMember) };
    const { actions } = host.pass("remove-members", { answers, variables: { MEMBER_IDS: `579e ${ids.join(" ")}` } });
    expect(actions).to.deep.equal(ids.map((id) => `etcdctl https://127.0.0.1:2379 member remove ${id}`));
  });

  it("move aside the certificates of node1, but not those of node10", () => {
    const moved = ["certs/admin-node1.pem", "certs/member-node1-key.pem"];
    const names = [...moved, "certs/node-node1.pem", "certs/admin-node10.pem", "certs/ca.pem"];
    const files = Object.fromEntries(names.map((name) => [name, name]));
    const { changed } = host.pass("move-certificates", { files, variables: { OF: "node1 ca" } });
    expect(changed).to.have.all.keys(moved.flatMap((name) => [name, `kept/a1/files${host.path(name)}`]));
  });

  it("restart etcd only if it runs with the temporary settings", () => {
    expect(host.pass("load-etcd-settings").actions).to.deep.equal([]);
    const { actions } = host.pass("load-etcd-settings", { environment: { QUORATE_TEMPORARY: "1" } });
    expect(actions).to.deep.equal(["systemctl restart etcd.service"]);
  });

  it("wait for the member, and print its cluster ID", () => {
    const answers = { ...servesOnceStarted, "sleep *": ': >"$STATE/started"' };
    const result = host.pass("verify-etcd", { answers, variables: { MEMBER_COUNT: "3", WAIT_SECONDS: "40" } });
    expect(result).to.deep.include({ out: "14841639068965178418\n", changed: {}, actions: ["sleep 2"] });
  });

  it("wait for a new member on another host to start", () => {
    const early = [...members.split("\n").slice(1), unstartedMember].join("\n");
    const answers = {
      "* member list*": `if [ -e "$STATE/started" ]; then ${prints(members)}; else ${prints(early)}; fi`,
      "sleep *": ': >"$STATE/started"',
    };
    const result = host.pass("verify-etcd", { answers, variables: { MEMBER_COUNT: "3", WAIT_SECONDS: "40" } });
    expect(result.actions).to.deep.equal(["sleep 2"]);
  });

  for (const command of ["alarm list", "member list", "endpoint status"]) {
    it(`fail the verification if ${command} times out`, () => {
      const setup = { answers: { [`* ${command}*`]: timesOut }, variables: { MEMBER_COUNT: "3" } };
      expect(host.run("verify-etcd", setup)).to.include({ status: 1, out: "" });
    });
  }
});
