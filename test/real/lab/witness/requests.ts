// The witness's own HTTP client, for the API servers and for the workload.

import * as http from "node:http";
import * as https from "node:https";
import { createSecureContext, type SecureContext } from "node:tls";

export interface Answer {
  readonly status: number;
  readonly body: string;
}

export interface ApiRequest {
  /** HOST:PORT of an API server or a load balancer. */
  readonly server: string;
  readonly path: string;
  readonly method?: "GET" | "POST" | "DELETE";
  readonly body?: object;
  /** The user to impersonate. "anonymous" sends no certificate. Default: the administrator. */
  readonly as?: string;
}

/** Calls the API with a copy of a kubeconfig, so that later changes on the nodes do not affect it. */
export class ApiClient {
  private readonly anonymous: SecureContext;
  private readonly administrator: SecureContext;

  constructor(private readonly kubeconfig: string) {
    const ca = this.field("certificate-authority-data");
    const [cert, key] = [this.field("client-certificate-data"), this.field("client-key-data")];
    this.anonymous = createSecureContext({ ca });
    this.administrator = createSecureContext({ ca, cert, key });
  }

  /** Returns any answer, and throws if there is none. */
  ask({ server, path, method = "GET", body, as }: ApiRequest): Promise<Answer> {
    const isAnonymous = as === "anonymous";
    const request = https.request(`https://${server}${path}`, {
      method,
      // A new connection for each request, so that each one tests the path to the server.
      agent: new https.Agent({ secureContext: isAnonymous ? this.anonymous : this.administrator }),
      signal: AbortSignal.timeout(10_000),
      headers: {
        "Content-Type": "application/json",
        ...(as !== undefined && !isAnonymous && { "Impersonate-User": as }),
      },
    });
    return answerTo(request.end(body && JSON.stringify(body)));
  }

  /** Returns the body of a successful answer, and throws otherwise. */
  async call(request: ApiRequest): Promise<string> {
    return bodyOf(await this.ask(request), `${request.server}${request.path}`);
  }

  private field(name: string): Buffer {
    const value = new RegExp(`${name}: (\\S+)`).exec(this.kubeconfig)?.[1];
    if (value === undefined) throw new Error(`the kubeconfig has no ${name}`);
    return Buffer.from(value, "base64");
  }
}

/** Has a pod of the workload find a Service by name and call it. Returns the name of the pod that answered. */
export async function visit(workerAddress: string, namespace: string, service: string): Promise<string> {
  const url = `http://${workerAddress}:30080/visit/${namespace}/${service}`;
  // A long timeout, so that a busy machine does not look like an outage.
  return bodyOf(await answerTo(http.get(url, { agent: false, signal: AbortSignal.timeout(30_000) })), url);
}

function bodyOf({ status, body }: Answer, url: string): string {
  if (status < 200 || status >= 300) throw new Error(`${url}: status ${status}: ${body.trim().slice(0, 300)}`);
  return body;
}

function answerTo(request: http.ClientRequest): Promise<Answer> {
  return new Promise((resolve, reject) => {
    request.on("error", reject).once("response", (response) => {
      let body = "";
      response.setEncoding("utf8").on("data", (text: string) => (body += text));
      response.on("error", reject).once("end", () => resolve({ status: response.statusCode ?? 0, body }));
    });
  });
}
