// Sends the requests of an undelete, and retries after temporary failures.

import type { Clock } from "../../core/clock";
import { type JsonObject, type JsonValue, objectAt, parsedJson, textAt } from "../../core/json";
import type { ApiClient, ApiRequest } from "../../nodes/api/client";
import { jsonBytes } from "./document";

/** Long enough for a webhook's pod to start, if the same undelete has brought it back. */
const retrySecondsMax = 60;

export interface Response {
  /** 0 if there was no response. */
  readonly status: number;
  readonly body: JsonObject;
  /** May be long, and may quote the request. */
  readonly message: string;
}

export interface Outcome {
  /** "exists" means that someone else created the object after the preview. */
  readonly outcome: "done" | "exists" | "failed" | "not-run";
  readonly message: string;
}

export type Send = (request: ApiRequest, isTemporary?: (response: Response) => boolean) => Promise<Response>;

export const done: Outcome = { outcome: "done", message: "" };
export const isSuccess = ({ status }: Response): boolean => status >= 200 && status < 300;
export const failed = ({ message }: Pick<Response, "message">): Outcome => ({ outcome: "failed", message });

/** All requests share one retry period, which only a success of a retried request starts again. */
export function sender(api: ApiClient, clock: Clock, isCancelled: () => boolean): Send {
  let waitedMs = 0;
  let lost: Response | undefined;
  return async (request, isTemporary = () => false) => {
    if (lost !== undefined) return lost;
    for (let pauseMs = 0; ;) {
      const startedAtMs = clock.nowMs();
      const response = await sendOnce(api, request);
      const { status, message } = response;
      if (isSuccess(response) && pauseMs > 0) waitedMs = 0;
      const lacksService = /failed calling webhook .*service "[^"]+" not found/.test(message);
      const mayPass = status === 0 || status === 429 || (status >= 500 && !lacksService) || isTemporary(response);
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

export async function sendOnce(api: ApiClient, request: ApiRequest): Promise<Response> {
  const answer = await api.request(request);
  if (answer.kind === "failed") return { status: 0, body: {}, message: answer.message };
  const body = objectAt(parsedJson(answer.body) as JsonValue | undefined);
  const reason = body.kind === "Status" ? textAt(body, "message") : undefined;
  return { status: answer.status, body, message: `HTTP ${answer.status}${reason === undefined ? "" : `: ${reason}`}` };
}

export function patchRequest(path: string, type: "json" | "merge", patch: JsonValue): ApiRequest {
  const body = { contentType: `application/${type}-patch+json`, bytes: jsonBytes(patch) };
  return { method: "PATCH", path: `${path}?fieldManager=quorate-undelete`, body };
}
