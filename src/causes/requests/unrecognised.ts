// Reports a failed API check for which no rule found a cause. It quotes the error, and gives no advice about it.

import { quoteWord } from "../../core/quote";
import { findLastingApiFailures, isTakingOver, ownerOf } from "../../nodes/api/failures";
import type { Cause } from "../cause";
import { rejectionsOf } from "./rejections";

export const requestFails: Cause = {
  code: "request-fails",
  explanation: {
    meaning: "The processes are running, but an API check fails with an error that Quorate does not recognise.",
    cause: "See the error in the finding.",
    act: "Search for the error, and read the component's log around it. Please report it, with `quorate doctor --bundle FILE --anonymous`.",
  },
  find: (node) => {
    const [failure] = findLastingApiFailures(node.seen);
    if (failure === undefined || isTakingOver(node.seen, "kube-apiserver", node.timeSeconds ?? 0)) return [];
    const { about, kind, problem, response } = failure;
    const component = kind === "request" ? "kube-apiserver" : (ownerOf(response) ?? "kubelet");
    const logLine =
      kind === "request" ? undefined : rejectionsOf(node).find(({ client }) => client === component)?.text;
    const error = logLine ?? failure.evidence ?? "";
    const log =
      component === "kubelet"
        ? "journalctl -u kubelet -n 100"
        : `tail -n 100 /var/log/pods/kube-system_${quoteWord(component)}-*/*/*.log`;
    return [
      {
        about,
        cause: `${problem}, for a reason that Quorate does not recognise: ${error.slice(0, 250)}`,
        evidence: error,
        nextStep: `read the log of ${component}: \`${log}\``,
      },
    ];
  },
};
