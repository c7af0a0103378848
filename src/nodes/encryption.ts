// Encryption at rest, as an API server's Pod shows it.

import type { JsonObject } from "../core/json";
import { containersIn, wordsOf } from "./pod";

export const encryptionFlag = "--encryption-provider-config";

/** Checks whether an API server is declared that could not read encrypted data. */
export function lacksEncryption(apiServer: JsonObject | undefined): boolean {
  if (apiServer === undefined) return false;
  const words = containersIn(apiServer).flatMap(wordsOf);
  return !words.some((word) => word === encryptionFlag || word.startsWith(`${encryptionFlag}=`));
}
