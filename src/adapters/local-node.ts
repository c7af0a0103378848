// Treats the machine that quorate runs on as a node. It runs the same scripts as over ssh, in a local shell.

import { type ControlPlaneDeclaration, probeTimeoutOf } from "../control-plane/declaration";
import type { NodeAccess } from "../control-plane/node-access";
import { accessByLinks } from "./node-link";
import { SessionLink, type Transport } from "./session/session-link";

/** Opens access to the nodes of a control plane that are declared as `local`. */
export function openLocalNode(controlPlane: ControlPlaneDeclaration): NodeAccess {
  return accessByLinks(controlPlane, (node) => {
    const access = controlPlane.nodes[node]?.access;
    const local = access?.kind === "local" ? access : undefined;
    const transport = { ...localTransport(local?.sudo ?? true), sudoPassword: local?.sudoPassword };
    return new SessionLink(node, transport, { timeoutSeconds: probeTimeoutOf(controlPlane) });
  });
}

export function localTransport(isSudo: boolean): Transport {
  const command = (shell: string) => ({ file: "sh", args: ["-c", shell] });
  return {
    isSudo,
    command,
    connect: (shell, _timeoutSeconds, start) => start(command(shell)).reply,
    explainLoss: () => Promise.resolve(undefined),
  };
}
