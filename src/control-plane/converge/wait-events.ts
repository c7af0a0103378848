// Limits the events of a wait to one each second. Rounds can follow each other much faster, and listeners log and record these events.

import { stepKey } from "../step";
import type { ConvergeEvent } from "./options";

type Listener = (event: ConvergeEvent) => void;

/** Wraps a listener so that it does not get the same wait with the same number of seconds twice in a row. */
export function withoutRepeatedWaits(listener: Listener | undefined): Listener {
  let last: string | undefined;
  return (event) => {
    if (event.kind === "step-started") last = undefined;
    if (event.kind === "waiting" || event.kind === "waiting-for-node") {
      const key = `${event.waitedSeconds} ${event.kind === "waiting" ? stepKey(event.step) : event.message}`;
      if (key === last) return;
      last = key;
    }
    listener?.(event);
  };
}

/** Wraps a listener so that it gets each wait only once between two steps. */
export function withEachWaitOnce(listener: Listener): Listener {
  const reported = new Set<string>();
  return (event) => {
    if (event.kind === "step-started") reported.clear();
    if (event.kind === "waiting" || (event.kind === "waiting-for-node" && event.isRetry !== true)) {
      const key = event.kind === "waiting" ? stepKey(event.step) : event.key;
      if (reported.has(key)) return;
      reported.add(key);
    }
    listener(event);
  };
}
