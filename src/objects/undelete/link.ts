// Finishes an object that undelete has created: gives it its former status, if planned, and its owners.

import type { Clock } from "../../core/clock";
import { integerAt, type JsonObject, objectAt, objectsAt, textAt } from "../../core/json";
import type { FormerStatus, LinkStep } from "../plan/undelete-plan";
import { pendingAnnotation, pendingUidOf, requestBody, without } from "./document";
import { done, failed, isSuccess, type Outcome, patchRequest, type Send } from "./send";

const annotationPath = `/metadata/annotations/${pendingAnnotation.replace("/", "~1")}`;
const revisionAttemptsMax = 20;

export async function link(step: LinkStep, send: Send, clock: Clock): Promise<Outcome> {
  const current = await send({ method: "GET", path: step.path });
  if (!isSuccess(current)) return failed(current);
  // guard: undelete-link-foreign-object
  if (pendingUidOf(current.body) !== step.formerUid)
    return { outcome: "exists", message: "undelete did not create it" };
  const status = step.status && (await restoreStatus(step, step.status, current.body, send, clock));
  if (status?.outcome === "failed") return status;
  const references: JsonObject[] = [];
  for (const { reference, path } of step.owners) {
    const owner = await send({ method: "GET", path });
    const uid = isSuccess(owner) ? textAt(owner.body, "metadata", "uid") : undefined;
    if (uid === undefined) return failed({ message: `could not read its owner ${reference.name}: ${owner.message}` });
    references.push({ ...reference, uid });
  }
  // Keep the owners that have adopted the object since its creation.
  const adopters = objectsAt(current.body, "metadata", "ownerReferences").filter(
    ({ uid }) => !references.some((reference) => reference.uid === uid),
  );
  const response = await send(
    patchRequest(step.path, "json", [
      // guard: undelete-link-replaced-object
      isSameObject(step),
      { op: "remove", path: annotationPath },
      { op: "add", path: "/metadata/ownerReferences", value: [...references, ...adopters] },
      ...(step.status?.kind === "job" ? [{ op: "add", path: "/spec/suspend", value: false }] : []),
    ]),
  );
  return isSuccess(response) ? done : failed(response);
}

function isSameObject({ formerUid }: LinkStep): JsonObject {
  return { op: "test", path: annotationPath, value: formerUid };
}

async function restoreStatus(
  step: LinkStep,
  status: FormerStatus,
  current: JsonObject,
  send: Send,
  clock: Clock,
): Promise<Outcome> {
  const path = `${step.path}/status`;
  if (status.kind === "revision") return holdRevision(step, status.name, send, clock);
  if (status.kind === "custom") {
    const patch = [isSameObject(step), { op: "add", path: "/status", value: status.value }];
    const response = await send(patchRequest(path, "json", patch));
    // Without a status subresource, the creation has already set the status.
    return isSuccess(response) || response.status === 404 ? done : failed(response);
  }
  // A patch cannot carry protobuf. The UID is the precondition, and the API server ignores the spec.
  const metadata = without(objectAt(current, "metadata"), [], "resourceVersion", "creationTimestamp", "managedFields");
  const body = requestBody({ ...status.document, json: { ...status.document.json, metadata } });
  const response = await send({ method: "PUT", path: `${path}?fieldManager=quorate-undelete`, body });
  return isSuccess(response) ? done : failed({ message: `${response.message}; the Job stays suspended` });
}

/** The StatefulSet controller overwrites the status without a precondition, until its cache has seen the change. */
async function holdRevision(step: LinkStep, name: string, send: Send, clock: Clock): Promise<Outcome> {
  let unchangedReads = 0;
  for (let attempt = 0; attempt < revisionAttemptsMax; attempt += 1) {
    const current = await send({ method: "GET", path: step.path });
    if (!isSuccess(current)) return failed(current);
    const status = objectAt(current.body, "status");
    const isRolledOut =
      (integerAt(status, "updatedReplicas") ?? 0) >= (integerAt(current.body, "spec", "replicas") ?? 1);
    unchangedReads = status.currentRevision === name ? unchangedReads + 1 : 0;
    if (unchangedReads === 2 || isRolledOut) return done;
    if (unchangedReads === 0) {
      const patch = [isSameObject(step), { op: "add", path: "/status/currentRevision", value: name }];
      const response = await send(patchRequest(`${step.path}/status`, "json", patch));
      if (!isSuccess(response)) return failed(response);
    }
    await clock.sleep(500);
  }
  return failed({ message: `its controller keeps replacing the current revision ${name}` });
}
