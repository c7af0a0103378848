// Renders the script that relays requests to the API server (templates/nodes/probe/api-session.hbs), and defines its line protocol.

import { invariantError } from "../../core/errors";
import { oneLine } from "../../core/printable";
import { renderTemplate } from "../../core/template";
import type { ApiAnswer, ApiRequest } from "../api/client";

/** Longer than the API server's own limit for a write, which is 34 seconds. */
export const requestSeconds = 40;

/** `marker` must be random. It starts every line that the script prints. */
export function renderApiSession(kubeconfigs: readonly string[], marker: string): string {
  const kubeconfigList = ` ${kubeconfigs.join(" or ")}`;
  return renderTemplate("nodes/probe/api-session", { kubeconfigs, kubeconfigList, marker, requestSeconds });
}

export function requestLine({ method, path, body }: ApiRequest): string {
  // Without the leading slash, a path could change the host of the URL.
  if (!/^\/[!-~]*$/.test(path)) throw invariantError("the path of an API request is not URL-encoded");
  const content = body === undefined ? [] : [body.contentType, body.bytes.toString("base64")];
  return `${[method, path, ...content].join(" ")}\n`;
}

/** Parses what follows the marker in a line of the script. */
export function parseReply(line: string): ApiAnswer | { readonly kind: "ready" } {
  const [state = "", encoded = ""] = line.split(" ");
  const text = Buffer.from(encoded, "base64").toString();
  if (state === "ready") return { kind: "ready" };
  if (state === "unusable") return { kind: "failed", message: oneLine(text) };
  const end = text.lastIndexOf("\n");
  const status = text.slice(end + 1);
  if (state === "0" && /^[1-5][0-9]{2}$/.test(status))
    return { kind: "answered", status: Number(status), body: text.slice(0, Math.max(end, 0)) };
  // A transfer that broke off may have printed part of a Secret, so keep only curl's own message.
  const message = /curl: \([0-9]+\) [^\n]{0,200}$/m.exec(text)?.[0];
  return { kind: "failed", message: oneLine(message ?? "curl did not return a response") };
}
