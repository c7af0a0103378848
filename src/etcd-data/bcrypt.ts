// Checks a password against the bcrypt hash that etcd stores for a user.

import { compareSync } from "bcryptjs";

const costMin = 4;
/** etcd's default is 10. Each level doubles the time, and this one takes several seconds. */
const costMax = 16;

/** Returns undefined if the hash has an unknown form, or would take too long to check. */
export function matchesBcrypt(password: string, hash: string): boolean | undefined {
  const cost = Number(/^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/.exec(hash)?.[1]);
  return cost >= costMin && cost <= costMax ? compareSync(password, hash) : undefined;
}
