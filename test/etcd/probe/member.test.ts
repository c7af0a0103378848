// What a probe's sections say of a member on its node, however it is run: nothing that is missing or strange reads as fine.

import { expect } from "chai";
import type { ProbeSection } from "../../../src/core/probe-output";
import { etcdObservationSchema, isStartable } from "../../../src/etcd/observation";
import { parseEtcdMember } from "../../../src/etcd/probe/member";
import { type EtcdProbeSection, etcdSectionName } from "../../../src/etcd/probe-sections";
import { observed, pod, unknown } from "../../builders";
import { sectionLine } from "../../readers/probe-text";
import { declare, type RunnerKind } from "../plan/builders";

/** The member of cp-0 from what these sections printed. */
function look(runner: RunnerKind, printed: Partial<Record<EtcdProbeSection, string>>) {
  const sections = Object.entries(printed).map(([name, stdout]): [string, ProbeSection] => [
    etcdSectionName(name as EtcdProbeSection),
    { kind: "ended", stdout, stderr: "", exitCode: 0 },
  ]);
  const member = parseEtcdMember({ etcd: declare(1, runner) }, observed("cp-0", []), new Map(sections));
  return member ?? expect.fail("no member is declared");
}

describe("parseEtcdMember", () => {
  it("reads pause, process and restarts of a unit", () => {
    const shown =
      "LoadState=loaded\nActiveState=failed\nSubState=failed\nResult=start-limit-hit\nExecMainStatus=1\nNRestarts=7";
    const { service } = look("systemd", {
      service: `${sectionLine(`unit ${Buffer.from("etcd.service").toString("base64")} 0`, shown)}paused\n`,
    });
    const detail = "failed (failed), start-limit-hit, exit code 1";
    expect(service).to.deep.equal({ state: "failed", isPaused: true, restarts: 7, hasProcess: false, detail });
  });

  it("reads state, process and quota of a process of monit's, and the membership that its wrapper has", () => {
    const words =
      "The Monit daemon 5.2.5 uptime: 1m\n\nProcess 'etcd'  not monitored\nProcess 'kube-apiserver'  running\n";
    const service = `${sectionLine("monit 0", words)}pid 12\nquota 8589934592\n`;
    const member = look("monit", {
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

  it("knows nothing of a definition that could not be read, and takes it for one that may start the member", () => {
    const { definition } = look("monit", {});
    expect(definition).to.deep.equal({ state: "unknown", isForcingNewCluster: false });
    expect(isStartable(definition)).to.equal(true);
  });

  it("takes a writer for running that nobody told of", () => {
    expect(look("monit", {}).writers).to.deep.equal([{ name: "kube-apiserver", isRunning: true }]);
  });

  it("takes an API server for running where its containers were seen, but not the name by which they are found", () => {
    const node = observed("cp-0", [pod("kube-apiserver", ["kube-apiserver"])], { host: unknown("it came late") });
    const member = parseEtcdMember({ etcd: declare(1, "static-pod") }, node, new Map());
    expect(member?.writers).to.deep.equal([{ name: "kube-apiserver", isRunning: true }]);
  });

  it("knows an API server without a manifest by its process, where containers were not seen", () => {
    const writersBy = (stdout: string) => {
      const node = observed("cp-0", [], { containers: unknown("it came late") });
      const service: ProbeSection = { kind: "ended", stdout, stderr: "", exitCode: 0 };
      const sections = new Map([[etcdSectionName("service"), service]]);
      return parseEtcdMember({ etcd: declare(1, "static-pod") }, node, sections)?.writers;
    };
    const name = "kube-apiserver";
    expect(writersBy(sectionLine("writer-process", name))).to.deep.equal([{ name, isRunning: true }]);
    expect(writersBy("")).to.deep.equal([]);
  });

  it("gives a whole observation of which everything is unknown when no section came", () => {
    const member = look("monit", {});
    expect(etcdObservationSchema.safeParse(member).success).to.equal(true);
    expect(member.status).to.deep.include({ kind: "failed", failure: "not-asked" });
    expect([member.data.state, member.service.state]).to.deep.equal(["unknown", "unknown"]);
  });
});
