// Tells a user who has no project how to restore a cluster that has lost its quorum or its data.

import type { RestoreOffer } from "../../runs/doctor/restore-offers";

/** `nodes` are the node options that `doctor` was given. */
export function restoreCommandOf({ source }: RestoreOffer, quorate: string, nodes: string): string {
  return `${quorate} restore ${source} ${nodes}`;
}

export function howToRestore(offers: readonly RestoreOffer[], quorate: string, nodes: string): readonly string[] {
  if (offers.length === 0) return [];
  return [
    "To restore etcd without a project, run the first command that applies. It shows its plan and asks before it changes anything.",
    ...offers.flatMap((offer) => [`  ${offer.title}:`, `    ${restoreCommandOf(offer, quorate, nodes)}`]),
    "",
  ];
}
