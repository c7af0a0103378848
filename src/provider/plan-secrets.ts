// Keeps secret values out of a plan that is shown: those of the declared pods, and passwords that only a node has.

import type { Drift, Plan } from "../control-plane/control-plane-plan";
import type { Step } from "../control-plane/step";
import { isEqualJson, isJsonList, isJsonObject, type JsonObject, type JsonValue, ownValue } from "../core/json";
import { isPasswordPlace, withoutPasswords } from "../core/password";
import { childPath, type PropertyChange } from "../core/property-diff";
import { podName } from "../nodes/pod";

const masked = "[secret]";

/** What of the plans of one resource must not be shown. */
export interface PlanSecrets {
  /** The plan with both sides of every secret property masked: what is on the node may be an older secret. */
  mask(plan: Plan): Plan;
  /** Do the commands of a step write a pod that holds a secret? */
  isHidden(step: Step): boolean;
}

/** `podPath`: where a node's pod is in the inputs. `isSecret`: is a property there, or a part of it, a secret? */
export function planSecrets(
  podPath: (node: string, pod: string) => string,
  isSecret: (path: string) => boolean,
): PlanSecrets {
  const maskDrift = (drift: Drift, steps: readonly Step[]): Drift => {
    if (drift.kind !== "manifest-differs") return drift;
    const root = podPath(drift.node, drift.pod);
    const written = steps.find((step) => step.node === drift.node && writtenPod(step) === drift.pod);
    const declared = written !== undefined && "manifest" in written ? written.manifest : undefined;
    const changes = drift.changes.map((change) => {
      const path = change.path === "" || change.path.startsWith("[") ? change.path : `.${change.path}`;
      // An undeclared element of a list that holds a secret may be an older secret.
      const place = change.desired === undefined ? path.replace(/\[\d+\]$/, "") : path;
      if (isSecret(`${root}${place}`) || isPasswordAt(declared, change.path) || isPasswordArgument(change))
        return { path: change.path, observed: masked, desired: masked };
      const shown = (value: JsonValue | undefined) => (value === undefined ? undefined : withoutPasswords(value));
      return { ...change, observed: shown(change.observed), desired: shown(change.desired) };
    });
    return { ...drift, changes };
  };
  return {
    mask: (plan) => ({ ...plan, drifts: plan.drifts.map((drift) => maskDrift(drift, plan.steps)) }),
    isHidden: (step) => {
      const pod = writtenPod(step);
      if (pod === undefined) return false;
      const manifest = "manifest" in step ? step.manifest : undefined;
      const holdsPassword = manifest !== undefined && !isEqualJson(manifest, withoutPasswords(manifest));
      return holdsPassword || isSecret(podPath(step.node, pod));
    },
  };
}

/** Is the change the separate value of a flag such as `--db-password`? */
function isPasswordArgument({ flag, observed, desired }: PropertyChange): boolean {
  if (flag === undefined || String(desired ?? observed).startsWith(flag)) return false;
  return isPasswordPlace([flag], "1");
}

/** Is a changed property a password by the name beside it? Where the whole pod is not at hand, every variable may be one. */
function isPasswordAt(pod: JsonObject | undefined, path: string): boolean {
  const keys = path.match(/[^.[\]"]+/g) ?? [];
  if (pod === undefined) return keys.at(-3) === "env" && keys.at(-1) === "value";
  const parent = keys.slice(0, -1).reduce<JsonValue | undefined>((value, key) => {
    if (isJsonList(value)) return value[Number(key)];
    return isJsonObject(value) ? ownValue(value, key) : undefined;
  }, pod);
  return isPasswordPlace(parent, keys.at(-1) ?? "");
}

/** For whoever has asked to see them. */
export const shownSecrets: PlanSecrets = { mask: (plan) => plan, isHidden: () => false };

/** The declared pod whose manifest the commands of a step may hold. */
export function writtenPod(step: Step): string | undefined {
  if ("pod" in step) return step.pod;
  if (step.kind !== "etcdStartMember" || step.manifest === undefined) return undefined;
  return podName(step.manifest) || undefined;
}

export function controlPlanePodPath(node: string, pod: string): string {
  return childPath(childPath(childPath("nodes", node), "staticPods"), pod);
}
