// Compares etcd's effective settings on a node with the declaration.

import { type Advice, advice, configKey, quorate } from "../core/advice";
import { includesUrl, mayServe } from "../core/url";
import { directoryMismatch } from "./directories";
import type { EffectiveSettings, ObservedSettings } from "./effective-settings";
import { peerUrlsOf } from "./membership";
import type { EtcdObservation, EtcdObstacle } from "./observation";
import type { EtcdMemberSettings } from "./settings";

interface Disagreement extends EtcdObstacle {
  /** The field of the declaration. */
  readonly field: "runner" | "name" | "dataDirectory" | "walDirectory" | "peerUrl" | "clientUrl" | "certificates";
}

/** Lists where the running etcd, or the etcd that would start next, differs from the declaration. Unknown settings are not listed. */
export function findDisagreements(
  member: EtcdMemberSettings,
  { settings = {} }: Pick<EtcdObservation, "settings">,
): readonly Disagreement[] {
  const { running, configured, startObstacle } = settings;
  const { runner } = member;
  const source = runner.kind === "systemd" ? runner.unit : `etcd's ${runner.kind === "monit" ? "job" : "manifest"}`;
  const found = comparisons.flatMap(({ field, flag, compare }) => {
    const check = (own: EffectiveSettings | undefined, subject: string) => {
      const isSeen = own !== undefined && isKnown(own, flag);
      return { isKnown: isSeen, obstacle: isSeen ? compare(own, member, subject) : undefined };
    };
    const now = check(running, "the running process");
    const next = check(configured, source);
    if (next.obstacle !== undefined && now.isKnown && now.obstacle === undefined) {
      const detail = `at its next start, ${next.obstacle.detail}`;
      return {
        field,
        detail,
        nextStep: `correct ${flag} in ${source} before etcd restarts; if the value is intended, ${next.obstacle.nextStep}`,
      };
    }
    if (now.obstacle !== undefined && next.isKnown && next.obstacle === undefined) {
      const nextStep = `${source} has changed since etcd started: finish that change and restart etcd, or revert it and ${now.obstacle.nextStep}`;
      return { field, detail: now.obstacle.detail, nextStep };
    }
    const obstacle = next.obstacle ?? now.obstacle;
    return obstacle === undefined ? [] : { field, ...obstacle };
  });
  return startObstacle === undefined ? found : [{ field: "runner", ...startObstacle }, ...found];
}

/** Returns an obstacle if etcd uses, or may start with, other directories than the declared ones. */
export function directoryObstacle(
  member: EtcdMemberSettings,
  settings: ObservedSettings | undefined,
): EtcdObstacle | undefined {
  return (
    settings &&
    findDisagreements(member, { settings }).find(({ field }) => field === "runner" || field.endsWith("Directory"))
  );
}

/** The flags that decide which member starts, where it is reached, and on which data. */
export const identityFlags: readonly string[] = [
  "data-dir",
  "wal-dir",
  "name",
  "initial-advertise-peer-urls",
  "listen-peer-urls",
  "listen-client-urls",
];

/** How to change one of these settings on purpose. */
export const changeByHand = advice`make it by hand on one node at a time: stop etcd, edit its settings, move its data if a directory changes, and start etcd; then update ${configKey("etcd")}, and run ${quorate("capture", "--update")}`;

/**
 * Returns the first of these settings that a change makes contradict the declaration. `subject` names what starts etcd. The next step is
 * for an operator who wants the change.
 */
export function findNewDisagreement(
  member: EtcdMemberSettings,
  before: EffectiveSettings,
  after: EffectiveSettings,
  subject: string,
): { readonly detail: string; readonly nextStep: Advice } | undefined {
  const all = [...comparisons, ...listenerComparisons];
  for (const { field, flag, compare } of identityFlags.flatMap((name) => all.filter((own) => own.flag === name))) {
    const check = (own: EffectiveSettings): string | undefined =>
      isKnown(own, flag) ? compare(own, member, subject)?.detail : undefined;
    const detail = check(after);
    if (detail !== undefined && detail !== check(before))
      return { detail, nextStep: field === "peerUrl" ? advice`run ${quorate("readdress")}` : changeByHand };
  }
  return undefined;
}

function isKnown(own: EffectiveSettings, flag: string): boolean {
  return flag === "data-dir" ? own.dataDirectory !== undefined : !own.unresolved?.includes(flag);
}

interface Comparison {
  readonly field: Disagreement["field"];
  readonly flag: string;
  compare(own: EffectiveSettings, member: EtcdMemberSettings, subject: string): EtcdObstacle | undefined;
}

const comparisons: readonly Comparison[] = [
  {
    field: "name",
    flag: "name",
    compare: ({ name }, member, subject) => {
      if (name === undefined || name === member.name) return undefined;
      return {
        detail: `${subject} starts a member named ${name}, but the declared name is ${member.name}`,
        nextStep: `set etcd.members.${member.node}.name: ${name}, or correct the name in etcd's settings`,
      };
    },
  },
  {
    field: "dataDirectory",
    flag: "data-dir",
    compare: ({ dataDirectory }, member, subject) =>
      directoryMismatch(subject, { dataDirectory, walDirectory: member.walDirectory }, member),
  },
  {
    field: "walDirectory",
    flag: "wal-dir",
    compare: ({ walDirectory }, member, subject) =>
      directoryMismatch(subject, { dataDirectory: undefined, walDirectory }, member),
  },
  {
    field: "peerUrl",
    flag: "initial-advertise-peer-urls",
    compare: ({ peerUrls }, member, subject) => {
      const declared = peerUrlsOf(member);
      const isSame =
        declared.every((url) => includesUrl(peerUrls, url)) && peerUrls.every((url) => includesUrl(declared, url));
      if (isSame) return undefined;
      return {
        detail: `${subject} advertises ${peerUrls.join(", ")} to peers, but the declaration has ${declared.join(", ")}`,
        nextStep: `make initial-advertise-peer-urls, and peerUrl and otherPeerUrls of etcd.members.${member.node}, match \`etcdctl member list\``,
      };
    },
  },
  {
    field: "clientUrl",
    flag: "listen-client-urls",
    compare: ({ clientUrls, listenClientUrls }, { node, clientUrl }, subject) => {
      if (includesUrl(clientUrls, clientUrl) || listenClientUrls.some((url) => mayServe(url, clientUrl)))
        return undefined;
      return {
        detail: `${subject} serves clients at ${listenClientUrls.join(", ")}, but the declared client URL is ${clientUrl}`,
        nextStep: `set etcd.members.${node}.clientUrl: ${clientUrls[0] ?? listenClientUrls[0]}`,
      };
    },
  },
  certificateComparison("server", "cert-file", ({ serverTls }) => serverTls.certificate),
  certificateComparison("peer", "peer-cert-file", ({ peerTls }) => peerTls.certificate),
  certificateComparison("peer-ca", "peer-trusted-ca-file", ({ peerTls }) => peerTls.ca),
];

/** An advertised URL may be forwarded to another listener, so these are compared only before and after a change. */
const listenerComparisons: readonly Comparison[] = [
  listenerComparison("peerUrl", "listen-peer-urls", ({ listenPeerUrls }) => listenPeerUrls),
  listenerComparison("clientUrl", "listen-client-urls", ({ listenClientUrls }) => listenClientUrls),
];

function listenerComparison(
  field: "peerUrl" | "clientUrl",
  flag: string,
  urlsOf: (own: EffectiveSettings) => readonly string[],
): Comparison {
  return {
    field,
    flag,
    compare: (own, member, subject) => {
      if (urlsOf(own).some((url) => mayServe(url, member[field]))) return undefined;
      return {
        detail: `${subject} does not listen on the declared ${member[field]} (${flag})`,
        nextStep: `set etcd.members.${member.node}.${field} to a URL in ${flag}`,
      };
    },
  };
}

/** A role without a declared file is not compared. Neither is `ca`: the CA of the servers need not be the one that etcd trusts. */
function certificateComparison(
  role: string,
  flag: string,
  pathOf: (own: EffectiveSettings) => string | undefined,
): Comparison {
  return {
    field: "certificates",
    flag,
    compare: (own, { node, certificates }, subject) => {
      const used = pathOf(own);
      const declared = certificates.filter((file) => file.role === role).map(({ path }) => path);
      if (used === undefined || declared.length === 0 || declared.includes(used)) return undefined;
      return {
        detail: `${subject} uses the ${role} certificate ${used}, but the declaration has ${declared.join(", ")}`,
        nextStep: `list ${used} with the role ${role} in etcd.members.${node}.certificates`,
      };
    },
  };
}
