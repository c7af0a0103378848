// The interface to a service manager. Each manager is a module in this directory, and no other code depends on which one is used.

import { z } from "zod";
import type { ProbeRecord } from "../../core/probe-output";
import type { StepGuidance } from "../../core/step-kind";

/** The schema for every timestamp in a node's observation. */
export const seconds = z.number().describe("Unix time by the node's clock, seconds.");

/** The status of one service, as reported by its manager. */
export const serviceReportSchema = z.object({
  state: z.enum(["running", "stopped", "failed", "starting", "not-monitored", "missing", "unknown"]),
  detail: z.string().describe("The service manager's status text."),
  paused: z.boolean().describe("The service is runtime-masked or unmonitored, so nothing restarts it."),
  isMasked: z.boolean().optional().describe("The unit has a mask that outlasts a reboot."),
  atBoot: z
    .enum(["disabled", "unknown"])
    .optional()
    .describe(
      "Set if the unit is not enabled. disabled: no other unit starts it at boot either. unknown: that could not be checked.",
    ),
  startedAtSeconds: seconds.optional(),
  restarts: z.number().int().optional().describe("The number of automatic restarts. Absent if there were none."),
  lastWords: z.string().optional().describe("The last error that the service logged, if it has crashed."),
});
export type ServiceReport = z.infer<typeof serviceReportSchema>;

/** Starts and monitors services. Its commands are in templates/nodes/parts: <name>-start, -restart, -await and -probe. */
export interface ServiceManager {
  /** Returns the template variables for its commands, in addition to the service name. */
  variables(service: string): object;
  /** Parses a service's status from the lines of the probe output. @throws Error if there is no line for the service. */
  read(records: readonly ProbeRecord[], service: string): ServiceReport;
  /** Returns the command that an operator uses to check that the service is running. */
  verify(service: string): StepGuidance["verification"];
  /** Returns what an operator does by hand about a service that is not running. `isPaused` means that nothing restarts it. */
  advise(service: string, isPaused: boolean): string;
  /** True if a failed service needs a restart, because the manager ignores a start. */
  readonly restartsFailed: boolean;
  /**
   * True if the manager's services are the control-plane servers, such as the API server. Because those servers need etcd, Quorate
   * starts them after etcd and does not wait for them while etcd has no quorum. If a server fails, other repairs on its node continue.
   */
  readonly runsServers: boolean;
  /** The manager's behavior in the simulator. */
  readonly simulated: {
    readonly words: Readonly<Record<Exclude<ServiceReport["state"], "missing" | "unknown">, string>>;
    missing(service: string): string;
    /** The state of a service after it is stopped. */
    readonly stopped: "stopped" | "not-monitored";
    /** Milliseconds until a start is reported. If undefined, the start command itself reports success or failure. */
    readonly startsAfterMs?: number;
    /**
     * Set if Quorate pauses a service (keeps it from restarting) by masking it. A mask rejects restarts and is lost on reboot.
     * If undefined, Quorate pauses a service by stopping it, and the service stays stopped after a reboot.
     */
    readonly mask?: { readonly words: string; refuse(service: string): string };
  };
}
