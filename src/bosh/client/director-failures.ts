// One clear sentence for each way in which a director refuses or fails: what, where, what to do.
import { hostUnreachableError, inputError, isRecoveryError, RecoveryError, unsupportedError } from "../../core/errors";
import { isJsonObject, parsedJson } from "../../core/json";
import type { HttpResponse, TransportFailure } from "./http";

export interface RequestPurpose {
  /** host:port. */
  readonly address: string;
  /** Such as "recreate master/UUID". */
  readonly purpose: string;
}

/** The director's own code and sentence from an answer; its plain text when it sent no JSON. */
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

/** Checks whether the director knows our client and its scopes do not allow the request. */
export function lacksScope(response: HttpResponse): boolean {
  return (response.status === 401 || response.status === 403) && readRefusal(response).code === 600000;
}

const missingScope = "missing scope";

/** Checks whether an error is the director's refusal of a client that lacks a scope. */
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
      return hostUnreachableError("dns", `cannot ${purpose}: the name of the ${server} ${address} does not resolve`, {
        nodeName,
        hint: "check BOSH_ENVIRONMENT and this machine's name server",
      });
    case "connect":
      return hostUnreachableError(
        "connect",
        `cannot ${purpose}: the ${server} ${address} takes no connection (${failure.code || failure.message})`,
        {
          nodeName,
          hint: `check that the director VM runs and that port ${address.split(":").at(-1)} is open from here`,
        },
      );
    case "certificate":
      return hostUnreachableError(
        "host-key",
        `cannot ${purpose}: the certificate of the ${server} ${address} is not trusted (${failure.message})`,
        { nodeName, hint: `set BOSH_CA_CERT to the CA that signed the ${server}'s certificate; nothing was sent` },
      );
    case "timeout":
      return hostUnreachableError("timeout", `cannot ${purpose}: the ${server} ${address} did not answer in time`, {
        nodeName,
        hint: "look at the load of the director VM; `up` can be repeated, no task is started twice",
      });
    case "closed":
      return hostUnreachableError(
        "connect",
        `cannot ${purpose}: the ${server} ${address} closed the connection before it had answered`,
        { nodeName, hint: "the director may be restarting; `up` can be repeated, no task is started twice" },
      );
  }
}

/** The error for a request whose answer was lost, and whose task was then not found either. */
export function lostStartError({ address, purpose }: RequestPurpose, cause: unknown): RecoveryError {
  return hostUnreachableError(
    "timeout",
    `the answer of the director ${address} to "${purpose}" was lost, and it lists no task for it; it was not sent again`,
    {
      nodeName: address,
      cause,
      hint: "wait a minute, then look at the plan again: a task that did start is found then",
    },
  );
}

/** The error for a request whose answer was lost, if several tasks could be its own. */
export function ambiguousStartError({ address, purpose }: RequestPurpose, taskIds: readonly number[]): RecoveryError {
  return hostUnreachableError(
    "timeout",
    `the answer of the director ${address} to "${purpose}" was lost, and its task could be any of ${taskIds.join(", ")}; it was not sent again`,
    { nodeName: address, hint: "run `quorate up` again: it waits for these tasks" },
  );
}

export function refusalError(response: HttpResponse, { address, purpose }: RequestPurpose): RecoveryError {
  const { code, description } = readRefusal(response);
  const said = description === "" ? "" : `: ${description}`;
  const status = response.status;
  if (status === 401 || status === 403) {
    const isScope = lacksScope(response);
    return hostUnreachableError(
      "auth",
      isScope
        ? `cannot ${purpose}: the director ${address} does not allow it to our client (${status})${said}`
        : `cannot ${purpose}: the director ${address} does not accept our credentials (${status})`,
      {
        nodeName: address,
        cause: isScope ? missingScope : undefined,
        hint: isScope ? "use a UAA client that has one of these scopes" : "check BOSH_CLIENT and BOSH_CLIENT_SECRET",
      },
    );
  }
  if (status === 404 && code === undefined) {
    return unsupportedError(`cannot ${purpose}: the director ${address} has no such endpoint (404)${said}`, {
      nodeName: address,
      hint: "a proxy that drops Content-Type, or a director of another generation; compare `bosh env`",
    });
  }
  if (status >= 400 && status < 500) {
    return inputError(`cannot ${purpose}: the director ${address} refuses (${status})${said}`, { nodeName: address });
  }
  if (status >= 500) {
    return new RecoveryError({
      code: "command-failed",
      message: `cannot ${purpose}: the director ${address} failed (${status})${said}`,
      nodeName: address,
      retriable: true,
      hint: "look at the director's log; `up` can be repeated, no task is started twice",
    });
  }
  return unsupportedError(
    `cannot ${purpose}: the director ${address} answered ${status}, which is not expected${said}`,
    {
      nodeName: address,
    },
  );
}
