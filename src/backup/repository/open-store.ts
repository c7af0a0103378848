// Opens the store that a backup policy declares.

import type { StoreDeclaration } from "../../control-plane/backup-policy";
import type { ObjectStore } from "../object-store";
import { directoryStore } from "../stores/directory";

/** Does not contact the store. `env` supplies the S3 credentials that the declaration leaves out. `signal` ends S3 requests. */
export function openStore(declaration: StoreDeclaration, env: NodeJS.ProcessEnv, signal?: AbortSignal): ObjectStore {
  if (declaration.kind === "directory") return directoryStore(declaration.path);
  // Loaded lazily: the S3 client is large.
  const { s3Store } = require("../stores/s3") as typeof import("../stores/s3");
  return s3Store(declaration, env, { signal });
}
