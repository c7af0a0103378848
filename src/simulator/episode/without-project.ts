// Simulates how `quorate restore` gets a declaration without a project. The product's own code finds the members, and decides which
// machines it may leave out. The rest of the declaration is taken from the episode's project instead of being captured.

import { deriveWithoutDead } from "../../control-plane/converge/dead-machines";
import type { ObserveNodes } from "../../control-plane/converge/discover";
import { controlPlaneSchema } from "../../control-plane/declaration";
import type { CommandConsents } from "../../core/consent";
import { mapValues } from "../../core/json";
import { withPresence } from "../observe/presence";
import { nodeOf } from "../world";
import { deleteNode, observeSite, type Site } from "./site";

/** Returns the site with the derived project, which has no state. @throws RecoveryError if the command refuses. */
export async function deriveSite(site: Site, consents: CommandConsents): Promise<Site> {
  const { world, controlPlane } = site;
  const nodes = mapValues(controlPlane.nodes, (_, name) => ({
    access: { kind: "ssh", host: nodeOf(world, name).address },
  }));
  const observe: ObserveNodes = async (asked, wish) =>
    observeSite({ world, controlPlane: asked }).map((seen) => withPresence(world, seen, wish?.peerUrls));
  const named = controlPlaneSchema.parse({ nodes });
  const { dead } = await deriveWithoutDead(named, observe, consents, async (_nodes, seen) => ({ seen }));
  return { ...site, controlPlane: dead.reduce(deleteNode, controlPlane), recorded: { lastRevision: undefined } };
}
