// Rehearses on a simulated copy of the observed live nodes. It copies the full nodes, or only their etcd members if the simulator cannot
// reproduce everything on them. A copy is used only if the planner makes the same plan for it as for the real nodes.

import type { BackupFiles } from "../../control-plane/backup-files";
import { withRetiredNodes } from "../../control-plane/change-members";
import type { Plan } from "../../control-plane/control-plane-plan";
import { type PlannerInput, planOnce } from "../../control-plane/plan/planner";
import { etcdInputOf } from "../../control-plane/plan/propose/etcd";
import { IgnoredParts } from "../../control-plane/plan/scope/ignored-parts";
import { type ChangeStep, isFileChange, isWait, type Step, subjectOf } from "../../control-plane/step";
import { copyEtcdWorld } from "../../etcd/simulated/copy-world";
import { type EtcdStep, isEtcdStep } from "../../etcd/steps";
import { settle } from "../../etcd/world/boot";
import type { RehearsalSummary } from "../../reports/rehearsal";
import { worldOfMembers } from "../bare-nodes";
import { withDeclaredRollBack, withOwnIds } from "../copy/consents";
import { copyNodes } from "../copy/nodes";
import { isFullyModelled } from "../world";
import { type NodeOptions, type NodeRehearsal, rehearse } from "./node-rehearsal";
import { controlPlaneOfMembers, type RehearsalSetup } from "./scenario-subject";
import { planOf } from "./subject";
import { type ShowStep, summariseRehearsal } from "./summary";

export type LiveRehearsal =
  | { readonly kind: "rehearsed"; readonly rehearsal: NodeRehearsal }
  /** The simulator cannot reproduce the state of the nodes, so nothing was checked. */
  | { readonly kind: "not-copied"; readonly differences: readonly string[] };

/** The maximum number of cases, for full nodes (`whole`) and for etcd members alone. Full nodes take much longer to simulate. */
const casesMax = { whole: 150, members: 5000 } as const;

export async function rehearseLive(given: PlannerInput, options: NodeOptions = {}): Promise<LiveRehearsal> {
  // A copy has other logs than the real nodes, so the plans are compared without diagnostics.
  const observations = given.observations.map((node) =>
    node.kind === "observed" ? { ...node, clues: undefined } : node,
  );
  const real = planOnce({ ...given, observations });
  let differences: readonly string[] = ["the nodes declare neither services nor etcd, and only those can be simulated"];
  for (const copy of copiesOf(given, real)) {
    const { subject, world } = withOwnIds(copy, real);
    differences = compare(real, planOf(subject, world), isFullyModelled(world));
    if (differences.length > 0) continue;
    const sample = { casesMax: isFullyModelled(world) ? casesMax.whole : casesMax.members, seed: "live" };
    return { kind: "rehearsed", rehearsal: await rehearse(subject, world, { sample, ...options }) };
  }
  return { kind: "not-copied", differences };
}

/** Returns the simulated copies of the nodes to try, the most complete copy first. */
function copiesOf(given: PlannerInput, real: Plan): readonly RehearsalSetup[] {
  const { controlPlane: _declared, observations, history, request, ...scope } = given;
  const controlPlane = withDeclaredRollBack(given);
  const { backups: _backups, directory: _directory, ...recorded } = history;
  // A run that follows a crash must not stop at "a restore is not needed".
  const known = { ...recorded, ...scope, ...(request === "files" && { request }) };
  // A copy has no content of the backup's files, so the steps that they make unnecessary would stay in its plan.
  const awaitsFiles = real.steps.some(({ kind }) => kind === "deliverPki");
  const input = etcdInputOf(controlPlane, observations, history, () => []);
  const etcd = input === undefined || real.etcd === undefined ? undefined : copyEtcdWorld(input, real.etcd.assessment);
  const hasServices = Object.values(controlPlane.nodes).some(({ services }) => Object.keys(services).length > 0);
  const hasFiles = Object.values(controlPlane.nodes).some(({ files }) => files !== undefined);
  const repairsFiles = hasFiles && real.drifts.some((drift) => "path" in drift);
  const whole =
    (hasServices || repairsFiles) && !awaitsFiles
      ? [
          {
            subject: { ...known, controlPlane },
            world: copyNodes(withRetiredNodes(controlPlane), observations, etcd, real),
          },
        ]
      : [];
  if (input === undefined || etcd === undefined) return whole;
  const ignored = new IgnoredParts(controlPlane);
  const ignoreChanges = Object.keys(input.etcd.members)
    .filter((node) => ignored.hasMember(node))
    .map((node) => `${ignored.hasNode(node) ? "nodes" : "etcd.members"}[${JSON.stringify(node)}]`);
  const members = {
    ...known,
    ...(history.backupFiles && { backupFiles: ofMembers(history.backupFiles, Object.keys(input.etcd.members)) }),
    controlPlane: { ...controlPlaneOfMembers(input.etcd, controlPlane, input.pods), ignoreChanges },
  };
  return [...whole, { subject: members, world: worldOfMembers(settle(etcd), "live") }];
}

/** The certificates and keys are checked on the live nodes. */
function ofMembers({ nodes }: BackupFiles, members: readonly string[]): BackupFiles {
  const own = nodes.filter(({ node }) => members.includes(node));
  return { nodes: own.map(({ certificates: _certificates, encryption: _encryption, ...files }) => files) };
}

/** Returns the differences between the plans for the nodes and for their copy. With `isWhole`, files and services are compared too. */
function compare(real: Plan, copied: Plan, isWhole: boolean): readonly string[] {
  const isCopied = ({ kind, node, at }: EtcdStep): boolean => kind !== "etcdStopWriters" || at.node === node;
  // A unit that fails on a file alternates between stopped and starting. The plan after the repair decides whether it needs a start.
  const followsFile = ({ kind, node }: Step): boolean =>
    kind === "etcdStartMember" && real.steps.some((step) => isFileChange(step) && step.node === node);
  const rows: readonly (readonly [string, (plan: Plan) => readonly string[]])[] = [
    ["cluster state", ({ etcd }) => (etcd === undefined ? [] : [etcd.assessment.clusterState.kind])],
    [
      "steps",
      // If the copy has only the etcd members, compare only the etcd repair steps. The plan for such a copy lacks the steps that move
      // manifests away before a kubelet starts, and those on nodes without a member.
      // Waits are ignored because they depend on timing.
      ({ steps, etcd }) =>
        (isWhole
          ? steps.filter((step) => !isWait(step) && !followsFile(step))
          : (etcd?.chain.filter(isCopied) ?? [])
        ).map((step) => `${step.kind}${isEtcdStep(step) ? "" : ` ${subjectOf(step)}`} on ${step.node}`),
    ],
    ["refusals", ({ blockers }) => [...new Set(blockers.map(({ reason }) => reason))].sort()],
  ];
  return rows.flatMap(([name, read]) => {
    const [forCopy, forNodes] = [copied, real].map((plan) => read(plan).join(", ") || "none");
    return forCopy === forNodes ? [] : [`${name}: ${forNodes} on the real nodes, but ${forCopy} in the simulation`];
  });
}

export function summariseLive(
  name: string,
  title: string,
  result: LiveRehearsal,
  show?: ShowStep<ChangeStep>,
): RehearsalSummary {
  if (result.kind === "rehearsed") return summariseRehearsal(name, title, result.rehearsal, show);
  const headline = "nothing was checked, because the simulator could not reproduce the state of the nodes";
  const words = [`${headline}:`, ...result.differences];
  const paragraphs = [headline, ...result.differences];
  const nothing = { effects: [], steps: [], cases: 0, ends: {}, failures: [], members: [] };
  return { name, title, kind: "impossible", words, paragraphs, ...nothing };
}
