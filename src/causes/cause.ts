// A `Cause` checks for one possible reason why a component is not running on a node. Each `Cause` has its own file, in a subdirectory
// for its area, such as pods/ or certificates/.

import type { Advice } from "../core/advice";
import type { Explanation } from "../core/blocker";
import type { Finding } from "../core/finding";
import type { Blame } from "./blame";
import type { NodeFacts } from "./node-facts";

/** The finding that a cause returns. `findCauses` adds the node, the severity and the code; `kind` defaults to the code. */
export type CauseFinding = Pick<Finding, "cause" | "path" | "variant" | "evidence" | "nextActions"> & {
  readonly kind?: string;
  /** The first component that fails because of this cause: host, runtime, kubelet, etcd, or the name of a static pod. */
  readonly about: string;
  /** Other components that fail because of it, and do not depend on the first. */
  readonly alsoAbout?: readonly string[];
  /** The settings that are known to be wrong. `up` reverts them without consent. */
  readonly blames?: readonly Blame[] | undefined;
  /** The next safe step, with its command. */
  readonly nextStep: Advice;
};

/** How the planner knows that a cause keeps its component from starting. */
export interface StartBlock {
  /**
   * "state": the check reads the node's present state, or an error that only another manifest can end. "passing-state": likewise, but
   * that state may pass by itself. "log": the check reads the error of an earlier start.
   */
  readonly shownBy: "state" | "passing-state" | "log";
  /** The error that the component must have logged, if the cause can also be present while the component works. */
  readonly error?: RegExp;
  /** True if the cause is in a running kubelet, and keeps the pods from starting. */
  readonly blocksPods?: true;
}

export const certificateBlock: StartBlock = { shownBy: "state", error: /x509|tls: |certificate/i };

export interface Cause {
  /** A stable code, which `quorate explain CODE` describes. */
  readonly code: string;
  readonly explanation: Explanation;
  /** True if the fault is in the cluster's data rather than on a node. It is then reported once, not for each node. */
  readonly isClusterWide?: true;
  /** True if the fault is rarely in a configuration file, so that restoring a drifted one is not expected to end it. */
  readonly isOutsideFiles?: true;
  /** Set if no start succeeds until the cause is fixed. `preview` and `up` then do not wait for the component. */
  readonly blocksStart?: StartBlock;
  /** Returns the findings for `node`. `peers` are the other observed nodes. */
  find(node: NodeFacts, peers: readonly NodeFacts[]): readonly CauseFinding[];
}

/** The error line that says why a program does not work, among all that it logged. */
export interface DecidingError {
  /** The component that fails. */
  readonly about: string;
  /** The unit or static pod that has the error. */
  readonly program: string;
  /** The consequence as a clause, such as "kubelet cannot start". */
  readonly effect: string;
  readonly error: string;
}
