// Builds the errors for failed director requests. Each says what failed, where, and what to do next.
import { advice, quorate } from "../../core/advice";
import { hostUnreachableError, inputError, isRecoveryError, RecoveryError, unsupportedError } from "../../core/errors";
import { isJsonObject, parsedJson } from "../../core/json";
import type { HttpResponse, TransportFailure } from "./http";

export interface RequestPurpose {
  /** host:port. */
  readonly address: string;
  /** Such as "recreate master/UUID". */
  readonly purpose: string;
}

/** Extracts the director's error code and description from a response. Falls back to the plain text if the body is not JSON. */
export function readRefusal(response: HttpResponse) {
  const text = response.body.toString("utf8").trim();
  const value = parsedJson(text);
  if (isJsonObject(value) && "description" in value) {
    const code = typeof value.code === "number" ? value.code : undefined;
    return { code, description: String(value.description) };
  }
  // Many refusals are plain text.
  return { code: undefined, description: text.length > 200 ? `${text.slice(0, 200)}...` : text };
}

/** Checks whether the client was authenticated but lacks the scope for the request. */
export function lacksScope(response: HttpResponse): boolean {
  return (response.status === 401 || response.status === 403) && readRefusal(response).code === 600000;
}

const missingScope = "missing scope";

/** Checks whether an error was caused by a missing scope. */
export function isScopeRefusal(error: unknown): boolean {
  return isRecoveryError(error) && error.cause === missingScope;
}

export function transportError(
  failure: TransportFailure,
  { address, purpose }: RequestPurpose,
  server: "director" | "UAA" = "director",
): RecoveryError {
  const nodeName = address;
  switch (failure.kind) {
    case "proxy":
      return hostUnreachableError(failure.level, `cannot ${purpose}: ${failure.message}`, {
        nodeName,
        hint: failure.hint,
      });
    case "dns":
      return hostUnreachableError(
        "dns",
        `cannot ${purpose}: the host name of the ${server} ${address} does not resolve`,
        {
          nodeName,
          hint: "check BOSH_ENVIRONMENT and this machine's DNS settings",
        },
      );
    case "connect":
      return hostUnreachableError(
        "connect",
        `cannot ${purpose}: could not connect to the ${server} ${address} (${failure.code || failure.message})`,
        {
          nodeName,
          hint: `check that the director VM is running and that port ${address.split(":").at(-1)} is reachable from this machine`,
        },
      );
    case "certificate":
      return hostUnreachableError(
        "host-key",
        `cannot ${purpose}: the certificate of the ${server} ${address} is not trusted (${failure.message})`,
        { nodeName, hint: `set BOSH_CA_CERT to the CA that signed the ${server}'s certificate; nothing was sent` },
      );
    case "timeout":
      return hostUnreachableError("timeout", `cannot ${purpose}: the request to the ${server} ${address} timed out`, {
        nodeName,
        hint: "check the load on the director VM; it is safe to run `up` again, because no task is started twice",
      });
    case "closed":
      return hostUnreachableError(
        "connect",
        `cannot ${purpose}: the ${server} ${address} closed the connection without responding`,
        {
          nodeName,
          hint: "the director may be restarting; it is safe to run `up` again, because no task is started twice",
        },
      );
  }
}

/** Returns the error for a request whose response was lost and whose task could not be found. */
export function lostStartError({ address, purpose }: RequestPurpose, cause: unknown): RecoveryError {
  return hostUnreachableError(
    "timeout",
    `the response from the director ${address} to "${purpose}" was lost, and no matching task was found; the request was not retried`,
    {
      nodeName: address,
      cause,
      hint: advice`wait a minute, then run ${quorate("preview")}: it finds the task if it did start`,
    },
  );
}

/** Returns the error for a request whose response was lost and that matches several tasks. */
export function ambiguousStartError({ address, purpose }: RequestPurpose, taskIds: readonly number[]): RecoveryError {
  return hostUnreachableError(
    "timeout",
    `the response from the director ${address} to "${purpose}" was lost, and several tasks match (${taskIds.join(", ")}); the request was not retried`,
    { nodeName: address, hint: advice`run ${quorate("up")} again: it waits for these tasks` },
  );
}

export function refusalError(response: HttpResponse, { address, purpose }: RequestPurpose): RecoveryError {
  const { code, description } = readRefusal(response);
  const detail = description === "" ? "" : `: ${description}`;
  const status = response.status;
  if (status === 401 || status === 403) {
    const isScope = lacksScope(response);
    return hostUnreachableError(
      "auth",
      isScope
        ? `cannot ${purpose}: the director ${address} denied this client permission (${status})${detail}`
        : `cannot ${purpose}: the director ${address} rejected the credentials (${status})`,
      {
        nodeName: address,
        cause: isScope ? missingScope : undefined,
        hint: isScope ? "use a UAA client that has one of these scopes" : "check BOSH_CLIENT and BOSH_CLIENT_SECRET",
      },
    );
  }
  if (status === 404 && code === undefined) {
    return unsupportedError(`cannot ${purpose}: the director ${address} has no such endpoint (404)${detail}`, {
      nodeName: address,
      hint: "check for a proxy that drops the Content-Type header, and check the director's version with `bosh env`",
    });
  }
  if (status >= 400 && status < 500) {
    return inputError(`cannot ${purpose}: the director ${address} rejected the request (${status})${detail}`, {
      nodeName: address,
    });
  }
  if (status >= 500) {
    return new RecoveryError({
      code: "command-failed",
      message: `cannot ${purpose}: the director ${address} returned a server error (${status})${detail}`,
      nodeName: address,
      retriable: true,
      hint: "check the director's log; it is safe to run `up` again, because no task is started twice",
    });
  }
  return unsupportedError(`cannot ${purpose}: the director ${address} returned unexpected status ${status}${detail}`, {
    nodeName: address,
  });
}
