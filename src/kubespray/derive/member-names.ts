// Assigns etcd member names. kubespray's join task names the existing members by their position (etcd1, etcd2, ...). A joining member
// with such a positional name can therefore collide with a running member. Source: kubespray roles/etcd/tasks/join_etcd_member.yml.

import { type Finding, note } from "../../core/finding";
import { factsOf, type Violation } from "../recovery";
import type { Situation } from "./situation";

/** The member name of every etcd host, before and after the recovery. */
export type MemberNames = Readonly<ReturnType<typeof nameMembers>>;

/** Checks whether a name is one of etcd1 to etcd<etcdCount>, which kubespray's join task may use for another member. */
export function isPositionalName(name: string, etcdCount: number): boolean {
  const position = /^etcd([1-9]\d*)$/.exec(name)?.[1];
  return position !== undefined && Number(position) <= etcdCount;
}

/**
 * Assigns member names. Hosts in `staying` keep their names. Every other host in `newOrder` gets a name that is not positional
 * and that no other member uses or has used.
 */
export function nameMembers(situation: Situation, newOrder: readonly string[], staying: ReadonlySet<string>) {
  const { before, notes } = namesBefore(situation);
  const violations: Violation[] = [];
  const after = new Map<string, string>();
  const owners = new Map<string, string>();
  for (const host of newOrder.filter((name) => staying.has(name))) {
    const name = before.get(host) ?? host;
    const owner = owners.get(name);
    if (owner !== undefined) violations.push(duplicateName(name, owner, host));
    owners.set(name, host);
    after.set(host, name);
  }
  violations.push(...ambiguousRemovals(situation, before, staying));
  const former = new Set(before.values());
  for (const host of newOrder.filter((name) => !staying.has(name))) {
    const isFree = (name: string): boolean => !isPositionalName(name, newOrder.length) && !owners.has(name);
    const own = before.get(host);
    const name =
      own !== undefined && isFree(own)
        ? own
        : freeName(host, (candidate) => isFree(candidate) && !former.has(candidate));
    owners.set(name, host);
    after.set(host, name);
  }
  return {
    /** Keyed by host, including replaced hosts. */
    before,
    /** Keyed by the hosts of the new etcd group. */
    after,
    violations,
    notes,
  };
}

/** Reports broken members that cannot be removed safely. A member that was not observed is removed by name, so its name must be unique. */
function ambiguousRemovals(situation: Situation, before: ReadonlyMap<string, string>, staying: ReadonlySet<string>) {
  if (!situation.hasQuorum) return [];
  const owners = new Map([...before].filter(([host]) => staying.has(host)).map(([host, name]) => [name, host]));
  return situation.brokenEtcd.flatMap((host) => {
    const name = before.get(host) ?? "";
    const owner = owners.get(name);
    const isKnownById = factsOf(situation.facts, host) !== undefined;
    owners.set(name, host);
    return owner === undefined || isKnownById ? [] : [duplicateName(name, owner, host)];
  });
}

function namesBefore(situation: Situation) {
  const notes: Finding[] = [];
  const before = new Map<string, string>();
  situation.etcdHosts.forEach((host, index) => {
    const observed = factsOf(situation.facts, host)?.member?.name;
    const pinned = situation.variables.text(host, "etcd_member_name");
    const fromInventory = situation.isStacked ? host : (pinned ?? `etcd${index + 1}`);
    // A member that was added but never started has no name yet.
    const name = observed === undefined || observed === "" ? fromInventory : observed;
    if (name !== fromInventory) {
      const origin = pinned === undefined ? "its position implies" : "the original inventory sets";
      notes.push(
        note(
          "member-name-differs",
          host,
          `The etcd member on ${host} is named '${name}', but ${origin} '${fromInventory}'. The observed name is used.`,
        ),
      );
    }
    before.set(host, name);
  });
  return { before, notes };
}

function freeName(host: string, isFree: (name: string) => boolean): string {
  // `=` and `,` separate names in --initial-cluster.
  const base = host.replace(/[^A-Za-z0-9._-]/g, "-");
  if (isFree(base)) return base;
  for (let count = 2; ; count++) {
    const name = `${base}-r${count}`;
    if (isFree(name)) return name;
  }
}

function duplicateName(name: string, first: string, second: string): Violation {
  return {
    code: "duplicate-member-name",
    message: `'${first}' and '${second}' have the same etcd member name, '${name}'`,
    smallestChange: "set etcd_member_name on each host to the name that 'etcdctl member list' shows, or use --observe",
  };
}
