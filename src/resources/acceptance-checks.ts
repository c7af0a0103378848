// External checks: commands supplied by the operator that must pass once a control plane is up again.

import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { quoteWord } from "../core/quote";
import { findUnresolvedText } from "../core/unresolved-text";
import { scriptInputs } from "./command-script";
import { applyWithSecrecy, isPlain, mapInput } from "./inputs";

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

/** An AcceptanceCheck whose name may be a promise or an Output. */
export interface AcceptanceCheckArgs extends Omit<AcceptanceCheck, "name"> {
  /** The name of the check in the stack. */
  readonly name: pulumi.Input<string>;
}

/** The checks and when to run them. */
export interface AcceptanceChecksArgs {
  /**
   * The checks run in order and stop at the first failure. Each is a resource of its own if the list and the names are plain values.
   * Otherwise one resource runs them all.
   */
  readonly checks: pulumi.Input<readonly pulumi.Input<AcceptanceCheckArgs>[]>;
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
  /** The same as `outputs`, as one Output. Use it to list checks whose names are not plain values. */
  readonly results: pulumi.Output<Readonly<Record<string, string>>>;

  constructor(name: string, args: AcceptanceChecksArgs, options?: pulumi.ComponentResourceOptions) {
    super("quorate:index:AcceptanceChecks", name, {}, options);
    const triggers = mapInput(args.triggers, (declared) =>
      mapInput(args.always, (always) => [...(declared ?? []), ...(always === true ? [new Date().toISOString()] : [])]),
    ) as pulumi.Input<unknown[]>;
    if (hasPlainNames(args.checks)) {
      this.outputs = this.runEach(name, args.checks, triggers);
      this.results = pulumi.output(this.outputs);
    } else {
      this.results = this.runTogether(name, args.checks, triggers);
      // An Output has each property of its value as an Output.
      this.outputs = this.results as unknown as AcceptanceChecks["outputs"];
    }
    this.registerOutputs({});
  }

  private runEach(name: string, checks: readonly AcceptanceCheck[], triggers: pulumi.Input<unknown[]>) {
    const outputs: Record<string, pulumi.Output<string>> = {};
    let dependsOn: pulumi.Resource[] = [];
    for (const check of checks) {
      const script = applyWithSecrecy(pulumi.output(check) as pulumi.Output<ResolvedCheck>, checkScript);
      const { command, stdout } = runScript(`${name}-${check.name}`, script, triggers, { parent: this, dependsOn });
      outputs[check.name] = stdout;
      dependsOn = [command];
    }
    return outputs;
  }

  // A resource per check would put a secret name into a URN, and a preview would show every check as deleted while the list is unknown.
  private runTogether(name: string, declared: AcceptanceChecksArgs["checks"], triggers: pulumi.Input<unknown[]>) {
    const checks = pulumi.output<unknown>(declared) as unknown as pulumi.Output<readonly ResolvedCheck[]>;
    const { stdout } = runScript(name, applyWithSecrecy(checks, combinedScript), triggers, { parent: this });
    return checks.apply((list) =>
      stdout.apply((text) => Object.fromEntries(list.map((check, index) => [check.name, outputOfCheck(text, index)]))),
    );
  }
}

function hasPlainNames(checks: AcceptanceChecksArgs["checks"]): checks is readonly AcceptanceCheck[] {
  return Array.isArray(checks) && checks.every((check) => isPlain(check) && isPlain(check.name));
}

/** Declares the command for a script. The output of a secret script is secret too, and is not logged. */
function runScript(
  name: string,
  script: pulumi.Output<string>,
  triggers: pulumi.Input<unknown[]>,
  options: pulumi.CustomResourceOptions,
) {
  const logging = pulumi.unsecret(applyWithSecrecy(script, (_text, isSecret) => (isSecret ? "none" : undefined)));
  const command = new local.Command(
    name,
    { ...scriptInputs(script), triggers, logging: logging as pulumi.Output<"none"> },
    // Options cannot depend on an Output, so the state always encrypts the output.
    { ...options, additionalSecretOutputs: ["stdout", "stderr"] },
  );
  return { command, stdout: pulumi.all([pulumi.unsecret(command.stdout), script]).apply(([stdout]) => stdout) };
}

/** Returns one script for all checks. Each line of its output starts with the number of its check. */
function combinedScript(checks: readonly ResolvedCheck[], isSecret: boolean): string {
  if (new Set(checks.map(({ name }) => name)).size < checks.length)
    throw new pulumi.RunError("two acceptance checks have the same name: give each a name of its own");
  const parts = checks.flatMap((check, index) => [
    "check() {",
    checkScript(isSecret ? { ...check, name: String(index + 1) } : check, isSecret),
    "}",
    "printed=$(check) || exit 1",
    `printf '%s\\n' "$printed" | sed 's/^/${index + 1}:/'`,
  ]);
  return parts.join("\n") || "true";
}

function outputOfCheck(combined: string, index: number): string {
  const prefix = `${index + 1}:`;
  const lines = combined.split("\n").filter((line) => line.startsWith(prefix));
  return lines.map((line) => line.slice(prefix.length)).join("\n");
}

interface ResolvedCheck extends AcceptanceCheck {
  readonly command: string;
  readonly expect?: readonly string[];
  readonly timeoutSeconds?: number;
}

/** Returns the script for one check. It prints the command's output on both success and failure. */
export function checkScript(check: ResolvedCheck, isSecret = false): string {
  const problems = findUnresolvedText(check, "check");
  if (problems.length > 0) throw new pulumi.RunError(`invalid acceptance check ${check.name}: ${problems.join("\n")}`);
  const { name, command, expect = [], timeoutSeconds = 0 } = check;
  const tests = expect.map((pattern, index) => {
    const shown = isSecret ? `expect[${index}]` : pattern;
    const missing = quoteWord(`check ${name}: its output has no line that matches ${shown}`);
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
