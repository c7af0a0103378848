// Detects a masked systemd unit.

import { quoteWord } from "../../core/quote";
import { componentOfService } from "../../nodes/declaration";
import type { Cause } from "../cause";

export const unitMasked: Cause = {
  code: "unit-masked",
  explanation: {
    meaning: "A service cannot be started, because it is masked.",
    cause:
      "An operator masked it to keep it stopped during maintenance. quorate also does this while it replaces an etcd member.",
    act: "Check that the node is not under maintenance. Then run `systemctl unmask NAME` and start the service.",
    avoid: "Do not start the kubelet on a node whose etcd member is being replaced.",
  },
  find: (node) =>
    (node.clues.units ?? []).flatMap(({ name, isMasked, state }) => {
      // A masked unit is harmless if its component is healthy, such as docker on a containerd node.
      if (!isMasked || /^active/.test(state) || node.isWell(componentOfService(name))) return [];
      const cause = `${name} is masked and cannot start`;
      return [
        {
          about: componentOfService(name),
          cause,
          nextStep: `find out who masked it and why, then run \`systemctl unmask ${quoteWord(name)} && systemctl unmask --runtime ${quoteWord(name)} && systemctl start ${quoteWord(name)}\``,
        },
      ];
    }),
};
