// A unit that does not stay up, with what it says itself: whatever has no cause of its own above.

import { briefWords } from "../../core/brief-words";
import { lastError } from "../../core/last-error";
import { partOfService } from "../../nodes/declaration";
import { valueIn } from "../../nodes/observation";
import type { Cause } from "../cause";

export const unitFails: Cause = {
  code: "unit-fails",
  explanation: {
    meaning: "A service that the node needs ends as soon as it is started.",
    cause: "What it says itself is in the finding.",
    act: "Mend what it names. Then `systemctl restart` it. `journalctl -u NAME` has the rest.",
  },
  find: (node) =>
    (node.clues.units ?? []).flatMap(({ name, state, restarts }) => {
      const isUp = /^active|^logged/.test(state);
      // etcd reports to systemd that it is ready only once it has a leader.
      const isWaiting = name === "etcd" && restarts === 0 && valueIn(node.seen.etcd)?.service.hasProcess === true;
      const line = lastError([...node.unitSaid(name)].reverse());
      if (isUp || isWaiting || (restarts === 0 && !/^(activating|failed)/.test(state)) || line === undefined) return [];
      return [
        {
          about: partOfService(name),
          cause: `${name} does not stay up: ${briefWords(line).slice(0, 250)}`,
          evidence: `journalctl -u ${name}: ${line.slice(0, 600)}`,
          nextStep: `mend what it names, then \`systemctl restart ${name}\``,
        },
      ];
    }),
};
