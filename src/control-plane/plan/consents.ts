// Collects a control plane's consents for the table in src/core/consent.

import { Consents } from "../../core/consent";
import type { GivenConsents } from "../../core/consent/table";
import { parseHexId } from "../../etcd/member-id";
import type { ControlPlaneDeclaration } from "../declaration";

/** `ofRun` has the consents that are not part of the declaration. */
export function consentsOf(controlPlane: ControlPlaneDeclaration, ofRun: GivenConsents = {}): Consents {
  return new Consents({
    accept: controlPlane.accept,
    allowRollback: controlPlane.allowRollback,
    repairSeveral: controlPlane.repairSeveral,
    replaceMemberIds: controlPlane.etcd?.replaceMemberIds?.map(parseHexId),
    ...ofRun,
  });
}
