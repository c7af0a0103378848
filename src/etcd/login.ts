// The user and password for an etcd that has authentication enabled, and the errors with which etcd denies a request.
// The password is never part of a member's settings or of a step. The adapters add it when they contact a node.

import { type Advice, advice, inProgram, stackKey } from "../core/advice";
import { etcdPasswordVariable } from "../core/child-environment";
import { inputError } from "../core/errors";
import type { EtcdDeclaration } from "./declaration";
import type { EtcdObservation } from "./observation";

export interface EtcdLogin {
  readonly user: string;
  readonly password: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Returns undefined if there is no password. etcd then takes the user from the client certificate. The environment has precedence. */
export function etcdLoginOf(
  etcd: Pick<EtcdDeclaration, "client"> | undefined,
  env: Environment,
): EtcdLogin | undefined {
  const password = env[etcdPasswordVariable] || etcd?.client?.password;
  const user = env.QUORATE_ETCD_USER || etcd?.client?.user || "root";
  if (/[:\n\r]/.test(user) || /[\n\r]/.test(password ?? ""))
    throw inputError("invalid etcd login: the user contains ':', or the user or the password has several lines", {
      hint: "set QUORATE_ETCD_USER to the name alone, and QUORATE_ETCD_PASSWORD to the password",
    });
  return password ? { user, password } : undefined;
}

/** Source: etcd api/v3rpc/rpctypes/error.go, and server/auth/store.go, whose errors the maintenance calls return unchanged. */
export const denialMessage =
  /(?:etcdserver|auth): (?:permission denied|user name is empty|user (?:name )?not found|invalid auth token|authentication failed, [\w ]+)/;

/** Returns etcd's message if its authentication denied one of the queries. */
export function denialOf({ read, status, members, alarms, keyCount, hash }: EtcdObservation): string | undefined {
  return [read, status, members, alarms, keyCount, hash]
    .map((answer) => (answer.kind === "failed" ? denialMessage.exec(answer.message)?.[0] : undefined))
    .find((message) => message !== undefined);
}

export const loginAdvice = advice`export QUORATE_ETCD_USER and QUORATE_ETCD_PASSWORD for an etcd user with the root role, or declare etcd.client.user and the secret ${inProgram("etcd.client.password", stackKey("etcdPassword"))}`;

/** Returns the next step after etcd has denied a request with this message. */
export function adviseOnDenial(
  denial: string,
  grantAdvice: Advice = "grant the root role to the common name of etcd.client.certificate",
): Advice {
  // Source: etcd server/auth/store.go Recover, which in 3.3 and early 3.4 and 3.5 releases does not enable the token provider.
  if (denial.includes("invalid auth token"))
    return "restart etcd on this node: older etcd versions reject every token after they have joined from a snapshot";
  if (denial.includes("authentication failed"))
    return advice`correct the user or the password (a restored cluster has those of its snapshot): ${loginAdvice}; the variables override the declaration`;
  return advice`${loginAdvice}; or, to use the client certificate instead: ${grantAdvice}`;
}

/** Checks for a running learner without a status. Newer etcd versions require a login for the status, and a learner rejects logins. */
export function isRejectedAsLearner(etcd: EtcdObservation | undefined): boolean {
  return etcd?.status.kind === "failed" && etcd.status.failure === "learner";
}

/** Checks whether a member without a leader does not serve its own data either. A login with a password needs a quorum. */
export function needsQuorumToLogIn({ status, keyCount }: EtcdObservation): boolean {
  const isLeaderless = status.kind === "seen" && status.value.leaderId === undefined;
  return isLeaderless && keyCount.kind === "failed" && ["no-leader", "no-answer"].includes(keyCount.failure);
}
