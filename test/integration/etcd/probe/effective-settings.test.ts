// Reads etcd's effective settings from units, scripts, containers, Pods, jobs and processes.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { recordsOf } from "../../../../src/core/probe-output";
import { renderTemplate } from "../../../../src/core/template";
import { findDisagreements } from "../../../../src/etcd/disagreements";
import { podSettings } from "../../../../src/etcd/pod-launch";
import { parseEtcdMember } from "../../../../src/etcd/probe/member";
import { readProcesses } from "../../../../src/etcd/probe/runners/process";
import { systemd } from "../../../../src/etcd/runners/systemd";
import { resolveMember } from "../../../../src/etcd/settings";
import { observed } from "../../../builders";
import { declare } from "../../../etcd/plan/builders";
import { environmentFile, processRecord, unitRecords } from "../../../etcd/probe/unit-records";
import { sectionLine } from "../../../readers/probe-text";
import { expectWording } from "../../../wording";

function observe(definition: string, service = "", runner = "systemd") {
  const section = (stdout: string) => ({ kind: "ended", stdout, stderr: "", exitCode: 0 });
  const sections = new Map(
    Object.entries({ "etcd-definition": section(definition), "etcd-service": section(service) }),
  );
  return parseEtcdMember({ etcd: declare(1, runner) }, observed("cp-0", []), sections);
}

const script = (text: string, texts = {}) => ({
  command: "/opt/run",
  texts: { "/opt/run": `#!/bin/sh\n${text}\n`, ...texts },
});
const unitFile = "/etc/systemd/system/etcd.service";
const own = "/bin/etcd --name=cp-0 --data-dir=/var/lib/etcd";

describe("etcd's effective settings", () => {
  for (const [name, unit, dataDirectory] of [
    [
      "the default in the working directory",
      { command: "/bin/etcd -name a", properties: ["WorkingDirectory=/srv"] },
      "/srv/a.etcd",
    ],
    [
      "the last flag, after a switch",
      { command: "/bin/etcd --data-dir=/a --pre-vote -data-dir /b/", properties: ["Environment=ETCD_DATA_DIR=/c"] },
      "/b",
    ],
    ["a path with a space", { command: "/bin/etcd --data-dir /my disk --name a" }, "/my disk"],
    [
      "the last environment file",
      {
        properties: [environmentFile("/e/*.env")],
        texts: { "/e/2.env": 'ETCD_DATA_DIR="/b"\nexport ETCD_DATA_DIR=/c', "/e/1.env": "ETCD_DATA_DIR=/a" },
      },
      "/b",
    ],
    [
      "variables in ExecStart",
      {
        command: `/bin/etcd $ARGS --name=\${N}1`,
        properties: ['Environment="ARGS=--pre-vote --name x" N=e ETCD_DATA_DIR='],
      },
      "/e1.etcd",
    ],
    [
      "a configuration file that lacks it",
      { command: "/bin/etcd --data-dir=/a --config-file=/c", texts: { "/c": "name: f" } },
      "/f.etcd",
    ],
    ["an unreadable configuration file", { command: "/bin/etcd --data-dir=/a --config-file=/c" }, undefined],
    ["BindPaths", { command: "/bin/etcd --data-dir=/a/d", properties: ["BindPaths=/mnt:/a:rbind"] }, "/mnt/d"],
    [
      "a script",
      script(`. /v\nmkdir -p /var/lib/etcd\nexec nice -n 1 etcd \\\n --data-dir "\${D:-/x}/d" >>/log 2>&1`, {
        "/v": "D='/a'",
      }),
      "/a/d",
    ],
    ["a variable that a script does not export", script("ETCD_DATA_DIR=/a\nexec etcd"), "/default.etcd"],
    ["a command's output", script('etcd --data-dir="/a/$(hostname -s)"'), undefined],
    ["a branch", script("d=/a\nif [ -d /b ]; then d=/b; fi\netcd --data-dir=$d"), undefined],
    ["an array", script(`a=(--data-dir /a)\netcd "\${a[@]}"`), undefined],
    [
      "a container's volume",
      script("docker run --rm -v /mnt:/d:rw -e ETCD_DATA_DIR=/d/e --name box image /bin/etcd"),
      "/mnt/e",
    ],
    ["a named volume", script("docker run -v data:/d image etcd --data-dir /d"), undefined],
    ["a script that calls itself", script("/opt/run; /opt/run"), undefined],
  ])
    it(`have the data directory ${dataDirectory} for ${name}`, () => {
      expect(observe(unitRecords(unit)).settings.configured.dataDirectory).to.equal(dataDirectory);
    });

  it("take a file's TLS settings only from its two blocks", () => {
    const text =
      "key-file: /ignored\nclient-transport-security:\n  cert-file: /s\npeer-transport-security:\n  trusted-ca-file: /p\n";
    const { configured } = observe(
      unitRecords({ command: "/bin/etcd --config-file /c", texts: { "/c": text } }),
    ).settings;
    expect(configured).to.deep.include({ serverTls: { certificate: "/s" }, peerTls: { ca: "/p" }, files: ["/c"] });
  });

  it("of a process come from the unit's configuration file if the process's own was not read", () => {
    const command = "/bin/etcd --config-file /c";
    const { running } = observe(unitRecords({ command, texts: { "/c": "name: f" } }), processRecord(command)).settings;
    expect(running.name).to.equal("f");
  });

  it("include a Pod's environment, with paths on the host", () => {
    const env = [
      { name: "D", value: "/d" },
      { name: "ETCD_WAL_DIR", value: "$(D)/w" },
    ];
    const containers = [
      { command: ["etcd", "--data-dir", "$(D)/e"], env, volumeMounts: [{ name: "v", mountPath: "/d" }] },
    ];
    const { effective } = podSettings({ spec: { containers, volumes: [{ name: "v", hostPath: { path: "/mnt" } }] } });
    expect(effective).to.include({ dataDirectory: "/mnt/e", walDirectory: "/mnt/w" });
  });

  it("are read from a BOSH job, without the name that it computes", () => {
    const bin = "/var/vcap/jobs/etcd/bin";
    const job = readFileSync(join(__dirname, "../../../real/lab/files/pks", bin, "etcd"), "utf8");
    const files =
      sectionLine("file", `${bin}/etcd`, job) +
      sectionLine("file", `${bin}/utils.sh`, 'etcd_peer_address="https://a:1"');
    const { configured } = observe(files, "", "monit").settings;
    expect(configured).to.deep.include({ dataDirectory: "/var/vcap/store/etcd", peerUrls: ["https://a:1"] });
    expect(configured).not.to.have.property("name");
  });

  it("map the paths of a process in an unknown container through the mount tables", () => {
    const mounts =
      sectionLine("mounts 12", "0:50 / /\n8:2 /volumes/a /w") + sectionLine("mounts self", "8:1 / /\n8:2 / /mnt");
    const service =
      processRecord("etcd --data-dir=/w/d --wal-dir=/w/wal --cert-file=/in-image", "-,contained") + mounts;
    const { running } = observe(unitRecords({ command: "/bin/docker start -a etcd" }), service).settings;
    expect(running).to.deep.include({ walDirectory: "/mnt/volumes/a/wal", unresolved: ["cert-file"] });
  });

  it("leave a real process's passwords and other variables on the node", () => {
    const parts = ["nodes/parts/record", "etcd/parts/report-process"].map((name) => renderTemplate(name, {}));
    const env = {
      PATH: process.env.PATH,
      ETCD_NAME: "a",
      ETCDCTL_USER: "u:p",
      ETCD_ROOT_PASSWORD: "p",
      OTHER: "\nETCD_X=p",
    };
    const stdout = execFileSync("sh", { input: `${parts.join("")}report_process $$`, env, encoding: "utf8" });
    expect([...readProcesses(recordsOf(stdout))[0].environment]).to.deep.equal([["ETCD_NAME", { value: "a" }]]);
  });
});

describe("findDisagreements", () => {
  const urls = "--initial-advertise-peer-urls=https://cp-0.lab:2380 --listen-client-urls=https://0.0.0.0:2379";
  const command = `${own} ${urls}`;
  const running = processRecord(command);
  const stale = (text: string) => ({ command, properties: ["NeedDaemonReload=yes"], texts: { [unitFile]: text } });
  for (const [name, unit, service, fields] of [
    ["nothing for the declared settings", { command }, running, []],
    [
      "other files and ports",
      { command: `${command.replaceAll(":23", ":33")} --wal-dir=/w --cert-file=/s` },
      "",
      ["walDirectory", "peerUrl", "clientUrl", "certificates"],
    ],
    ["a unit that changed after the start", { command: `${command} --data-dir=/new` }, running, ["dataDirectory"]],
    [
      "a process with another open database",
      { command },
      running + sectionLine("other-database 12", "/old/member/snap/db"),
      ["dataDirectory"],
    ],
    [
      "only the file, if an optional environment file is lost",
      { properties: [environmentFile("/etc/etcd.env", true)] },
      "",
      ["runner"],
    ],
    ["a directory that systemd has not loaded", stale("ExecStart=/bin/etcd --data-dir /new"), running, ["runner"]],
    [
      "nothing for a membership that systemd has not loaded",
      stale(`ExecStart=${command} --initial-cluster=a`),
      running,
      [],
    ],
  ])
    it(`reports ${name}`, () => {
      const found = findDisagreements(
        resolveMember(declare(1, "systemd", { certificates: undefined }), "cp-0"),
        observe(unitRecords(unit), service),
      );
      expect(found.map(({ field }) => field)).to.deep.equal(fields);
      if (fields.length > 0) expectWording(found.flatMap(({ detail, nextStep }) => [detail, nextStep]));
    });
});

describe("a membership outside the environment file", () => {
  const initialCluster = [
    { name: "a", peerUrl: "https://[fd00::1]:2380" },
    { name: "b", peerUrl: "https://b:2380" },
  ];
  const inUnit = (text: string) => ({
    command: `${own} ${/^ExecStart=(.*)/m.exec(text.replace(/\\\n *|"/g, ""))?.[1] ?? ""}`.trim(),
    properties: text.match(/^Environment=.*/gm) ?? [],
    texts: { [unitFile]: text },
  });
  for (const [name, unitOf, text] of [
    [
      "flags",
      inUnit,
      'ExecStart=--initial-cluster-token t \\\n  --initial-cluster "a=http://a:1" \\\n  -initial-cluster-state=new\n',
    ],
    ["flags without a state", inUnit, "# --initial-cluster=old\nExecStart=--pre-vote --initial-cluster=a=http://a:1\n"],
    ["Environment=", inUnit, 'Environment="ETCD_INITIAL_CLUSTER=a=http://a:1" ETCD_INITIAL_CLUSTER_STATE=new\n'],
    [
      "a script",
      script,
      `ip=a\nexport ETCD_INITIAL_CLUSTER_STATE='new'\nexec ${own} --initial-cluster "a=http://\${ip}:1"`,
    ],
  ])
    it(`is replaced in ${name}`, () => {
      const membershipPlace = systemd.membershipPlace(observe(unitRecords(unitOf(text))).definition);
      const [{ edits }] = systemd.membershipVariables({ initialCluster, token: "n", membershipPlace }).inlinePlaces;
      const edited = execFileSync("sed", ["-E", edits.join("\n")], { input: text, encoding: "utf8" });
      const { definition } = observe(unitRecords(unitOf(edited)));
      expect(definition).to.deep.include({ initialCluster, initialClusterState: "existing" });
      expect(definition).not.to.have.property("obstacle");
      expectWording(edited);
    });

  for (const [name, unit] of [
    ["a computed state", script(`${own} --initial-cluster=a=http://a:1 --initial-cluster-state=$(cat /s)`)],
    ["a value over two lines", script(`${own} --initial-cluster=a=http://a:1,\\\nb=http://b:1`)],
    [
      "two files",
      script(`. /v\n${own} --initial-cluster=a=http://a:1`, { "/v": "export ETCD_INITIAL_CLUSTER_STATE=new" }),
    ],
    [
      "flags in an array",
      script(`set -a; . /etc/etcd.env; a=(--initial-cluster x)\n${own} "\${a[@]}"`, { "/etc/etcd.env": "" }),
    ],
    ["a file that is sourced but not exported", script(`. /etc/etcd.env\n${own}`, { "/etc/etcd.env": "" })],
  ])
    it(`is an obstacle with ${name}`, () => {
      expect(systemd.membershipPlace(observe(unitRecords(unit)).definition)).to.deep.equal({ kind: "nowhere" });
    });
});
