// Builds the declaration that a run plans for, from a resource's inputs and the command's options.

import {
  type ControlPlaneDeclaration,
  controlPlaneSchema,
  overrideProbeTimeout,
} from "../../control-plane/declaration";
import { declaredOnly } from "../../control-plane/inputs/declared-inputs";
import type { PlannerInput } from "../../control-plane/plan/planner";
import { withRestore } from "../../control-plane/plan/restore/request";
import { IgnoredParts } from "../../control-plane/plan/scope/ignored-parts";
import { withAcceptedIds } from "../../core/consent/ids";
import { type JsonObject, stringsAt } from "../../core/json";
import type { EtcdRestore } from "../../etcd/declaration";
import { recordedState } from "../../runs/state/etcd-history";
import type { ResourceContext, ResourceKind } from "../resource";

export interface ControlPlanePart extends Pick<ResourceKind<never>, "name" | "schema" | "diff" | "declaredInputs"> {
  /** Converts the inputs to a control plane declaration, in the form that `controlPlaneSchema` accepts. */
  toControlPlane(inputs: JsonObject): JsonObject;
  /** The inverse of `toControlPlane`: returns the inputs, updated with the values of the declaration. */
  fromControlPlane(inputs: JsonObject, controlPlane: JsonObject): JsonObject;
  /** What the resource declares. Default: a complete control plane. */
  readonly declares?: PlannerInput["declares"];
  /** Returns the property path of a node's pod in the inputs. The path is used to check whether the pod contains secrets. */
  podPath(node: string, pod: string): string;
}

export async function declarationOf(
  part: Pick<ControlPlanePart, "toControlPlane">,
  inputs: JsonObject,
  context: ResourceContext,
): Promise<ControlPlaneDeclaration> {
  const { accept, restore, probeTimeoutSeconds, repairsOnly, ignoreChanges = [] } = context;
  const paths = [...new Set([...(stringsAt(inputs, "ignoreChanges") ?? []), ...ignoreChanges])];
  const controlPlane = part.toControlPlane(paths.length === 0 ? inputs : { ...inputs, ignoreChanges: paths });
  const declared = new IgnoredParts(controlPlaneSchema.parse(declaredOnly(controlPlane))).withoutFileAttributes();
  const requested = withRestore(
    withAcceptedIds({ ...declared, ...(repairsOnly && { repairsOnly }) }, accept),
    restore ?? (await openedBackup(declared, context)),
  );
  return overrideProbeTimeout(requested, probeTimeoutSeconds);
}

/** A block that is left over from an earlier outage stays unopened, because its backup may have expired. */
async function openedBackup(
  declared: ControlPlaneDeclaration,
  context: ResourceContext,
): Promise<EtcdRestore | undefined> {
  const restore = declared.etcd?.restore;
  if (restore?.source.kind !== "backup" || restore.name === recordedState(context.recorded).lastRestore)
    return undefined;
  // Loaded lazily: most runs restore nothing.
  const { openDeclaredBackup } = require("./declared-backup") as typeof import("./declared-backup");
  return { ...restore, source: await openDeclaredBackup(declared, restore.source) };
}
