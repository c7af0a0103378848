// Classifies the failures of S3 requests, and turns them into errors with a next step.

import { advice } from "../../../core/advice";
import { hostUnreachableError, inputError, type RecoveryError } from "../../../core/errors";
import { networkMessage } from "../../../core/network-message";
import { oneLine } from "../../../core/printable";
import { fullStoreAdvice } from "../full";

/** An error response. `s3Code` is empty if the body is not S3's XML. */
export class S3Refusal extends Error {
  readonly status: number;
  readonly s3Code: string;

  constructor(status: number, body: string) {
    const element = (name: string) => oneLine(new RegExp(`<${name}>([^<]{0,300})`).exec(body)?.[1] ?? "");
    super([`HTTP ${status}`, element("Code"), element("Message")].filter((part) => part !== "").join(": "));
    this.status = status;
    this.s3Code = element("Code");
  }
}

export function hasStatus(error: unknown, ...statuses: readonly number[]): error is S3Refusal {
  return error instanceof S3Refusal && statuses.includes(error.status);
}

const systemCodeOf = (error: unknown) => String((error as NodeJS.ErrnoException).code ?? "");
const isNetworkFailure = (error: unknown) =>
  /^E(CONN|PIPE|TIMEDOUT|HOST|NET|AI_AGAIN|NOTFOUND|ADDRNOTAVAIL)/.test(systemCodeOf(error));
const isFull = (error: S3Refusal) => error.status === 507 || /Quota|StorageFull/.test(error.s3Code);

/** Checks whether the same request may succeed later. */
export function isTemporary(error: unknown): boolean {
  if (!(error instanceof S3Refusal)) return isNetworkFailure(error);
  if (isFull(error) || error.status === 501) return false;
  const codes = ["RequestTimeout", "BadDigest", "ConditionalRequestConflict", "OperationAborted"];
  return error.status >= 500 || [408, 429].includes(error.status) || codes.includes(error.s3Code);
}

function hintFor({ status, s3Code }: S3Refusal): string {
  if (s3Code === "NoSuchBucket") return "create the bucket, or correct `bucket` in the backup policy";
  if (s3Code === "RequestTimeTooSkewed") return "correct the clock of this machine";
  if (s3Code === "ExpiredToken") return "renew the temporary credentials, or use a profile or role, which renews them";
  if (/InvalidAccessKeyId|SignatureDoesNotMatch|Token/.test(s3Code))
    return "correct the access key and the secret key, in the backup policy or in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (/^KMS|^kms:/.test(s3Code))
    return "check `serverSideEncryption.kmsKeyId` in the backup policy, and that the credentials may use that key";
  if (/SecondLevelDomainForbidden|PathStyleDomainForbidden|VirtualHostDomainRequired|NoSuchKey/.test(s3Code))
    return "set `addressing: virtual-host` in the backup policy, and leave the bucket's name out of `endpoint`";
  if (status < 400 || s3Code === "AuthorizationHeaderMalformed")
    return "correct `region` and `endpoint` in the backup policy";
  if (status === 403) return "grant the access key the permissions that docs/how-to/backup-stores.md lists";
  // SeaweedFS gives no reason.
  if (s3Code === "InvalidRequest")
    return "if the backup policy has `objectLock`, enable object lock on the bucket or remove that setting";
  if (status === 501)
    return "the server lacks a feature: if the backup policy has `serverSideEncryption` or `objectLock`, enable it on the server or remove that setting";
  if (status >= 500) return "check the server's log and free space, then run the command again";
  return "check that `endpoint` in the backup policy is the URL of an S3 API";
}

/** `action` is a verb phrase that the store's location can follow, such as "write backup.json to". */
export function s3Error(location: string, action: string, cause: unknown): RecoveryError {
  const code = systemCodeOf(cause);
  const reason = networkMessage(cause as Error) || code;
  const message = `could not ${action} the backup store ${location}: ${reason}`;
  if (cause instanceof S3Refusal) {
    if (isFull(cause))
      return inputError(`the backup store ${location} is full: ${reason}`, {
        cause,
        hint: advice`raise the bucket's quota, ${fullStoreAdvice}`,
      });
    const options = { cause, hint: hintFor(cause) };
    return isTemporary(cause) ? hostUnreachableError("connect", message, options) : inputError(message, options);
  }
  if (isNetworkFailure(cause))
    return hostUnreachableError(code === "ETIMEDOUT" ? "timeout" : "connect", message, {
      cause,
      hint: "check that the server is running, and that `endpoint` in the backup policy is correct",
    });
  const hint = /CERT|UNABLE_TO_/.test(code)
    ? "set `caFile` in the backup policy to the server's CA certificate, and use a host name that its certificate lists"
    : "check that `endpoint` in the backup policy is the URL of an S3 API, with the right scheme";
  return inputError(message, { cause, hint });
}

/** `source` names the provider that failed, such as "the web identity". */
export function credentialsError(bucket: string, source: string, cause: unknown): RecoveryError {
  const { name, message, $metadata } = cause as Error & { readonly $metadata?: { readonly httpStatusCode?: number } };
  const text = `could not get credentials for the S3 bucket ${bucket} from ${source}: ${networkMessage(cause as Error) || systemCodeOf(cause)}`;
  // Some providers keep only the text of a network error.
  const isDown =
    isNetworkFailure(cause) ||
    /TimeoutError|\bE(CONN|HOST|NET)[A-Z]+/.test(`${name} ${message}`) ||
    ($metadata?.httpStatusCode ?? 0) >= 500;
  if (!isDown) return inputError(text, { cause, hint: `correct ${source}, or provide an access key instead` });
  const hint = "check that this machine can reach the service that issues them, or provide an access key instead";
  return hostUnreachableError("connect", text, { cause, hint });
}
