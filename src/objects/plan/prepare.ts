// Turns a stored object into the steps that create it again. Removes what the API server and the controllers assign.

import { isJsonObject, type JsonObject, objectsAt, parsedJson, stringsAt, textAt, valueAt } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { type Document, isTerminating, pendingAnnotation, uidOf, without, withValue } from "../undelete/document";
import { coreId, documentIn, idOf } from "../undelete/object-index";
import type { Chosen } from "./choose";
import { definitionAsV1 } from "./definitions";
import { helmRecord } from "./helm";
import { accountSettings, isDefaultAccount, isJob } from "./leave-out";
import { addressOf, planLinks, type Target } from "./links";
import { stageOf } from "./order";
import { isCore, isDefinition, selectorText } from "./selection";
import { customStatus, formerStatus } from "./status";
import type { CreateStep, Note, UndeleteStep } from "./undelete-plan";
import { type ClaimPlan, planClaim, prepareVolume, volumeIdOf } from "./volumes";
import { isApps } from "./workloads";

const assignedMetadata = [
  "uid",
  "resourceVersion",
  "selfLink",
  "generation",
  "creationTimestamp",
  "deletionTimestamp",
  "deletionGracePeriodSeconds",
  "managedFields",
];
/** A delete request adds these. */
const deletionFinalizers = ["foregroundDeletion", "orphan", "customresourcecleanup.apiextensions.k8s.io"];
const jobUidLabels = ["controller-uid", "batch.kubernetes.io/controller-uid"];

export function planCreation(
  chosen: Chosen,
  target: Target,
): { readonly steps: readonly UndeleteStep[]; readonly notes: readonly Note[] } {
  const { object, document } = chosen;
  const links = planLinks(chosen, target);
  const { json: prepared, reserve, note } = prepareKind(chosen, target);
  const { apiVersion, path } = addressOf(chosen, target);
  const finalizers = stringsAt(prepared, "metadata", "finalizers")?.filter(
    (name) => !deletionFinalizers.includes(name),
  );
  let json = without({ ...prepared, apiVersion }, ["metadata"], ...assignedMetadata);
  json = withValue(json, ["metadata", "finalizers"], finalizers);
  json = withValue(json, ["metadata", "ownerReferences"], links.references.length > 0 ? links.references : undefined);
  json = withValue(json, ["metadata", "annotations", pendingAnnotation], links.step && uidOf(document));
  const isInNewNamespace = target.missing.has(coreId("Namespace", "", object.namespace));
  const adopter = target.adopted.get(idOf(object))?.owner.object;
  const create: CreateStep = {
    kind: "create",
    object,
    stage: stageOf(object),
    path,
    document: { format: document.format, json },
    managedFields: managersToKeep(document),
    adopterId: adopter && idOf(adopter),
    ...(isDefaultAccount(object) && isInNewNamespace && { settings: accountSettings(json) }),
  };
  const text = "was already being deleted in this source, so some of its contents may be missing; try an earlier time";
  const isPartial =
    ((isCore(object, "Namespace") || isDefinition(object)) && isTerminating(document)) ||
    helmRecord(object, document.json)?.status === "uninstalling";
  const partial: Note | undefined = isPartial ? { code: "deletion-under-way", object, text } : undefined;
  return {
    steps: [reserve, create, links.step].filter((step) => step !== undefined),
    notes: [partial, note, ...links.notes].filter((found) => found !== undefined),
  };
}

function prepareKind(chosen: Chosen, target: Target): ClaimPlan {
  const { object } = chosen;
  const { json } = chosen.document;
  if (isDefinition(object)) return { json: definitionAsV1(json) };
  if (isCore(object, "PersistentVolume")) return { json: prepareVolume(json, target.live) };
  if (isCore(object, "PersistentVolumeClaim"))
    return planClaim(object, json, target.live, target.missing.get(volumeIdOf(json) ?? "")?.document);
  if (isCore(object, "Pod")) return { json: without(json, ["spec"], "nodeName", "ephemeralContainers") };
  const keepsStatus = formerStatus(chosen, target.selection) !== undefined;
  if (isJob(object) && keepsStatus) return { json: withValue(prepareJob(json), ["spec", "suspend"], true) };
  if (isApps(object, "DaemonSet")) return prepareDaemonSet(chosen, target);
  if (!keepsStatus && customStatus(chosen) !== undefined) {
    const option = `--keep-status ${quoteWord(selectorText(object).replace(/\/.*/, ""))}`;
    const text = `loses its status, so its controller may repeat finished work; to keep the status, pass ${option}`;
    return { json, note: { code: "status-lost", object, text } };
  }
  if (isJob(object))
    return { json: prepareJob(json), note: { code: "runs-again", object, text: "runs again from the start" } };
  if (isCore(object, "Secret") && json.type === "kubernetes.io/service-account-token")
    return prepareToken(chosen, target);
  return { json };
}

/** A rolling update replaces all old pods that are not ready, and no pod is ready just after its creation. */
function prepareDaemonSet({ object, document: { json } }: Chosen, { adopted }: Target): ClaimPlan {
  const strategy = ["spec", "updateStrategy", "type"];
  const hasOldPods = [...adopted.values()].some(
    (pod) => isCore(pod.object, "Pod") && idOf(pod.owner.object) === idOf(object),
  );
  if (!hasOldPods || textAt(json, ...strategy) === "OnDelete") return { json };
  const patch = `'{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}'`;
  const command = `kubectl -n ${quoteWord(object.namespace)} patch ${quoteWord(selectorText(object))} -p ${patch}`;
  const text = `was in a rollout, and comes back with the strategy OnDelete to keep its old pods; when they are ready, run: ${command}`;
  return { json: withValue(json, strategy, "OnDelete"), note: { code: "rollout-held", object, text } };
}

/** The API server generates a Job's selector from its UID, and rejects the one of another UID. */
function prepareJob(job: JsonObject): JsonObject {
  if (valueAt(job, "spec", "manualSelector") === true) return job;
  const unlabelled = without(without(job, ["spec"], "selector"), ["metadata", "labels"], ...jobUidLabels);
  return without(unlabelled, ["spec", "template", "metadata", "labels"], ...jobUidLabels);
}

/** A token is valid for one UID of its ServiceAccount. The token controller deletes a Secret that names another UID. */
function prepareToken({ object, document: { json } }: Chosen, { live }: Target): ClaimPlan {
  const annotation = (name: string) => textAt(json, "metadata", "annotations", `kubernetes.io/service-account.${name}`);
  const account = documentIn(live, coreId("ServiceAccount", object.namespace, annotation("name") ?? ""));
  if (account !== undefined && uidOf(account) === annotation("uid")) return { json };
  return {
    json: without(without(json, [], "data"), ["metadata", "annotations"], "kubernetes.io/service-account.uid"),
    note: { code: "new-token", object, text: "gets a new token, because the old one ended with its ServiceAccount" },
  };
}

/** A creation makes its sender the manager of every field. The next server-side apply of Helm or Flux would then conflict. */
function managersToKeep({ format, json }: Document): readonly JsonObject[] {
  const entries = objectsAt(json, "metadata", "managedFields").filter(
    (entry) => textAt(entry, "subresource") === undefined,
  );
  if (!entries.some(({ operation }) => operation === "Apply")) return [];
  return entries.flatMap((entry) => {
    const fieldsV1 =
      format === "json" ? valueAt(entry, "fieldsV1") : parsedJson(textAt(entry, "fieldsV1", "raw") ?? "");
    const { manager = "", operation = "", apiVersion = "", fieldsType = "" } = entry;
    return isJsonObject(fieldsV1) ? [{ manager, operation, apiVersion, fieldsType, fieldsV1 }] : [];
  });
}
