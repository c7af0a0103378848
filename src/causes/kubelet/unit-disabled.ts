// Detects a kubelet or a container runtime that is stopped and does not start at boot.

import { advice, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import { componentOfService } from "../../nodes/declaration";
import { valueIn } from "../../nodes/observation";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";

export const unitDisabled: Cause = {
  code: "unit-disabled",
  explanation: {
    meaning: "A service that the node needs is stopped, and is not enabled to start at boot.",
    cause: "The service was started by hand and never enabled, and the node has rebooted since.",
    act: "Run `systemctl enable --now NAME`.",
    avoid: "Do not start the kubelet while etcd's data directory is empty: etcd may create a new, empty cluster.",
  },
  find: (node) => {
    const stopped = (valueIn(node.seen.services) ?? []).filter(({ state }) => state === "stopped");
    const names = (node.clues.units ?? [])
      .filter(({ name }) => stopped.some((service) => service.name.replace(/\.service$/, "") === name))
      .filter(
        ({ name, isDisabled }) => isDisabled === true && name !== "etcd" && !node.isWell(componentOfService(name)),
      )
      .map(({ name }) => name);
    const [first] = names;
    if (first === undefined) return [];
    const enable = `\`systemctl enable --now ${names.map(quoteWord).join(" ")}\``;
    return [
      {
        about: componentOfService(first),
        cause: `${names.join(" and ")} ${names.length > 1 ? "are" : "is"} stopped and not enabled to start at boot`,
        nextStep: hasLostEtcdData(node)
          ? advice`etcd's data directory is empty, so first run ${quorate("preview")} to see how to recover the member; only then run ${enable}`
          : `run ${enable}`,
      },
    ];
  },
};

function hasLostEtcdData(node: NodeFacts): boolean {
  const state = valueIn(node.seen.etcdData)?.state;
  return node.pod("etcd") !== undefined && (state === "empty" || state === "missing");
}
