// Tests the preflight checks before a member is removed, and the handling of hostile member names and URLs.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import type { EtcdNodeView } from "../../../../src/etcd/assessment";
import type { EtcdMember } from "../../../../src/etcd/observation";
import { planEtcd } from "../../../../src/etcd/plan/plan";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  membership,
  nodeNames,
  peerUrl,
  planInput,
  type RunnerKind,
  stopped,
  voterEtcd,
  wiped,
  wipedRunning,
} from "../../../etcd/plan/builders";

const names = nodeNames(3);
const healthy = membership(names);

function plan(runner: RunnerKind, views: readonly EtcdNodeView[], declared: object = {}) {
  return planEtcd(planInput(declare(3, runner, declared), views));
}

const obstacle = { detail: "a flag in the unit takes precedence", nextStep: "remove the flag" };
const inDefinition = fields({ definition: { state: "in-place", isForcingNewCluster: false, obstacle } });
const inData = data({ obstacle });

describe("planEtcd before a member is removed", () => {
  for (const [name, change_] of [
    ["the membership could not be written", inDefinition],
    ["the old data could not be moved", inData],
  ] as const)
    for (const [state, fault] of [
      ["wiped", wiped],
      ["wiped while running", wipedRunning],
      ["forked", (() => voterEtcd(membership(["cp-2"], { revision: 4 }), "cp-2")) as Change],
    ] as const)
      it(`refuses to replace a member that is ${state} if ${name} [guard: remove-irreplaceable-member]`, () => {
        const { steps, blockers } = plan("systemd", change(healthyViews(healthy, names), "cp-2", fault, change_));
        expect(steps).to.deep.equal([]);
        expect(blockers.map(({ reason, where, nextStep }) => [reason, where, nextStep])).to.deep.equal([
          ["etcd-node-unready", "cp-2", obstacle.nextStep],
        ]);
      });

  it("still starts a member that has its data, without writing its membership", () => {
    const { steps, blockers } = plan("systemd", change(healthyViews(healthy, names), "cp-2", stopped, inDefinition));
    expect(blockers).to.deep.equal([]);
    expect(steps[0]).to.deep.include({ kind: "etcdStartMember", node: "cp-2", membershipPlace: { kind: "nowhere" } });
  });

  it("neither starts nor replaces a member whose etcd uses other directories [guard: start-in-other-directory]", () => {
    const usual = {
      peerUrls: [],
      clientUrls: [],
      listenClientUrls: [],
      serverTls: {},
      peerTls: {},
      dataDirectory: "/var/lib/etcd",
    };
    for (const [fault, settings] of [
      [stopped, { configured: { ...usual, dataDirectory: "/data/etcd" } }],
      [stopped, { configured: { ...usual, walDirectory: "/wal/etcd" } }],
      [stopped, { startObstacle: obstacle }],
      [wipedRunning, { configured: usual, running: { ...usual, dataDirectory: "/data/etcd" } }],
    ]) {
      const { steps, blockers } = plan(
        "systemd",
        change(healthyViews(healthy, names), "cp-2", fault, fields({ settings })),
      );
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-node-unready"]);
    }
  });

  it("does not start a member whose unit forces a new cluster, even to restore quorum", () => {
    const forced = fields({ definition: { state: "in-place", isForcingNewCluster: true, obstacle } });
    for (const down of [["cp-2"], names]) {
      const views = down.reduce((seen, node) => change(seen, node, stopped, forced), healthyViews(healthy, names));
      const { steps, blockers } = plan("systemd", views);
      expect(steps.filter(({ kind }) => kind === "etcdStartMember")).to.deep.equal([]);
      expect(blockers.map(({ reason, where }) => [reason, where])).to.deep.equal(
        down.map((node) => ["etcd-node-unready", node]),
      );
    }
  });
});

describe("planEtcd with a hostile entry in the member list", () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-names-"));
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  function viewsWith(changed: Partial<EtcdMember>): readonly EtcdNodeView[] {
    const members = healthy.members.map((member) => (member.name === "cp-1" ? { ...member, ...changed } : member));
    return change(healthyViews({ ...healthy, members }, names), "cp-2", wiped);
  }

  for (const hostile of [
    "cp-1$(touch INJECTED)",
    "cp-1`touch INJECTED`",
    'cp-1"; touch INJECTED; "',
    "cp-1\ntouch INJECTED\nX",
  ])
    for (const runner of ["monit", "systemd"] as const)
      it(`names the member by its ID if its name is ${JSON.stringify(hostile)} (${runner})`, () => {
        const [peersFile, environmentFile] = [join(directory, "utils.sh"), join(directory, "etcd.env")];
        writeFileSync(peersFile, 'etcd_peers=""\n');
        writeFileSync(environmentFile, "ETCD_NAME=cp-2\n");
        const declared =
          runner === "monit"
            ? { runner: { kind: runner, monit: "/bin/true", peersFile } }
            : { runner: { kind: runner, environmentFile } };
        const { steps } = plan(runner, viewsWith({ name: hostile }), declared);
        const start = steps.find((step) => step.kind === "etcdStartMember") ?? expect.fail("no start");
        const systemctl = "systemctl() { :; }\n";
        const run = spawnSync("sh", ["-c", systemctl + renderEtcdStep(start)], { cwd: directory, encoding: "utf8" });
        expect(run.status, run.stderr).to.equal(0);
        const written = runner === "monit" ? peersFile : environmentFile;
        const [id] = healthy.members.filter(({ name }) => name === "cp-1").map((member) => member.id);
        const variable = runner === "monit" ? "etcd_peers" : "ETCD_INITIAL_CLUSTER";
        const shown = spawnSync("sh", ["-c", `. ${written}; printf %s "$${variable}"; ls`], {
          cwd: directory,
          encoding: "utf8",
        });
        expect(shown.stdout).to.equal(
          `cp-0=${peerUrl("cp-0")},cp-2=${peerUrl("cp-2")},member-${id}=${peerUrl("cp-1")}etcd.env\nutils.sh\n`,
        );
        expect(readFileSync(written, "utf8")).to.not.contain("touch");
      });

  for (const url of ["https://cp-1.lab:2380/$(id)", "https://cp-1.lab:2380\nX=1", "unix://socket:1"])
    it(`removes and starts no member if a member is listed at ${JSON.stringify(url)}`, () => {
      const { steps, blockers } = plan("systemd", viewsWith({ peerUrls: [url] }));
      expect(steps.map(({ kind }) => kind))
        .to.not.include("etcdRemoveMember")
        .and.to.not.include("etcdStartMember");
      expect(blockers.map(({ reason }) => reason)).to.include("etcd-peer-url-strange");
    });
});
