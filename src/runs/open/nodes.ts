// Opens access to the nodes of a declaration. Real nodes are reached through their adapters. Simulated nodes are read from a "world" file,
// which stores the state of the simulated cluster.

import { localFiles } from "../../adapters/local-files";
import type { SshLinkPool } from "../../adapters/open-ssh-node/link-pool";
import { systemClock } from "../../adapters/system-clock";
import { withVerboseLog } from "../../adapters/verbose-nodes";
import { withRetiredNodes } from "../../control-plane/change-members";
import { type ControlPlaneDeclaration, overrideProbeTimeout } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { Clock } from "../../core/clock";
import type { LiveSecrets } from "../state/live-secrets";
import { shellRecords } from "./bosh";
import { operatorSources } from "./director";
import { withLocalCopies } from "./local-copies";
import { openNodes as openRealNodes } from "./real-nodes";

interface OpenedNodes {
  readonly nodes: NodeAccess;
  readonly clock: Clock;
}

/** Opens access to the nodes of a declaration. `notify` receives notices for the operator. */
export type OpenNodes = (
  controlPlane: ControlPlaneDeclaration,
  notify: (note: string) => void,
  pool?: SshLinkPool,
) => Promise<OpenedNodes>;

/** Opens the nodes of a declaration: over ssh, locally, through BOSH, or simulated. */
export async function openNodes(
  declared: ControlPlaneDeclaration,
  notify: (note: string) => void,
  pool?: SshLinkPool,
): Promise<OpenedNodes> {
  const controlPlane = withRetiredNodes(declared);
  // The schema guarantees that either all nodes are in the same simulated world or none is simulated.
  const access = Object.values(controlPlane.nodes)[0]?.access;
  if (access?.kind !== "simulated") {
    const clock = systemClock();
    const bosh = { sources: operatorSources, records: shellRecords(), clock, tell: notify };
    return { nodes: withLocalCopies(openRealNodes(controlPlane, bosh, pool), controlPlane.etcd), clock };
  }
  // Loaded only for simulated nodes.
  const { openWorldFile, simulatedClock, simulatedNodes } =
    require("../../simulator") as typeof import("../../simulator");
  const holder = openWorldFile(access.world);
  return {
    nodes: withLocalCopies(
      withVerboseLog(simulatedNodes(holder, { controlPlane, files: localFiles })),
      controlPlane.etcd,
    ),
    clock: simulatedClock(holder),
  };
}

/** Opens the nodes of a declaration, calls `use`, and closes the connections afterwards. */
export async function withNodes<T>(
  open: OpenNodes,
  controlPlane: ControlPlaneDeclaration,
  context: {
    log(severity: "info", note: string): Promise<void>;
    readonly probeTimeoutSeconds?: number | undefined;
    readonly liveSecrets?: LiveSecrets;
  },
  use: (opened: OpenedNodes) => Promise<T>,
): Promise<T> {
  const probed = overrideProbeTimeout(controlPlane, context.probeTimeoutSeconds);
  const opened = await open(probed, (note) => void context.log("info", note));
  const observe: NodeAccess["observe"] = async (...args) => {
    const observation = await opened.nodes.observe(...args);
    context.liveSecrets?.note(observation, controlPlane);
    return observation;
  };
  try {
    return await use({ ...opened, nodes: { ...opened.nodes, observe } });
  } finally {
    await opened.nodes.close();
  }
}
