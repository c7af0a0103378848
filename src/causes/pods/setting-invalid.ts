// Detects a setting that a program rejects at startup.

import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { errorText, firstMatch } from "../log-search";
import type { ServerFacts } from "../node-facts";
import { findInvalidFile } from "./configuration-file";

const refusals =
  /(invalid argument .{1,300}? for .{0,100}?flag.*|(?:error (?:validating|verifying)|failed to verify) flags?.*|unable to parse .*|invalid value .*|must be (?:specified|a valid|between|one of).*|unrecognized feature gate: \S+|failed to parse .{0,200}?flag.*|is not a valid .*|plugin \\?"[^"]*" is unknown|cannot set feature gate .*|mutually exclusive.*|is a required flag.*|[Cc]ipher suite \S+ not supported.*|conflicting (?:environment|configuration).*|expected IP in URL.*|couldn't (?:find local|match) name.*|error setting up initial cluster.*|--initial-[\w-]{1,40} .{0,300}?(?:missing|different).*)/i;

const conversionError = /strconv\.\w+: parsing \\*"([^"\\]{0,300})\\*": invalid syntax/;

/** Go's conversion errors name a function, and can be about any input. They count only if they can be traced to a setting. */
function findRefusal({ ownErrors, args }: ServerFacts): { readonly line: string; readonly error: string } | undefined {
  const refusal = firstMatch(ownErrors, refusals);
  if (refusal !== undefined) return { line: refusal.line, error: errorText(refusal.line) };
  for (const text of ownErrors) {
    const found = firstMatch([text], conversionError);
    if (found === undefined) continue;
    const {
      line,
      match: [, value],
    } = found;
    const error = errorText(line);
    if (/--\w|\b[A-Z]+_[A-Z_]+\b/.test(error)) return { line, error };
    const flag = args.find(
      (word) =>
        /^-/.test(word) &&
        word
          .split(/[=,:]/)
          .slice(1)
          .some((part) => part !== "" && part === value),
    );
    if (flag !== undefined) return { line, error: `${flag.split("=")[0]}: ${error}` };
  }
  return undefined;
}

export const settingInvalid: Cause = {
  code: "setting-invalid",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "A program exits immediately, because its manifest has an invalid value.",
    cause: "A typo, or two settings that conflict.",
    act: "Fix the value named in the error.",
  },
  find: (node) =>
    node.servers.flatMap((server) => {
      const found = findRefusal(server);
      if (found === undefined || findInvalidFile(server) !== undefined) return [];
      return [
        {
          about: server.name,
          cause: `${server.name} has an invalid setting: ${found.error}`,
          blames: blamesIn(found.line),
          evidence: found.line,
          nextStep: `fix that value in ${server.fileName}`,
        },
      ];
    }),
};
