// Repairs a control plane in the simulator and records the run, as `quorate up --report` does.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { JsonObject } from "../../src/core/json";
import { controlPlaneResource } from "../../src/provider/control-plane";
import type { ResourceContext } from "../../src/provider/resource";
import { parseRunRecord, type RunEntry } from "../../src/reports/run-record";
import { openRecorder } from "../../src/runs/record/recorder";
import { advance, type Fault, injectFault, memoryWorld, simulatedClock, simulatedNodes } from "../../src/simulator";
import { kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../simulator/worlds";

/** Overrides for a test. */
export interface RecordedRunOptions {
  readonly isSecret?: (path: string) => boolean;
  readonly mask?: (text: string) => string;
  /** The directory for records. Default: a temporary directory. An explicit undefined disables recording. */
  readonly folder?: string | undefined;
  /** Additions to the declaration of nodes and etcd. */
  readonly declared?: JsonObject;
  /** Default: 3. */
  readonly nodeCount?: number;
  /** Only plans the repair. */
  readonly isPreview?: boolean;
  /** Plans as a check of `quorate watch` between two comparisons of the hashes. */
  readonly skipsHashes?: boolean;
  /** Receives each line of progress. */
  readonly onStatus?: (message: string) => void;
}

/** Repairs nodes that have had these faults for a minute, and returns the record. */
export async function recordedRun(
  faults: readonly Fault[],
  options: RecordedRunOptions = {},
): Promise<{ readonly entries: readonly RunEntry[]; readonly text: string; readonly reasons: readonly string[] }> {
  const { nodeCount = 3, isPreview = false } = options;
  const holder = memoryWorld(advance(faults.reduce(injectFault, kubeadmWorld(nodeCount)), 60));
  const resource = controlPlaneResource(async (controlPlane) => ({
    nodes: simulatedNodes(holder, { controlPlane }),
    clock: simulatedClock(holder),
  }));
  const own = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-recorded-"));
  const folder = "folder" in options ? options.folder : own;
  const order = { rehearse: false, showSecrets: false, nodes: [], shownNodes: [], digestKey: "", isAgreed: false };
  const about = {
    urn: "urn:it",
    type: resource.name,
    name: "control-plane",
    phase: isPreview ? "preview" : "converge",
  } as const;
  const context: ResourceContext = {
    recorded: {},
    log: async () => {},
    status: async (message) => options.onStatus?.(message),
    isSecret: options.isSecret ?? (() => false),
    isCancelled: () => false,
    openRecord: (clock) =>
      folder === undefined
        ? undefined
        : openRecorder(
            { folder, order: { ...order, skipsHashes: options.skipsHashes } },
            about,
            clock,
            options.mask ?? ((text) => text),
          ),
  };
  try {
    const inputs = { ...(kubeadmDeclaration(nodeCount) as unknown as JsonObject), ...options.declared };
    if (isPreview) await resource.preview(inputs, context);
    const reasons = isPreview ? [] : (await resource.converge(inputs, context)).reasons;
    const text = fs
      .readdirSync(own)
      .map((name) => fs.readFileSync(path.join(own, name), "utf8"))
      .join("");
    return { entries: parseRunRecord(text), text, reasons };
  } finally {
    fs.rmSync(own, { recursive: true, force: true });
  }
}

/** A misspelled executable, a stopped kubelet and a powered-off node. */
export const threeFaults: readonly Fault[] = [
  misspeltScheduler("cp-0"),
  { kind: "service-stopped", node: "cp-1", service: "kubelet" },
  { kind: "power-lost", node: "cp-2" },
];
