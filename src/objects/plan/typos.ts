// Finds mistakes in the arguments that would bring back more objects than the operator meant.

import { didYouMean } from "../../core/edit-distance";
import { quoteWord } from "../../core/quote";
import type { ObjectIdentity } from "../identify";
import { isBuiltInType, matches, type Selection, type Selector, selectorText } from "./selection";
import type { UndeletePlan } from "./undelete-plan";

type Blockers = UndeletePlan["blockers"];

/** Returns a blocker for each typo. `known` lists the objects in the source and the cluster. `returning` lists the objects to create. */
export function typoBlockers(
  { selectors, excluded, withStatus }: Selection,
  known: readonly ObjectIdentity[],
  returning: readonly ObjectIdentity[],
): Blockers {
  if (returning.length === 0) return [];
  const isUnknown = (selector: Selector): boolean =>
    !(selector.name === undefined && isBuiltInType(selector)) && !known.some((object) => matches(selector, object));
  const blocker = (where: string, message: string, nextStep: string): Blockers[number] => ({
    reason: "undelete-unknown-name",
    where,
    message,
    nextStep,
  });
  const options = [
    ...excluded.map((selector) => ({ ...selector, option: "--exclude" })),
    ...withStatus.map((selector) => ({ ...selector, option: "--keep-status" })),
  ];
  const exclusions = options.filter(isUnknown).map(({ text, name, option }) => {
    const names = returning.map(selectorText).map((own) => (name === undefined ? own.replace(/\/.*/, "") : own));
    const nextStep = didYouMean(text.toLowerCase(), [...new Set(names)]) ?? "correct it or remove it";
    return blocker(text, `${option} ${text} matches no object`, nextStep);
  });
  // kubectl reads `secret db` as one object. Here it would select every Secret.
  const separated = selectors.flatMap((selector, index) => {
    const type = selectors.slice(0, index).findLast((earlier) => !isUnknown(earlier));
    if (type === undefined || type.name !== undefined || selector.name !== undefined || !isUnknown(selector)) return [];
    const nextStep = `to name one object, write ${quoteWord(`${type.text}/${selector.text}`)}`;
    return blocker(selector.text, `${selector.text} is not a known type`, nextStep);
  });
  return [...exclusions, ...separated];
}
