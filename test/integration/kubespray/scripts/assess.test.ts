// Runs the preflight's assessment on the facts of new and resumed recoveries.

import { expect } from "chai";
import {
  type Assessment,
  allLost,
  oneLost,
  prepared,
  refusedAssessments,
  restored,
  snapshotWith,
  started,
  twoLost,
} from "../../../kubespray/scripts/assessments";
import { FakeHost, type Texts } from "../../../kubespray/scripts/fake-host";
import { blank, leaderless, memberList, serving, stopped, unreachable } from "../../../kubespray/scripts/host-facts";
import { expectWording } from "../../../wording";

const accepted: readonly (Assessment & { readonly decisions: Texts })[] = [
  {
    when: "the endpoint's host is reinstalled and a worker is down",
    variables: { WORKERS: "w1" },
    hosts: { cp1: serving(1, { endpoint: "https://10.0.0.3:6443", "endpoint-works": "" }), w1: unreachable(9) },
    decisions: { progress: "new", stop: "cp3", remove: "a3", lost: "cp3 10.0.0.3", endpoint: "10.0.0.1" },
  },
  ...[
    ["the endpoint is the former address of a host that has a new one", {}, " 10.0.0.99"],
    ["the endpoint is a virtual address on a survivor", { "own-address": "10.0.0.99" }, ""],
    ["the endpoint is the load balancer in kube_apiserver_endpoint", { "declared-endpoint": "10.0.0.99" }, ""],
    ["kube_apiserver_endpoint has its default of v2.32", { "declared-endpoint": "127.0.0.1" }, " 10.0.0.99"],
  ].map(([when, more, guessed]) => ({
    when,
    outage: twoLost,
    hosts: { cp1: leaderless(1, { endpoint: "https://10.0.0.99:6443", ...more, "control-plane-fault": "not ready" }) },
    decisions: { stop: "cp2 cp3", restore: "member", lost: `cp2 cp3 10.0.0.2 10.0.0.3${guessed}` },
  })),
  {
    when: "an unreachable host is replaced, and its name extends a survivor's",
    variables: { REPLACED_HOSTS: "cp10", REPLACED_ETCD: "cp10", MEMBER_NAMES: "cp10=etcd3" },
    hosts: { cp3: blank(4), cp10: unreachable(10) },
    decisions: { stop: "cp3", remove: "a3" },
  },
  {
    when: "a member with an IPv6 address was added but never started",
    files: prepared,
    hosts: {
      cp1: serving(1, { member: `${memberList("serves", "serves")}\nb3 down - https://[fd00::3]:2380` }),
      cp3: blank(3, { address: "fd00::3" }),
    },
    decisions: { progress: "prepared", stop: "cp3", remove: "b3" },
  },
  { when: "the broken host has joined again", files: prepared, hosts: { cp3: serving(3) }, decisions: {} },
  {
    when: "quorum is lost, and a crashed member has data",
    outage: twoLost,
    hosts: { cp2: blank(2, { "has-data": "yes", "etcd-unit": "failed" }) },
    decisions: { stop: "cp2 cp3", restore: "member", etcd: "cp1", kubernetes: "cp1" },
  },
  {
    when: "all hosts are blank",
    outage: allLost,
    files: snapshotWith("OUR+CA"),
    decisions: { stop: "cp2 cp3", restore: "snapshot", etcd: "(backup)", kubernetes: "(backup)" },
  },
  {
    when: "the run was killed after it stopped the source",
    outage: twoLost,
    files: started,
    hosts: { cp1: stopped(1, { staged: "yes", "has-data": "" }) },
    decisions: { progress: "started", stop: "cp2 cp3", restore: "staged" },
  },
  {
    when: "the run was killed before it started the restored member",
    outage: allLost,
    files: started,
    hosts: { cp1: stopped(1, { restored: "yes" }) },
    decisions: { stop: "cp2 cp3", restore: "staged" },
  },
  {
    when: "an unstarted voter blocks the restored member, whose data is newer than the snapshot",
    outage: allLost,
    files: prepared,
    hosts: { cp1: leaderless(1, restored) },
    decisions: { stop: "cp2 cp3", restore: "member" },
  },
  {
    when: "one host has joined the restored member",
    outage: allLost,
    files: prepared,
    hosts: { cp1: serving(1, restored), cp2: serving(2, { "cluster-id": "c2" }) },
    decisions: { stop: "cp3", remove: "a3" },
  },
];

describe("the preflight's assessment", () => {
  const controller = new FakeHost();

  function assess({ outage = oneLost, hosts, ...setup }: Assessment) {
    const facts = Object.entries({ ...outage.hosts, ...hosts }).flatMap(([host, values]) =>
      Object.entries(values)
        .filter(([, value]) => value !== "")
        .map(([name, value]) => value.replace(/^/gm, `${host} ${name} `)),
    );
    const variables = {
      ...outage.plan,
      ...setup.variables,
      DIRECTORY: "~",
      DIRECTORY_WORD: "~",
      FACTS: facts.join("\n"),
    };
    const result = controller.run("assess-hosts assess-etcd assess-control-plane", { ...setup, variables });
    expect(result).to.deep.include({ error: "", changed: {}, actions: [] });
    return result;
  }

  for (const assessment of refusedAssessments) {
    it(`refuses if ${assessment.when} [guard: ${[...new Set(assessment.problems)].join(", ")}]`, () => {
      const { status, out } = assess(assessment);
      expect(out.match(/(?<=^problem: )[a-z-]+/gm), out).to.deep.equal(assessment.problems);
      expect(status).to.equal(3);
      if (assessment.problems.includes("host-unreachable")) expect(out).not.to.match(/^checked:/m);
      expectWording(out.replace(/^(decision|checked:) .*\n/gm, ""));
    });
  }

  for (const assessment of accepted) {
    it(`decides the remaining work if ${assessment.when}`, () => {
      const { status, out } = assess(assessment);
      expect(status, out).to.equal(0);
      const decisions = [...out.matchAll(/^decision ([a-z]+) (.*)$/gm)].map(([, name, value = ""]) => [
        name,
        value.trim().replace(/ +/g, " "),
      ]);
      expect(Object.fromEntries(decisions)).to.include({ stop: "", remove: "", restore: "", ...assessment.decisions });
      expectWording(out.replace(/^decision .*\n/gm, ""));
    });
  }
});
