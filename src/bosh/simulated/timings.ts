// How long the simulated director, its agents and its IaaS take, by the seeds and the source. All in milliseconds.

export const realTimings = {
  /** A queued task waits so long for a worker at least. */
  queueMs: 200,
  /** An agent that answers. Seed 000: 4 VMs scanned in 7 s, not all at once. */
  agentAnswerMs: 1_750,
  /** A listing gives a silent agent 5 s, three times. Source: cloudfoundry/bosh director vm_state and agent client. */
  listingTimeoutMs: 15_000,
  /** A scan gives it 10 s, once. Source: problem_scanner/vm_scan_stage.rb. */
  scanTimeoutMs: 10_000,
  /** Other calls: 45 s, three times for get_state. */
  converseTimeoutMs: 135_000,
  /** Asking the IaaS for one disk. Seed 000: 4 disks in 41 s. */
  diskCheckMs: 10_250,
  /** Seed 000: 1 s, 9 s and 2 s. */
  prepareMs: 1_000,
  renderMs: 9_500,
  compileMs: 1_000,
  /** A stop that works. */
  stopMs: 20_000,
  /** A stop that errors. Seed 000: 41 s. */
  stopErrorMs: 41_000,
  /** Seed 000: 30 s. */
  deleteVmMs: 30_000,
  /** Seed 000: 2 min 11 s. */
  createVmMs: 131_000,
  /** Bringing a new VM's jobs up. Seed 000: 4 min 21 s. */
  updateVmMs: 261_000,
  /** The part of that before monit is told to start. If the director restarts then, the jobs stay stopped. */
  preStartMs: 26_000,
  /** Reboot until the agent answers. Seed 004: 16 VMs in 26 min, one after the other. */
  rebootVmMs: 97_000,
  /** Longest wait for an agent after a reboot or a creation. Source: agent_client wait_until_ready, 600 s. */
  agentWaitMs: 600_000,
  /** How long most tasks wait for a deployment's lock. Source: lock_helper.rb. */
  lockWaitMs: 10_000,
};

export type DirectorTimings = Readonly<typeof realTimings>;
