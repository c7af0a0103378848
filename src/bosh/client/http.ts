// One request to a director and its answer, whatever carries them.

import type { UnreachableLevel } from "../../core/errors";

export interface HttpRequest {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly host: string;
  readonly port: number;
  /** Path with query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Undefined for none; "" sends `Content-Length: 0`. */
  readonly body?: string | undefined;
  /** It changes nothing however often it arrives. Only such a request goes over a connection that another one has used. */
  readonly isRead?: boolean;
}

export interface HttpResponse {
  readonly status: number;
  /** Lower-case names. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: Buffer;
}

interface Failure {
  /** True when the peer may have taken the request: repeating it may do the thing twice. */
  readonly mayHaveArrived: boolean;
  readonly code: string;
  readonly message: string;
}

export type TransportFailure =
  | (Failure & { readonly kind: "dns" | "connect" | "certificate" | "timeout" | "closed" })
  /** The connection failed at a proxy or jumpbox, which `message` names. */
  | (Failure & { readonly kind: "proxy"; readonly level: UnreachableLevel; readonly hint: string });

export type HttpResult =
  | { readonly kind: "answer"; readonly response: HttpResponse }
  | { readonly kind: "failure"; readonly failure: TransportFailure };

export type HttpTransport = (request: HttpRequest) => Promise<HttpResult>;
