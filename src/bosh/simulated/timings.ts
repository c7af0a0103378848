// Durations of director, agent and IaaS operations, in milliseconds. They come from BOSH's source and from two recorded incidents:
// a PKS recovery exercise (pks-lost-job-directory) and a Cloud Foundry zone outage test (zone-outage).

export const realTimings = {
  /** The minimum time that a task spends in the queue. */
  queueMs: 200,
  /** An agent's response time. PKS exercise: 4 VMs scanned in 7 s, not all in parallel. */
  agentAnswerMs: 1_750,
  /** A listing waits 5 s for an unresponsive agent, three times. Source: cloudfoundry/bosh director vm_state and agent client. */
  listingTimeoutMs: 15_000,
  /** A scan waits 10 s for an unresponsive agent, once. Source: problem_scanner/vm_scan_stage.rb. */
  scanTimeoutMs: 10_000,
  /** Other agent calls time out after 45 s. get_state is tried three times, so it fails after 135 s. */
  converseTimeoutMs: 135_000,
  /** Checking one disk in the IaaS. PKS exercise: 4 disks in 41 s. */
  diskCheckMs: 10_250,
  /** Preparing, rendering and compiling. PKS exercise: 1 s, 9 s and 2 s. */
  prepareMs: 1_000,
  renderMs: 9_500,
  compileMs: 1_000,
  /** A successful stop. */
  stopMs: 20_000,
  /** A failed stop. PKS exercise: 41 s. */
  stopErrorMs: 41_000,
  /** PKS exercise: 30 s. */
  deleteVmMs: 30_000,
  /** PKS exercise: 2 min 11 s. */
  createVmMs: 131_000,
  /** Starting a new VM's jobs. PKS exercise: 4 min 21 s. */
  updateVmMs: 261_000,
  /** The part of `updateVmMs` before monit starts the jobs. If the director restarts during this part, the jobs stay stopped. */
  preStartMs: 26_000,
  /** From a reboot until the agent responds. Zone outage test: 16 VMs in 26 min, one at a time. */
  rebootVmMs: 97_000,
  /** The timeout for an agent after its VM is rebooted or created. Source: agent_client wait_until_ready, 600 s. */
  agentWaitMs: 600_000,
  /** How long most tasks wait for a deployment's lock. Source: lock_helper.rb. */
  lockWaitMs: 10_000,
};

export type DirectorTimings = Readonly<typeof realTimings>;
