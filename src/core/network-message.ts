// Words a network error for the operator.

import { oneLine } from "./printable";

/** Leaves out Node's advice to run it with --use-system-ca, which has no effect where a setting names the CA. */
export function networkMessage({ message }: Error): string {
  return oneLine(message).replace(/;[^;]*--use-system-ca.*/, "");
}
