// Checks that Quorate will have the root role in the restored cluster. Otherwise the restore would stop after the first member.

import { commonNameOf, readCertificates } from "../../certificates/pem";
import { advice } from "../../core/advice";
import { observedViews } from "../../etcd/assessment";
import { type EtcdLogin, etcdLoginOf, loginAdvice } from "../../etcd/login";
import { resolveMembers } from "../../etcd/settings";
import { matchesBcrypt } from "../../etcd-data/bcrypt";
import { readRootUsers } from "../../etcd-data/users";
import { refusal } from "./refusal";
import type { ObservedSession } from "./session";

type Session = Pick<ObservedSession, "etcd" | "views" | "print">;
type RootUsers = ReadonlyMap<string, string>;

interface Check {
  readonly problem: string;
  /** Undefined if it could not be checked. */
  readonly isPassed: boolean | undefined;
}

/** @throws RecoveryError "blocked" if the snapshot's users would deny Quorate's requests. */
export function requireSnapshotAccess(session: Session, file: string): void {
  const users = readRootUsers(file);
  if (users === undefined) return;
  const login = etcdLoginOf(session.etcd, process.env);
  const checks = login === undefined ? checkCertificates(session, users) : [checkPassword(login, users)];
  const problems = checks.filter(({ isPassed }) => isPassed === false).map(({ problem }) => problem);
  const listed = `users with the root role in the snapshot: ${[...users.keys()].join(", ")}`;
  // guard: restore-snapshot-without-access
  if (problems.length > 0)
    throw refusal("restore-access-denied", {
      message: "the snapshot has etcd's authentication enabled, and would deny Quorate's requests",
      problems: [...problems, listed],
      nextStep: advice`${loginAdvice}; if the snapshot's password is lost or differs from the running cluster's, add --disable-etcd-auth`,
    });
  if (checks.some(({ isPassed }) => isPassed === undefined))
    session.print(
      `warning: the snapshot has etcd's authentication enabled, and Quorate's access could not be checked; ${listed}`,
    );
}

/** A survivor's users can be read only after its member has been stopped. */
export function survivorAccessWarnings({ etcd, views }: Omit<Session, "print">, node: string): readonly string[] {
  const login = etcdLoginOf(etcd, process.env);
  const survivor = observedViews(views).find((view) => view.node === node)?.etcd;
  if (login === undefined || survivor?.keyCount.kind === "seen") return [];
  return [
    `The password of the etcd user ${login.user} cannot be checked without a quorum. If it is wrong, the restore stops after the first member: correct it, and run the same command again.`,
  ];
}

function checkPassword({ user, password }: EtcdLogin, users: RootUsers): Check {
  const hash = users.get(user);
  if (hash === undefined) return { problem: `${user} is not a user with the root role`, isPassed: false };
  return { problem: `the password of ${user} does not match`, isPassed: hash !== "" && matchesBcrypt(password, hash) };
}

function checkCertificates({ etcd, views }: Session, users: RootUsers): readonly Check[] {
  return resolveMembers(etcd).map(({ node, client }) => {
    const certificates = observedViews(views).find((view) => view.node === node)?.etcd.certificates;
    const [certificate] = readCertificates(certificates?.find(({ path }) => path === client.certificate)?.pem ?? "");
    const name = certificate && commonNameOf(certificate);
    const problem = `${node}: there is no password, and no client certificate of a user with the root role`;
    // A declared command may log in by itself.
    if ((etcd.members[node]?.client?.command ?? etcd.client?.command) !== undefined)
      return { problem, isPassed: undefined };
    if (client.certificate === undefined) return { problem, isPassed: false };
    return {
      problem: `${problem} (its common name is ${name})`,
      isPassed: name === undefined ? undefined : users.has(name),
    };
  });
}
