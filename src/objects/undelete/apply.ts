// Sends the steps of an undelete to the API server. A creation fails if the name is taken, and each patch checks its own precondition,
// so nothing is overwritten, whatever has changed since the preview.

import type { Clock } from "../../core/clock";
import { unreachable } from "../../core/errors";
import { type JsonObject, objectsAt, textAt } from "../../core/json";
import type { ApiClient } from "../../nodes/api/client";
import { accountSettings } from "../plan/leave-out";
import { isCore } from "../plan/selection";
import type { CreateStep, ReserveVolumeStep, UndeleteStep } from "../plan/undelete-plan";
import { type Document, requestBody, without, withValue } from "./document";
import { link } from "./link";
import { idOf } from "./object-index";
import { fixFor, printableMessage } from "./rejection";
import { done, failed, isSuccess, type Outcome, patchRequest, type Response, type Send, sender } from "./send";

export interface StepResult extends Outcome {
  readonly step: UndeleteStep;
  /** The next step after a failure, if its cause is known. */
  readonly fix?: string | undefined;
}

export interface ApplyOptions {
  readonly clock: Clock;
  readonly isCancelled: () => boolean;
  readonly onStart: (step: UndeleteStep) => void;
  readonly onEnd: (result: StepResult) => void;
}

/** Returns one result for each step. After an interruption or a failure, the same plan can be made and applied again. */
export async function applyUndelete(
  api: ApiClient,
  steps: readonly UndeleteStep[],
  options: ApplyOptions,
): Promise<readonly StepResult[]> {
  const send = sender(api, options.clock, options.isCancelled);
  const results: StepResult[] = [];
  const failures: UndeleteStep[] = [];
  for (const step of steps) {
    const reason = options.isCancelled() ? "cancelled" : reasonToHold(step, failures);
    if (reason !== undefined) {
      results.push({ step, outcome: "not-run", message: reason });
      continue;
    }
    options.onStart(step);
    const { outcome, message } = await applyStep(step, send, options.clock);
    const fix = outcome === "failed" ? await fixFor(message, step, send) : undefined;
    const result = { step, outcome, message: printableMessage(message, step), fix };
    if (result.outcome === "failed") failures.push(step);
    results.push(result);
    options.onEnd(result);
  }
  return results;
}

/** Without its Secrets and claims, a workload or an operator would create empty ones, which no later undelete could replace. */
function reasonToHold(step: UndeleteStep, failures: readonly UndeleteStep[]): string | undefined {
  const isNeeded = (failure: UndeleteStep): boolean => {
    if (failure.kind === "link") return false;
    if (failure.kind === "create" && failure.adopterId === idOf(step.object)) return true;
    if (failure.stage !== step.stage) return failure.stage === "definitions" || failure.stage === "data";
    return isCore(failure.object, "PersistentVolume") && isCore(step.object, "PersistentVolumeClaim");
  };
  return failures.some(isNeeded) ? "an object that it may need has failed" : undefined;
}

async function applyStep(step: UndeleteStep, send: Send, clock: Clock): Promise<Outcome> {
  switch (step.kind) {
    case "create":
      return create(step, step.document, send);
    case "reserveVolume":
      return reserveVolume(step, send);
    case "link":
      return link(step, send, clock);
    default:
      return unreachable(step);
  }
}

async function create(step: CreateStep, document: Document, send: Send): Promise<Outcome> {
  const path = `${step.path.slice(0, step.path.lastIndexOf("/"))}?fieldManager=quorate-undelete`;
  // A new definition is not served at once, and a new namespace gets its default ServiceAccount a moment later.
  const isTemporary = ({ status, message }: Response) =>
    status === 404 || (status === 403 && /serviceaccount .* not found|status unknown for quota/.test(message));
  const response = await send({ method: "POST", path, body: requestBody(document) }, isTemporary);
  if (isSuccess(response)) return restoreManagers(step, response.body, send);
  const isService = isCore(step.object, "Service") && response.status === 422;
  // The API server allocates a Service's address before it looks at the name.
  const exists = isService ? isSuccess(await send({ method: "GET", path: step.path })) : response.status === 409;
  if (exists) return (await fillDefaultAccount(step, send)) ?? { outcome: "exists", message: "it exists by now" };
  const relaxed = isService ? withoutTakenAddresses(document, response.body) : undefined;
  if (relaxed === undefined) return failed(response);
  const second = await create(step, relaxed.document, send);
  if (second.outcome !== "done") return second;
  const message = [`it has a new ${relaxed.what}, because the old one is not available`, second.message];
  return { outcome: "done", message: message.filter((part) => part !== "").join("; ") };
}

async function restoreManagers({ path, managedFields }: CreateStep, created: JsonObject, send: Send): Promise<Outcome> {
  if (managedFields.length === 0) return done;
  const response = await send(
    patchRequest(path, "json", [
      // guard: undelete-managers-of-replaced-object
      { op: "test", path: "/metadata/uid", value: textAt(created, "metadata", "uid") ?? "" },
      { op: "add", path: "/metadata/managedFields", value: managedFields },
    ]),
  );
  if (isSuccess(response)) return done;
  const message = `its field managers were not restored, so a server-side apply may need --force-conflicts (${response.message})`;
  return { outcome: "done", message };
}

/** Returns undefined if the Service was rejected for another reason. */
function withoutTakenAddresses({ format, json }: Document, status: JsonObject) {
  const field = textAt(objectsAt(status, "details", "causes")[0], "field") ?? "";
  const port = /^spec\.ports\[([0-9]+)\]\.nodePort$/.exec(field)?.[1];
  const ports = objectsAt(json, "spec", "ports");
  const change = (what: string, changed: JsonObject) =>
    JSON.stringify(changed) === JSON.stringify(json) ? undefined : { what, document: { format, json: changed } };
  if (field.startsWith("spec.clusterIP"))
    return change("cluster IP", without(json, ["spec"], "clusterIP", "clusterIPs"));
  if (field === "spec.healthCheckNodePort")
    return change("health check node port", without(json, ["spec"], "healthCheckNodePort"));
  if (port === undefined) return undefined;
  const freed = ports.map((entry, index) => (index === Number(port) ? without(entry, [], "nodePort") : entry));
  return change("node port", withValue(json, ["spec", "ports"], freed));
}

/** Gives a new namespace's default ServiceAccount its former settings, unless someone else has given it any. */
async function fillDefaultAccount({ path, settings }: CreateStep, send: Send): Promise<Outcome | undefined> {
  if (settings === undefined) return undefined;
  const current = await send({ method: "GET", path });
  if (!isSuccess(current)) return failed(current);
  if (Object.keys(accountSettings(current.body)).length > 0) return undefined;
  const version = ["metadata", "resourceVersion"];
  const patch = withValue(settings, version, textAt(current.body, ...version) ?? "0");
  const response = await send(patchRequest(path, "merge", patch));
  return isSuccess(response) ? done : failed(response);
}

async function reserveVolume(step: ReserveVolumeStep, send: Send): Promise<Outcome> {
  const { claim, path } = step;
  const claimPath = `/api/v1/namespaces/${encodeURIComponent(claim.namespace)}/persistentvolumeclaims/${encodeURIComponent(claim.name)}`;
  const taken = await send({ method: "GET", path: claimPath });
  // guard: undelete-release-volume-of-new-claim
  if (isSuccess(taken)) return { outcome: "exists", message: "its claim exists by now" };
  if (taken.status !== 404) return failed(taken);
  const response = await send(
    patchRequest(path, "json", [
      // guard: undelete-onto-replaced-volume
      { op: "test", path: "/metadata/uid", value: step.volumeUid },
      // guard: undelete-onto-rebound-volume
      { op: "test", path: "/spec/claimRef/uid", value: step.formerClaimUid },
      { op: "remove", path: "/spec/claimRef/uid" },
    ]),
  );
  if (isSuccess(response)) return done;
  return failed(response.status === 422 ? { message: "the volume has changed since the preview" } : response);
}
