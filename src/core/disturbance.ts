// What a step disturbs. Every kind of step states this, and the gate (gate.ts) compares it with what works now.

export interface Disturbance {
  /**
   * - vote: a quorum member stops voting, even briefly.
   * - process: a process stops or restarts.
   * - vm: a VM is rebooted, recreated or deleted.
   * - data: stored data is discarded, hidden or replaced, or a process is started on it.
   * - access: a key, a certificate or a file's permissions change.
   * - settings: a file or a switch changes that a process acts on.
   * - pods: a service starts. A kubelet, a runtime or monit then starts or stops other processes by itself.
   */
  readonly kind: "vote" | "process" | "vm" | "data" | "access" | "settings" | "pods";
  /** The node, instance or deployment. */
  readonly where: string;
  /** The name of the process, service or quorum group, or a path. */
  readonly subject: string;
}

/** For a step that only waits, reads or adds a copy. */
export function disturbsNothing(): readonly Disturbance[] {
  return [];
}

/** Returns one disturbance on the step's node for each subject that is defined. */
export function onNode(
  { node }: { readonly node: string },
  kind: Disturbance["kind"],
  ...subjects: readonly (string | undefined)[]
): readonly Disturbance[] {
  return subjects.filter((subject) => subject !== undefined).map((subject) => ({ kind, where: node, subject }));
}
