// The connection to one S3 bucket: credentials, TLS, timeouts and retries around the minio client.

import * as http from "node:http";
import * as https from "node:https";
import { isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "minio";
import type { S3Declaration } from "../../../control-plane/backup-policy";
import { inputError } from "../../../core/errors";
import { knownFields } from "../../../core/known-fields";
import { readUserText } from "../../../core/user-file";
import { findAccount, type S3Account } from "./credentials";
import { isTemporary, S3Refusal } from "./failure";
import { configuredEndpoint, readProfile } from "./profile";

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
  /** Returns a client with the current credentials. Use it for one request. */
  client(): Promise<Client>;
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

function parseEndpoint(endpoint: string, { addressing }: S3Declaration): URL {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  // The URL is not shown, because it may contain a password.
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`)
    throw inputError("the S3 endpoint must be an http or https URL without a user, path or query", {
      hint: "set `endpoint` to a URL such as https://s3.example.com:9000, and put the bucket and path in `bucket` and `prefix`",
    });
  if (addressing === "virtual-host" && isIP(hostOf(url)) !== 0)
    throw inputError("virtual-host addressing needs a host name, but the S3 endpoint is an IP address", {
      hint: "set `endpoint` to the server's host name, or remove `addressing`",
    });
  return url;
}

const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

/** The client's own table of regions lacks the newer ones. */
export function awsEndpoint(region: string): URL {
  if (!/^[a-z0-9-]+$/.test(region))
    throw inputError(`${JSON.stringify(region)} is not an AWS region`, {
      hint: "set `region` in the backup policy, or AWS_REGION, to a name such as eu-west-1",
    });
  return new URL(`https://s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`);
}

function serverOf(declaration: S3Declaration) {
  const { endpoint, addressing = endpoint === undefined ? "virtual-host" : "path" } = declaration;
  const url = endpoint === undefined ? undefined : parseEndpoint(endpoint, declaration);
  const protocol = url?.protocol === "http:" ? http : https;
  const ca = declaration.caFile === undefined ? {} : { ca: readUserText(declaration.caFile) };
  return { url, addressing, protocol, agent: new protocol.Agent({ keepAlive: true, ...ca }) };
}

/** Completes a declaration without an endpoint as the AWS CLI would. */
async function withConfiguredServer(declaration: S3Declaration, env: NodeJS.ProcessEnv): Promise<S3Declaration> {
  const profile = await readProfile(declaration, env);
  const endpoint = configuredEndpoint("s3", profile, env);
  if (endpoint === undefined) return declaration;
  const { ca_bundle, "s3.addressing_style": style } = profile.settings;
  const { addressing = style === "virtual" ? "virtual-host" : "path", caFile = env.AWS_CA_BUNDLE || ca_bundle } =
    declaration;
  return { ...declaration, endpoint, addressing, ...knownFields({ caFile }) };
}

export function openBucket(declaration: S3Declaration, env: NodeJS.ProcessEnv, given: Partial<S3Timing>): Bucket {
  const timing = { ...usualTiming, ...given };
  const declared = serverOf(declaration);
  let server = declared.url === undefined ? undefined : declared;
  let account: S3Account | undefined;

  async function client(): Promise<Client> {
    server ??= serverOf(await withConfiguredServer(declaration, env));
    const { addressing, protocol, agent } = server;
    const useSSL = protocol === https;
    account ??= await findAccount(declaration, env, useSSL && server.url ? { url: server.url, agent } : undefined);
    const url = server.url ?? awsEndpoint(account.region);
    const { accessKeyId, secretAccessKey, sessionToken } = await account.credentials();
    return new Client({
      accessKey: accessKeyId,
      secretKey: secretAccessKey,
      ...(sessionToken ? { sessionToken } : {}),
      endPoint: hostOf(url),
      port: Number(url.port),
      useSSL,
      pathStyle: addressing === "path",
      region: account.region,
      transport: transportOf(protocol, timing),
      transportAgent: agent,
      // The client retries neither lost connections nor reads of a body.
      retryOptions: { disableRetry: true },
    });
  }

  const bucketName = declaration.bucket;
  return {
    name: bucketName,
    client,
    send: async (request, body) =>
      (await client()).makeRequestAsync(
        { ...request, bucketName, headers: { ...request.headers } },
        body,
        [200, 204, 206],
      ),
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
