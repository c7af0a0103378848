// What etcd adds to a risk's ID: which cluster this is, and the state of its data. Neither changes while clients write.

import { dayOf, digestOf, type Scope } from "../../../core/consent/scope";
import type { EtcdHistory, ObservedView } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { dataMark } from "./data-mark";
import { ownIdentity } from "./own-identity";

/** `machines` stands in for the identity if the nodes have none, as after a reinstall. */
export function etcdScope(
  etcd: EtcdDeclaration | undefined,
  views: readonly ObservedView[],
  history: Partial<EtcdHistory> = {},
  machines: readonly string[] = views.map(({ node }) => node),
): Scope {
  // The recorded CAs are left out, because a stack gets them only with its first successful `up`.
  const known = { lastRevision: undefined, ...history, lastAuthorities: {} };
  const {
    uid,
    generations = [],
    caKeyIds = [],
  } = etcd === undefined ? {} : ownIdentity({ etcd, views, history: known });
  const identity = [uid, generations.at(-1)?.clusterId, ...caKeyIds.toSorted()].filter((part) => part !== undefined);
  return {
    cluster: digestOf(identity.length > 0 ? identity : [...new Set(machines)].sort()),
    day: dayOf(...views.map(({ timeSeconds }) => timeSeconds)),
    data: digestOf(dataMark(views)),
  };
}
