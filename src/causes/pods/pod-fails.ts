// Reports a static pod that fails with an error that no other cause recognises. This is the last fallback.

import { quoteWord } from "../../core/quote";
import { shortenMessage } from "../../core/shorten-message";
import type { ContainerObservation } from "../../nodes/observation";
import { hasOwnError } from "../../nodes/previous-crash";
import type { Cause, DecidingError } from "../cause";
import { hasDiskFault } from "../host/disk-faults";
import { kernelLimit } from "../host/kernel-limit";
import type { NodeFacts } from "../node-facts";
import { executableMissing } from "./executable-missing";
import { imageMissing } from "./image-missing";

export const podFails: Cause = {
  code: "pod-fails",
  explanation: {
    meaning: "A static pod exits with an error of its own, or its container cannot be created.",
    cause: "Quorate does not recognise the error. The finding quotes it.",
    act: "Read the error and the lines before it in the container's log, under `/var/log/pods` or with `crictl logs`.",
  },
  find: (node) =>
    findPodErrors(node).map(({ about, error, container }) => {
      const logs = `/var/log/pods/${quoteWord(`${container.namespace}_${container.pod}_`)}*/${quoteWord(container.name)}/*.log`;
      const hasRun = container.state === "exited" || container.reason === "CrashLoopBackOff";
      const command =
        hasRun && container.reason !== "StartError" ? `tail -n 50 ${logs}` : "journalctl -u kubelet -n 200";
      return {
        about,
        cause: `${about} fails with an unrecognised error: ${error.slice(0, 300)}`,
        evidence: error.length > 300 ? error.slice(0, 600) : undefined,
        nextStep: `Quorate has no advice for this error; read the full log with \`${command}\``,
      };
    }),
};

/** Returns the deciding error of each static pod that fails although its dependencies work. */
export function findPodErrors(
  node: NodeFacts,
): readonly (DecidingError & { readonly container: ContainerObservation })[] {
  return node.pods.flatMap(({ name, ownErrors, currentContainers }) => {
    if (ownErrors.length === 0 || node.hasFaultyDependency(name) || hasSharedCause(node)) return [];
    const container = currentContainers.find(hasOwnError);
    if (container?.message === undefined || hasDiskFault(node, container.message)) return [];
    return [
      {
        about: name,
        program: name,
        effect: `${name} cannot start`,
        error: shortenMessage(container.message),
        container,
      },
    ];
  });
}

/** Checks for a cause that is recognised in the errors of several pods, and is therefore reported for the node. */
function hasSharedCause(node: NodeFacts): boolean {
  const found = [imageMissing, executableMissing, kernelLimit].flatMap((cause) => cause.find(node, []));
  return found.some(({ about }) => about === "runtime");
}
