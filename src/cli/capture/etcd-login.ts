// Handles etcd's authentication in `init` and `capture`. They declare the user, and never write the password.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { adviseOnDenial, denialOf, etcdLoginOf } from "../../etcd/login";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import { commandName } from "../context";

/** @throws RecoveryError "input" if a member denies the queries. Its health is then unknown. */
export function refuseDeniedEtcd(observations: readonly NodeObservation[]): void {
  const problems = observations.flatMap((observation) => {
    const etcd = observation.kind === "observed" ? valueIn(observation.etcd) : undefined;
    const denial = etcd && denialOf(etcd);
    return denial === undefined ? [] : [`${observation.node}: ${denial}`];
  });
  if (problems[0] === undefined) return;
  throw inputError("cannot check etcd: it has authentication enabled, and denies Quorate's requests", {
    problems,
    hint: adviseOnDenial(
      problems[0],
      advice`grant the root role to its common name, with the commands that ${quorate("doctor")} prints`,
    ),
  });
}

export function etcdLoginNotes(stack: string): readonly string[] {
  if (etcdLoginOf(undefined, process.env) === undefined) return [];
  const command = `printenv QUORATE_ETCD_PASSWORD | ${commandName()} config set --secret quorate:etcdPassword --stack ${quoteWord(stack)}`;
  return [
    `etcd's password was not stored; keep QUORATE_ETCD_PASSWORD set, or run this once the stack exists: \`${command}\``,
  ];
}
