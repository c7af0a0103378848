// Detects an API server host name that the node cannot resolve.

import { quoteWord } from "../../core/quote";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";

export const nameUnknown: Cause = {
  code: "name-unknown",
  explanation: {
    meaning: "The node cannot resolve the API server's host name.",
    cause: "An `/etc/hosts` entry was removed, the DNS server is not responding, or the DNS record changed.",
    act: "Add the name to `/etc/hosts`, or fix the DNS server listed in `/etc/resolv.conf`.",
  },
  find: (node) => {
    const unresolved = node.kubeconfigs.filter(({ server }) => isUnresolved(node, server));
    const other = node.kubeconfigs.find(
      ({ path, server }) => path.endsWith("/admin.conf") && !isUnresolved(node, server),
    );
    return [...new Set(unresolved.map(({ server }) => hostOf(server)))].map((name) => {
      const paths = unresolved.filter(({ server }) => hostOf(server) === name).map(({ path }) => path);
      const ifWrong =
        other === undefined
          ? ""
          : `; if the name is wrong, set \`server\` in ${paths.join(" and ")} to ${other.server}`;
      return {
        about: "kubelet",
        cause: `the API server's host name ${name} does not resolve on this node`,
        nextStep: `check \`getent hosts ${quoteWord(name)}\` and /etc/resolv.conf; as a quick fix, add the name to /etc/hosts${ifWrong}`,
      };
    });
  },
};

/** Checks whether the node failed to resolve the host of a URL. */
export function isUnresolved({ clues }: NodeFacts, url: string): boolean {
  return (clues.network?.names ?? []).some(({ name, addresses }) => addresses.length === 0 && name === hostOf(url));
}

function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname : "";
}
