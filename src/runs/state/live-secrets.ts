// Collects the secrets that a run has seen on the nodes, so that its output can mask them like the declared ones.

import { knownSecrets } from "../../adapters/known-secrets";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { liveSecretsOf } from "../../nodes/live-secrets";
import type { NodeObservation } from "../../nodes/observation";
import { maskSecrets } from "./property-value";

export class LiveSecrets {
  /** Longest first, so that a secret that contains another one is masked as a whole. */
  secretTexts: readonly string[] = [];

  readonly note = (observation: NodeObservation, controlPlane?: ControlPlaneDeclaration): void => {
    const found = liveSecretsOf(observation, controlPlane?.nodes[observation.node], (text) => knownSecrets().has(text));
    this.secretTexts = [...new Set([...this.secretTexts, ...found])].sort((a, b) => b.length - a.length);
  };

  readonly mask = (text: string): string => maskSecrets(text, this);
}
