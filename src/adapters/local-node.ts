// Treats the machine that quorate runs on as a node. It runs the same scripts as over ssh, in a local shell.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import type { NodeAccess } from "../control-plane/node-access";
import { startChannel } from "./channel";
import { accessByLinks } from "./node-link";
import { runProcess } from "./run-process";
import { type RunScript, sectionsThrough, shellCommand } from "./script-run";

/** Opens access to the nodes of a control plane that are declared as `local`. */
export function openLocalNode(controlPlane: ControlPlaneDeclaration): NodeAccess {
  return accessByLinks(controlPlane, (node) => {
    const access = controlPlane.nodes[node]?.access;
    const isSudo = (access?.kind === "local" ? access.sudo : undefined) ?? true;
    const run: RunScript = (script, secondsMax, streams) => {
      const command = shellCommand(secondsMax, isSudo, streams && Buffer.byteLength(script));
      return runProcess("sh", ["-c", command], { ...streams, input: script, timeoutMs: (secondsMax + 15) * 1000 });
    };
    return {
      run,
      runSections: (request) => sectionsThrough(run, node, request),
      openChannel: async (script, secondsMax) =>
        startChannel({ file: "sh", args: ["-c", shellCommand(secondsMax, isSudo, Buffer.byteLength(script))] }, script),
      close: () => Promise.resolve(),
    };
  });
}
