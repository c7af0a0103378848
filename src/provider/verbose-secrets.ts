// Keeps a stack's secret values out of the verbose log, where one could appear as a name or an address.

import { maskInVerboseLog } from "../adapters/verbose-log";
import { type JsonObject, type JsonValue, parsedJson } from "../core/json";
import { isVerbose } from "../core/verbose";
import { secretSignature, signatureKey } from "../wire/signatures";
import { unwrapProperties } from "./property-value";

/** Masks every secret of a resource's properties or of the provider's configuration, which holds the stack's `quorate:` keys. */
export function maskSecretProperties(properties: JsonObject): void {
  if (!isVerbose()) return;
  const { secretTexts } = unwrapProperties(properties);
  // A secret object of the configuration arrives as one JSON string.
  const objects = {
    [signatureKey]: secretSignature,
    value: secretTexts.map((text) => (parsedJson(text) ?? null) as JsonValue),
  };
  maskInVerboseLog([...secretTexts, ...unwrapProperties({ objects }).secretTexts]);
}
