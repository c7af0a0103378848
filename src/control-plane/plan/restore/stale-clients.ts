// Restarts the kubelets, controller managers and schedulers that have run since before a restore, so that none keeps objects of the
// replaced data in its cache. Source: kubernetes.io, "Operating etcd clusters for Kubernetes", "Restoring an etcd cluster".

import { note } from "../../../core/finding";
import { quoteWord } from "../../../core/quote";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { readerStart } from "../../../nodes/files/readers";
import { observedNode } from "../../../nodes/observation";
import { restartClient } from "../../../nodes/plan/api-health";
import type { Plan } from "../../control-plane-plan";
import type { Step } from "../../step";
import { withBootCondition } from "../boot/condition";
import type { RestoreInput } from "./request";

interface Client {
  readonly node: string;
  readonly component: string;
  /** Undefined if it is not running. */
  readonly startedAt: number | undefined;
  readonly restart: Step;
}

export class StaleClients {
  private before: readonly Client[] | undefined;

  get hasRemembered(): boolean {
    return this.before !== undefined;
  }

  /**
   * Remembers the running clients, and forecasts a restart of every declared one. A client without an API server keeps exiting, so a
   * forecast of only the running ones would differ from its own preview.
   */
  remember(plan: Plan, input: RestoreInput): Plan {
    this.before = listClients(input);
    return plan.steps.length === 0 ? plan : withForecasts(plan, this.before);
  }

  /** Plans the restarts for the restored cluster. They come last, and only if everything else works. */
  propose(plan: Plan, input: RestoreInput): Plan {
    const stale = listClients(input).filter(({ node, component, startedAt }) =>
      this.before?.some(
        (old) =>
          old.node === node && old.component === component && startedAt !== undefined && old.startedAt === startedAt,
      ),
    );
    if (stale.length === 0) return plan;
    // A run may end with any plan, and the next run does not know which clients are left.
    const noted = { ...plan, notes: [...plan.notes, ...stale.map(noteOf)] };
    if (plan.steps.length > 0) return withForecasts(noted, stale);
    if (plan.drifts.length + plan.blockers.length > 0) return noted;
    return {
      ...noted,
      drifts: stale.map(({ node, component }) => ({ kind: "restore-not-loaded", node, component })),
      steps: stale.map(({ restart }) => restart),
      // They show that the last restarted client works, before the next one is restarted.
      needsApiChecks: true,
    };
  }
}

function listClients({ controlPlane, observations }: RestoreInput): readonly Client[] {
  return Object.entries(controlPlane.nodes).flatMap(([node, declared]) => {
    const observed = observedNode(observations, node);
    if (observed === undefined || declared.staticPods["kube-apiserver"] === undefined) return [];
    return ["kubelet", ...leaderElectedPods].flatMap((component) => {
      const reason = `${component} may have cached objects from before the restore`;
      return restartClient(declared, node, component, reason).map((step) => ({
        node,
        component,
        startedAt: readerStart(observed, component),
        restart: withBootCondition(step, observed, controlPlane.manifestDirectory, controlPlane.etcd?.runner),
      }));
    });
  });
}

function withForecasts(plan: Plan, clients: readonly Client[]): Plan {
  return {
    ...plan,
    steps: [...plan.steps, ...clients.map(({ restart }) => ({ ...restart, isForecast: true as const }))],
  };
}

function noteOf({ node, component }: Client) {
  const nextStep =
    component === "kubelet"
      ? "once the node works, run `systemctl restart kubelet` on it"
      : `once the node works, run \`crictl stop $(crictl ps -q --name ${quoteWord(component)})\` on it`;
  return note("restore-not-loaded", node, `${component} was not restarted after the restore`, {
    about: component,
    nextStep,
  });
}
