// The resource quorate:index:RecoveryInventory. Writes a kubespray recovery inventory to disk and verifies it against quorate's rules for
// a safe recovery. It reads and writes files on this machine, and never changes a node.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { blockedError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { setAsideStarted } from "../kubespray/derive/earlier-recovery";
import type { RecoveryResult } from "../kubespray/recovery";
import { describeProcedure, describeStep } from "../kubespray/text/recovery-files";
import { digestOf, filesOfEarlierRelease } from "../kubespray/write/earlier-release";
import { checkOutputDirectory, writeRecovery } from "../kubespray/write/write-recovery";
import { diffWrittenRecovery } from "../kubespray/write/written-recovery";
import type { ObserveSite } from "./observe-site";
import { type DerivedRecovery, deriveFromInputs, recoveryInventorySchema } from "./recovery-inputs";
import { type ResourceType, resourceType } from "./resource";

type Proven = RecoveryResult & { readonly kind: "proven" };

interface Observed extends DerivedRecovery {
  readonly unproven: JsonObject;
  readonly recorded: JsonObject;
}

export function recoveryInventoryResource(observe: ObserveSite): ResourceType {
  return resourceType<Observed>({
    name: "RecoveryInventory",
    schema: recoveryInventorySchema,

    async observe(inputs, { recorded }) {
      const derived = await deriveFromInputs(inputs, observe);
      return { ...derived, unproven: unprovenOf(derived, recorded), recorded };
    },

    async logNotes(observed, context) {
      const { seen, unproven, isWhole, order, earlier, recorded } = observed;
      await context.log("info", ...seen);
      if (Object.keys(unproven).length === 0)
        await context.log(
          "info",
          isWhole ? "nothing is broken" : `the recovery inventory in ${order.folder} is still valid`,
        );
      const isPending = !isWhole && !earlier.isHalfDone && !earlier.isFinished;
      if (isPending && olderFiles(observed, recorded).includes("recover.sh")) {
        const advice =
          "its recover.sh may ignore arguments such as --check; to get the current scripts, delete the directory and run up";
        await context.log("warning", `${order.folder} was written by an earlier release: ${advice}`);
      }
    },

    async logPlan(observed, context) {
      const { order, result } = observed;
      await context.log("info", ...observed.seen);
      if (observed.isWhole) return;
      if (result.kind === "refused") {
        await context.log("error", ...refusals(result));
        return;
      }
      if (needsWriting(observed, result) && !isSetAside(observed)) checkOutputDirectory(order.folder);
      await context.log("info", renderProof(order.folder, result));
    },

    liveInputs: (inputs, { unproven }) => ({ ...inputs, unproven }),
    // A read (refresh) keeps the recorded `digest` output, because KubesprayRecovery runs the recovery again when the digest changes.
    outputs: (_inputs, { recorded, unproven }) => ({ ...recorded, unproven }),
    expectedOutputs: outputsOf,

    async converge(inputs, context) {
      const derived = await deriveFromInputs(inputs, observe);
      const { order, result, earlier } = derived;
      await context.log("info", ...derived.seen);
      if (derived.isWhole) {
        await context.log(
          "info",
          "nothing to recover: every etcd member is voting and no broken control-plane node was found",
        );
        if (earlier.isHalfDone) {
          const warning = `the recovery in ${order.folder} did not finish; complete the steps that its PROOF.md lists after the playbook`;
          await context.log("warning", warning);
        }
      } else if (result.kind === "refused") {
        const count = result.violations.length;
        throw blockedError(
          `cannot create a recovery inventory for ${order.site.inventory.path}: ${count} rule${count === 1 ? "" : "s"} cannot be met; nothing was written`,
          refusals(result),
        );
      } else if (needsWriting(derived, result)) {
        const aside = isSetAside(derived) ? setAsideStarted(order.folder) : undefined;
        if (aside !== undefined) await context.log("info", `moved the previously started recovery to ${aside}`);
        writeRecovery(order.folder, result.files, order.site);
        await context.log("info", `wrote ${order.folder} and verified it against ${result.proof.rules.length} rules`);
      }
      return { inputs, outputs: outputsOf(inputs, derived), reasons: [] };
    },
  });
}

/**
 * Checks whether the directory of an already started recovery may be moved aside for a new recovery. This is allowed only if Quorate
 * has probed the hosts, because there is no other way to know what the earlier recovery changed.
 */
function isSetAside({ order, earlier }: DerivedRecovery): boolean {
  return earlier.attempt > 0 && (order.request.attempt ?? 0) > 0;
}

/** Checks whether another recovery is needed after an earlier recovery ran. */
function isNeededAgain(derived: DerivedRecovery): boolean {
  return isSetAside(derived) && (derived.earlier.isHalfDone || derived.earlier.isFinished);
}

function needsWriting(derived: DerivedRecovery, result: Proven): boolean {
  const { order } = derived;
  if (isNeededAgain(derived) || !existsSync(order.folder)) return true;
  return Object.keys(diffWrittenRecovery(order, result)).length > 0;
}

function unprovenOf(derived: DerivedRecovery, recorded: JsonObject): JsonObject {
  const { order, result, earlier, isWhole } = derived;
  // A recovery may have been written but never run. If it is no longer needed, report a difference, so that an update clears the outputs.
  const isSettled = recorded.digest === nothingToRecover || earlier.isFinished;
  if (isWhole) return isSettled ? {} : { site: "nothing is broken any more" };
  if (isNeededAgain(derived) && result.kind === "proven") {
    const isBrokenAgain = !earlier.isHalfDone;
    return {
      site: isBrokenAgain ? "the site is broken again" : "the recovery was started but did not finish",
    };
  }
  // Do not compare the files of a finished recovery. A newer quorate would write different scripts, but they would never be run.
  if (earlier.isFinished && !isNeededAgain(derived)) return {};
  const older = olderFiles(derived, recorded);
  return Object.fromEntries(
    Object.entries(diffWrittenRecovery(order, result)).filter(([name]) => !older.includes(name)),
  );
}

/** Returns the files that an earlier Quorate release wrote for the same plan, if they have not been edited since. */
function olderFiles({ order, result, ansibleRequirement }: DerivedRecovery, recorded: JsonObject): readonly string[] {
  if (result.kind === "refused") return [];
  const current = { folder: order.folder, command: result.command, ansibleRequirement };
  return filesOfEarlierRelease(recorded, current, result.files);
}

const nothingToRecover = "nothing-to-recover";

/** Returns the outputs of a create or an update, or only the inputs if the recovery is refused. */
function outputsOf(
  inputs: JsonObject,
  { order: { folder }, result, isWhole, ansibleRequirement }: DerivedRecovery,
): JsonObject {
  const common = { ...inputs, unproven: {}, folder, ansibleRequirement };
  if (isWhole) return { ...common, script: "", procedure: "nothing is broken", command: "", digest: nothingToRecover };
  if (result.kind === "refused") return inputs;
  const { files, proof, command } = result;
  return {
    ...common,
    script: join(folder, "recover.sh"),
    procedure: describeProcedure(proof.procedure),
    command,
    digest: digestOf(files),
  };
}

function renderProof(folder: string, { proof, command }: Proven): string {
  return [
    `verified: ${describeProcedure(proof.procedure)}`,
    ...proof.rules.map(
      ({ rule, status, because }) => `  ${status === "met" ? "met" : "not needed"}  ${rule}: ${because}`,
    ),
    "before the playbook:",
    ...proof.preparation.map((step, index) => `  ${index + 1}. ${describeStep(step)}`),
    "command:",
    `  ${command}`,
    `directory: ${folder}`,
    ...proof.notes.map((note) => `note: ${note}`),
  ].join("\n");
}

function refusals(result: RecoveryResult & { readonly kind: "refused" }): readonly string[] {
  return result.violations.map(
    ({ code, message, smallestChange }) => `${code}: ${message}; smallest change: ${smallestChange}`,
  );
}
