// Masks secrets in a displayed plan: secret values of the declared pods and files, and passwords that exist only on a node.

import type { Drift, Plan } from "../../control-plane/control-plane-plan";
import type { Step } from "../../control-plane/step";
import { isJsonList, isJsonObject, type JsonObject, type JsonValue, ownValue, textAt } from "../../core/json";
import { hasPassword, isCredential, withoutPasswords } from "../../core/password";
import { childPath, type PropertyChange } from "../../core/property-diff";
import { maskChange, mayHoldCredential } from "../../nodes/files/credentials";
import { podName } from "../../nodes/pod";

const masked = "[secret]";

/** Decides which parts of a resource's plans must be hidden. */
export interface PlanSecrets {
  /** Masks both the observed and the desired value of every secret property, because the node may have an older secret. */
  mask(plan: Plan): Plan;
  /** Checks whether a step's commands write a pod or file that contains a secret. */
  isHidden(step: Step): boolean;
  isSecretFile(file: { readonly node: string; readonly path: string }): boolean;
}

/** `podPath` returns the path of a node's pod in the inputs. `isSecret` checks whether the property at a path is or contains a secret. */
export function planSecrets(
  podPath: (node: string, pod: string) => string,
  isSecret: (path: string) => boolean,
): PlanSecrets {
  const maskDrift = (drift: Drift, steps: readonly Step[]): Drift => {
    if (drift.kind === "file-differs" && isSecret(filePath(drift)))
      return { ...drift, changes: drift.changes.map(maskChange) };
    if (drift.kind !== "manifest-differs") return drift;
    const root = podPath(drift.node, drift.pod);
    const written = steps.find((step) => step.node === drift.node && writtenPod(step) === drift.pod);
    const declared = written !== undefined && "manifest" in written ? written.manifest : undefined;
    const changes = drift.changes.map((change) => {
      const path = change.path === "" || change.path.startsWith("[") ? change.path : `.${change.path}`;
      // If a list contains a secret, hide any element that exists only on the node: it may be an older value of that secret.
      const place = change.desired === undefined ? path.replace(/\[\d+\]$/, "") : path;
      if (isSecret(`${root}${place}`) || isCredentialChange(declared, change, drift.changes))
        return { path: change.path, observed: masked, desired: masked };
      const shown = (value: JsonValue | undefined) => value && withoutPasswords(value, keysOf(change.path));
      return { ...change, observed: shown(change.observed), desired: shown(change.desired) };
    });
    return { ...drift, changes };
  };
  return {
    mask: (plan) => ({ ...plan, drifts: plan.drifts.map((drift) => maskDrift(drift, plan.steps)) }),
    isSecretFile: (file) => isSecret(filePath(file)),
    isHidden: (step) => {
      const recorded = Object.keys(("record" in step && step.record?.manifests) || {});
      if (recorded.some((pod) => isSecret(podPath(step.node, pod)))) return true;
      if (step.kind === "writeFile")
        return (
          step.source.kind === "text" && (isSecret(filePath(step)) || mayHoldCredential(step.path, step.source.text))
        );
      const pod = writtenPod(step);
      if (pod === undefined) return false;
      const manifest = "manifest" in step ? step.manifest : undefined;
      return hasPassword(manifest ?? null) || isSecret(podPath(step.node, pod));
    },
  };
}

/**
 * Checks a value whose name is elsewhere: in the argument before it, as in `--db-password VALUE`, or in the sibling `name`. If `pod` is
 * undefined, every value with a sibling name counts as a credential.
 */
function isCredentialChange(
  pod: JsonObject | undefined,
  { path, flag, observed, desired }: PropertyChange,
  all: readonly PropertyChange[],
): boolean {
  const keys = keysOf(path);
  const parent = keys.slice(0, -1).reduce<JsonValue | undefined>((value, key) => {
    if (isJsonList(value)) return value[Number(key)];
    return isJsonObject(value) ? ownValue(value, key) : undefined;
  }, pod);
  const isVariable = /\.(env|httpHeaders)\[\d+\]\.value$/.test(path);
  if (isVariable && pod === undefined) return true;
  const before = isJsonList(parent) ? parent[Number(keys.at(-1)) - 1] : undefined;
  const liveName = all.find((other) => other.path === path.replace(/value$/, "name"))?.observed;
  const names = isVariable
    ? [textAt(parent, "name"), liveName]
    : [flag ?? before].filter((name) => /^-[\w.-]+$/.test(String(name)));
  const values = [observed, desired].filter((value) => typeof value === "string");
  return names.some(
    (name) =>
      typeof name === "string" && values.some((value) => !value.startsWith(name) && isCredential({ name, value })),
  );
}

function keysOf(path: string): readonly string[] {
  return [...path.matchAll(/"((?:[^"\\]|\\.)*)"|[^.[\]"]+/g)].map(([key, quoted]) => quoted ?? key);
}

/** Masks nothing. Used when the operator asks to see secrets. */
export const shownSecrets: PlanSecrets = { mask: (plan) => plan, isHidden: () => false, isSecretFile: () => false };

/** Returns the declared pod whose manifest may appear in a step's commands. */
export function writtenPod(step: Step): string | undefined {
  if ("pod" in step) return step.pod;
  if (step.kind !== "etcdStartMember" || step.manifest === undefined) return undefined;
  return podName(step.manifest) || undefined;
}

function filePath({ node, path }: { readonly node: string; readonly path: string }): string {
  return childPath(childPath(childPath("nodes", node), "files"), path);
}

export function controlPlanePodPath(node: string, pod: string): string {
  return childPath(childPath(childPath("nodes", node), "staticPods"), pod);
}
