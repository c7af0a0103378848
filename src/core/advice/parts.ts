// The parts that advice consists of, and the readers for whom it is worded.

import type { CommandAction, NextAction } from "../next-action";
import type { SettingsChoice } from "../settings-text";

export type Part =
  | string
  /** The arguments of `quorate`, unquoted. `environment` is an assignment in front of the command. */
  | { readonly kind: "command"; readonly words: readonly string[]; readonly environment?: string }
  /** A config key, without `quorate:`. `value` is text that is valid in both YAML and TypeScript. */
  | { readonly kind: "key"; readonly path: string; readonly value?: string | undefined; readonly isBare?: boolean }
  | { readonly kind: "stack-key"; readonly path: string }
  | { readonly kind: "set"; readonly path: string; readonly value: unknown }
  | { readonly kind: "declaration-file" }
  | { readonly kind: "accept"; readonly ids: readonly string[] }
  | { readonly kind: "command-for"; readonly action: CommandAction }
  /** Prints nothing, and adds to `nextActions`. */
  | { readonly kind: "action"; readonly action: NextAction }
  | {
      readonly kind: "if";
      readonly condition: "has-project" | "has-program";
      readonly parts: readonly Part[];
      readonly otherwise: readonly Part[];
    }
  /** The next two are printed below the text. */
  | { readonly kind: "settings"; readonly choices: readonly SettingsChoice[] }
  | { readonly kind: "script"; readonly lines: string };

/** How the reader runs Quorate. The default is `quorate up` on a stack config file. */
export interface Audience {
  /** True if a hand-written program declares the cluster. The key `quorate:X` is then the input X. */
  readonly isHandWritten?: boolean | undefined;
  /** True under the Pulumi CLI, which has none of Quorate's flags. */
  readonly isPulumi?: boolean | undefined;
  /** Set in a run without a project: the options that select the nodes, quoted for a shell. */
  readonly nodeOptions?: string | undefined;
  /** The reader's `--stack` and `--cwd`. Without them, a command would act on the current stack, which may be another cluster. */
  readonly location?: { readonly stack?: string | undefined; readonly cwd?: string | undefined } | undefined;
  /** The command that takes `--accept`, such as "restore" or "backup create". Default: "up". */
  readonly command?: string | undefined;
  /** The IDs that `up` was given with `--accept`. Its next run needs them again. */
  readonly accept?: readonly string[] | undefined;
  /** The nodes to which `up` is limited. */
  readonly onlyNodes?: readonly string[] | undefined;
}

/** A next step that ends with lines to paste. A runbook prints them as a code block. */
export interface Snippet {
  readonly instruction: string;
  readonly language: "yaml" | "ts" | "sh";
  readonly lines: string;
}
