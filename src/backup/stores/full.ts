// The way out of a full store. Backups are normally pruned after a new one is stored, which a full store never allows.

import { advice, bareKey, quorate } from "../../core/advice";

export const fullStoreAdvice = advice`free space, or run ${quorate("backup", "create", "--prune-first")}, which removes the expired backups except the three newest; if too few have expired, lower ${bareKey("backupPolicy.keep")} first`;
