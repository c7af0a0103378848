// Waits for the workers after a restore, a renewal or a change of address, and reports the absent ones. The result is a note:
// Quorate changes no worker, and a powered-off worker does not make the control plane's repair fail.

import { type Finding, note } from "../../core/finding";
import { withBrackets } from "../../core/url";
import type { ApiResults } from "../../nodes/api/checks";
import { startOf, takeoverSeconds } from "../../nodes/api/failures";
import { apiCheckRequest } from "../../nodes/api/request";
import { findAbsentWorkers, noteAbsentWorkers, type WorkerCauses } from "../../nodes/api/workers";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import type { ChangeStep } from "../step";
import { isLeaderless } from "./api-checks";
import type { ConvergeOptions } from "./options";
import type { ConvergeResult } from "./round";

type Options = Pick<ConvergeOptions, "clock" | "isCancelled" | "onEvent"> & {
  readonly nodes: Pick<ConvergeOptions["nodes"], "checkApi">;
};
type Ended = Pick<ConvergeResult, "applied" | "observations" | "plan">;

const pollMs = 2000;

/** Returns the notes about the workers. None if the run cannot have cut them off, or if no API server runs. */
export async function checkWorkers(ended: Ended, { nodes, clock, isCancelled, onEvent }: Options): Promise<Finding[]> {
  const observed = ended.observations.filter((node) => node.kind === "observed");
  const [last] = observed
    .filter((node) => !isLeaderless(node) && apiCheckRequest(node) !== undefined)
    .sort((a, b) => serverStart(b) - serverStart(a));
  const request = last && apiCheckRequest(last);
  if (last === undefined || request === undefined || !mayCutOffWorkers(ended)) return [];
  const startedAtMs = clock.nowMs();
  for (;;) {
    const checked = await nodes.checkApi?.(last.node, { ...request, withWorkers: true });
    // The node has none of kubeadm's kubeconfigs.
    if (checked === undefined) return [];
    const checks = valueIn(checked.api);
    if (checks !== undefined && "skipped" in checks) return [notChecked(checks.skipped)];
    const absent = checks && findAbsentWorkers(checks, serverStart(last));
    if (absent?.length === 0) return [];
    const waitedSeconds = Math.floor((clock.nowMs() - startedAtMs) / 1000);
    if (waitedSeconds >= takeoverSeconds || isCancelled?.() === true) {
      if (checks === undefined || absent === undefined) return [notChecked("the API server did not list them")];
      return [noteAbsentWorkers(absent, causesOf(ended.applied, checks))];
    }
    const message = "the workers have not come back yet";
    onEvent?.({ kind: "waiting-for-node", key: "workers", message, waitedSeconds });
    await clock.sleep(pollMs);
  }
}

/** A resumed restore has only the later steps, so any change to a restored cluster counts. */
function mayCutOffWorkers({ applied, plan }: Ended): boolean {
  const kinds: readonly ChangeStep["kind"][] = [
    "renewCertificates",
    "copyAuthorities",
    "deliverPki",
    "etcdUpdatePeerUrl",
  ];
  const isRestored = plan.etcd?.assessment.quorum?.isRestored === true;
  return applied.some((step) => kinds.includes(step.kind) || isRestored);
}

function causesOf(applied: readonly ChangeStep[], { responses }: ApiResults): WorkerCauses {
  const renewals = applied.filter((step) => step.kind === "renewCertificates");
  const server = responses.find(({ check }) => check === "workers")?.server ?? "";
  const url = URL.canParse(server) ? new URL(server) : undefined;
  const hasMoved = renewals.some(({ moved }) => moved !== undefined && withBrackets(moved.to) === url?.hostname);
  return { server: hasMoved ? url?.origin : undefined, isRenewed: renewals.some(({ moved }) => moved === undefined) };
}

function serverStart(node: ObservedNode): number {
  return startOf(node, "kube-apiserver") ?? 0;
}

function notChecked(why: string): Finding {
  return note("workers-not-checked", "", `did not check that the workers have come back: ${why}`, {
    nextStep:
      "run `kubectl get nodes` in two minutes, and `systemctl restart kubelet` on each worker that is not ready",
  });
}
