// Past defects that harmed real clusters. Each is reintroduced by hiding from the planner the data that it needs to avoid it.

import type { BackupFiles } from "../../../src/control-plane/backup-files";
import { converge } from "../../../src/control-plane/converge/round";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import type { NextAction } from "../../../src/core/next-action";
import type { EtcdObservation } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { type ObservedNode, seen, valueIn } from "../../../src/nodes/observation";
import { manifestOf } from "../../../src/nodes/plan/drift";
import type { EpisodeParts } from "../../../src/simulator/episode/play";
import type { PartsUnderTest } from "../../../src/simulator/rehearsal/subject";

function withObservations(input: EtcdPlanInput, alter: (etcd: EtcdObservation) => EtcdObservation): EtcdPlanInput {
  const views = input.views.map((view) => (view.kind === "observed" ? { ...view, etcd: alter(view.etcd) } : view));
  return { ...input, views };
}

/** Treats a newer live version as ordinary drift, because it compares only the declared and live state. */
export const downgrades: PartsUnderTest = { planner: planControlPlane };

/** Runs a certificate renewal, which restarts the kubelet, before etcd is paused. */
export const startsEmptyEtcd: PartsUnderTest = {
  planner: (controlPlane, observations, history) => {
    const plan = planControlPlane(controlPlane, observations, history);
    const renewals = plan.steps.filter(({ kind }) => kind === "renewCertificates");
    if (plan.etcd === undefined || renewals.length === 0) return plan;
    const steps = [...renewals, ...plan.steps.filter((step) => !renewals.includes(step))];
    return { ...plan, steps, etcd: { ...plan.etcd, boot: { ...plan.etcd.boot, pauses: {} } } };
  },
};

/** Compares revisions across clusters, so the old cluster wins once it has passed the restored one. */
export const forgetsClusterId: PartsUnderTest = {
  planEtcd: (input) => {
    const { lastRevision, backups } = input.history;
    return planEtcd({ ...input, history: { lastRevision, backups } });
  },
};

/** Treats damaged members that it has stopped as intact, and starts them instead of restoring. */
export const trustsStoppedMembers: PartsUnderTest = {
  planEtcd: (input) => {
    const blind = withObservations(input, ({ data: { damage: _damage, ...data }, ...etcd }) => ({
      ...etcd,
      data: { ...data, isQuarantined: false },
    }));
    const lastRestore = input.etcd.restore?.name;
    return planEtcd(lastRestore === undefined ? blind : { ...blind, history: { ...input.history, lastRestore } });
  },
};

/** Counts the declared members as the voters. */
export const countsDeclaredVoters: PartsUnderTest = {
  planEtcd: (input) => {
    const { lastPeerUrls: _urls, ...history } = input.history;
    const blind = withObservations({ ...input, history }, ({ loggedMembers: _logged, ...etcd }) => {
      const hasLeader = etcd.status.kind === "seen" && etcd.status.value.leaderId !== undefined;
      return hasLeader ? etcd : { ...etcd, members: { kind: "failed", failure: "no-leader", message: "no leader" } };
    });
    return planEtcd(blind);
  },
};

/** Trusts a learner that still reports its old leader. */
export const believesLearner: PartsUnderTest = {
  planEtcd: (input) => {
    const serves = input.views.some((view) => view.kind === "observed" && view.etcd.read.kind === "seen");
    if (serves || input.etcd.restore === undefined) return planEtcd(input);
    return planEtcd(
      withObservations(input, ({ status, ...etcd }) => ({
        ...etcd,
        status: status.kind === "seen" ? { ...status, value: { ...status.value, isLearner: false } } : status,
      })),
    );
  },
};

/** Treats a member as restarted as soon as its manifest is rewritten, and moves on to the next member. */
export const restartsTwoMembers: PartsUnderTest = {
  planEtcd: ({ pendingRestarts: _pending, ...input }) => planEtcd(input),
};

let compared: BackupFiles | undefined;

/** Replaces the nodes' files before it looks at the plan: before any stop, and despite an unreachable node. */
export const replacesFilesFirst: EpisodeParts = {
  alterFiles: (files) => {
    compared = files;
    return files;
  },
  converge: (options) => {
    compared = undefined;
    return converge({
      ...options,
      planner: (...input) => {
        const plan = options.planner(...input);
        const steps = (compared?.nodes ?? []).flatMap(({ node, replaced, delivery }) =>
          delivery && replaced.length > 0 ? [{ kind: "deliverPki" as const, node, reason: "first", ...delivery }] : [],
        );
        return steps.length === 0 ? plan : { ...plan, steps, blockers: [] };
      },
    });
  },
};

/** Puts other actions in the place of `restore-pki` in the advice for a lost file. */
function advisingForLostFile(nextActions: readonly NextAction[]): EpisodeParts {
  return {
    converge: async (options) => {
      const result = await converge(options);
      const obstacles = result.plan.obstacles?.map((obstacle) =>
        obstacle.cause.nextActions === undefined
          ? obstacle
          : { ...obstacle, cause: { ...obstacle.cause, nextActions } },
      );
      return { ...result, plan: { ...result.plan, obstacles } };
    },
  };
}

/** Advises a command that cannot read the policy's backups. */
export const cannotRestoreOneFile = advisingForLostFile([]);

export const rollsBackForOneFile = advisingForLostFile([
  { kind: "restore", source: { kind: "newest-backup" }, rollBack: true },
]);

/** Judges a cluster by its ID and its revision alone. An emptied member gets its old ID again. */
export const backsUpEmptiedCluster: EpisodeParts = { identify: ({ clusterId }) => ({ clusterId }) };

/** Runs the whole planner, gate included, on altered observations. */
function misreading(alter: (node: ObservedNode, all: readonly ObservedNode[]) => ObservedNode): EpisodeParts {
  return {
    converge: (options) =>
      converge({
        ...options,
        planner: (controlPlane, observations) => {
          const all = observations.filter((node) => node.kind === "observed");
          return options.planner(
            controlPlane,
            observations.map((node) => (node.kind === "observed" ? alter(node, all) : node)),
          );
        },
      }),
  };
}

/** Recognizes moved data only while etcd runs, so it starts a stopped member on the old copy. */
export const startsOnOldCopy = misreading((node) => {
  const etcd = valueIn(node.etcd);
  if (etcd?.settings === undefined) return node;
  return { ...node, etcd: seen({ ...etcd, settings: undefined, data: { ...etcd.data, others: undefined } }) };
});

/** Lets `--node` write a rejected file again, also under the last API server. */
export const retriesUnderLastApiServer: EpisodeParts = {
  rehearsed: ({ kind }) => kind === "restart-without-peers",
  ...misreading((node, all) => {
    const files = valueIn(node.files);
    const servers = all.filter((other) => manifestOf(other, "kube-apiserver") !== undefined);
    if (files === undefined || all.length === 1 || servers.length > 1) return node;
    return { ...node, files: seen({ ...files, records: files.records.filter(({ state }) => state !== "rejected") }) };
  }),
};
