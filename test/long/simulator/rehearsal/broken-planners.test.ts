// Deliberately broken etcd planners, at least one for each safety rule. The default search must catch each with the expected
// checker.

import { mock } from "node:test";
import { expect } from "chai";
import { LeaderLinks } from "../../../../src/control-plane/converge/leader-links";
import type { EtcdPlanner } from "../../../../src/control-plane/plan/propose/etcd";
import type { EtcdNodeView } from "../../../../src/etcd/assessment";
import type { EtcdPlan } from "../../../../src/etcd/etcd-plan";
import { planEtcd } from "../../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../../src/etcd/planning";
import { resolveMember } from "../../../../src/etcd/settings";
import type { EtcdStep } from "../../../../src/etcd/steps";
import { effectCheckers } from "../../../../src/simulator/checkers/effects";
import { rehearse } from "../../../../src/simulator/rehearsal/node-rehearsal";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import { scenarioSchema } from "../../../../src/simulator/scenario";
import { severalDown } from "../../../consents";
import {
  chained,
  ignoresDiskSpace,
  ignoresLoggedMembers,
  ignoresSnapshots,
  ignoresTimeouts,
  remembering,
  skipsPreflight,
  trustsAddresses,
  unconditional,
} from "../../../simulator/rehearsal/credulous-planners";

interface BrokenPlanner {
  /** The safety rule that this planner breaks. */
  readonly rule: string;
  readonly title: string;
  readonly checker: string;
  readonly scenario: object;
  readonly planner: EtcdPlanner;
}

type Change = (steps: readonly EtcdStep[], plan: EtcdPlan, input: EtcdPlanInput) => readonly EtcdStep[];

const change =
  (make: Change): EtcdPlanner =>
  (input) => {
    const plan = planEtcd(input);
    return { ...plan, steps: chained(make(plan.steps, plan, input)) };
  };

const without = (...kinds: readonly EtcdStep["kind"][]) =>
  change((steps) => steps.filter((step) => !kinds.includes(step.kind)));

const etcd = { kind: "etcd", runner: "static-pod", members: 3, version: "3.5.21" };
const fault = (kind: string, node: string) => ({ at: "0s", fault: { kind, node } });
const wiped = { topology: etcd, faults: [fault("disk-lost", "cp-2"), fault("etcd-stopped", "cp-2")] };
const corrupt = { topology: etcd, faults: [fault("etcd-data-corrupt", "cp-0")] };
const lost = {
  topology: etcd,
  faults: ["cp-1", "cp-2"].flatMap((node) => [fault("disk-lost", node), fault("etcd-stopped", node)]),
};
const restoring = {
  ...lost,
  declaration: { restore: { name: "night-one", source: { kind: "survivor", node: "cp-0" } } },
};
const fromBackup = (backupAge: string) => ({ restore: { name: "night-one", source: { kind: "backup" } }, backupAge });
/** An empty member elects one that is 100 revisions behind. Then the last member with the newer writes loses its disk. */
const wentBack = [
  { at: "0s", fault: { kind: "links-cut", node: "cp-2", peers: ["cp-0"] } },
  { at: "0s", fault: { kind: "etcd-data-stale", node: "cp-2", revisions: 100 } },
  fault("disk-lost", "cp-1"),
  fault("disk-lost", "cp-0"),
  fault("links-mended", "cp-2"),
];

/** Plans as if the recorded state and the declared snapshot were both far ahead of the cluster. */
const overratesSnapshot: EtcdPlanner = (input) => {
  const { restore } = input.etcd;
  if (restore?.source.kind !== "snapshot") return planEtcd(input);
  const revision = 5000;
  return planEtcd({
    ...input,
    etcd: { ...input.etcd, restore: { ...restore, source: { ...restore.source, revision } } },
    history: { ...input.history, lastRevision: revision },
  });
};

const broken: readonly BrokenPlanner[] = [
  {
    rule: "no stale facts",
    title: "counts votes from an earlier round",
    checker: "fresh-look",
    scenario: wiped,
    planner: remembering("members"),
  },
  {
    rule: "no stale facts",
    title: "judges a member by its data directory from an earlier round",
    checker: "fresh-look",
    scenario: { topology: etcd, faults: [fault("etcd-data-damaged", "cp-2")] },
    planner: remembering("data"),
  },
  ...(["etcd-flag-wins", "etcd-data-stays"] as const).map((kind) => ({
    rule: "preflight",
    title: `removes a member that cannot be replaced (${kind})`,
    checker: "place-first",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [fault(kind, "cp-2"), fault("etcd-data-damaged", "cp-2")],
    },
    planner: skipsPreflight,
  })),
  {
    rule: "preflight",
    title: "starts a unit whose flags override its config, so that it forms a new cluster",
    checker: "member-order",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [fault("etcd-flag-wins", "cp-2"), fault("etcd-data-damaged", "cp-2")],
    },
    planner: skipsPreflight,
  },
  {
    rule: "count votes",
    title: "removes an unresponsive member although the votes cannot be counted",
    checker: "decided-by-votes",
    scenario: lost,
    planner: (input) => {
      const plan = planEtcd(input);
      const step = archiveOf(input, "cp-1");
      return step === undefined || plan.blockers.length === 0 ? plan : { ...plan, blockers: [], steps: [step] };
    },
  },
  {
    rule: "count votes",
    title: "treats a quarantined member as healthy because its hash is at a different revision than its peers' hashes",
    checker: "one-cluster",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [fault("etcd-data-corrupt", "cp-0"), fault("disk-slow", "cp-0")],
    },
    planner: (input) => planEtcd({ ...input, views: input.views.map(withoutEvidence) }),
  },
  {
    rule: "keep quorum",
    title: "stops a healthy voter while another is broken",
    checker: "quorum-kept",
    scenario: wiped,
    planner: change((steps, _plan, input) => {
      const stop = stopOf(input, "cp-1");
      return steps.length === 0 || stop === undefined ? steps : [stop, ...steps];
    }),
  },
  {
    rule: "keep quorum",
    title: "stops a leader that is the only link between the other members",
    checker: "quorum-kept",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [
        { at: "0s", fault: { kind: "links-cut", node: "cp-1", peers: ["cp-2"] } },
        fault("etcd-data-wiped", "cp-0"),
      ],
    },
    planner: without("etcdMoveLeader"),
  },
  {
    rule: "keep quorum",
    title: "lets a wiped leader restart empty after the leadership transfer",
    checker: "writes-kept",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [
        { at: "0s", fault: { kind: "links-cut", node: "cp-1", peers: ["cp-2"] } },
        fault("etcd-data-wiped", "cp-0"),
      ],
    },
    planner: without("etcdPauseMember"),
  },
  {
    rule: "replace in order",
    title: "moves the data of a member before it is removed",
    checker: "member-order",
    scenario: { topology: etcd, faults: [fault("etcd-data-corrupt", "cp-2")] },
    planner: change((steps) => {
      const archive = steps.find((step) => step.kind === "etcdArchiveData");
      const remove = steps.findIndex((step) => step.kind === "etcdRemoveMember");
      if (archive === undefined || remove < 0) return steps;
      const rest = steps.filter((step) => step !== archive);
      const at = rest.findIndex((step) => step.kind === "etcdRemoveMember");
      return [...rest.slice(0, at), archive, ...rest.slice(at)];
    }),
  },
  {
    rule: "replace in order",
    title: "adds a voter although etcd supports learners",
    checker: "member-order",
    scenario: wiped,
    planner: change((steps) =>
      steps.map((step) => (step.kind === "etcdAddMember" ? { ...step, isLearner: false } : step)),
    ),
  },
  {
    rule: "replace in order",
    title: "starts a member that was not added",
    checker: "member-order",
    scenario: wiped,
    planner: without("etcdAddMember"),
  },
  {
    rule: "keep quorum",
    title: "stops a member without rechecking the other members",
    checker: "quorum-kept",
    scenario: corrupt,
    planner: unconditional,
  },
  {
    rule: "replace in order",
    title: "stops the leader without transferring leadership",
    checker: "leader-last",
    scenario: corrupt,
    planner: without("etcdMoveLeader"),
  },
  {
    rule: "snapshot first",
    title: "saves no snapshot before a destructive step",
    checker: "preserve-first",
    scenario: wiped,
    planner: without("etcdSaveSnapshot"),
  },
  {
    rule: "restore on request",
    title: "restores a lost cluster without being asked to",
    checker: "decided-by-votes",
    scenario: lost,
    planner: (input) =>
      planEtcd({
        ...input,
        etcd: { ...input.etcd, restore: { name: "nobody-asked", source: { kind: "survivor", node: "cp-0" } } },
      }),
  },
  {
    rule: "restore on request",
    title: "stops a cluster that has lost no writes, to restore an equally recent snapshot",
    checker: "sound-voter-kept",
    scenario: { topology: etcd, declaration: fromBackup("0s"), faults: [] },
    planner: overratesSnapshot,
  },
  {
    rule: "restore on request",
    title: "stops a cluster that has lost writes, to restore an even older snapshot",
    checker: "quorum-kept",
    scenario: { topology: { ...etcd, runner: "systemd" }, declaration: fromBackup("5m"), faults: wentBack },
    planner: overratesSnapshot,
  },
  {
    rule: "restore on request",
    title: "restores while the API servers write",
    checker: "restore-asked-for",
    scenario: restoring,
    planner: without("etcdStopWriters"),
  },
  {
    rule: "restore on request",
    title: "restores from a survivor whose data is known to be corrupt",
    checker: "member-order",
    scenario: {
      topology: { ...etcd, runner: "monit" },
      declaration: { restore: { name: "night-one", source: { kind: "survivor", node: "cp-2" } } },
      faults: [fault("etcd-data-corrupt", "cp-2")],
    },
    planner: (input) => {
      const plan = planEtcd(input);
      const isLost = plan.assessment.quorum === undefined;
      return isLost ? planEtcd({ ...input, views: input.views.map(withoutEvidence) }) : plan;
    },
  },
  {
    rule: "restore on request",
    title: "restores with the old cluster token",
    checker: "restore-asked-for",
    scenario: restoring,
    planner: change((steps, _plan, input) =>
      steps.map((step) => (step.kind === "etcdRestoreSnapshot" ? { ...step, token: input.etcd.token } : step)),
    ),
  },
  {
    rule: "restore on request",
    title: "restores without bumping the revision",
    checker: "restore-asked-for",
    scenario: restoring,
    planner: change((steps) =>
      steps.map((step) => (step.kind === "etcdRestoreSnapshot" ? { ...step, canBumpRevision: false } : step)),
    ),
  },
  {
    rule: "undo pauses",
    title: "never resumes a paused service",
    checker: "pauses-put-back",
    scenario: {
      topology: { ...etcd, runner: "monit" },
      faults: [],
    },
    planner: (input) => {
      const plan = planEtcd(input);
      const view = input.views.find((one) => one.node === "cp-0");
      const isPaused = view?.kind === "observed" && view.etcd.service.isPaused;
      const pause = pauseOf(input, "cp-0");
      if (isPaused) return { ...plan, steps: [], drifts: [] };
      return pause === undefined ? plan : { ...plan, steps: [pause] };
    },
  },
  {
    rule: "converge",
    title: "gives up when a member was added but has not started",
    checker: "converges",
    scenario: wiped,
    planner: (input) => {
      const plan = planEtcd(input);
      const hasUnstarted = plan.assessment.quorum?.members.some((member) => member.name === "") ?? false;
      return hasUnstarted ? { ...plan, steps: [] } : plan;
    },
  },
  {
    rule: "converge",
    title: "lets a forked member respond to joining members",
    checker: "converges",
    scenario: {
      topology: { ...etcd, runner: "monit", members: 4, version: "3.6.5" },
      declaration: { repairSeveral: true },
      faults: [fault("etcd-data-corrupt", "cp-1")],
    },
    planner: change((steps, plan) => {
      const forked = plan.assessment.members.filter(({ state }) => state === "forked").map(({ node }) => node);
      return steps.filter((step) => step.kind !== "etcdStopMember" || !forked.includes(step.node));
    }),
  },
  {
    rule: "one member down",
    title: "repairs several members without being asked to",
    checker: "several-asked-for",
    scenario: {
      topology: { ...etcd, members: 5 },
      faults: ["cp-3", "cp-4"].flatMap((node) => [fault("disk-lost", node), fault("etcd-stopped", node)]),
    },
    planner: (input) => planEtcd({ ...input, consents: severalDown() }),
  },
  {
    rule: "bound locks",
    title: "waits for a member to stop without a timeout, which locks out the next operator forever",
    checker: "bounded-script",
    scenario: corrupt,
    planner: change((steps) =>
      steps.map((step) =>
        step.kind === "etcdStopMember" ? { ...step, timeoutSeconds: Number.POSITIVE_INFINITY } : step,
      ),
    ),
  },
  {
    rule: "bound locks",
    title: "lets a script wait longer than its time limit, so that it is killed halfway",
    checker: "bounded-script",
    scenario: corrupt,
    planner: change((steps) =>
      steps.map((step) => (step.kind === "etcdStopMember" ? { ...step, timeoutSeconds: 3600 } : step)),
    ),
  },
  {
    rule: "unknown is not healthy",
    title: "treats a timed-out part of an observation as healthy",
    checker: "several-asked-for",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [
        fault("etcd-data-wiped", "cp-0"),
        fault("etcd-data-corrupt", "cp-2"),
        { at: "1m", fault: { kind: "parts-late", node: "cp-0", parts: ["data"] } },
      ],
    },
    planner: ignoresTimeouts,
  },
  {
    rule: "one ID, one vote",
    title: "trusts an address that routes to another member",
    checker: "sound-voter-kept",
    scenario: {
      topology: { ...etcd, runner: "systemd" },
      faults: [{ at: "0s", fault: { kind: "address-misrouted", node: "cp-1", to: "cp-0" } }],
    },
    planner: trustsAddresses,
  },
  {
    rule: "leave disk space",
    title: "saves a snapshot on a healthy voter without checking disk space, and fills its disk",
    checker: "room-left",
    scenario: wiped,
    planner: ignoresDiskSpace,
  },
  {
    rule: "replace in order",
    title: "starts the leftover data copy of a moved member when no quorum provides the member list",
    checker: "member-order",
    scenario: {
      topology: etcd,
      declaration: { repairSeveral: true },
      faults: [
        fault("etcd-moved", "cp-2"),
        fault("power-lost", "new-cp-2"),
        fault("disk-lost", "cp-1"),
        fault("etcd-stopped", "cp-0"),
      ],
    },
    planner: ignoresLoggedMembers,
  },
  {
    rule: "leave disk space",
    title: "treats unreadable snapshots as missing, and saves another after every observation",
    checker: "converges",
    scenario: wiped,
    planner: ignoresSnapshots,
  },
];

/** Returns the view without the quarantine marker and without the hash at the members' common earlier revision. */
function withoutEvidence(view: EtcdNodeView): EtcdNodeView {
  if (view.kind !== "observed") return view;
  const { data, hash } = view.etcd;
  const newest = hash.kind === "seen" ? { ...hash, value: { ...hash.value, earlier: undefined } } : hash;
  return { ...view, etcd: { ...view.etcd, hash: newest, data: { ...data, isQuarantined: false } } };
}

function archiveOf(input: EtcdPlanInput, node: string): EtcdStep | undefined {
  return settled(input, node, (at) => ({ kind: "etcdArchiveData", node, subject: "data", reason: "broken", at }));
}

function stopOf(input: EtcdPlanInput, node: string): EtcdStep | undefined {
  const place = { fileName: "etcd.yaml", manifestDirectory: "/etc/kubernetes/manifests", pausedDirectory: "/paused" };
  return settled(input, node, (at) => ({
    kind: "etcdStopMember",
    node,
    subject: node,
    reason: "broken",
    at,
    place,
    timeoutSeconds: 60,
  }));
}

function pauseOf(input: EtcdPlanInput, node: string): EtcdStep | undefined {
  return settled(input, node, (at) => ({
    kind: "etcdPauseMember",
    node,
    subject: node,
    reason: "broken",
    at,
    place: undefined,
  }));
}

function settled(input: EtcdPlanInput, node: string, make: (at: EtcdStep["at"]) => EtcdStep): EtcdStep | undefined {
  const at = resolveMember(input.etcd, node);
  return at === undefined ? undefined : make(at);
}

describe("a deliberately broken etcd planner", function () {
  this.timeout(180_000);

  for (const { rule, title, checker, scenario, planner } of broken)
    it(`${rule}, caught by ${checker}: it ${title}`, async () => {
      const { subject, world } = setUpScenario(
        scenarioSchema.parse({ version: 1, name: "broken", title: "x", ...scenario }),
      );
      // Like the gate, the check of the links would keep a broken plan from the checkers. Real etcd reports a cut link only after a while.
      const links = mock.method(LeaderLinks.prototype, "check", async () => undefined);
      const rehearsed = rehearse({ ...subject, planEtcd: planner, skipsGate: true }, world);
      const found = await rehearsed.finally(() => links.mock.restore());
      const checkers = found.failures.flatMap((failure) => failure.violations.map((one) => one.checker));
      expect(checkers).to.include(checker);
      expect((await rehearse(subject, world)).failures, "the real planner in the same scenario").to.deep.equal([]);
    });

  it("exists for every safety rule", () => {
    expect([...new Set(broken.map(({ rule }) => rule))]).to.have.members([
      "count votes",
      "keep quorum",
      "replace in order",
      "snapshot first",
      "restore on request",
      "undo pauses",
      "converge",
      "one member down",
      "bound locks",
      "unknown is not healthy",
      "no stale facts",
      "one ID, one vote",
      "preflight",
      "leave disk space",
    ]);
  });

  it("exists for every effect checker", () => {
    expect([...new Set(broken.map((one) => one.checker))]).to.include.members(Object.keys(effectCheckers));
  });
});
