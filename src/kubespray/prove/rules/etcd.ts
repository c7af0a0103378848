// The rules that a recovery inventory must meet for etcd: quorum, host order, member names and member count.
// Source: the preconditions of kubespray's roles recover_control_plane/etcd and etcd (join_etcd_member.yml), from v2.13.0 to HEAD.

import { isPositionalName } from "../../derive/member-names";
import { factsOf } from "../../recovery";
import { evidenceInGroup, evidenceOfVariable, lineWith, met, notNeeded, type Rule, violated } from "../proof-context";

/** The etcd rules, in display order. */
export const etcdRules: readonly Rule[] = [
  {
    rule: "quorum-decided",
    title:
      "Quorate determines quorum from the observed voters, or from the hosts listed as broken. It does not rely on Kubespray's check, which counts lines of etcdctl output.",
    check: ({ situation: { facts, hasQuorum, isRestoredFirst, etcdHosts, brokenEtcd } }) => {
      const remaining = `${etcdHosts.length - brokenEtcd.length} of ${etcdHosts.length} voters remain, so etcd has ${hasQuorum && !isRestoredFirst ? "quorum" : "no quorum"}`;
      return met(
        facts === undefined
          ? `Based on the hosts listed as broken, ${remaining}.`
          : `The observed cluster state is ${facts.verdict}; ${remaining}.`,
      );
    },
  },
  {
    rule: "first-etcd-host",
    title:
      "The first host in [etcd] is a survivor, because kubespray signs certificates, restores data and runs every command there.",
    check: (context) => {
      const { situation, chosen } = context;
      const [first] = context.etcd;
      if (first === undefined || first !== (situation.renamed.get(chosen.firstEtcd) ?? chosen.firstEtcd)) {
        return violated(`the first host in [etcd] is '${first}', expected '${chosen.firstEtcd}'`);
      }
      const lines = evidenceInGroup(context, "etcd", [first]);
      if (!situation.brokenEtcd.includes(chosen.firstEtcd)) return met(`${first} is not broken.`, lines);
      if (situation.brokenEtcd.length < situation.etcdHosts.length) {
        return violated(`the first host in [etcd], '${first}', is broken although other hosts survived`);
      }
      return met(`No etcd host survived. ${first} is restored from the snapshot before other members join.`, lines);
    },
  },
  {
    rule: "data-source",
    title: "A restore uses the newest available data, or the source that the operator specified.",
    check: (context) => {
      const { request, hasQuorum, isRestoredFirst, facts } = context.situation;
      if (isRestoredFirst) return met("`quorate restore` compares the source with the data on the survivors.");
      if (hasQuorum) return notNeeded("etcd has quorum, so nothing is restored.");
      switch (request.source.kind) {
        case "none":
          return violated("etcd has no quorum, and no restore source was specified", {
            smallestChange: "pass --snapshot or --survivor",
            code: "data-source-missing",
          });
        case "snapshot":
          return met(
            `The specified source is the snapshot ${request.source.path}. Writes made after the snapshot will be lost.`,
            lineWith(context, "settings.yml", "SNAPSHOT:"),
          );
        case "survivor": {
          const { host } = request.source;
          const index = factsOf(facts, host)?.raftIndex;
          return met(
            index === undefined
              ? `The specified source is the survivor ${host}. The preflight compares it with the other members that answer.`
              : `The survivor ${host} has raft index ${index}; no other survivor is ahead of it.`,
          );
        }
      }
    },
  },
  {
    rule: "odd-etcd-count",
    title: "The etcd group has an odd number of hosts.",
    check: (context) => {
      const count = context.etcd.length;
      if (count % 2 === 0)
        return violated(`[etcd] in the recovery inventory has ${count} hosts`, { code: "even-etcd-count" });
      return met(`Hosts in [etcd]: ${count}.`, evidenceInGroup(context, "etcd", []));
    },
  },
  {
    rule: "member-names-pinned",
    title:
      "Every host in [etcd] sets etcd_member_name, because the default name depends on the host order, which has changed.",
    check: (context) => {
      const hosts = context.etcd;
      const twice = context.written.repetitions.find((entry) => entry.subject === "etcd_member_name");
      if (twice !== undefined) return violated(`'${twice.host}' sets etcd_member_name twice`);
      const without = hosts.find((host) => context.variables.text(host, "etcd_member_name") === undefined);
      if (without !== undefined) return violated(`'${without}' has no etcd_member_name`);
      return met(
        `Every host sets it (${hosts.length} checked).`,
        evidenceOfVariable(context, hosts, "etcd_member_name"),
      );
    },
  },
  {
    rule: "member-names-unique",
    title: "No two hosts in [etcd] have the same etcd_member_name.",
    check: ({ etcd, variables }) => {
      const owners = new Map<string, string>();
      for (const host of etcd) {
        const name = variables.text(host, "etcd_member_name") ?? "";
        const owner = owners.get(name);
        if (owner !== undefined)
          return violated(`'${owner}' and '${host}' are both named '${name}'`, { code: "duplicate-member-name" });
        owners.set(name, host);
      }
      return met(`All member names are unique (${owners.size} checked).`);
    },
  },
  {
    rule: "member-names-kept",
    title: "Members that stay in the cluster keep their current names.",
    check: (context) => {
      const { staying } = context;
      const { etcdHosts, facts, variables, isStacked } = context.situation;
      for (const host of staying) {
        const position = etcdHosts.indexOf(host) + 1;
        const inOriginal = isStacked ? host : (variables.text(host, "etcd_member_name") ?? `etcd${position}`);
        const real = factsOf(facts, host)?.member?.name || inOriginal;
        const name = context.variables.text(host, "etcd_member_name");
        if (position > 0 && name !== real)
          return violated(`the member on '${host}' is named '${real}', but the inventory sets '${name}'`);
      }
      const source = facts === undefined ? "the original inventory or its host order" : "the observation";
      return met(
        `${staying.length === 1 ? "1 member stays" : `${staying.length} members stay`}. Names are taken from ${source}.`,
        evidenceOfVariable(context, staying, "etcd_member_name"),
      );
    },
  },
  {
    rule: "join-names-free",
    title:
      "No joining member has a positional name (etcd1, etcd2, ...) that kubespray's join task could give to an existing member.",
    check: (context) => {
      const { etcd, staying, variables } = context;
      const joiners = etcd.filter((host) => !staying.includes(host));
      if (joiners.length === 0) return notNeeded("No members are joining.");
      for (const host of joiners) {
        const name = variables.text(host, "etcd_member_name") ?? "";
        if (isPositionalName(name, etcd.length))
          return violated(`the joining host '${host}' has the positional member name '${name}'`);
      }
      return met(
        `No joining member is named etcd1 to etcd${etcd.length} (${joiners.length} checked).`,
        evidenceOfVariable(context, joiners, "etcd_member_name"),
      );
    },
  },
  {
    rule: "restore-not-skipped",
    title: "If etcd has no quorum, prepare.yml restores the data on the first etcd host.",
    check: ({ situation, etcd, preparation }) => {
      if (situation.hasQuorum) return notNeeded("The playbooks restore nothing.");
      if (!preparation.some((step) => step.kind === "restore" && step.on === etcd[0]))
        return violated(`no step restores the data on '${etcd[0]}'`);
      return met("The playbook then finds a healthy member.");
    },
  },
  ruleOfRecoveryRole("etcdctl-version", "kubespray runs no etcdctl command that depends on etcd's version."),
  ruleOfRecoveryRole(
    "text-count-agrees",
    "kubespray does not decide on a restore by counting lines of etcdctl's output.",
  ),
  ruleOfRecoveryRole("first-not-listed-broken", "kubespray does not delete the first etcd host's certificates."),
  ruleOfRecoveryRole("certificate-names", "kubespray's `rm *NAME*` does not delete the certificates of other hosts."),
];

/** Returns a rule against a defect of kubespray's etcd recovery role. That role runs only if [broken_etcd] lists a host. */
function ruleOfRecoveryRole(rule: string, title: string): Rule {
  return {
    rule,
    title,
    check: ({ listedBroken }) =>
      listedBroken.length === 0
        ? notNeeded("[broken_etcd] is empty, so its etcd recovery role does nothing.")
        : violated(`[broken_etcd] lists '${listedBroken}'`, { smallestChange: "leave [broken_etcd] empty" }),
  };
}
