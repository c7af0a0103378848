// Refuses to restore a backup whose data may be corrupt. Once every member has that data, no comparison can show the damage any more.

import { advice } from "../../core/advice";
import { CommandConsents } from "../../core/consent";
import { requireAccepted } from "../../core/consent/require";
import { dayOf } from "../../core/consent/scope";
import { blockedError } from "../../core/errors";
import { hashDoubtTexts } from "../../etcd/plan/assess/corruption";
import type { ObjectStore } from "../object-store";
import { ownBackups } from "../plan/ownership";
import { isConfirmed, type PolicyRecord } from "../policy-record";
import { listPolicyBackups } from "./index";

/** @throws RecoveryError "blocked" unless the risk is accepted. It names the newest backup that another member has confirmed. */
export async function requireUndisputed(
  { record, store }: { readonly record: PolicyRecord; readonly store: ObjectStore },
  consents = new CommandConsents(),
): Promise<void> {
  if (record.hashDoubt !== "disputed") return;
  const { records } = await listPolicyBackups(store);
  const confirmed = ownBackups(record, records).find(isConfirmed);
  const instead =
    confirmed === undefined
      ? "the store has no confirmed backup"
      : `restore the newest confirmed backup instead, ${confirmed.id} at revision ${confirmed.revision}`;
  const summary = `restore backup ${record.id}, whose data may be corrupt`;
  const risk = { kind: "disputed-backup", where: "", facts: { source: record.id }, summary } as const;
  const message = `the data of backup ${record.id} (revision ${record.revision}) ${hashDoubtTexts.disputed}`;
  // guard: restore-disputed-backup
  requireAccepted(consents.about({ cluster: record.clusterId, day: dayOf(Date.now() / 1000) }), [risk], (accept) =>
    blockedError(message, [], { hint: advice`${instead}; to restore this one anyway, ${accept}` }),
  );
}
