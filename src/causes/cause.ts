// A `Cause` checks for one possible reason why a component is not running on a node. Each `Cause` has its own file, in a subdirectory
// for its area, such as pods/ or certificates/.

import type { Explanation } from "../core/blocker";
import type { Finding } from "../core/finding";
import type { NodeFacts } from "./node-facts";

/** The finding that a cause returns. `findCauses` adds the node, the severity and the code; `kind` defaults to the code. */
export type CauseFinding = Pick<Finding, "cause" | "path" | "variant" | "evidence"> & {
  readonly kind?: string;
  /** The first component that fails because of this cause: host, runtime, kubelet, etcd, or the name of a static pod. */
  readonly about: string;
  /** Other components that fail because of it, and do not depend on the first. */
  readonly alsoAbout?: readonly string[];
  /** The next safe step, with its command. */
  readonly nextStep: string;
};

export interface Cause {
  /** A stable code, which `quorate explain CODE` describes. */
  readonly code: string;
  readonly explanation: Explanation;
  /** True if the fault is in the cluster's data rather than on a node. It is then reported once, not for each node. */
  readonly isClusterWide?: true;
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
