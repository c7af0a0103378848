// Describes a foundation's layout and the findings of its availability rules.

import type { Finding } from "../../core/finding";
import type { FoundationLayout } from "../foundation";
import { foundationLevel } from "../plan/foundation";

export function renderRuleFinding({ about, cause, nextStep }: Finding): string {
  return `${about}: ${cause}; ${nextStep}`;
}

export function renderWithLevel(finding: Finding): string {
  return `${foundationLevel(finding)}: ${renderRuleFinding(finding)}`;
}

/** Returns one line for each fact that the director shows. */
export function describeLayout({ groups, settings }: FoundationLayout): readonly string[] {
  const place = (isExternal: boolean | undefined) => {
    if (isExternal === undefined) return "unknown";
    return isExternal ? "external" : "internal";
  };
  return [
    `zones: ${settings.zones?.join(", ") ?? "none"}`,
    `instances: ${groups.map(({ name, size }) => `${name} ${size}`).join(", ")}`,
    `blobstore: ${settings.blobstore?.kind ?? "unknown"}`,
    `database: ${place(settings.hasExternalDatabase)}`,
    `load balancer: ${place(settings.hasExternalLoadBalancer)}`,
  ];
}
