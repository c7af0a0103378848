// Scans a deployment for unresponsive and missing VMs. In a large outage, this replaces the listing, which waits for each silent agent.

import { disturbsNothing } from "../../core/disturbance";
import { rebootMs } from "../estimate";
import { scanFailure } from "./cloud-check";
import type { BoshStepKind, DeploymentStep } from "./step-kind";

export const scanProblems: BoshStepKind<DeploymentStep<"scanProblems">> = {
  kind: "scanProblems",
  effects: ["scanProblems"],
  disturbs: disturbsNothing,
  describe: () => "scan for unresponsive and missing VMs",
  estimateMore: () => `${Math.round(rebootMs / 1000)} s for each unresponsive VM that the scan finds`,
  carryOut: async ({ deployment }, { director, onProgress }) => {
    const scan = await director.scanProblems(deployment, onProgress);
    return scan.kind === "scanned" ? { kind: "done", problems: scan.problems } : scanFailure(scan.outcome);
  },
};
