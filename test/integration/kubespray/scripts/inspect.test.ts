// The facts that inspect.sh reports about a host or a certificate backup.

import { expect } from "chai";
import {
  members,
  noSpaceAlarm,
  prints,
  status,
  thirdMemberDown,
  timesOut,
  unstartedMember,
  withoutQuorum,
} from "../../../kubespray/scripts/answers";
import { clusterKeys, createCa } from "../../../kubespray/scripts/cluster-keys";
import { FakeHost, type Setup } from "../../../kubespray/scripts/fake-host";
import { blank, type Facts, keys, leaderless, serving, stopped } from "../../../kubespray/scripts/host-facts";

const namesOf = (facts: Facts) =>
  Object.keys(facts)
    .filter((name) => facts[name] !== "")
    .sort();
const apiDown = { "* /readyz": "exit 1" };
const inactive = "echo inactive; exit 3";

describe("inspect.sh", () => {
  const host = new FakeHost();

  function inspect(setup: Setup): Facts {
    const variables = { ROLES: "etcd control-plane", ETCD_ADDRESSES: "10.0.0.2 10.0.0.3", ...setup.variables };
    const result = host.pass("inspect", { ...setup, variables });
    expect(result).to.deep.include({ changed: {}, actions: [] });
    expect(result.out)
      .to.match(/^(cp1 \S+ .+\n)*cp1 inspected yes\n$/)
      .and.not.to.match(/PRIVATE|c2VjcmV0/);
    const facts: Record<string, string> = {};
    for (const [, name = "", value] of result.out.matchAll(/^cp1 (\S+) (.*)$/gm))
      facts[name] = `${facts[name] ?? ""}\n${value}`.trim();
    return facts;
  }

  const noLeader = prints(status.replace(/(?<="Leader" : )\d+/, "0"));
  const typical: readonly (readonly [string, Facts, Setup])[] = [
    ["serving", serving(1), {}],
    ["leaderless", leaderless(1), { answers: { ...apiDown, ...withoutQuorum, "* endpoint status *": noLeader } }],
    ["stopped", stopped(1), { answers: { ...apiDown, "etcdctl *": timesOut, "* is-active etcd.service": inactive } }],
    ["blank", blank(1), { without: ["bin", "data", "etcd.env", "kube"], answers: { "* is-active *": inactive } }],
  ];
  for (const [name, facts, setup] of typical) {
    it(`reports the facts that the assessment's tests assume for a ${name} host`, () => {
      expect(namesOf(inspect(setup))).to.deep.equal(namesOf(facts).filter((fact) => !(fact in keys)));
    });
  }

  // The differences of 3.3 and 3.6 come from printer.go and printer_fields.go in etcdctl v3.3.27 and v3.6.5.
  const list = `${members}\n${unstartedMember}`;
  const formats = [
    ["3.3", status.replace(/"(IsLearner|RaftAppliedIndex|Errors)".*\n/g, ""), list.replace(/, (true|false)$/gm, "")],
    ["3.4 and 3.5", status, list],
    ["3.6", status.replace('"Leader"', '"DBSizeInUse" : 16384\n"Leader"'), list],
  ] as const;
  for (const [version, fields, listed] of formats) {
    it(`parses the output of etcdctl ${version}`, () => {
      const answers = {
        ...thirdMemberDown,
        "* endpoint status *": prints(fields),
        "* member list": prints(listed),
        "* alarm list": noSpaceAlarm,
      };
      expect(inspect({ answers, variables: { ROLES: "etcd" } })).to.include({
        "member-id": "674089cf6ed1ef4",
        "cluster-id": "cdf818194e3a8c32",
        "raft-index": "4",
        "database-kb": "20",
        "serving-address": "10.0.0.2",
        alarm: "NOSPACE",
        member: [
          "674089cf6ed1ef4 serves etcd1 https://10.0.0.1:2380",
          "4002f75eae47d0d3 serves etcd2 https://10.0.0.2:2380",
          "579e976e26c5d8dc down etcd3 https://10.0.0.3:2380",
          "20cb5d8cf89afbef down - https://10.0.0.4:2380",
        ].join("\n"),
      });
    });
  }

  it("asks the former addresses in etcd's settings whether they still serve", () => {
    const files = { "etcd.env": "ETCD_INITIAL_CLUSTER=etcd1=https://10.0.0.1:2380,etcd2=https://[fd00::2]:2380\n" };
    const answers = { "etcdctl https://10.0.0.1:2379 *": "exit 1" };
    const facts = inspect({ files, answers, variables: { ROLES: "etcd", ETCD_ADDRESSES: "10.0.0.1" } });
    expect(facts).to.include({ "serving-address": "fd00::2" });
  });

  it("does not report a member as serving if its alarms are unknown", () => {
    expect(inspect({ answers: { "* alarm list": timesOut } }))
      .to.include.keys("has-leader")
      .but.not.any.keys("serves");
  });

  for (const [setting, urls, isOther] of [
    ["CLIENT", "https://[fd00::1]:2379,https://127.0.0.1:2379", false],
    ["CLIENT", "https://10.0.0.1:2379", true],
    ["PEER", "https://[fd00::1]:2380", false],
    ["PEER", "https://10.0.0.1:23800", true],
  ] as const)
    it(`${isOther ? "reports" : "accepts"} the listeners ${urls}`, () => {
      const facts = inspect({ files: { "etcd.env": `ETCD_LISTEN_${setting}_URLS=${urls}\n` } });
      expect(facts["other-listeners"]).to.equal(isOther ? urls : undefined);
    });

  it("reports missing tools, mounts and addresses, and unusual settings", () => {
    const files = {
      fstab: `/dev/a / ext4\n/dev/b ${host.path("data")}/ ext4\n/dev/c ${host.path("dat")} ext4\n#/dev/d ${host.path()} ext4\n`,
      "etcd.env": 'ETCD_DATA_DIR="/srv/etcd"\nETCD_WAL_DIR=/wal\n',
      "kube/manifests/kube-apiserver.yaml": "- --encryption-provider-config=/ssl/secrets_encryption.yaml",
    };
    const answers = { "ip -o *": prints("2: eth0    inet 10.0.0.11/24"), "* is-enabled *": "echo enabled" };
    expect(inspect({ files, answers, without: ["../tools/pkill"] })).to.include({
      "missing-tool": "pkill",
      "foreign-address": "10.0.0.1",
      "not-mounted": "~/data",
      "other-data-directory": "/srv/etcd",
      "wal-directory": "/wal",
      "data-free-kb": "9000000",
      "events-unit": "yes",
      encrypts: "yes",
      endpoint: "https://10.0.0.1:6443",
    });
  });

  it("reports the missing certificates of the API server, but no path that may exist only in its container", () => {
    const flags = [
      `etcd-cafile=${host.path("tls/ca")}`,
      `etcd-certfile=${host.path("tls/node")}`,
      "audit-log-path=/no/log",
    ];
    const manifest = flags.map((flag) => `    - --${flag}\n`).join("");
    const files = { "tls/ca": "ca", "kube/manifests/kube-apiserver.yaml": manifest };
    expect(inspect({ files, variables: { ETCD_CERTS: "~/tls" } })).to.include({ "missing-api-file": "~/tls/node" });
  });

  it("reports the progress of this recovery, but not of an earlier one", () => {
    const files = { "kept/a1/restored": "", "data.quorate-a1-staged/member/wal/0": "" };
    expect(inspect({ files })).to.include.keys("staged", "restored");
    expect(inspect({ variables: { ID: "a2", KEPT: "~/kept/a2" } })).not.to.have.any.keys("staged", "restored");
  });

  it("reports the same keys on a host and in its backup", () => {
    const files = {
      ...clusterKeys("etc/ssl/etcd/ssl", "etc/kubernetes/ssl"),
      "etc/kubernetes/ssl/secrets_encryption.yaml": '  - name: "key2"\n    secret: c2VjcmV0\n  - name: key\n',
    };
    const inBackup = inspect({ variables: { ROLES: "", ARCHIVE: host.pack(files) } });
    expect(inBackup).to.include({ "encryption-key-names": "key2 key" }).and.to.include.keys(namesOf(keys));
    expect(inBackup["etcd-ca"]).not.to.equal(inBackup["kubernetes-ca"]);
    const variables = { ROLES: "", ETCD_CERTS: "~/etc/ssl/etcd/ssl", KUBE_CERTS: "~/etc/kubernetes/ssl" };
    expect(inspect({ files, variables })).to.deep.equal(inBackup);
  });

  it("reports only the CA if its key is empty or belongs to another CA", () => {
    const files = { ...clusterKeys(), "certs/ca-key.pem": createCa().key, "kube/ssl/ca.key": "" };
    expect(inspect({ files, variables: { ROLES: "" } })).to.have.all.keys("etcd-ca", "kubernetes-ca", "inspected");
  });

  it("reports an expired CA", () => {
    const der = Buffer.from(createCa().certificate.replace(/-.*-/g, ""), "base64").toString("latin1");
    const body = Buffer.from(der.replace(/\d{12}Z/g, "200101000000Z"), "latin1").toString("base64");
    const pem = `-----BEGIN CERTIFICATE-----\n${body.match(/.{1,64}/g)?.join("\n")}\n-----END CERTIFICATE-----\n`;
    expect(inspect({ files: { "certs/ca.pem": pem }, variables: { ROLES: "" } })).to.include.keys("etcd-ca-expired");
  });
});
