// The connection to one S3 bucket: credentials, TLS, timeouts and retries around the minio client.

import * as http from "node:http";
import * as https from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "minio";
import type { StoreDeclaration } from "../../../control-plane/backup-policy";
import { inputError } from "../../../core/errors";
import { readUserText } from "../../../core/user-file";
import { isTemporary, S3Refusal } from "./s3-failure";

export type S3Declaration = Extract<StoreDeclaration, { kind: "s3" }>;

export interface S3Timing {
  /** Ends all requests and retries. */
  readonly signal?: AbortSignal | undefined;
  /** The wait before each retry. */
  readonly retryDelaysMs: readonly number[];
  /** How long a connection may be silent. */
  readonly idleTimeoutMs: number;
}

const usualTiming: S3Timing = { retryDelaysMs: [100, 400, 1500, 4000], idleTimeoutMs: 30_000 };
const errorBodyBytesMax = 16 * 1024;

interface S3Request {
  readonly method: "GET" | "HEAD" | "PUT" | "POST" | "DELETE";
  readonly objectName: string;
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Bucket {
  readonly name: string;
  readonly client: Client;
  /** Sends one request. Throws an S3Refusal for an error response. The caller must consume the response. */
  send(request: S3Request, body?: Buffer | string): Promise<http.IncomingMessage>;
  /** Repeats an action while it fails temporarily. */
  retrying<T>(action: () => Promise<T>): Promise<T>;
}

/** Adds a timeout to requests, and reports every error response with its status, which the client's own errors lack. */
function transportOf(
  protocol: typeof http | typeof https,
  { idleTimeoutMs, signal }: S3Timing,
): Pick<typeof http, "request"> {
  const request = (options: https.RequestOptions, onResponse: (response: http.IncomingMessage) => void) => {
    const sent = protocol.request({ ...options, timeout: idleTimeoutMs, ...(signal && { signal }) }, (response) => {
      const status = response.statusCode ?? 0;
      if (status < 300) return onResponse(response);
      let body = "";
      response.on("data", (chunk: Buffer) => {
        body += chunk.toString();
        if (body.length > errorBodyBytesMax) response.destroy();
      });
      response.on("close", () => sent.emit("error", new S3Refusal(status, body)));
    });
    sent.on("timeout", () => {
      const message = `no response for ${idleTimeoutMs / 1000} seconds`;
      sent.destroy(Object.assign(new Error(message), { code: "ETIMEDOUT" }));
    });
    return sent;
  };
  return { request: request as typeof http.request };
}

/** Credentials come only from the declaration or the environment. No metadata service is ever contacted. */
function credentialsOf({ accessKeyId, secretAccessKey, bucket }: S3Declaration, env: NodeJS.ProcessEnv) {
  const accessKey = accessKeyId ?? env.AWS_ACCESS_KEY_ID;
  const secretKey = secretAccessKey ?? env.AWS_SECRET_ACCESS_KEY;
  if (!accessKey || !secretKey)
    throw inputError(`no credentials for the S3 bucket ${bucket}`, {
      hint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or `accessKeyId` and `secretAccessKey` in the backup policy",
    });
  // A session token belongs to the access key of the environment.
  const sessionToken = accessKey === env.AWS_ACCESS_KEY_ID ? env.AWS_SESSION_TOKEN : undefined;
  return { accessKey, secretKey, ...(sessionToken ? { sessionToken } : {}) };
}

function endpointOf({ endpoint = "https://s3.amazonaws.com" }: S3Declaration): URL {
  const url = new URL(endpoint);
  if (/^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return url;
  // The URL is not shown, because it may contain a password.
  throw inputError("the S3 endpoint must be an http or https URL without a user, path or query", {
    hint: "set `endpoint` to a URL such as https://s3.example.com:9000, and put the bucket and path in `bucket` and `prefix`",
  });
}

export function openBucket(declaration: S3Declaration, env: NodeJS.ProcessEnv, given: Partial<S3Timing>): Bucket {
  const timing = { ...usualTiming, ...given };
  const url = endpointOf(declaration);
  const useSSL = url.protocol === "https:";
  const protocol = useSSL ? https : http;
  const ca = declaration.caFile === undefined ? {} : { ca: readUserText(declaration.caFile) };
  const client = new Client({
    ...credentialsOf(declaration, env),
    endPoint: url.hostname.replace(/^\[|\]$/g, ""),
    port: Number(url.port),
    useSSL,
    region: declaration.region ?? "us-east-1",
    transport: transportOf(protocol, timing),
    transportAgent: new protocol.Agent({ keepAlive: true, ...ca }),
    // The client retries neither lost connections nor reads of a body.
    retryOptions: { disableRetry: true },
  });
  const bucketName = declaration.bucket;
  return {
    name: bucketName,
    client,
    send: (request, body) =>
      client.makeRequestAsync({ ...request, bucketName, headers: { ...request.headers } }, body, [200, 204, 206]),
    async retrying(action) {
      for (const delayMs of timing.retryDelaysMs) {
        try {
          return await action();
        } catch (error) {
          if (!isTemporary(error)) throw error;
          // After an abort, the failure of the request is more useful than the abort.
          await sleep(delayMs, undefined, { signal: timing.signal }).catch(() => Promise.reject(error));
        }
      }
      return action();
    },
  };
}
