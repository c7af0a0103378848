// Reports an error of the sandbox or the runtime that no other cause recognises, once for all pods that have it.

import { quoteWord } from "../../core/quote";
import type { Cause, DecidingError } from "../cause";
import { hasDiskFault } from "../host/disk-faults";
import { errorText, matchRuntimeError } from "../log-search";
import type { NodeFacts } from "../node-facts";

/** The kubelet's wrapper around the runtime's error. Source: kubernetes pkg/kubelet/container/sync_result.go. */
const wrapper =
  /failed to [\\"]*\w+[\\"]* for .{0,200}? with \w+: [\\"]*(?:Failed to \w+ sandbox (?:config )?for pod \S+ )?/;

export const sandboxFails: Cause = {
  code: "sandbox-fails",
  explanation: {
    meaning: "The container runtime cannot create the sandbox or the containers of the static pods.",
    cause: "Quorate does not recognise the error. The finding quotes it.",
    act: "Read the error and the lines before it in the runtime's log, such as `journalctl -u containerd`.",
    avoid: "Do not change the manifests: the error comes from the node.",
  },
  find: (node) =>
    findSandboxErrors(node).map(({ about, program, effect, error, line }) => ({
      about,
      cause: `${effect} because of an unrecognised error of ${program}: ${errorText(error)}`,
      evidence: line,
      nextStep: `Quorate has no advice for this error; read the full log with \`journalctl -u ${quoteWord(program)} -u kubelet -n 200\``,
    })),
};

/** Returns the error with which a running runtime fails to start the static pods, as a list of at most one. */
export function findSandboxErrors(node: NodeFacts): readonly (DecidingError & { readonly line: string })[] {
  const found = matchRuntimeError(node, /./);
  if (found === undefined || !node.isWell("runtime") || hasDiskFault(node, found.match.input)) return [];
  const { about, unit, effect, match, line } = found;
  return [{ about, program: unit, effect, error: match.input.replace(wrapper, ""), line }];
}
