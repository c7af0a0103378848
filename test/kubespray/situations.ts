// Broken sites and their expected outcomes. See situations.test.ts. The ansible tier also compares these sites with the real
// ansible-inventory.

import { provenSituations } from "./proven-situations";
import { refusedSituations } from "./refused-situations";
import type { SituationCase } from "./situation-case";

export { requestOf, type SituationCase } from "./situation-case";

export const situations: readonly SituationCase[] = [...provenSituations, ...refusedSituations];
