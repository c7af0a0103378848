// Sends the steps of an undelete to the API server. A creation fails if the name is taken, and each patch checks its own precondition,
// so nothing is overwritten, whatever has changed since the preview.

import type { Clock } from "../../core/clock";
import { unreachable } from "../../core/errors";
import { type JsonObject, type JsonValue, objectAt, objectsAt, parsedJson, textAt } from "../../core/json";
import { oneLine } from "../../core/printable";
import type { ApiClient, ApiRequest } from "../../nodes/api-client";
import { accountSettings } from "../plan/leave-out";
import { isCore } from "../plan/selection";
import type { CreateStep, LinkStep, ReserveVolumeStep, UndeleteStep } from "../plan/undelete-plan";
import { type Document, pendingAnnotation, pendingUidOf, requestBody, without, withValue } from "./document";

export interface StepResult {
  readonly step: UndeleteStep;
  /** "exists" means that someone else created the object after the preview. */
  readonly outcome: "done" | "exists" | "failed" | "not-run";
  readonly message: string;
}

export interface ApplyOptions {
  readonly clock: Clock;
  readonly isCancelled: () => boolean;
  readonly onStart: (step: UndeleteStep) => void;
  readonly onEnd: (result: StepResult) => void;
}

/** Long enough for a webhook's pod to start, if the same undelete has brought it back. */
const retrySecondsMax = 60;

type Outcome = Omit<StepResult, "step">;

interface Response {
  /** 0 if there was no response. */
  readonly status: number;
  readonly body: JsonObject;
  readonly message: string;
}

type Send = (request: ApiRequest, isTemporary?: (response: Response) => boolean) => Promise<Response>;

const done: Outcome = { outcome: "done", message: "" };
const isSuccess = ({ status }: Response): boolean => status >= 200 && status < 300;
const failed = ({ message }: Pick<Response, "message">): Outcome => ({ outcome: "failed", message });

/** Returns one result for each step. After an interruption or a failure, the same plan can be made and applied again. */
export async function applyUndelete(
  api: ApiClient,
  steps: readonly UndeleteStep[],
  options: ApplyOptions,
): Promise<readonly StepResult[]> {
  const send = sender(api, options);
  const results: StepResult[] = [];
  const failures: UndeleteStep[] = [];
  for (const step of steps) {
    const reason = options.isCancelled() ? "cancelled" : reasonToHold(step, failures);
    if (reason !== undefined) {
      results.push({ step, outcome: "not-run", message: reason });
      continue;
    }
    options.onStart(step);
    const result = { step, ...(await applyStep(step, send)) };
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
    if (failure.stage !== step.stage) return failure.stage === "definitions" || failure.stage === "data";
    return isCore(failure.object, "PersistentVolume") && isCore(step.object, "PersistentVolumeClaim");
  };
  return failures.some(isNeeded) ? "an object that it may need has failed" : undefined;
}

/** All requests share one retry period, which only a success of a retried request starts again. */
function sender(api: ApiClient, { clock, isCancelled }: ApplyOptions): Send {
  let waitedMs = 0;
  let lost: Response | undefined;
  return async (request, isTemporary = () => false) => {
    if (lost !== undefined) return lost;
    for (let pauseMs = 0; ; ) {
      const startedAtMs = clock.nowMs();
      const response = await sendOnce(api, request);
      const { status } = response;
      if (isSuccess(response) && pauseMs > 0) waitedMs = 0;
      const mayPass = status === 0 || status === 429 || status >= 500 || isTemporary(response);
      const isOver = waitedMs >= retrySecondsMax * 1000;
      // Each further request would wait for its own timeout.
      if (isOver && status === 0) lost = response;
      if (!mayPass || isOver || isCancelled()) return response;
      pauseMs = Math.min(2 * pauseMs || 100, 2000);
      await clock.sleep(pauseMs);
      waitedMs += clock.nowMs() - startedAtMs;
    }
  };
}

async function sendOnce(api: ApiClient, request: ApiRequest): Promise<Response> {
  const answer = await api.request(request);
  if (answer.kind === "failed") return { status: 0, body: {}, message: answer.message };
  const body = objectAt(parsedJson(answer.body) as JsonValue | undefined);
  const reason = body.kind === "Status" ? textAt(body, "message") : undefined;
  const message = `HTTP ${answer.status}${reason === undefined ? "" : `: ${oneLine(reason).slice(0, 500)}`}`;
  return { status: answer.status, body, message };
}

async function applyStep(step: UndeleteStep, send: Send): Promise<Outcome> {
  // A webhook's message can quote the object that it rejects.
  const sendQuietly: Send = async (...args) => {
    const response = await send(...args);
    const reason = textAt(response.body, "reason") ?? "error";
    const message = `HTTP ${response.status} ${reason}; the message is not shown, because it may quote the Secret`;
    return response.status === 0 ? response : { ...response, message };
  };
  const sendHere = isCore(step.object, "Secret") ? sendQuietly : send;
  switch (step.kind) {
    case "create":
      return create(step, step.document, sendHere);
    case "reserveVolume":
      return reserveVolume(step, sendHere);
    case "link":
      return link(step, sendHere);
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

async function link(step: LinkStep, send: Send): Promise<Outcome> {
  const current = await send({ method: "GET", path: step.path });
  if (!isSuccess(current)) return failed(current);
  // guard: undelete-link-foreign-object
  if (pendingUidOf(current.body) !== step.formerUid)
    return { outcome: "exists", message: "undelete did not create it" };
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
  const annotation = `/metadata/annotations/${pendingAnnotation.replace("/", "~1")}`;
  const response = await send(
    patchRequest(step.path, "json", [
      // guard: undelete-link-replaced-object
      { op: "test", path: annotation, value: step.formerUid },
      { op: "remove", path: annotation },
      { op: "add", path: "/metadata/ownerReferences", value: [...references, ...adopters] },
    ]),
  );
  return isSuccess(response) ? done : failed(response);
}

function patchRequest(path: string, type: "json" | "merge", patch: JsonValue): ApiRequest {
  const body = { contentType: `application/${type}-patch+json`, bytes: Buffer.from(JSON.stringify(patch)) };
  return { method: "PATCH", path: `${path}?fieldManager=quorate-undelete`, body };
}
