// Decides what `up` does with a declared file that another program writes too.
//
//   the file                              `up`
//   is lost or invalid, or a reader fails repairs it, and names the writer in a note
//   works, and the entry has `writtenBy`  leaves it, with a note (src/nodes/plan/file-drift.ts)
//   works, and differs                    refuses, because the writer would undo the repair
//   is a hosts file                       repairs it, and names the template that needs the entries

import { advice, commandFor } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { DeclaredFiles, FileDeclaration } from "../../../nodes/files/declaration";
import { describeFileDrift, type FileDrift } from "../../../nodes/files/drift";
import { isMembershipChange } from "../../../nodes/files/formats";
import { hostAddresses } from "../../../nodes/files/formats/hosts";
import { observedFile } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { mayFailWith } from "../../../nodes/plan/failing-readers";
import { diffFiles, withoutWriters } from "../../../nodes/plan/file-drift";

/** `up` is still verifying a change for this long, so that no operator has undone it. */
const promptSeconds = 30;

/** Returns who would undo a repair. One change back may be an operator's, unless it came with the restart for that repair. */
function findWriter(node: ObservedNode, { path, notLoadedBy = [], readers }: FileDrift): string | undefined {
  const { writtenBy, changedBack } = observedFile(node, path) ?? {};
  const isLoaded = readers.length > 0 && notLoadedBy.length === 0;
  const isPrompt = changedBack !== undefined && changedBack.afterSeconds <= promptSeconds && isLoaded;
  return writtenBy ?? (changedBack?.isRepeated || isPrompt ? unknownWriter : undefined);
}

// A step that creates a missing file leaves no copy in the archive, so another operator's `up` looks like any other program.
const unknownWriter = "a program, or `up` in another checkout, that has changed it back since the last repair";

/** Returns the refusal to revert a valid file on a node that works with it. */
// guard: revert-rewritten-file
export function refuseRewritten(
  node: ObservedNode,
  drift: FileDrift,
  file: FileDeclaration,
): ChangeBlocker | undefined {
  const writer = findWriter(node, drift);
  const isHarmful = "changes" in drift && drift.changes.some(isMembershipChange);
  if (writer === undefined || file.kind !== "configuration" || isHarmful || mayFailWith(node, file)) return undefined;
  return {
    reason: "file-has-other-writer",
    where: node.node,
    message: `node ${node.node}: ${describeFileDrift(drift)}, and is written by ${writer}; refusing to revert it because that would not last`,
    nextStep: advice`to keep it, run ${commandFor({ kind: "update-declaration" })}; otherwise change what that program writes`,
  };
}

export function noteOtherWriters(node: ObservedNode, declared: NodeDeclaration): readonly Finding[] {
  const { files = {} } = declared;
  const isSuspect = (path: string): boolean => {
    const { writtenBy, changedBack } = observedFile(node, path) ?? {};
    return (writtenBy ?? changedBack ?? declaredWriter(files[path])) !== undefined;
  };
  const hosts = noteHostsTemplate(node, files);
  if (!valueIn(node.files)?.files.some(({ path }) => isSuspect(path))) return hosts;
  const differences = diffFiles(node, withoutWriters(declared)).filter(
    ({ kind, path }) => kind !== "file-attributes" && isSuspect(path) && !hosts.some((own) => own.path === path),
  );
  const notes = differences.map((drift) => {
    const { path } = drift;
    const writer = observedFile(node, path)?.writtenBy ?? declaredWriter(files[path]) ?? unknownWriter;
    const keys = "changes" in drift ? drift.changes.slice(0, 5).map((change) => change.path) : [];
    const cause = `${describeFileDrift(drift)}${keys.length === 0 ? "" : ` at ${keys.join(", ")}`}, and is written by ${writer}`;
    const nextStep = "for a lasting change, change what that program writes";
    return note("file-has-other-writer", node.node, cause, { path, variant: path, nextStep });
  });
  return [...hosts, ...notes];
}

function declaredWriter(file: FileDeclaration | undefined): string | undefined {
  return file?.kind === "configuration" ? file.writtenBy : undefined;
}

/** Notes the declared hosts entries that the next boot removes. cloud-init's templates have the loopback entries. */
export function noteHostsTemplate(node: ObservedNode, files: DeclaredFiles): readonly Finding[] {
  return Object.entries(files).flatMap(([path, file]) => {
    const template = file.kind === "shared" ? observedFile(node, path)?.template : undefined;
    if (file.kind !== "shared" || template === undefined) return [];
    const lines = Object.entries(file.entries).flatMap(([name, addresses]) =>
      addresses
        .filter((address) => !/^(127\.|::1$)/.test(address) && !hostAddresses(template.text, name).includes(address))
        .map((address) => `"${address} ${name}"`),
    );
    if (lines.length === 0) return [];
    const cause = `cloud-init writes ${path} at each boot (manage_etc_hosts), and its template lacks ${lines.join(", ")}`;
    const nextStep = `add these lines to ${template.path} on the node, or set manage_etc_hosts to false`;
    return [note("file-has-other-writer", node.node, cause, { path, variant: path, nextStep })];
  });
}
