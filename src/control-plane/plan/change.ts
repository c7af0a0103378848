// A change is a manifest or file that is not as declared, with the evidence about it. It is written, accepted and taken back as a
// whole, so its settings are one change.

import type { Risk } from "../../core/consent/risk";
import type { JsonObject } from "../../core/json";
import type { ChangeBlocker } from "../../nodes/change-reasons";
import { imageSetting, type LiveChange } from "../../nodes/live-change";
import type { Difference } from "./differences/difference";

/** A reason not to write what is declared. */
export interface Objection {
  readonly blocker: ChangeBlocker;
  /** Absent if no consent lifts it. */
  readonly risk?: Risk;
  /** The live setting to copy into the declaration, if that would end the objection. */
  readonly change?: LiveChange;
  /** True if the node's pod is known to need that setting, so a manifest that has it may be written and started. */
  readonly isNeeded?: boolean;
  /** Set if the node has no manifest with that setting, and may not need it. A consent makes it needed. */
  readonly guess?: Risk;
}

/** Returns the settings that a capture declares. A guessed version is not among them, because declaring it would start an upgrade. */
export function undeclaredSettings(objections: readonly Objection[]): readonly LiveChange[] {
  return objections.flatMap(({ change, guess }) => (guess && change?.setting === imageSetting ? [] : (change ?? [])));
}

export interface Change extends Difference {
  /** Absent if nothing is known about it: it is lost or ignored, a rollout has it in hand, or an undo has named it. */
  readonly kind?: "fault" | "edit" | "working-change";
  /** The Pod or text to write in place of the declared one, so that the settings that work stay. */
  readonly repair?: JsonObject | string | undefined;
  /** For a failing pod that is newer than declared: its live Pod, with only the rejected settings repaired. */
  readonly repairOnNewVersion?: JsonObject | undefined;
  /** True if the only evidence of the fault is a failed API request, which may still pass by itself. */
  readonly isSuspected?: true | undefined;
  /** True if the fault is in an upgraded manifest, which may have lost declared settings. The pod may work, so its repair can be taken back. */
  readonly isOfUpgrade?: true;
  /** The readers that have yet to show whether they work with it. */
  readonly awaited?: readonly string[];
  /** The settings of a pod that have a rule of their own, with or without consent. */
  readonly guarded: readonly LiveChange[];
  /** The risks to data, keys and versions. They hold a fault too. */
  readonly objections: readonly Objection[];
  /** Set for a working change that is not ordinary drift. */
  readonly ifDeliberate?: Objection | undefined;
}

export interface Decision extends Change {
  /** "later" follows the repairs. "leave" is outside of what the run was asked to do. "hold" has a refusal, with or without a risk. */
  readonly answer: "apply" | "later" | "leave" | "hold";
  /** True if it is not ordinary drift, whether or not its revert is accepted. */
  readonly wasRisky?: boolean;
}

export function keyOf({ at, subject }: Pick<Difference, "at" | "subject">): string {
  return `${at.node.node} ${subject}`;
}
