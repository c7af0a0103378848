// Builds the operator's notes for a kubespray recovery.

import { type Finding, note } from "../../core/finding";
import type { DerivedInventory } from "./derive";
import { isPositionalName } from "./member-names";
import type { ChosenProcedure } from "./procedure";
import type { Situation } from "./situation";

/** Explains where and why the recovery inventory differs from the kubespray and tacoplay documentation. */
export function recoveryNotes(
  situation: Situation,
  chosen: ChosenProcedure,
  derived: DerivedInventory,
): readonly Finding[] {
  const { traits, request } = situation;
  const notes = [...dataLossNotes(situation), ...situation.notes, ...derived.names.notes];
  const { before, after } = derived.names;
  const renamed = situation.etcdHosts.filter((host) => after.has(host) && after.get(host) !== before.get(host));
  const colliding = renamed.filter((host) => isPositionalName(before.get(host) ?? "", derived.etcd.length));
  if (colliding.length > 0) {
    const shown = colliding.slice(0, 10).map((host) => `${host} (${before.get(host)} to ${after.get(host)})`);
    notes.push(
      note(
        "members-renamed",
        "etcd",
        `Joining members get new names: ${shown.join(", ")}. kubespray refers to existing members by position (etcd1, etcd2, ...), ` +
          "so joining with such a name can bring down the cluster. The kubespray documentation keeps the old names.",
      ),
    );
  }
  notes.push(
    note(
      "broken-etcd-group-empty",
      "inventory",
      `[broken_etcd] and [${traits.brokenControlPlaneGroup}] stay empty, because kubespray deletes the data and the Nodes of their hosts without checking them. prepare.yml does that part of the recovery.`,
    ),
  );
  if (!situation.hasQuorum) {
    const joiners = situation.etcdHosts.filter(
      (host) => host !== chosen.firstEtcd && !situation.brokenEtcd.includes(host),
    );
    if (joiners.length > 0) {
      notes.push(
        note(
          "survivors-rejoin",
          "etcd",
          `Data from the old cluster remains on ${joiners.join(", ")}. quorate stops etcd there and archives the data, and each host joins the restored ` +
            "cluster as a new member. If left running, etcd would report a different cluster ID. The kubespray documentation omits this step.",
        ),
      );
    }
  }
  for (const { oldHost, newHost, address } of request.replacements) {
    const [login, own] = ["ansible_host", "ip"].map((name) => situation.variables.text(oldHost, name));
    if (login === undefined || own === undefined || [login, address].includes(own) || login === address) continue;
    const text = `${oldHost} had one address for ssh and another for the cluster. ${newHost} gets ${address} for both; for two, edit your inventory first.`;
    notes.push(note("one-address", newHost, text));
  }
  if (request.flavor === "taco") {
    notes.push(
      note(
        "chmod-not-needed",
        "inventory",
        "Do not run `chmod 777 /etc/kubernetes`: it exposes every key to every user. The playbook runs as root (-b), so it can read files with mode 0600.",
      ),
    );
  }
  const vaulted = situation.site.variablesFiles.filter((file) => file.variables === undefined);
  if (vaulted.length > 0) {
    notes.push(
      note(
        "vaulted-file",
        "inventory",
        `These vault-encrypted files were copied without being read: ${vaulted.map((file) => file.path).join(", ")}. The preflight checks that they do not change the member names or the host order.`,
      ),
    );
  }
  return notes;
}

function dataLossNotes(situation: Situation): readonly Finding[] {
  const { hasQuorum, isRestoredFirst, request, etcdHosts, brokenEtcd } = situation;
  const { source } = request;
  if ((hasQuorum && !isRestoredFirst) || source.kind !== "snapshot") return [];
  const survivor = etcdHosts.find((host) => !brokenEtcd.includes(host));
  const instead =
    survivor === undefined ? "" : ` ${survivor} is not broken and may have them: to keep them, use --survivor instead.`;
  const text = `etcd is restored from ${source.path}, so all writes since that snapshot are lost.${instead}`;
  return [note("snapshot-loses-writes", "etcd", text)];
}
