// The top-level `--json` fields of the first release, in which each command had its own format. They are kept because scripts read them.
// The old `command` and `steps` fields cannot be kept, because today's shared format uses these names for other things.

import { z } from "zod";
import { type Advice, adviceText } from "../core/advice";

const copy = (of: string) => z.unknown().optional().describe(`Deprecated: the same as ${of}.`);
const detail = (command: string, name: string) => copy(`\`details.${name}\` of ${command}`);

export const oldFieldsSchema = z.object({
  config: z
    .record(z.string(), z.string())
    .optional()
    .describe(
      'preview, up, refresh, destroy: the configuration. A value that contains a secret is shown as "[secret]".',
    ),
  diagnostics: z
    .array(z.object({ urn: z.string(), message: z.string(), severity: z.string() }))
    .readonly()
    .optional()
    .describe("preview, up, refresh, destroy: the messages, as the Pulumi CLI lists them. Absent if there are none."),
  duration: z
    .number()
    .optional()
    .describe("preview, up, refresh, destroy: the duration in nanoseconds, as in the Pulumi CLI."),
  changeSummary: z
    .record(z.string(), z.number())
    .optional()
    .describe("preview, up, refresh, destroy: operation -> the number of resources."),
  kind: z.enum(["proven", "refused", "error"]).optional().describe("Deprecated: the outcome of inventory."),
  violations: z
    .array(z.object({ code: z.string(), message: z.string(), smallestChange: z.string() }))
    .readonly()
    .optional()
    .describe("Deprecated: `blockers` of inventory, with the first release's names."),
  folder: detail("inventory", "folder"),
  files: detail("inventory", "files"),
  proof: detail("inventory", "proof"),
  code: copy("`error.code` of inventory"),
  message: copy("`error.message` of inventory"),
  problems: copy("`error.problems` of inventory"),
  hint: copy("`error.hint` of inventory"),
  drills: detail("drill", "drills"),
  isProved: z.boolean().optional().describe("Deprecated: true if rehearse exits with 0."),
  rehearsals: detail("rehearse", "rehearsals"),
  seed: detail("rehearse", "seed"),
  runs: detail("rehearse", "runs"),
  cases: detail("rehearse", "cases"),
  plans: detail("rehearse", "plans"),
  verdicts: detail("rehearse", "verdicts"),
  refusals: detail("rehearse", "refusals"),
  failures: detail("rehearse", "failures"),
});

export type OldFields = z.infer<typeof oldFieldsSchema>;

/** The parts of a result that the old fields are derived from. */
interface Source {
  readonly command: string;
  readonly exitCode: number;
  readonly blockers: readonly { readonly reason: string; readonly message: string; readonly nextStep: Advice }[];
  readonly error?: object | undefined;
  readonly details?: Readonly<Record<string, unknown>> | undefined;
}

/**
 * Returns the old fields that duplicate a part of the result. Commands that run the Pulumi engine add more old fields, which they
 * derive from the engine's events.
 */
export function oldFieldsOf({ command, exitCode, blockers, error, details = {} }: Source): OldFields {
  const pick = (...names: readonly (keyof OldFields)[]): OldFields =>
    Object.fromEntries(names.filter((name) => name in details).map((name) => [name, details[name]]));
  if (error !== undefined) return command === "inventory" ? { kind: "error", ...error } : {};
  switch (command) {
    case "inventory": {
      if (blockers.length === 0) return { kind: "proven", ...pick("folder", "files", "proof") };
      const violations = blockers.map(({ reason, message, nextStep }) => ({
        code: reason,
        message,
        smallestChange: adviceText(nextStep),
      }));
      return { kind: "refused", violations };
    }
    case "drill":
      return pick("drills");
    case "rehearse":
      return {
        isProved: exitCode === 0,
        ...pick("rehearsals", "seed", "runs", "cases", "plans", "verdicts", "refusals", "failures"),
      };
    default:
      return {};
  }
}
