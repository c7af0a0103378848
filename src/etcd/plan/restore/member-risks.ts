// The risks of a restore whose members are not the declared ones. A member has the same ID in whichever list it is found.

import type { Risk } from "../../../core/consent/risk";
import { canonicalUrl } from "../../../core/url";
import type { EtcdDeclaration } from "../../declaration";

export function memberGoneRisk(peerUrls: readonly string[]): Risk {
  const [peerUrl = ""] = peerUrls.map(canonicalUrl).sort();
  const summary = `restore without the member at ${peerUrl}, whose machine is gone for good and must not start with its data again`;
  return { kind: "member-gone", where: "", facts: { peerUrl }, summary };
}

export function otherMembersRisk(source: string, etcd: EtcdDeclaration | undefined): Risk {
  const declared = Object.values(etcd?.members ?? {}).map(({ name, peerUrl }) => `${name} ${peerUrl}`);
  const summary = "restore data whose members have other names or addresses";
  return { kind: "other-members", where: "", facts: { source, declared: declared.sort() }, summary };
}
