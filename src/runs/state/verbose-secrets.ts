// Tells the adapters a stack's secrets, so that they stay out of the verbose log and of sudo's I/O log.

import { rememberSecrets } from "../../adapters/known-secrets";
import { type JsonObject, type JsonValue, parsedJson } from "../../core/json";
import { secretSignature, signatureKey } from "../../wire/signatures";
import { unwrapProperties } from "./property-value";

/** Masks every secret in `properties`: either a resource's properties, or the provider's configuration (the stack's `quorate:` keys). */
export function maskSecretProperties(properties: JsonObject): void {
  const { secretTexts } = unwrapProperties(properties);
  // A secret object in the configuration arrives as one JSON string. Parse it, so that each string inside it is masked too.
  const objects = {
    [signatureKey]: secretSignature,
    value: secretTexts.map((text) => (parsedJson(text) ?? null) as JsonValue),
  };
  rememberSecrets([...secretTexts, ...unwrapProperties({ objects }).secretTexts]);
}
