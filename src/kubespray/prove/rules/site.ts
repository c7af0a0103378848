// The rules that a kubespray recovery must meet in addition to those in etcd.ts. They cover the control plane, the broken_*
// groups, addresses, the preparation steps and the ansible-playbook command.

import { mayHaveMember } from "../../derive/preparation";
import { ansibleBoundOf } from "../../read/ansible-bound";
import { evidenceInGroup, evidenceOfVariable, lineWith, met, notNeeded, type Rule, violated } from "../proof-context";

/** The site rules, in display order. */
export const siteRules: readonly Rule[] = [
  {
    rule: "first-control-plane-host",
    title:
      "The first control-plane host runs kubeadm init and kubectl, so it must be a survivor or have the cluster certificates restored first.",
    check: (context) => {
      const { situation, preparation } = context;
      const group = situation.traits.controlPlaneGroup;
      const [first] = context.variables.tree.hostsOf(group);
      if (first === undefined) return violated(`group ${group} is empty`, { code: "control-plane-group-missing" });
      const lines = evidenceInGroup(context, group, [first]);
      const before = situation.request.replacements.find((r) => r.newHost === first)?.oldHost ?? first;
      if (!situation.brokenControlPlane.includes(before)) return met(`${first} is not broken.`, lines);
      const isPlaced = preparation.some((step) => step.kind === "placeKubernetesPki" && step.on === first);
      const isAllBroken = situation.brokenControlPlane.length === situation.controlPlaneHosts.length;
      if (!isPlaced || !isAllBroken) return violated(`the first control-plane host, '${first}', is broken`);
      return met(
        `All control-plane hosts are broken. prepare.yml first ensures that the certificates are on ${first}.`,
        lines,
      );
    },
  },
  {
    rule: "broken-groups-written",
    title: "Both broken_* groups exist, even if empty, because the playbook's first condition fails without them.",
    check: (context) => {
      const groups = ["broken_etcd", context.situation.traits.brokenControlPlaneGroup];
      const missing = groups.find((group) => context.variables.tree.group(group) === undefined);
      if (missing !== undefined) return violated(`group ${missing} is missing`);
      return met(
        "Both groups exist.",
        groups.flatMap((group) => evidenceInGroup(context, group, [])),
      );
    },
  },
  {
    rule: "broken-hosts-copied",
    title: "Hosts that are rebuilt in place stay in their original group.",
    check: (context) => {
      const { etcd, broken } = context;
      const gone = broken.find((host) => !etcd.includes(host));
      if (gone !== undefined) return violated(`'${gone}' is no longer in [etcd]`);
      if (broken.length === 0) return met("No etcd host is broken.");
      return met(`[etcd] lists ${broken.join(", ")}.`, evidenceInGroup(context, "etcd", broken));
    },
  },
  {
    rule: "broken-control-plane",
    title:
      "The broken control-plane group is empty. Otherwise the playbook would abort without an API server, and a resumed run would delete Nodes that have joined again.",
    check: (context) => {
      const group = context.situation.traits.brokenControlPlaneGroup;
      const listed = context.variables.tree.hostsOf(group);
      if (listed.length > 0)
        return violated(`[${group}] lists '${listed}'`, { smallestChange: `leave [${group}] empty` });
      return met("prepare.yml deletes the stale Nodes.", evidenceInGroup(context, group, []));
    },
  },
  {
    rule: "main-addresses",
    title:
      "For v2.28 and later, every etcd and control-plane host sets main_ip and main_access_ip, which a fresh Ansible controller has not computed yet.",
    check: (context) => {
      const { traits } = context.situation;
      if (!traits.needsMainAddresses) return notNeeded("This kubespray version does not use these variables.");
      const { tree } = context.variables;
      const hosts = [...new Set([...context.etcd, ...tree.hostsOf(traits.controlPlaneGroup)])];
      for (const host of hosts) {
        for (const name of ["main_ip", "main_access_ip"]) {
          if (context.variables.text(host, name) === undefined) {
            const smallestChange = `set ip=ADDRESS for ${host} in the inventory`;
            return violated(`'${host}' has no ${name}`, { smallestChange, code: "main-address-unknown" });
          }
        }
      }
      return met(
        `Every host sets both variables (${hosts.length} checked).`,
        evidenceOfVariable(context, hosts, "main_ip"),
      );
    },
  },
  {
    rule: "preserved-first",
    title: "A snapshot and the certificates are saved off the node before any change is made.",
    check: (context) => {
      const { situation, preparation } = context;
      const { source } = situation.request;
      const step = preparation.find((entry) => entry.kind === "preserve");
      if (step === undefined) {
        const isGone = situation.brokenEtcd.length === situation.etcdHosts.length;
        if (isGone && source.kind === "snapshot")
          return met(`No host has any data left. The snapshot ${source.path} is not modified.`);
        return violated("no step saves a snapshot");
      }
      if (preparation[0] !== step) return violated("a step makes changes before the snapshot is saved");
      if (step.withSnapshot)
        return met(
          `Both are copied from ${step.host} to preserved/ on the Ansible controller.`,
          lineWith(context, "prepare.yml", "fetch-snapshot.yml"),
        );
      if (source.kind !== "snapshot") return violated("no step saves a snapshot");
      return met(
        `The snapshot is already on the Ansible controller. The certificates are copied from ${step.host}.`,
        lineWith(context, "prepare.yml", "Fetch the archive to the controller"),
      );
    },
  },
  {
    rule: "stopped-and-archived",
    title:
      "etcd is stopped and its data is moved aside on every broken host. Without quorum, this applies to every host except the restore source.",
    check: (context) => {
      const { situation, preparation, chosen, etcd } = context;
      const stopped = preparation.filter((step) => step.kind === "stopAndArchive").map((step) => step.host);
      const wanted = situation.hasQuorum ? situation.brokenEtcd : [...situation.brokenEtcd, ...etcd.slice(1)];
      const missing = wanted.find((host) => !stopped.includes(host) && host !== chosen.firstEtcd);
      if (missing !== undefined) return violated(`no step stops etcd on '${missing}'`);
      if (stopped.length === 0) return notNeeded("No other etcd host must be stopped.");
      return met(
        `prepare.yml stops etcd on ${[...new Set(stopped)].join(", ")}.`,
        lineWith(context, "prepare.yml", "Stop etcd and move its data directory aside"),
      );
    },
  },
  {
    rule: "members-removed",
    title:
      "quorate removes the broken members before the playbook runs, because the hosts rejoin under different member names.",
    check: (context) => {
      const { situation, preparation } = context;
      if (!situation.hasQuorum) return notNeeded("A restored cluster starts with a single member.");
      const removals = preparation.filter((step) => step.kind === "removeMember");
      const wanted = situation.brokenEtcd.filter((host) => mayHaveMember(situation, host));
      if (removals.length !== wanted.length)
        return violated(`expected ${wanted.length} member removal steps, found ${removals.length}`);
      if (wanted.length === 0) return notNeeded("There is no broken member to remove.");
      return met(
        `prepare.yml removes ${removals.map((step) => step.memberName).join(", ")}.`,
        lineWith(context, "prepare.yml", "Remove the member"),
      );
    },
  },
  {
    rule: "etcd-ca",
    title: "The etcd CA certificate and key are on the first etcd host. Otherwise kubespray would create a new CA.",
    check: (context) => {
      const [first] = context.etcd;
      if (!context.preparation.some((step) => step.kind === "placeEtcdCa" && step.on === first))
        return violated(`no step puts the etcd CA on '${first}'`);
      return met(
        `prepare.yml ensures that the CA is on ${first}.`,
        lineWith(context, "prepare.yml", "Ensure that the etcd CA"),
      );
    },
  },
  {
    rule: "ansible-version",
    title: "recover.sh rejects Ansible versions that this kubespray release does not support.",
    check: (context) => {
      const bound = ansibleBoundOf(context.situation.tree);
      const because = `recover.sh requires ansible-core >= ${bound.min} and < ${bound.below}.`;
      return met(because, lineWith(context, "recover.sh", "sort -V -C"));
    },
  },
  {
    rule: "command",
    title: "The playbook is limited to the etcd and control-plane hosts, and no tag filter skips the recovery.",
    check: (context) => {
      const playbook = context.command.inScript;
      const limit = `--limit etcd,${context.situation.traits.controlPlaneGroup}`;
      if (!playbook.includes(limit) || playbook.includes("--tags"))
        return violated("the command has the wrong limit or tags");
      return met(
        "The recovery plays have no tags, so the command does not use --tags.",
        lineWith(context, "recover.sh", playbook),
      );
    },
  },
  {
    rule: "verified-afterwards",
    title:
      "After the playbook, every etcd member must vote, every API server must read the Secrets, and the Nodes must be Ready.",
    check: (context) =>
      met("recover.sh runs verify.yml last to check this.", [
        ...lineWith(context, "verify.yml", "Check that etcd has exactly the expected members"),
        ...lineWith(context, "verify.yml", "Check that every API server responds"),
        ...lineWith(context, "recover.sh", "/verify.yml"),
      ]),
  },
];
