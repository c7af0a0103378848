// Sends requests to the Kubernetes API server from this machine, through `kubectl proxy`, which supports every kind of kubeconfig.
// The proxy listens on a socket in a private directory, and ends when this process closes its input or dies.

import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { inputError } from "../../core/errors";
import { oneLine, printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import type { ApiAnswer, ApiClient, ApiRequest } from "../../nodes/api/client";
import { startChannel } from "../channel";
import { privateDirectory } from "../private-directory";

const timeoutMs = 60_000;
/** The default filter rejects some names of pods. A background command gets no standard input, unless it is redirected. */
const script = `exec 3<&0
kubectl --kubeconfig "$1" proxy --unix-socket "$2" --reject-paths '^$' 3<&- &
proxy=$!
{ read -r _ <&3; kill "$proxy"; } >/dev/null 2>&1 &
wait "$proxy"`;

/** @throws RecoveryError "input" if kubectl is missing or rejects the kubeconfig. */
export async function openKubectlClient(kubeconfig: string, path: string | undefined): Promise<ApiClient> {
  const directory = privateDirectory();
  const socketPath = join(directory.path, "api");
  const args = ["-c", script, "sh", kubeconfig, socketPath];
  const proxy = startChannel({ file: "/bin/sh", args, environment: path === undefined ? {} : { PATH: path } }, "");
  let lastError = "";
  proxy.errors.on("data", (chunk: string) => {
    lastError = oneLine(lastError + chunk).slice(-400);
  });
  const close = async (): Promise<void> => {
    await proxy.close();
    directory.remove();
  };
  let timer: NodeJS.Timeout | undefined;
  const isServing = await Promise.race([
    once(proxy.output, "data").then(() => true),
    proxy.ended.then(() => false),
    new Promise((resolve) => {
      timer = setTimeout(resolve, timeoutMs, false);
    }),
  ]).finally(() => clearTimeout(timer));
  if (!isServing) {
    await close();
    throw inputError(`could not start kubectl with ${kubeconfig}: ${printable(lastError) || "no message"}`, {
      hint: `put kubectl on PATH, and check that \`kubectl --kubeconfig ${quoteWord(kubeconfig)} get namespaces\` works`,
    });
  }
  const request = async ({ method, path, body }: ApiRequest): Promise<ApiAnswer> => {
    const headers = { accept: "application/json", ...(body && { "content-type": body.contentType }) };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const options = { socketPath, method, path, headers, agent: false, signal: AbortSignal.timeout(timeoutMs) };
        httpRequest(options, resolve).on("error", reject).end(body?.bytes);
      });
      const answer = { kind: "answered", status: response.statusCode ?? 0, body: await text(response) } as const;
      // The proxy itself answers like this if it cannot connect or log in.
      if (answer.status < 500 || answer.body.startsWith("{")) return answer;
      return { kind: "failed", message: `kubectl: ${oneLine(answer.body).slice(0, 400) || lastError || "no message"}` };
    } catch (error) {
      return { kind: "failed", message: `kubectl: ${(error as Error).message}` };
    }
  };
  return { request, close };
}
