// Finds the secrets in a node's own manifests. A container's error may quote one without its name, and it may differ from the declared one.

import { credentialsIn, isCredential, podSettingsOf } from "../core/password";
import { diffProperties } from "../core/property-diff";
import type { NodeDeclaration } from "./declaration";
import { intendedPods, type NodeObservation } from "./observation";
import { podName } from "./pod";

/** A shorter text would be masked inside ordinary words. */
const charactersMin = 4;

/** Returns the credentials, and the values in the places where `declared` has a text that `isMarked` as a secret. */
export function liveSecretsOf(
  observation: NodeObservation,
  declared: Pick<NodeDeclaration, "staticPods"> | undefined,
  isMarked: (text: string) => boolean,
): readonly string[] {
  const pods = observation.kind === "observed" ? intendedPods(observation) : [];
  const texts = pods.flatMap((live) => {
    const own = declared?.staticPods[podName(live)] ?? {};
    const marked = podSettingsOf(own).filter(({ name, prefix, value }) => name !== "" && isMarked(prefix + value));
    const settings = podSettingsOf(live).filter(
      (setting) => isCredential(setting) || marked.some(({ name }) => name === setting.name),
    );
    // A named setting may have moved, so only the other texts are paired by their place.
    const isUnnamed = (text: string) => isMarked(text) && !marked.some(({ prefix, value }) => prefix + value === text);
    const replaced = diffProperties(live, own)
      .filter(({ desired }) => typeof desired === "string" && isUnnamed(desired))
      .map(({ observed }) => observed);
    return [...settings.map(({ value }) => value), ...replaced.filter((text) => typeof text === "string")];
  });
  // If the whole map of nodes is a secret, so is --name=cp-0. The output must still tell the nodes apart.
  const isHidden = (text: string) => text.length >= charactersMin && text !== observation.node;
  return texts.flatMap((text) => [text, ...credentialsIn(text)]).filter(isHidden);
}
