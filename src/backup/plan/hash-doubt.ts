// Reports a backup whose data no other member has confirmed. A snapshot of a corrupt member passes every other check.

import { advice, quorate } from "../../core/advice";
import { type Finding, fault, note } from "../../core/finding";
import { hashDoubtTexts } from "../../etcd/plan/assess/corruption";
import type { PolicyRecord } from "../policy-record";

export function hashDoubtFindings({ id, hashDoubt }: PolicyRecord): readonly Finding[] {
  if (hashDoubt === undefined) return [];
  const cause = `the data of backup ${id} ${hashDoubtTexts[hashDoubt]}`;
  const nextStep = advice`run ${quorate("doctor")}, repair etcd if it reports a fault, then take another backup; to restore, prefer an earlier one`;
  return [(hashDoubt === "disputed" ? fault : note)("backup-data-unconfirmed", "etcd", cause, { nextStep })];
}
