// Keeps a stack's secrets out of the verbose log. The log contains names and addresses, and a stack may have marked these as secret.

import { maskInVerboseLog } from "../../adapters/verbose-log";
import { type JsonObject, type JsonValue, parsedJson } from "../../core/json";
import { isVerbose } from "../../core/verbose";
import { secretSignature, signatureKey } from "../../wire/signatures";
import { unwrapProperties } from "./property-value";

/** Masks every secret in `properties`: either a resource's properties, or the provider's configuration (the stack's `quorate:` keys). */
export function maskSecretProperties(properties: JsonObject): void {
  if (!isVerbose()) return;
  const { secretTexts } = unwrapProperties(properties);
  // A secret object in the configuration arrives as one JSON string. Parse it, so that each string inside it is masked too.
  const objects = {
    [signatureKey]: secretSignature,
    value: secretTexts.map((text) => (parsedJson(text) ?? null) as JsonValue),
  };
  maskInVerboseLog([...secretTexts, ...unwrapProperties({ objects }).secretTexts]);
}
