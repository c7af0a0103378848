// External checks: commands supplied by the operator that must pass once a control plane is up again.

import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { quoteWord } from "../core/quote";
import { findUnresolvedText } from "../core/unresolved-text";
import { isPlain, mapInput } from "./inputs";

/** A command that must succeed. */
export interface AcceptanceCheck {
  /** The name of the check in the stack. */
  readonly name: string;
  /** Run by `sh` on the operator's machine, with the operator's environment. It must exit with code 0. */
  readonly command: pulumi.Input<string>;
  /** Extended regular expressions. Each must match at least one line of the command's output. Default: none. */
  readonly expect?: pulumi.Input<readonly pulumi.Input<string>[]>;
  /** How many seconds to keep retrying, every five seconds, because pods take time to start. Default: 0 (one attempt). */
  readonly timeoutSeconds?: pulumi.Input<number>;
}

/** The checks and when to run them. */
export interface AcceptanceChecksArgs {
  /** The checks run in order and stop at the first failure. */
  readonly checks: readonly AcceptanceCheck[];
  /**
   * Values that change when a repair runs. The checks run again when any of these values changes. Default: none. A failed check runs
   * again in every `up` until it passes.
   */
  readonly triggers?: pulumi.Input<readonly pulumi.Input<unknown>[]>;
  /** Run the checks in every up; every preview then shows them as changes. Default: false. */
  readonly always?: pulumi.Input<boolean>;
}

/** Commands that must succeed after a repair, such as querying a service or pushing an app. */
export class AcceptanceChecks extends pulumi.ComponentResource {
  /** The output of each command, by check name. */
  readonly outputs: Readonly<Record<string, pulumi.Output<string>>>;

  constructor(name: string, args: AcceptanceChecksArgs, options?: pulumi.ComponentResourceOptions) {
    super("quorate:index:AcceptanceChecks", name, {}, options);
    const hasPlainNames = isPlain(args.checks) && args.checks.every((check) => isPlain(check) && isPlain(check.name));
    if (!hasPlainNames)
      throw new pulumi.RunError(
        `${name}: the checks and their names must be plain values, because each check is a resource`,
      );
    const triggers = mapInput(args.triggers, (declared) =>
      mapInput(args.always, (always) => [...(declared ?? []), ...(always === true ? [new Date().toISOString()] : [])]),
    ) as pulumi.Input<unknown[]>;
    const outputs: Record<string, pulumi.Output<string>> = {};
    let previous: pulumi.Resource | undefined;
    for (const check of args.checks) {
      const script = pulumi.output(check).apply((resolved) => checkScript(resolved as ResolvedCheck));
      const dependsOn = previous === undefined ? [] : [previous];
      const run = new local.Command(`${name}-${check.name}`, { create: script, triggers }, { parent: this, dependsOn });
      outputs[check.name] = run.stdout;
      previous = run;
    }
    this.outputs = outputs;
    this.registerOutputs({});
  }
}

interface ResolvedCheck extends AcceptanceCheck {
  readonly command: string;
  readonly expect?: readonly string[];
  readonly timeoutSeconds?: number;
}

/** Returns the script for one check. It prints the command's output on both success and failure. */
export function checkScript(check: ResolvedCheck): string {
  const problems = findUnresolvedText(check, "check");
  if (problems.length > 0) throw new pulumi.RunError(`invalid acceptance check ${check.name}: ${problems.join("\n")}`);
  const { name, command, expect = [], timeoutSeconds = 0 } = check;
  const tests = expect.map((pattern) => {
    const missing = quoteWord(`check ${name}: its output has no line that matches ${pattern}`);
    return `printf '%s\\n' "$out" | grep -qE -e ${quoteWord(pattern)} || { why=${missing}; return 1; }`;
  });
  return [
    "ask() {",
    `out=$(sh -c ${quoteWord(command)} 2>&1); code=$?`,
    `[ "$code" -eq 0 ] || { why=${quoteWord(`check ${name}: its command ended with exit code`)}" $code"; return 1; }`,
    ...tests,
    "}",
    `end=$(( $(date +%s) + ${Math.ceil(timeoutSeconds)} ))`,
    'until ask; do if [ "$(date +%s)" -ge "$end" ]; then printf \'%s\\n\' "$out" "$why" >&2; exit 1; fi; sleep 5; done',
    "printf '%s\\n' \"$out\"",
  ].join("\n");
}
