// Reads the state of a systemd or monit service from the etcd-service section of the probe output. That section has the same format
// as the section for the node's other services, so the same parser is used.

import type { ServiceObservation } from "../../../nodes/observation";
import { parseServices } from "../../../nodes/probe/services";

/** Returns the state that the service manager reports, or unknown if the section does not mention the service. */
export function readManaged(
  section: string,
  manager: ServiceObservation["manager"],
  name: string,
): Pick<ServiceObservation, "state" | "paused" | "detail" | "restarts" | "atBoot" | "isMasked"> {
  const unseen = (detail: string) => ({ state: "unknown", paused: false, detail }) as const;
  try {
    return parseServices(section, { [name]: { manager, state: "running" } })[0] ?? unseen("");
  } catch (error) {
    return unseen(`could not read the service state: ${error instanceof Error ? error.message : String(error)}`);
  }
}
