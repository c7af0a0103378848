// What `--preflight` adds to `quorate doctor`. This file is loaded on demand.

import { randomBytes } from "node:crypto";
import { findRisks } from "../../causes/preflight";
import type { ObserveOptions } from "../../control-plane/node-access";
import { withoutResetEffects } from "../../control-plane/plan/machines/reset-node";
import type { RecoveryCheck } from "../../control-plane/plan/recoverability";
import type { Finding } from "../../core/finding";
import type { ExaminedCluster } from "./clusters";
import type { NamedDeployment } from "./deployment";

/** The salt is discarded after the run, so the digests in a bundle cannot be used to test a guessed key. */
export function preflightSections(): ObserveOptions {
  return { withPreflight: true, digestSalt: randomBytes(32).toString("hex") };
}

/** Returns the risks. A file or component that is already broken is left to its cause, because it is no longer only a risk. */
export function newRisks({ observations, causes, manifestDirectory }: ExaminedCluster): readonly Finding[] {
  // A component whose file is gone still runs, so its other risks count.
  const covers = (cause: Finding, { about, path }: Finding): boolean =>
    cause.code === "file-gone" ? cause.path === path : cause.about === about;
  const isBroken = (risk: Finding): boolean =>
    (risk.code === "file-gone" || risk.code === "image-gone") &&
    causes.some((cause) => cause.severity === "fault" && cause.where === risk.where && covers(cause, risk));
  const risks = findRisks(observations, manifestDirectory).filter((risk) => !isBroken(risk));
  return withoutResetEffects(risks, observations);
}

export async function checkRecoveryOf(
  clusters: readonly ExaminedCluster[],
  deployment: NamedDeployment | undefined,
): Promise<RecoveryCheck | undefined> {
  const check = checkClusters(clusters);
  if (deployment === undefined) return check;
  const { withBoshRecovery } = require("../bosh-recovery") as typeof import("../bosh-recovery");
  return withBoshRecovery(check, deployment);
}

/** Returns undefined if there are no nodes, as in a Cloud Foundry. */
function checkClusters(clusters: readonly ExaminedCluster[]): RecoveryCheck | undefined {
  // A stack may also declare pods on nodes outside its control plane, such as load balancers.
  const withEtcd = clusters.filter(({ hasEtcd }) => hasEtcd);
  const checks = (withEtcd.length > 0 ? withEtcd : clusters).map((cluster) => cluster.checkRecovery());
  if (checks.length === 0) return undefined;
  return {
    obstacles: checks.flatMap(({ obstacles }) => obstacles),
    unchecked: checks.flatMap(({ unchecked }) => unchecked),
  };
}
