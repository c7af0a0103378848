// Tests parsing a member from the probe's sections, for every runner. Missing or unexpected output never counts as healthy.

import { expect } from "chai";
import type { ProbeSection } from "../../../src/core/probe-output";
import { etcdObservationSchema, isStartable } from "../../../src/etcd/observation";
import { parseEtcdMember } from "../../../src/etcd/probe/member";
import { type EtcdProbeSection, etcdSectionName } from "../../../src/etcd/probe-sections";
import { observed, pod, unknown } from "../../builders";
import { sectionLine } from "../../readers/probe-text";
import { declare, type RunnerKind } from "../plan/builders";

/** Parses the member on cp-0 from the output of these sections. */
function observe(runner: RunnerKind, printed: Partial<Record<EtcdProbeSection, string>>) {
  const sections = Object.entries(printed).map(([name, stdout]): [string, ProbeSection] => [
    etcdSectionName(name as EtcdProbeSection),
    { kind: "ended", stdout, stderr: "", exitCode: 0 },
  ]);
  const member = parseEtcdMember({ etcd: declare(1, runner) }, observed("cp-0", []), new Map(sections));
  return member ?? expect.fail("no member is declared");
}

describe("parseEtcdMember", () => {
  it("treats a failed certificate scan as unseen, not as a member without certificate faults", () => {
    const unseenWith = (exitCode: number) => {
      const scan: ProbeSection = { kind: "ended", stdout: "file ca /pki/ca.crt\n", stderr: "", exitCode };
      const sections = new Map([[etcdSectionName("certificates"), scan]]);
      return parseEtcdMember({ etcd: declare(1, "systemd") }, observed("cp-0", []), sections)?.unseen;
    };
    expect(unseenWith(1)).to.include("certificates");
    expect(unseenWith(0)).to.not.include("certificates");
  });

  it("reads the pause, process and restart count of a systemd unit", () => {
    const shown =
      "LoadState=loaded\nActiveState=failed\nSubState=failed\nResult=start-limit-hit\nExecMainStatus=1\nNRestarts=7";
    const { service } = observe("systemd", {
      service: `${sectionLine(`unit ${Buffer.from("etcd.service").toString("base64")} 0`, shown)}paused\n`,
    });
    const detail = "failed (failed), start-limit-hit, exit code 1";
    expect(service).to.deep.equal({ state: "failed", isPaused: true, restarts: 7, hasProcess: false, detail });
  });

  it("counts no restarts for a unit that was stopped, although systemd still does", () => {
    const shown = "LoadState=loaded\nActiveState=inactive\nSubState=dead\nResult=success\nNRestarts=4";
    const { service } = observe("systemd", { service: sectionLine(`unit ${btoa("etcd.service")} 0`, shown) });
    expect(service).to.include({ state: "stopped", restarts: 0 });
  });

  it("reads the state, process and quota of a monit process, and the membership in its wrapper script", () => {
    const summary =
      "The Monit daemon 5.2.5 uptime: 1m\n\nProcess 'etcd'  not monitored\nProcess 'kube-apiserver'  running\n";
    const service = `${sectionLine("monit 0", summary)}pid 12\n${sectionLine("process 12 -", "etcd\0--quota-backend-bytes\x008589934592\0", "", "/\n/bin/etcd")}`;
    const member = observe("monit", {
      service,
      definition: `${sectionLine("peers", "a=https://a:2380\n")}member-directory\n`,
    });
    const state = { state: "not-monitored", isPaused: true, hasProcess: true, quotaBytes: 8589934592 };
    expect(member.service).to.deep.equal({ ...state, detail: "not monitored" });
    expect(member.writers).to.deep.equal([{ name: "kube-apiserver", isRunning: true }]);
    expect(member.definition).to.deep.equal({
      state: "in-place",
      initialCluster: [{ name: "a", peerUrl: "https://a:2380" }],
      initialClusterState: "existing",
      isForcingNewCluster: false,
    });
  });

  it("reports an unreadable definition as unknown, and assumes that it may start the member", () => {
    const { definition } = observe("monit", {});
    expect(definition).to.deep.equal({ state: "unknown", isForcingNewCluster: false });
    expect(isStartable(definition)).to.equal(true);
  });

  it("assumes that an API server is running if it was not observed", () => {
    expect(observe("monit", {}).writers).to.deep.equal([{ name: "kube-apiserver", isRunning: true }]);
  });

  it("assumes that an API server is running if containers were observed but the node name was not", () => {
    const node = observed("cp-0", [pod("kube-apiserver", ["kube-apiserver"])], { host: unknown("timed out") });
    const member = parseEtcdMember({ etcd: declare(1, "static-pod") }, node, new Map());
    expect(member?.writers).to.deep.equal([{ name: "kube-apiserver", isRunning: true }]);
  });

  it("detects an API server without a manifest by its process if containers were not observed", () => {
    const writersBy = (stdout: string) => {
      const node = observed("cp-0", [], { containers: unknown("timed out") });
      const service: ProbeSection = { kind: "ended", stdout, stderr: "", exitCode: 0 };
      const sections = new Map([[etcdSectionName("service"), service]]);
      return parseEtcdMember({ etcd: declare(1, "static-pod") }, node, sections)?.writers;
    };
    const name = "kube-apiserver";
    expect(writersBy(sectionLine("writer-process", name))).to.deep.equal([{ name, isRunning: true }]);
    expect(writersBy("")).to.deep.equal([]);
  });

  it("returns a valid observation with everything unknown if no section arrived", () => {
    const member = observe("monit", {});
    expect(etcdObservationSchema.safeParse(member).success).to.equal(true);
    expect(member.status).to.deep.include({ kind: "failed", failure: "not-asked" });
    expect([member.data.state, member.service.state]).to.deep.equal(["unknown", "unknown"]);
  });
});
