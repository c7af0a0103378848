// Explores the engine's wire encoding, value comparison and backup retention with random inputs.

import {
  findsAnyDifference,
  ignoresOrderOfKeys,
  readsBackProperties,
  removesSecretMarkers,
} from "../property/value-properties";
import type { Exploration } from "./exploration";
import { explored, propertyExploration } from "./property-exploration";

export function values(): Exploration {
  return propertyExploration("values", [
    explored(readsBackProperties, 1000),
    explored(removesSecretMarkers, 1000),
    explored(ignoresOrderOfKeys, 1000),
    explored(findsAnyDifference, 1000),
  ]);
}
