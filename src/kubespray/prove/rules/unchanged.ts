// Rules that check the recovery inventory for unintended changes. Apart from the changes that the recovery needs, every host, group and
// variable must match the original inventory.

import { addressNames } from "../../derive/broken-hosts";
import { whyEmpty } from "../../derive/derive";
import { met, type Rule, violated } from "../proof-context";

const addedNames = ["etcd_member_name", "main_ip", "main_access_ip"];

/** The rules against unintended changes. */
export const unchangedRules: readonly Rule[] = [
  {
    rule: "variables-unchanged",
    title:
      "All host variables, including group_vars and host_vars, match the original inventory, except for the changes listed below.",
    check: (context) => {
      const { renamed, request } = context.situation;
      const created = new Set(request.replacements.map(({ newHost }) => newHost));
      const unexpected = context.changes.find(
        ({ host, name, after }) =>
          // A replaced host is removed from its groups, so it is expected to lose its group variables.
          !(renamed.has(host) && after === undefined) &&
          !addedNames.includes(name) &&
          !(created.has(host) && addressNames.includes(name)),
      );
      if (unexpected === undefined) return met(`${context.written.hosts.length} hosts were compared.`);
      const { host, name, before = "not set", after = "not set" } = unexpected;
      // Any other variable may hold a password.
      const values = addressNames.includes(name) ? ` from '${before}' to '${after}'` : "";
      return violated(`'${name}' of '${host}' would change${values} because its groups change`, {
        smallestChange: `set ${name} directly on ${host} in the original inventory, so that it does not depend on the host's groups`,
      });
    },
  },
  {
    rule: "content-kept",
    title: "Every host, group, child group, variable and comment of the original inventory is preserved.",
    check: ({ situation, written, variables }) => {
      const { hosts, groups, comments } = situation.site.inventory;
      const found = new Set(namesOf(written.hosts));
      const lost = hosts.find((host) => !found.has(host.name));
      if (lost !== undefined) return violated(`host '${lost.name}' is missing`);
      const { controlPlaneGroup, brokenControlPlaneGroup } = situation.traits;
      const rewritten = ["etcd", "broken_etcd", controlPlaneGroup, brokenControlPlaneGroup];
      for (const { name, hosts: listed, children } of groups) {
        const group = variables.tree.group(name);
        const names = namesOf(listed).map((host) => situation.renamed.get(host) ?? host);
        const isSame =
          group !== undefined &&
          namesOf(group.children).join() === namesOf(children).join() &&
          (rewritten.includes(name) || namesOf(group.hosts).join() === names.join());
        if (!isSame) return violated(`group '${name}' differs from the original inventory`);
      }
      const [now = 0, before = 0] = [written.comments, comments].map(
        (all) => all.filter(({ text }) => text !== whyEmpty).length,
      );
      if (now < before) return violated("comments from the original inventory are missing");
      return met(`${hosts.length} hosts, ${groups.length} groups, ${comments.length} comments.`);
    },
  },
];

function namesOf(entries: readonly { readonly name: string }[]): readonly string[] {
  return entries.map(({ name }) => name);
}
