// The resource quorate:index:RecoveryInventory. Writes a kubespray recovery inventory to disk and verifies it against quorate's rules for
// a safe recovery. It reads and writes files on this machine, and never changes a node.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { acceptedText, withAcceptedIds } from "../../core/consent/ids";
import { blockedError } from "../../core/errors";
import type { JsonObject } from "../../core/json";
import { diffProperties } from "../../core/property-diff";
import { isResumable, setAsideStarted } from "../../kubespray/derive/earlier-recovery";
import type { RecoveryResult } from "../../kubespray/recovery";
import { describeCoverage, describeProcedure, describeStep } from "../../kubespray/text/recovery-files";
import { afterFirstRestore } from "../../kubespray/text/survivors";
import { diffDecrypted, readSourceRecord, removeDecrypted } from "../../kubespray/write/decrypted-copies";
import { checkOutputDirectory, writeRecovery } from "../../kubespray/write/write-recovery";
import { diffWrittenRecovery, digestOf, findSafetyDefect, type Unproven } from "../../kubespray/write/written-recovery";
import type { ObserveSite } from "../../runs/kubespray/observe-site";
import { type Proven, requestKey } from "../../runs/kubespray/source";
import { type ResourceContext, type ResourceType, resourceType } from "../resource";
import { type DerivedRecovery, deriveFromInputs, recoveryInventorySchema } from "./inputs";
import { locationOutputs, relocateOldInputs, withRelativeProgram } from "./location";

/** Loaded lazily: most recoveries use no backup. */
function backups() {
  const {
    previewBackup,
    writeRecoveryFromBackup,
  }: typeof import("../../runs/kubespray/backup") = require("../../runs/kubespray/backup");
  return { previewBackup, writeRecoveryFromBackup };
}

interface Observed extends DerivedRecovery {
  /** An absolute path. */
  readonly programFolder: string;
  readonly unproven: JsonObject;
  readonly recorded: JsonObject;
  /** True if the declared recovery has finished or can be resumed, so an update leaves its directory and digest unchanged. */
  readonly isKept: boolean;
}

export function recoveryInventoryResource(
  observe: ObserveSite,
  workingDirectory: string = process.cwd(),
): ResourceType {
  async function observeRecovery(inputs: JsonObject, { recorded }: ResourceContext): Promise<Observed> {
    const programFolder = resolve(workingDirectory, String(inputs.programFolder ?? "."));
    const derived = { ...(await deriveFromInputs({ ...inputs, programFolder }, observe)), programFolder };
    // Even hosts that look healthy again have not passed verify.yml.
    if (
      isResumable(derived.order.folder) &&
      findSafetyDefect(derived.order) === undefined &&
      isSameRequest(inputs, recorded)
    )
      return { ...derived, isWhole: false, unproven: { site: unfinished }, recorded, isKept: true };
    const isKept = derived.earlier.isFinished && !isNeededAgain(derived) && isSameRequest(inputs, recorded);
    return { ...derived, unproven: unprovenOf(derived, recorded), recorded, isKept };
  }

  const portable = (inputs: JsonObject) => withRelativeProgram(inputs, workingDirectory);
  const type = resourceType<Observed>({
    name: "RecoveryInventory",
    schema: recoveryInventorySchema,
    diff: (recorded, news) => diffProperties(portable(recorded), portable(news)),

    observe: observeRecovery,

    async logNotes(observed, context) {
      const { seen, unproven, isWhole, order, earlier } = observed;
      await context.log("info", ...seen);
      if (Object.keys(unproven).length === 0) {
        if (isWhole) await context.log("info", "nothing is broken");
        else if (earlier.isFinished) await context.log("info", `the recovery in ${order.folder} has finished`);
        else
          await context.log(
            "info",
            `the recovery inventory in ${order.folder} is still valid`,
            ...(readSourceRecord(order.folder)?.summary ?? []),
          );
      }
      const defect = findSafetyDefect(order);
      if (defect !== undefined)
        await context.log("warning", `do not run the recovery in ${order.folder}: ${defect.text}`);
    },

    async logPlan(observed, context) {
      const { order, result, source } = observed;
      await context.log("info", ...observed.seen);
      if (observed.isWhole || observed.isKept) return;
      if (result.kind === "refused") {
        await context.log("error", ...refusals(result));
        return;
      }
      if (needsWriting(observed)) {
        if (!isSetAside(observed)) checkOutputDirectory(order.folder);
        if (source !== undefined) await context.log("info", await backups().previewBackup(source));
      }
      await context.log("info", renderProof(order.folder, result));
    },

    liveInputs: (inputs, { unproven }) => ({ ...inputs, unproven }),
    // A read (refresh) keeps the recorded `digest` output, because KubesprayRecovery runs the recovery again when the digest changes.
    outputs: (_inputs, observed) => ({ ...recordedOutputs(observed), unproven: observed.unproven }),
    expectedOutputs: outputsOf,

    async converge(inputs, context) {
      const derived = await observeRecovery(inputs, context);
      const { order, result, earlier, recorded } = derived;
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
        // The recovery is withdrawn, so recover.sh will not delete the copies.
        removeDecrypted(order.folder);
      } else if (derived.isKept) {
        const state = earlier.isFinished
          ? "has finished and is not run again"
          : "did not finish; its recover.sh resumes it";
        await context.log("info", `the recovery in ${order.folder} ${state}`);
      } else if (result.kind === "refused") {
        const count = result.violations.length;
        throw blockedError(
          `cannot create a recovery inventory for ${order.site.inventory.path}: ${count} rule${count === 1 ? "" : "s"} cannot be met; nothing was written`,
          refusals(result),
        );
      } else if (needsWriting(derived)) {
        await write(derived, result, context);
      }
      // After a project is copied, the recorded directory belongs to the original project.
      if (
        typeof recorded.folder === "string" &&
        recorded.folder !== order.folder &&
        recorded.programFolder === derived.programFolder
      )
        removeDecrypted(recorded.folder, order.request);
      return { inputs, outputs: outputsOf(inputs, derived), reasons: [] };
    },
  });
  return {
    ...type,
    check: (inputs, ...rest) => type.check(portable(inputs), ...rest),
    read: (inputs, ...rest) => type.read(relocateOldInputs(inputs, workingDirectory), ...rest),
  };
}

/** Returns the recorded outputs, with the paths of this copy of the project. */
function recordedOutputs({ recorded, programFolder, order: { folder }, result }: Observed): JsonObject {
  const outputs = { ...recorded, ...locationOutputs(recorded, programFolder, folder) };
  if (recorded.programFolder === programFolder || !recorded.script) return outputs;
  return { ...outputs, script: join(folder, "recover.sh"), command: result.kind === "proven" ? result.command : "" };
}

async function write(derived: DerivedRecovery, result: Proven, context: ResourceContext): Promise<void> {
  const { order, source } = derived;
  if (!isSetAside(derived)) checkOutputDirectory(order.folder);
  const setAside = async (): Promise<void> => {
    const aside = isSetAside(derived) ? setAsideStarted(order.folder) : undefined;
    if (aside === undefined) return;
    removeDecrypted(aside);
    await context.log("info", `moved the previously started recovery to ${aside}`);
  };
  if (source === undefined) {
    await setAside();
    writeRecovery(order.folder, result.files, order.site);
  } else {
    const {
      summary,
      warnings,
      accepted = [],
    } = await backups().writeRecoveryFromBackup(order, result, withAcceptedIds(source, context.accept), setAside);
    if (accepted.length > 0) context.recordAccepted?.(accepted);
    await context.log("info", ...summary);
    await context.log("warning", ...warnings, ...accepted.map((risk) => `accepted risk: ${acceptedText(risk)}`));
  }
  await context.log(
    "info",
    `wrote ${order.folder} and checked its inventory against ${result.proof.rules.length} rules`,
  );
}

/** The inputs that do not affect which hosts are recovered, or from which source. */
const incidentalInputs = ["programFolder", "unproven", "ansible", "identity", "backupPolicy", "accept"];

function isSameRequest(inputs: JsonObject, recorded: JsonObject): boolean {
  const names = Object.keys(recoveryInventorySchema.shape).filter((name) => !incidentalInputs.includes(name));
  const requestOf = (values: JsonObject) =>
    Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name)));
  return diffProperties(requestOf(recorded), requestOf(inputs)).length === 0;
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

function needsWriting(derived: DerivedRecovery): boolean {
  if (isNeededAgain(derived) || !existsSync(derived.order.folder)) return true;
  return Object.keys(diffDirectory(derived)).length > 0;
}

function diffDirectory({ order, result, source }: DerivedRecovery): Unproven {
  const files = diffWrittenRecovery(order, result);
  if (source === undefined || result.kind === "refused") return files;
  return { ...files, ...diffDecrypted(order.folder, requestKey(source)) };
}

function unprovenOf(derived: DerivedRecovery, recorded: JsonObject): JsonObject {
  const { result, earlier, isWhole } = derived;
  // A recovery may have been written but never run. If it is no longer needed, report a difference, so that an update clears the outputs.
  const isSettled = recorded.digest === nothingToRecover || earlier.isFinished;
  if (isWhole) return isSettled ? {} : { site: "nothing is broken any more" };
  if (isNeededAgain(derived) && result.kind === "proven") {
    const isBrokenAgain = !earlier.isHalfDone;
    return {
      site: isBrokenAgain ? "the site is broken again" : unfinished,
    };
  }
  // Do not compare the files of a finished recovery. A newer quorate would write different scripts, but they would never be run.
  if (earlier.isFinished && !isNeededAgain(derived)) return {};
  return diffDirectory(derived);
}

const unfinished = "the recovery was started but did not finish";
const nothingToRecover = "nothing-to-recover";

/** Returns the outputs of a create or an update, or only the inputs if the recovery is refused. */
function outputsOf(
  inputs: JsonObject,
  { order: { folder }, result, isWhole, ansibleRequirement, isKept, recorded, programFolder }: Observed,
): JsonObject {
  const common = { ...inputs, unproven: {}, ...locationOutputs(recorded, programFolder, folder), ansibleRequirement };
  if (isWhole) return { ...common, script: "", procedure: "nothing is broken", command: "", digest: nothingToRecover };
  const script = inputs.brokenGroups === true ? "" : join(folder, "recover.sh");
  if (isKept) {
    const { procedure = "", command = "", digest = "" } = recorded;
    return { ...common, script, procedure, command, digest };
  }
  if (result.kind === "refused") return inputs;
  const { files, proof, command } = result;
  return {
    ...common,
    script,
    procedure: describeProcedure(proof.procedure),
    command,
    digest: digestOf(files),
  };
}

function renderProof(folder: string, { proof, command, restoreCommand }: Proven): string {
  return [
    `plan: ${describeProcedure(proof.procedure)}`,
    ...(restoreCommand === undefined ? [] : [`first regain the quorum: ${restoreCommand}`, `  ${afterFirstRestore}`]),
    "checked in the inventory:",
    ...proof.rules.map(
      ({ rule, status, because }) => `  ${status === "met" ? "met" : "not needed"}  ${rule}: ${because}`,
    ),
    ...describeCoverage(proof),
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
