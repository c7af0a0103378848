// Builds `quorate:foundation` for `init` and `capture`, and checks it against the availability rules.

import { type FoundationLayout, type FoundationObservation, foundationSchema } from "../../bosh/foundation";
import { checkFoundation } from "../../bosh/plan/foundation";
import { effectiveSettings } from "../../bosh/plan/foundation/settings";
import { describeLayout, renderWithLevel } from "../../bosh/text/foundation-text";
import { advice, declarationFile } from "../../core/advice";
import { inputError } from "../../core/errors";
import { isEqualJson, isJsonObject, type JsonObject, parsedJson } from "../../core/json";
import { type CaptureTarget, declaredConfig, foundationKey } from "../../project/captured-files";
import type { CommandContext } from "../context";
import { type FoundationOptions, foundationAnswers } from "../options/foundation";
import { askForUnknown } from "./foundation-questions";

export interface FoundationCaptureOptions extends CaptureTarget, FoundationOptions {
  /** Set if the operator can answer questions. */
  readonly terminal?: CommandContext | undefined;
}

/** Returns the setting to write, if any, and the lines to print. An existing setting changes only where an option says so. */
export async function captureFoundation(
  deployment: string,
  observation: FoundationObservation & { readonly layout: FoundationLayout },
  options: FoundationCaptureOptions,
): Promise<{ readonly settings: JsonObject; readonly notes: readonly string[] }> {
  const { layout } = observation;
  const given = foundationAnswers(options);
  const stored = declaredConfig(options)[foundationKey];
  // The release changes with each upgrade, so every run reads it again.
  const { release: _release, ...discovered } = layout.settings;
  const base = typeof stored === "string" ? parsedJson(stored) : (stored ?? { discover: true, ...discovered });
  const parsed = foundationSchema.safeParse(isJsonObject(base) && { ...base, ...given, deployment });
  if (!isJsonObject(base) || !parsed.success) {
    const problem = `${foundationKey} is encrypted or invalid`;
    if (Object.keys(given).length === 0) return { settings: {}, notes: [`${problem}, so it was kept and not checked`] };
    throw inputError(`cannot apply the options: ${problem}`, {
      hint: advice`give it a valid, unencrypted value in ${declarationFile}`,
    });
  }
  const known = effectiveSettings(parsed.data, layout);
  const answers = options.terminal && (await askForUnknown(options.terminal, known, layout.isCfDeployment));
  const value = { ...base, ...given, ...answers } as JsonObject;
  const findings = checkFoundation({ ...parsed.data, ...answers }, observation);
  const indent = (line: string) => `  ${line}`;
  return {
    settings: stored && isEqualJson(base, value) ? {} : { [foundationKey]: value },
    notes: [
      "the director shows:",
      ...describeLayout(layout).map(indent),
      `availability rules:${findings.length === 0 ? " all passed" : ""}`,
      ...findings.map(renderWithLevel).map(indent),
    ],
  };
}
