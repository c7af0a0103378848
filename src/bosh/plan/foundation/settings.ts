// Combines a foundation's declared settings with those that the director shows, and reports where they disagree.

import { type Finding, note } from "../../../core/finding";
import { knownFields } from "../../../core/known-fields";
import { type FoundationDeclaration, type FoundationLayout, withFoundationDefaults } from "../../foundation";

/** Returns the settings that the rules use. A declared value wins. A setting that is still undefined is unknown. */
export function effectiveSettings(
  declared: FoundationDeclaration,
  layout: FoundationLayout | undefined,
): FoundationDeclaration {
  if (declared.discover !== true) return withFoundationDefaults(declared);
  return { ...declared, ...layout?.settings, ...knownFields(declared) };
}

/** Returns a note for each setting that the director contradicts. */
export function findDisagreements(declared: FoundationDeclaration, { settings }: FoundationLayout): readonly Finding[] {
  const live = comparable(settings);
  const notes: Finding[] = [];
  for (const [setting, value] of Object.entries(comparable(declared))) {
    const shown = live[setting];
    if (value === undefined || shown === undefined || value === shown) continue;
    const cause = `declared as ${value}, but the director shows ${shown}; the rules use the declared value`;
    const nextStep = `correct \`${setting}\` in the foundation's declaration, or change the deployment`;
    notes.push(note("foundation-differs", declared.deployment, cause, { about: setting, nextStep }));
  }
  return notes;
}

function comparable(settings: Partial<FoundationDeclaration>): Readonly<Record<string, string | boolean | undefined>> {
  const { zones, hasExternalLoadBalancer, blobstore, hasExternalDatabase, release } = settings;
  return {
    zones: zones && `[${[...zones].sort().join(", ")}]`,
    hasExternalLoadBalancer,
    blobstore: blobstore?.kind === "internal-with-restore-plan" ? "internal" : blobstore?.kind,
    hasExternalDatabase,
    release: release?.split(".", 2).join("."),
  };
}
