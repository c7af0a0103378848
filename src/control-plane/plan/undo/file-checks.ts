// Decides whether `quorate undo` may bring back the earlier state of a file, and returns that state as a declaration.

import { type Advice, advice, quorate } from "../../../core/advice";
import type { ChangedFile } from "../../../core/changed-file";
import { mapValues } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { quotePattern } from "../../../core/quote";
import { resolveMember } from "../../../etcd/settings";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { diffFile } from "../../../nodes/files/formats";
import { hostAddresses } from "../../../nodes/files/formats/hosts";
import { readersOf, withoutUnitSuffix } from "../../../nodes/files/readers";
import { entryFor } from "../../../nodes/plan/file-drift";
import type { Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { IgnoredParts } from "../scope/ignored-parts";

export interface EarlierFile extends ChangedFile {
  readonly file: FileDeclaration;
}

type Place = Pick<ChangedFile, "node" | "path">;

export function undoFileBlocker(
  { node, path }: Place,
  reason: Blocker["reason"],
  why: string,
  nextStep: Advice = advice`select the other files with \`--node\` and \`--file\`, or change the declaration and run ${quorate("up")}`,
): Blocker {
  const message = `node ${node}: cannot undo the change to ${path}: ${why}`;
  return { reason, where: node, message, nextStep, nextActions: [{ kind: "investigate" }] };
}

function declaredFile({ nodes }: ControlPlaneDeclaration, { node, path }: Place): FileDeclaration | undefined {
  return entryFor(nodes[node]?.files ?? {}, path)?.[1];
}

export function hasNewContent({ before, after, archived }: ChangedFile): boolean {
  return (
    before === undefined ||
    after === undefined ||
    before.sha256 !== after.sha256 ||
    (after.sha256 === undefined && archived !== undefined)
  );
}

/** Refuses a change before its archived file is read, so that no key leaves its node. */
export function refuseUndo(changed: ChangedFile, controlPlane: ControlPlaneDeclaration): Blocker | undefined {
  const file = declaredFile(controlPlane, changed);
  if (file === undefined) return undoFileBlocker(changed, "undo-unusable", "the stack no longer declares this file");
  if (new IgnoredParts(controlPlane).hasFile(changed.node, changed.path))
    return undoFileBlocker(changed, "ignored-part-needed", "ignoreChanges covers this file");
  const isText = file.kind === "shared" || (file.kind === "configuration" && !hasKeys(file.content));
  // guard: undo-key-file
  if (!isText && hasNewContent(changed)) return keyBlocker(changed);
  const { before, after } = changed;
  const needed =
    file.kind === "packaged" || (file.kind === "configuration" && file.content?.startsWith("#!")) ? 0o500 : 0o400;
  const lost = Number.parseInt(after?.mode ?? "0", 8) & ~Number.parseInt(before?.mode ?? "777", 8);
  // guard: undo-to-unusable-mode
  if ((lost & needed) !== 0)
    return undoFileBlocker(changed, "undo-unusable", `with mode ${before?.mode}, its owner could not read or run it`);
  return undefined;
}

function hasKeys(text = ""): boolean {
  return /\bkind["']?:\s*["']?EncryptionConfig|PRIVATE KEY-----/.test(text);
}

function keyBlocker(changed: Place): Blocker {
  const why = "it is key material, and data or credentials may depend on its current content";
  return undoFileBlocker(changed, "undo-unusable", why, "keep this file, and select the others with `--file`");
}

/** `text` is the archived content. It is undefined if the run created the file, or only set its owner or mode. */
export function checkEarlierFile(
  changed: ChangedFile,
  text: string | undefined,
  controlPlane: ControlPlaneDeclaration,
): EarlierFile | Blocker {
  const { path, before } = changed;
  const file = declaredFile(controlPlane, changed);
  const unusable = (why: string) => undoFileBlocker(changed, "undo-unusable", why);
  if (file === undefined || (before !== undefined && text === undefined && hasNewContent(changed)))
    return unusable("the run recorded no copy of the earlier file");
  if (file.kind === "shared") {
    if (text === undefined) return unusable("the host needs this file");
    return { ...changed, file: { ...file, entries: mapValues(file.entries, (_, name) => hostAddresses(text, name)) } };
  }
  const attributes = knownFields({ owner: before?.owner, mode: before?.mode });
  if (file.kind !== "configuration" || !hasNewContent(changed)) return { ...changed, file: { ...file, ...attributes } };
  if (hasKeys(text)) return keyBlocker(changed);
  const { content, absent: _absent, ...entry } = file;
  // guard: undo-to-other-etcd-settings
  if (isOfMember(controlPlane, changed.node, file) && memberSettings(text) !== memberSettings(content))
    return undoFileBlocker(changed, "undo-etcd", "etcd could start as another member, or without its data");
  if (text === undefined) return { ...changed, file: { ...entry, absent: true } };
  const difference = diffFile(path, text, content ?? "");
  // guard: undo-to-invalid-file
  if (difference.kind === "invalid" && (text.trim() !== "" || /^kind:|^\[/m.test(content ?? "")))
    return unusable(`the earlier file is damaged: ${difference.reason}`);
  return { ...changed, file: { ...entry, ...attributes, content: text } };
}

/** Checks whether the node's declared etcd member reads the file. */
export function isOfMember({ etcd }: ControlPlaneDeclaration, node: string, file: FileDeclaration): boolean {
  const runner = etcd && resolveMember(etcd, node)?.runner;
  if (runner?.kind === "systemd") return readersOf(file).includes(withoutUnitSuffix(runner.unit));
  return runner?.kind === "static-pod" && readersOf(file).includes(runner.pod);
}

/** The variables, flags, keys and unit settings that decide which member starts, and on which data. */
const memberSetting =
  /(?:(?:data|wal).dir|name|peer.urls|discovery[\w-]*|config.file|force.new.cluster|EnvironmentFile|ExecStart|UnsetEnvironment|BindPaths|(?:Root|Working)Directory| -v|--volume|--env-file)\b["']?[=: ]*\S*/gi;

function memberSettings(text = ""): string {
  return (text.replace(/^[ \t]*[#;].*/gm, "").match(memberSetting) ?? []).join("\n");
}

/** Checks whether a program would not start without a file that has this text. systemd marks an optional file with a dash. */
export function isRequired({ staticPods, files = {} }: NodeDeclaration, path: string, text: string): boolean {
  const isKubeletSettings = /^kind: (KubeletConfiguration|Config)\b/m.test(text) && !path.includes(".d/");
  const contents = Object.values(files).map((file) => (file.kind === "configuration" ? file.content : ""));
  const reference = new RegExp(`(?<![\\w-])${quotePattern(path)}(?![\\w./-])`);
  const users = [JSON.stringify(staticPods), ...contents].join("\n").replace(/^[ \t]*#.*/gm, "");
  return isKubeletSettings || path.endsWith(".service") || reference.test(users);
}
