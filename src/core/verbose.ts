// How `--verbose` reaches the provider process, and how its lines are recognised on their way back.

/** The environment variable that `--verbose` sets. Under the Pulumi CLI the operator sets it. */
export const verboseVariable = "QUORATE_VERBOSE";

/** Every line of the verbose log begins with this. */
export const verbosePrefix = "verbose: ";

export function isVerbose(): boolean {
  return ["1", "true"].includes(process.env[verboseVariable]?.toLowerCase() ?? "");
}

/** Copies a provider's line to standard error if it belongs to the verbose log. Returns whether it did. */
export function forwardVerboseLine(line: string): boolean {
  if (!line.startsWith(verbosePrefix)) return false;
  process.stderr.write(`${line}\n`);
  return true;
}
