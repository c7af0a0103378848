// Rules about the rest of the site: the control plane, the broken groups, addresses, preparation and the command.

import { certificateFilesOf } from "../derive/procedure";
import { ansibleBoundOf } from "../read/ansible-bound";
import { factsOf } from "../recovery";
import { evidenceInGroup, evidenceOfVariable, lineWith, met, notNeeded, type Rule, violated } from "./proof-context";

/** The rules about everything but etcd's members, in the order in which they are shown. */
export const siteRules: readonly Rule[] = [
  {
    rule: "first-control-plane-host",
    title:
      "The first control plane host survived, or gets the cluster's certificates back first: it runs kubeadm init and kubectl.",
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
      if (!isPlaced || !isAllBroken) return violated(`the first control plane host, '${first}', is broken`);
      return met(`All control plane hosts are broken; prepare.yml has the certificates on ${first} first.`, lines);
    },
  },
  {
    rule: "broken-groups-written",
    title: "Both broken groups exist, even empty: the playbook's first condition fails without them.",
    check: (context) => {
      const groups = ["broken_etcd", context.situation.traits.brokenControlPlaneGroup];
      const missing = groups.find((group) => context.variables.tree.group(group) === undefined);
      if (missing !== undefined) return violated(`group ${missing} is missing`);
      return met(
        "Both are written.",
        groups.flatMap((group) => evidenceInGroup(context, group, [])),
      );
    },
  },
  {
    rule: "broken-hosts-copied",
    title:
      "Broken hosts are copied into the broken groups, not moved: those replaced in place stay in their own group.",
    check: (context) => {
      const { situation, chosen, etcd, broken, listedBroken } = context;
      const gone = broken.find((host) => !etcd.includes(host));
      if (gone !== undefined) return violated(`'${gone}' is no longer in [etcd]`);
      const wanted =
        chosen.emptyBecause.length > 0 ? [] : situation.brokenEtcd.filter((host) => host !== chosen.firstEtcd);
      if (listedBroken.join() !== wanted.join()) return violated(`[broken_etcd] is '${listedBroken}', not '${wanted}'`);
      if (situation.brokenEtcd.length === 0) return met("No etcd host is broken.");
      return met(
        listedBroken.length > 0
          ? `${listedBroken.join(", ")}.`
          : `[broken_etcd] is empty on purpose. ${chosen.emptyBecause.join(" ")}`,
        evidenceInGroup(context, "broken_etcd", listedBroken),
      );
    },
  },
  {
    rule: "broken-control-plane",
    title:
      "The broken control plane group is empty when no API server is left: the playbook waits for one, then aborts.",
    check: (context) => {
      const { hasQuorum, facts, traits, controlPlaneHosts, brokenControlPlane } = context.situation;
      const group = traits.brokenControlPlaneGroup;
      const listed = context.variables.tree.hostsOf(group);
      const left = controlPlaneHosts.filter((host) => !brokenControlPlane.includes(host));
      const isSilent = hasQuorum && left.every((host) => factsOf(facts, host)?.apiServerAnswers === false);
      const lines = evidenceInGroup(context, group, [undefined, ...listed]);
      if (left.length === 0 || isSilent) {
        if (listed.length > 0) return violated(`[${group}] lists '${listed}' and no API server is left`);
        return met("No API server is left; the Node objects are deleted afterwards.", lines);
      }
      if (listed.join() !== brokenControlPlane.join()) return violated(`[${group}] lists '${listed}'`);
      return met(`${left.join(", ")} can serve the API.`, lines);
    },
  },
  {
    rule: "main-addresses",
    title:
      "From v2.28 on every etcd and control plane host has main_ip and main_access_ip, which a fresh controller has not computed yet.",
    check: (context) => {
      const { traits } = context.situation;
      if (!traits.needsMainAddresses) return notNeeded("This kubespray version does not read them.");
      const { tree } = context.variables;
      const hosts = [...new Set([...context.etcd, ...tree.hostsOf(traits.controlPlaneGroup)])];
      for (const host of hosts) {
        for (const name of ["main_ip", "main_access_ip"]) {
          if (context.variables.text(host, name) === undefined) {
            const smallestChange = `write ip=ADDRESS beside ${host}`;
            return violated(`'${host}' has no ${name}`, { smallestChange, code: "main-address-unknown" });
          }
        }
      }
      return met(`All ${hosts.length} hosts have both.`, evidenceOfVariable(context, hosts, "main_ip"));
    },
  },
  {
    rule: "certificate-names",
    title: "The playbook's `rm *NAME*` deletes no other host's certificates.",
    check: ({ listedBroken, written }) => {
      if (listedBroken.length === 0) return met("[broken_etcd] is empty: the playbook deletes none.");
      const others = written.hosts.map((host) => host.name).filter((name) => !listedBroken.includes(name));
      const files = ["ca.pem", "ca-key.pem", ...others.flatMap(certificateFilesOf)].join("\n");
      const trap = listedBroken.find((name) => files.includes(name));
      if (trap !== undefined) return violated(`\`*${trap}*\` would match files of other hosts`);
      return met(`No name in it (${listedBroken.join(", ")}) is part of another host's file names.`);
    },
  },
  {
    rule: "preserved-first",
    title: "Before anything is changed a snapshot and the certificates are stored off the node.",
    check: (context) => {
      const { situation, preparation } = context;
      const { source } = situation.request;
      const step = preparation.find((entry) => entry.kind === "preserve");
      if (step === undefined) {
        const isGone = situation.brokenEtcd.length === situation.etcdHosts.length;
        if (isGone && source.kind === "snapshot")
          return met(`No data is left on any host; the snapshot ${source.path} stays where it is.`);
        return violated("no step saves a snapshot");
      }
      if (preparation[0] !== step) return violated("something is changed before the snapshot is saved");
      if (step.withSnapshot)
        return met(
          `From ${step.host}, brought to preserved/ on the controller.`,
          lineWith(context, "prepare.yml", "Keep the snapshot on the controller"),
        );
      if (source.kind !== "snapshot") return violated("no step saves a snapshot");
      return met(
        `The snapshot is a file on the controller; certificates come from ${step.host}.`,
        lineWith(context, "prepare.yml", "Keep them on the controller"),
      );
    },
  },
  {
    rule: "stopped-and-archived",
    title:
      "etcd is stopped and its data moved aside on every broken host, and without quorum on every host but the source.",
    check: (context) => {
      const { situation, preparation, chosen, etcd } = context;
      const stopped = preparation.filter((step) => step.kind === "stopAndArchive").map((step) => step.host);
      const wanted = situation.hasQuorum ? situation.brokenEtcd : [...situation.brokenEtcd, ...etcd.slice(1)];
      const missing = wanted.find((host) => !stopped.includes(host) && host !== chosen.firstEtcd);
      if (missing !== undefined) return violated(`no step stops etcd on '${missing}'`);
      if (wanted.length === 0) return notNeeded("No etcd host is broken.");
      return met(
        `A step for ${[...new Set(stopped)].join(", ")}.`,
        lineWith(context, "prepare.yml", "Stop etcd and move its data directory aside"),
      );
    },
  },
  {
    rule: "members-removed",
    title:
      "Broken members are removed by quorate before the playbook, because the joiners' names are no longer theirs.",
    check: (context) => {
      const { situation, preparation } = context;
      if (!situation.hasQuorum) return notNeeded("A restored cluster has one member only.");
      const removals = preparation.filter((step) => step.kind === "removeMember");
      const wanted = situation.brokenEtcd.filter((host) => {
        const facts = factsOf(situation.facts, host);
        return facts === undefined || facts.member !== undefined;
      });
      if (removals.length !== wanted.length)
        return violated(`${wanted.length} members to remove, ${removals.length} steps`);
      if (wanted.length === 0) return notNeeded("There is no broken member to remove.");
      return met(
        `A step for each: ${removals.map((step) => step.memberName).join(", ")}.`,
        lineWith(context, "prepare.yml", "Remove the member"),
      );
    },
  },
  {
    rule: "etcd-ca",
    title: "The etcd certificate authority and its key are on the first etcd host, else kubespray makes a new one.",
    check: (context) => {
      const [first] = context.etcd;
      if (!context.preparation.some((step) => step.kind === "placeEtcdCa" && step.on === first))
        return violated(`no step has it on '${first}'`);
      return met(
        `prepare.yml makes sure of it on ${first}.`,
        lineWith(context, "prepare.yml", "Is the etcd certificate authority in place"),
      );
    },
  },
  {
    rule: "ansible-version",
    title: "recover.sh refuses an Ansible that this tag does not accept.",
    check: (context) => {
      const bound = ansibleBoundOf(context.situation.tree);
      if (bound === undefined) {
        const because =
          "The bound of this release is not known, so recover.sh runs the tree's own version check first.";
        return met(because, lineWith(context, "recover.sh", "version_check="));
      }
      const because = `ansible-core from ${bound.min} to below ${bound.below}.`;
      return met(because, lineWith(context, "recover.sh", "sort -V -C"));
    },
  },
  {
    rule: "command",
    title: "The playbook is limited to etcd and the control plane and skips recovery by no tag.",
    check: (context) => {
      const { playbook } = context.command;
      const limit = `--limit etcd,${context.situation.traits.controlPlaneGroup}`;
      if (!playbook.includes(limit) || playbook.includes("--tags"))
        return violated("the command has the wrong limit or tags");
      return met(
        "The recovery plays have no tag of their own, so none is selected.",
        lineWith(context, "recover.sh", playbook),
      );
    },
  },
  {
    rule: "verified-afterwards",
    title:
      "After the playbook every etcd member has to vote under its proven name, and every API server has to answer.",
    check: (context) =>
      met("verify.yml asks them, and recover.sh ends with it.", [
        ...lineWith(context, "verify.yml", "etcd has exactly the members"),
        ...lineWith(context, "verify.yml", "Every API server answers"),
        ...lineWith(context, "recover.sh", "/verify.yml"),
      ]),
  },
];
