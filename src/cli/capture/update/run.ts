// `quorate capture --update`: shows how the nodes differ from the declaration. It then "adopts" each live change, which means that it
// writes the change into the declaration. A change is adopted only if it works on its node.

import * as path from "node:path";
import { updateDeclaration } from "../../../control-plane/capture/declaration";
import { listAdoptedFiles } from "../../../control-plane/capture/files";
import { findVerifiedNodes } from "../../../control-plane/capture/verified";
import { findWarnings } from "../../../control-plane/capture/warnings";
import { observeAll } from "../../../control-plane/converge/round";
import { overrideProbeTimeout } from "../../../control-plane/declaration";
import { listLeftOutFiles } from "../../../control-plane/discover/left-out-files";
import { advice, allWorded, quorate } from "../../../core/advice";
import { acceptedField, unusedIdNotes } from "../../../core/consent/ids";
import { inputError } from "../../../core/errors";
import { type Finding, fault, note } from "../../../core/finding";
import { nextStepLine } from "../../../core/finding-text";
import { mapStrings, mapValues } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { withoutPasswords } from "../../../core/password";
import { quoteWord } from "../../../core/quote";
import { type FoundStack, findStack } from "../../../engine/stack";
import { hasHandWrittenProgram } from "../../../project/hand-written";
import { noSecrets, openSecretValues } from "../../../project/manifest-secrets";
import {
  changesStackFile,
  type FileUpdate,
  planFileUpdate,
  writeFileUpdate,
} from "../../../project/update/file-update";
import { openNodeFiles } from "../../../project/update/node-files";
import { runResult } from "../../../reports/run-result";
import { renderAccepted } from "../../../reports/text/result-text";
import { exitCodes } from "../../../reports/text/verdict";
import { preflightSections } from "../../../runs/doctor/preflight";
import { openNodes, withNodes } from "../../../runs/open/nodes";
import { type DeclaredControlPlane, declaredControlPlanes } from "../../../stack/declared-control-planes";
import {
  type CommandContext,
  commandName,
  confirm,
  type LocationOptions,
  locate,
  renderResult,
  typedLocation,
} from "../../context";
import type { AcceptOptions } from "../../options/accept";
import type { ProbeTimeoutOptions } from "../../options/probe-timeout";
import { captureAdoption } from "./adoption";
import {
  countFileChanges,
  keptFileFindings,
  keptFindings,
  renderDiff,
  renderFinding,
  renderLeftOut,
  verdictOf,
} from "./text";

export interface UpdateOptions extends LocationOptions, AcceptOptions, ProbeTimeoutOptions {
  /** If false, only the manifests are updated. */
  readonly files?: boolean;
  readonly previewOnly?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

/** Runs `capture --update` and returns the exit code. */
export async function captureUpdate(context: CommandContext, options: UpdateOptions): Promise<number> {
  const location = locate(context, options);
  const stack = findStack(location);
  const declared = await declaredControlPlanes(location);
  if (declared.length === 0)
    throw inputError(`stack ${stack.name} does not declare a control plane or a static pod`, {
      hint: "select another stack with --stack",
    });
  const resources = await Promise.all(declared.map((resource) => compare(context, options, stack, resource)));
  const accepted = resources.flatMap(({ adoption }) => adoption.accepted);
  const [unused] = unusedIdNotes(options.accept ?? [], { accepted, blockers: [] }, "this command");
  // The operator meant another situation, whose manifests must not be replaced by those of this one.
  // guard: capture-with-outdated-consent
  if (unused !== undefined)
    throw inputError(`${unused.cause}; nothing was written`, {
      hint: advice`run ${quorate("preview")} for the current ID`,
    });
  const changed = resources.filter(({ count, encrypted }) => count + encrypted > 0);
  // The stack config file and manifests declare only one control plane. Other resources come from the program, which the user must edit.
  const writable = changed.find(({ files }) => files !== undefined);
  const byHand = changed.filter((resource) => resource !== writable);
  const files = writable?.files;
  const findings = [
    ...resources.flatMap(({ findings }) => findings),
    ...byHand.map(({ resource, newIds }) => editByHand(resource, newIds)),
  ];
  const relative = (file: string) => path.relative(location.cwd, file);
  const edits = files === undefined ? [] : listEdits(stack, files, relative);
  const print = (...lines: readonly string[]) => {
    if (options.json !== true) context.stdout.write(lines.map((line) => `${line}\n`).join(""));
  };
  for (const diff of changed.filter(
    ({ count, files, newIds }) => count > newIds.length + (files?.verified.length ?? 0),
  ))
    print(`Live changes to ${diff.resource} (- declared, + live):`, ...renderDiff(diff), "");
  const warnings = resources.flatMap((resource) => resource.warnings);
  for (const [title, matching] of [
    ["Not adopted:", findings.filter(({ severity }) => severity === "fault")],
    ["Warnings for the next start:", warnings],
    ["Notes:", findings.filter(({ severity }) => severity === "note")],
  ] as const) {
    if (matching.length > 0) print(title, ...matching.flatMap(renderFinding), "");
  }
  const leftOut = resources.flatMap((resource) => resource.leftOut);
  if (options.previewOnly === true) print(...renderLeftOut(leftOut));
  if (accepted.length > 0) print(...renderAccepted(accepted), "");
  if (edits.length > 0) print("Files:", ...edits.map(({ action, file }) => `  ${action} ${file}`), "");

  const isWritten = files !== undefined && options.previewOnly !== true;
  if (isWritten) {
    if (options.yes !== true && !(await confirm(context, "Write these changes to the declaration?"))) {
      context.stderr.write("nothing was written\n");
      return exitCodes.error;
    }
    await writeFileUpdate(stack, files);
  }
  const kept = resources.flatMap((resource) => resource.kept);
  const verdict = verdictOf(writable ?? { count: 0, encrypted: 0 }, isWritten, kept.length + byHand.length > 0);
  let exitCode: number = kept.length > 0 ? exitCodes.findings : exitCodes.asWanted;
  if (resources.some(({ hasUnreachable }) => hasUnreachable)) exitCode = exitCodes.unreachable;
  if (byHand.length > 0) exitCode = exitCodes.blocked;
  print(
    verdict,
    ...(isWritten ? [nextStepLine(`${commandName(context.env)} preview --stack ${quoteWord(stack.name)}`)] : []),
  );
  if (options.json === true) {
    const changes = changed.map(({ resource, adopted, adoptedFiles, etcdVersion }) => ({
      resource,
      pods: adopted,
      ...(adoptedFiles.length > 0 && { files: adoptedFiles }),
      etcdVersion,
    }));
    const details = { isWritten, changes, kept, ...(leftOut.length > 0 && { leftOut }), files: edits };
    const about = `${stack.name} of ${stack.project.name}`;
    context.stdout.write(
      renderResult(
        runResult({
          command: "capture",
          about,
          verdict,
          exitCode,
          findings: [...findings, ...warnings],
          details,
          ...acceptedField(accepted),
        }),
      ),
    );
  }
  return exitCode;
}

/** Compares one resource with its live nodes. Secrets are masked in every returned field except `files`. */
async function compare(
  context: CommandContext,
  options: UpdateOptions,
  stack: FoundStack,
  declared: DeclaredControlPlane,
) {
  const { resource, controlPlane, history, secrets, mask } = declared;
  const log = async (_severity: string, note: string) => void context.stderr.write(`${note}\n`);
  const withFiles = options.files !== false;
  const stored = withFiles ? await openNodeFiles(locate(context, options), stack, resource) : undefined;
  const wish = { withClues: true, ...preflightSections(), withFileSearch: stored !== undefined };
  const probed = overrideProbeTimeout(controlPlane, options.probeTimeout);
  const observations = await withNodes(openNodes, probed, { log }, ({ nodes }) => observeAll(probed, nodes, wish));
  const adoption = captureAdoption(controlPlane, observations, history(), {
    ids: options.accept ?? [],
    stack: stack.name,
  });
  const newIds = adoption.accepted.map(({ id }) => id).filter((id) => !controlPlane.accept?.includes(id));
  const known = { ...adoption.history, lastDeclared: declared.lastDeclared() };
  const update = updateDeclaration(controlPlane, observations, known, stored?.origin);
  const tree = await stored?.plan(controlPlane, update.nodeFiles.files);
  // A program need not list versions: the state records them at each `up`.
  const inProgram = listAdoptedFiles(controlPlane, update.nodeFiles.files).filter(
    ({ action }) => withFiles && stored === undefined && action !== "versions",
  );
  const liveFiles = tree?.adopted ?? inProgram;
  const keptFiles = withFiles ? update.nodeFiles.kept : [];
  const verified = hasHandWrittenProgram(locate(context, options))
    ? []
    : findVerifiedNodes(update, observations, adoption.history);
  const count =
    newIds.length +
    verified.length +
    update.adopted.length +
    countFileChanges(liveFiles) +
    (update.etcdVersion === undefined ? 0 : 1);
  const isOwn = resource === "ControlPlane control-plane" && !hasHandWrittenProgram(locate(context, options));
  const isWritable = (count > 0 || isOwn) && resource.startsWith("ControlPlane ") && inProgram.length === 0;
  const secretValues = isWritable ? await openSecretValues(stack, locate(context, options)) : noSecrets;
  const manifests = isWritable ? planFileUpdate(stack, controlPlane, update, newIds, secretValues) : undefined;
  const exposed = (when: "before" | "after") => [manifests, tree].flatMap((part) => part?.exposed?.[when] ?? []);
  const encrypted = manifests === undefined ? 0 : Math.max(0, exposed("before").length - exposed("after").length);
  const files = manifests && count + encrypted > 0 ? { ...manifests, tree: tree?.change, verified } : undefined;
  const adoptedFiles = liveFiles.map((file) => {
    const drifts = [{ ...file, kind: "file-differs", readers: [] } as const];
    const [masked] = secrets.mask({ drifts, steps: [], blockers: [], problems: [], notes: [] }).drifts;
    return { ...file, changes: masked?.kind === "file-differs" ? masked.changes : [] };
  });
  const drifts = update.adopted.map(
    ({ node, pod, changes }) => ({ kind: "manifest-differs", node, pod, changes }) as const,
  );
  const masked = secrets.mask({ drifts, steps: [], blockers: [], problems: [], notes: [] }).drifts;
  const adopted = masked
    .filter((drift) => drift.kind === "manifest-differs")
    .map(({ node, pod, changes }) => {
      const isRemoved = update.declaration.nodes[node]?.staticPods[pod] === undefined;
      return { node, pod, changes, ...(isRemoved && { isRemoved }) };
    });
  const notes: Finding[] = [...adoption.notes, ...keptFileFindings(keptFiles), ...(tree?.notes ?? [])];
  for (const [node, { unverified }] of Object.entries(controlPlane.nodes)) {
    if (verified.includes(node))
      notes.push(note("node-verified", node, "the cluster is healthy, so this node is no longer marked as unverified"));
    else if (unverified !== undefined)
      notes.push(
        note("node-unverified", node, "this node stays marked as unverified until the whole cluster is healthy"),
      );
  }
  for (const file of exposed("after"))
    notes.push(
      note(
        "manifest-has-password",
        stack.name,
        `${file} may hold a credential, and there is no passphrase to encrypt it`,
        {
          variant: file,
          nextStep:
            "give the stack a passphrase that is not empty, or encrypt the value by hand: see docs/how-to/credentials.md",
        },
      ),
    );
  if (files?.copied !== undefined) {
    const { from, to, reason } = files.copied;
    const relative = (folder: string) => path.relative(stack.project.root, folder);
    const cause = `${relative(from)} ${reason}, so it is left unchanged and this stack gets its own copy in ${relative(to)}`;
    notes.push(note("manifests-copied", stack.name, cause));
  }
  const reader = { location: typedLocation(context, options) };
  const withoutFiles = {
    ...update,
    nodeFiles: { files: mapValues(controlPlane.nodes, (node) => node.files), kept: [] },
  };
  const shown = {
    adopted,
    adoptedFiles,
    leftOut: stored
      ? listLeftOutFiles(controlPlane, observations, update.nodeFiles.files, stored.origin.isIgnored)
      : [],
    kept: [...update.kept, ...allWorded(keptFiles, reader)].filter(({ kind }) => kind !== "edited"),
    findings: allWorded([...keptFindings(update), ...notes], reader),
    warnings: allWorded(findWarnings(controlPlane, withFiles ? update : withoutFiles, observations), reader),
  };
  return {
    ...(mapStrings(shown, (text) => mask(String(withoutPasswords(text)))) as typeof shown),
    ...knownFields({ etcdVersion: update.etcdVersion }),
    resource,
    count,
    encrypted,
    newIds,
    adoption,
    files,
    hasUnreachable: observations.some(({ kind }) => kind === "unreachable"),
  };
}

function editByHand(resource: string, ids: readonly string[]): Finding {
  const consent = ids.length === 0 ? "" : `, add ${ids.join(" and ")} to its input \`accept\``;
  return fault(
    "declared-in-program",
    resource,
    "this resource is declared in your program, not in a stack config file and manifests",
    {
      nextStep: advice`make the changes above in the program${consent}, then run ${quorate("preview")}`,
    },
  );
}

export function listEdits({ project, name }: FoundStack, update: FileUpdate, relative: (file: string) => string) {
  const stackFile = { action: "update", file: path.join(project.stackConfigDirectory, `Pulumi.${name}.yaml`) };
  return [...update.edits, ...(update.tree?.edits ?? []), ...(changesStackFile(update) ? [stackFile] : [])].map(
    ({ action, file }) => ({
      action,
      file: relative(file),
    }),
  );
}
