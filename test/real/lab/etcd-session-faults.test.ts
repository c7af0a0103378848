// Kills, stalls and garbles the session and the etcd pipe while real etcd is observed, and while a wiped member is replaced.

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { accessByLinks } from "../../../src/adapters/node-link";
import { SshConnection } from "../../../src/adapters/open-ssh-node/connection";
import { privateDirectory } from "../../../src/adapters/private-directory";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { systemClock } from "../../../src/adapters/system-clock";
import type { Plan } from "../../../src/control-plane/control-plane-plan";
import { type ConvergeEvent, converge, observeAll } from "../../../src/control-plane/converge/round";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { captureVerbose, expectNoSecrets } from "../../adapters/verbose-capture";
import { chooseCases, fullRunOnly } from "../../matrix";
import { type Fault, faults, faultyTransport } from "../host/session/faulty-transport";
import { type PipeFault, pipeFaults, withPipeFault } from "./faulty-pipe";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";

const names = ["node1", "node2", "node3"];
const chain = [
  "etcdSaveSnapshot",
  "etcdStopMember",
  "etcdRemoveMember",
  "etcdAddMember",
  "etcdStartMember",
  "etcdPromoteMember",
];
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

/** The requests of an observation on the pipe: the connection, status, members, alarms, read, keys, kube-system and hash. */
const pipeCases = pipeFaults.flatMap((fault) =>
  upTo(8).map((request) => ({ name: `${fault} from request ${request} on`, fault, request })),
);

/**
 * Waits make the number of requests vary, so requests are counted from the start of the run on one node, or from the start of a step.
 * A step takes two requests, and the observation after it up to three. The last observation may need only one.
 */
const requestsFrom = (from: string) => (chain.slice(0, -1).includes(from) ? 4 : 3);
const sessionCases = Object.entries(faults).flatMap(([kind, fault]) =>
  ["node1", "node3", ...chain].flatMap((from) =>
    upTo(requestsFrom(from)).map((request) => ({
      name: `the session is ${kind} at request ${request} of ${from}`,
      group: kind === "stalled" ? "stalled" : "session",
      from,
      request,
      faulty: { session: fault },
    })),
  ),
);

/** The fault hits the next request on the pipe of a healthy member. */
const repairPipeCases = pipeFaults.flatMap((fault) =>
  ["node1", ...chain].map((from) => ({
    name: `the pipe is ${fault} at the first request after the start of ${from}`,
    group: "pipe",
    from,
    request: 0,
    faulty: { pipe: fault },
  })),
);

interface Faulty {
  readonly session?: Fault;
  /** Only on node1. */
  readonly pipe?: PipeFault;
  readonly isPipeDue?: (request: number) => boolean;
}

describe("a faulty session or pipe on real etcd", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let controlPlane: ControlPlaneDeclaration;
  let keyLines: readonly string[];
  let root: string;
  /** The nodes on which etcdctl was asked for the status. */
  let fellBack: Set<string>;

  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const accessTo = (node: string) => ({ kind: "ssh", host: node, user: "root", configFile: lab.sshConfig }) as const;
  const read = (node: string, file: string) =>
    existsSync(join(root, node, file)) ? readFileSync(join(root, node, file), "latin1") : "";
  const statesIn = (plan: Plan) => plan.etcd?.assessment.members.map(({ state }) => state);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    const members = lab.hosts.map(({ name, address }, index) => [
      name,
      { name: `etcd${index + 1}`, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` },
    ]);
    controlPlane = controlPlaneSchema.parse({
      nodes: Object.fromEntries(names.map((name) => [name, { access: accessTo(name) }])),
      etcd: {
        runner: { kind: "systemd" },
        members: Object.fromEntries(members),
        owner: "root:root",
        token: "k8s_etcd",
      },
    });
    const keys = await Promise.all(lab.hosts.map((each) => each.run("sed -s -n 3p /etc/ssl/etcd/ssl/*-key.pem")));
    keyLines = keys.flatMap((lines) => lines.trim().split("\n"));
    expect(keyLines).to.have.length(9);
    await lab.writeKeys(100);
  });
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-faults-"));
    for (const name of names) mkdirSync(join(root, name));
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));
  after(() => lab?.close());

  /** Runs `use` on new connections. Then checks that no private key is in what the nodes printed, in the log or in the result. */
  async function withNodes<Result>(use: (nodes: NodeAccess) => Promise<Result>, faulty: Faulty = {}): Promise<Result> {
    const { session = {}, pipe, isPipeDue = () => false } = faulty;
    const directory = privateDirectory();
    fellBack = new Set();
    for (const name of names) writeFileSync(join(root, name, "range"), "0 0\n");
    const nodes = accessByLinks(controlPlane, (node) => {
      const ssh = new SshConnection(node, accessTo(node), directory.path, names.indexOf(node));
      const link = new SessionLink(node, faultyTransport(ssh, join(root, node), session), { timeoutSeconds: 10 });
      return {
        // A stalled step would otherwise take minutes to time out.
        run: (script) => link.run(script, 30),
        runSections: (request) => {
          if (request.sections.some(({ name }) => name === "etcd-status")) fellBack.add(node);
          return link.runSections(request);
        },
        openChannel: async (script, seconds) => {
          const channel = await link.openChannel(script, seconds);
          return "kind" in channel || pipe === undefined || node !== "node1"
            ? channel
            : withPipeFault(channel, pipe, isPipeDue);
        },
        lock: () => link.lock(),
        unlock: () => link.unlock(),
        close: () => link.close(),
      };
    });
    let result: Result | undefined;
    const log = await captureVerbose(async () => {
      result = await use(nodes).finally(() => nodes.close().finally(directory.remove));
    });
    expectNoSecrets(names.map((name) => read(name, "received")).join("") + log + JSON.stringify(result), keyLines);
    return result as Result;
  }

  const repair = (nodes: NodeAccess, onEvent: (event: ConvergeEvent) => void = () => undefined) =>
    converge({
      controlPlane,
      nodes,
      clock: systemClock(),
      planner: (declared, seen) => planControlPlane(declared, seen),
      onEvent,
    });

  for (const { name, fault, request } of chooseCases("faults of the etcd pipe", pipeCases, (one) => one.fault))
    it(`neither trusts nor changes a healthy member whose pipe is ${name}`, async () => {
      let hits = 0;
      const isPipeDue = (number: number) => number === request && ++hits > 0;
      const seen = await withNodes((nodes) => observeAll(controlPlane, nodes), { pipe: fault, isPipeDue });
      const plan = planControlPlane(controlPlane, seen);
      const context = JSON.stringify([plan.etcd?.assessment.members[0], plan.blockers, plan.notes]);
      expect(hits).to.be.above(0);
      expect(
        plan.steps.map(({ kind }) => kind).filter((kind) => kind !== "etcdWaitForMember"),
        context,
      ).to.deep.equal([]);
      expect(statesIn(plan)?.slice(1), context).to.deep.equal(["voting", "voting"]);
      // etcdctl gives a true answer without the pipe.
      expect(plan.etcd?.assessment.clusterState.kind === "healthy", context).to.equal(fellBack.has("node1"));
    });

  // A stalled session takes up to two minutes to time out and to clean up.
  const stalled = sessionCases.filter(({ group }) => group === "stalled");
  const quick = [...sessionCases.filter((one) => !stalled.includes(one)), ...repairPipeCases];
  const repairCases = [
    ...chooseCases("faults of a replacement", quick, (one) => one.group),
    ...fullRunOnly("stalled sessions of a replacement", stalled),
  ];
  for (const { name, from, request, faulty } of repairCases)
    it(`replaces a wiped member once, by the next run at the latest, if ${name}`, async () => {
      const memberIds = async () => (await lab.etcdctl("member list", host(0))).match(/^\w+(?=, started, etcd[12],)/gm);
      await lab.lead(host(0));
      const [digest, survivors] = [await lab.keysDigest(host(0)), await memberIds()];
      // A fresh snapshot of an earlier case would make the chain shorter.
      for (const each of lab.hosts) await each.run("rm -rf /var/lib/etcd-snapshots");
      await host(2).run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
      let [isArmed, pipeHits] = [false, 0];
      const arm = (node: string) => {
        const due = read(node, "requests").length + request;
        if (!isArmed && request > 0) writeFileSync(join(root, node, "range"), `${due} ${due}\n`);
        isArmed = true;
      };
      const done: string[] = [];
      const onEvent = (event: ConvergeEvent) => {
        if (event.kind === "step-started" && event.step.kind === from) arm(event.step.node);
        if (event.kind === "step-ended" && event.outcome.kind === "done") done.push(event.step.kind);
      };
      const hit = await withNodes(
        (nodes) => {
          if (names.includes(from)) arm(from);
          return repair(nodes, onEvent);
        },
        { ...faulty, isPipeDue: () => isArmed && pipeHits === 0 && ++pipeHits > 0 },
      );
      expect(pipeHits + names.map((node) => read(node, "injected")).join("").length, "faults").to.be.above(0);
      if (hit.plan.etcd?.assessment.clusterState.kind === "healthy")
        expect((await lab.etcdctl("member list", host(2))).match(/, started, .*, false$/gm)).to.have.length(3);

      const next = await withNodes((nodes) => repair(nodes, onEvent));
      const { steps, blockers } = next.plan;
      expect([statesIn(next.plan), steps, blockers, next.failures]).to.deep.equal([
        ["voting", "voting", "voting"],
        [],
        [],
        [],
      ]);
      for (const kind of ["etcdRemoveMember", "etcdAddMember"])
        expect(done.filter((each) => each === kind).length, done.join()).to.be.at.most(1);
      expect(await memberIds())
        .to.have.length(2)
        .and.deep.equal(survivors);
      for (const each of lab.hosts) {
        expect(await lab.keysDigest(each)).to.equal(digest);
        await waitUntil(
          `the sessions on ${each.name} to end`,
          async () => !(await each.run("ls /run")).includes("quorate-session"),
          {
            deadlineMs: 120_000,
          },
        );
      }
    });
});
