// The one table of risks, and of the flags and keys that accept them. No rule reads those flags and keys.

import type { Risk, RiskKind } from "./risk";

/** The consents of one run, from the command line and the declaration. */
export interface GivenConsents {
  readonly accept?: readonly string[] | undefined;
  /** The nodes selected with `--node`. */
  readonly onlyNodes?: readonly string[] | undefined;
}

/** A flag or key that accepts risks without naming their IDs. */
interface Alias<Kind extends RiskKind> {
  /** As the operator writes it. */
  readonly name: string;
  /** Which risks of this kind it accepts, for the reference page. */
  readonly scope: string;
  covers(risk: Risk<Kind>, given: GivenConsents): boolean;
}

interface Row<Kind extends RiskKind> {
  /** What can go wrong, in full sentences. */
  readonly meaning: string;
  /** The facts that the ID covers. */
  readonly facts: string;
  readonly aliases: readonly Alias<Kind>[];
}

const selectedNode = {
  name: "--node",
  scope: "on the selected nodes",
  covers: ({ where }: Risk, { onlyNodes }: GivenConsents): boolean => onlyNodes?.includes(where) === true,
};

export const riskTable: { readonly [Kind in RiskKind]: Row<Kind> } = {
  "no-reason": {
    meaning: "A step disturbs something that works, although no fault, edit or drift calls for it.",
    facts: "the process, VM or data as it is now",
    aliases: [],
  },
  "last-copy": {
    meaning: "A step stops the last working copy of a service that normally has several.",
    facts: "the running process or VM",
    aliases: [selectedNode],
  },
};
