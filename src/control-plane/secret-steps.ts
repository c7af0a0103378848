// Lists the steps that move no secret between the operator's machine and a node. Any other step counts as one that does.

import { isJsonList, isJsonObject, type JsonValue } from "../core/json";
import { hasPassword } from "../core/password";
import type { NodeDeclaration } from "../nodes/declaration";
import { mayHoldCredential } from "../nodes/files/credentials";
import { podName } from "../nodes/pod";
import { isWait, type Step } from "./step";

/** Their scripts hold only names, paths and checksums. Keys and data stay on the node. */
const publicKinds: ReadonlySet<Step["kind"]> = new Set([
  "archiveFile",
  "archiveStrayManifest",
  "enableService",
  "reloadUnits",
  "renewCertificates",
  "restartPod",
  "restartService",
  "setFileAttributes",
  "setManifestOwner",
  "settleFiles",
  "startService",
  "etcdAddMember",
  "etcdArchiveData",
  "etcdCompact",
  "etcdDefragment",
  "etcdDisarmAlarms",
  "etcdMakeMemberDirectory",
  "etcdMoveLeader",
  "etcdPauseMember",
  "etcdPromoteMember",
  "etcdQuarantineData",
  "etcdRemoveMember",
  "etcdRestoreSnapshot",
  "etcdResumeService",
  "etcdSaveSnapshot",
  "etcdStopMember",
  "etcdStopWriters",
  "etcdUpdatePeerUrl",
] as const);

/** `secrets` is the result of `declaredSecretsOf` for the step's node. */
export function movesSecret(step: Step, secrets: readonly string[]): boolean {
  const recordedPods = Object.keys(("record" in step && step.record?.manifests) || {});
  if (recordedPods.some((pod) => secrets.includes(pod))) return true;
  if (step.kind === "writeManifest" || step.kind === "etcdStartMember")
    return step.manifest !== undefined && (secrets.includes(podName(step.manifest)) || hasPassword(step.manifest));
  if (step.kind !== "writeFile") return !isWait(step) && !publicKinds.has(step.kind);
  const { source, path } = step;
  if (source.kind === "text") return secrets.includes(path) || mayHoldCredential(path, source.text);
  return source.kind !== "archive";
}

/** Returns the names of the pods and the paths of the files that have a credential, or a text that the stack marks as a secret. */
export function declaredSecretsOf(
  { staticPods, files = {} }: Pick<NodeDeclaration, "staticPods" | "files">,
  isMarked: (text: string) => boolean,
): readonly string[] {
  const hasMark = (value: JsonValue | undefined): boolean =>
    isJsonList(value) || isJsonObject(value)
      ? Object.values(value).some(hasMark)
      : typeof value === "string" && isMarked(value);
  const pods = Object.entries(staticPods).filter(([, pod]) => hasPassword(pod) || hasMark(pod));
  const texts = Object.entries(files).filter(
    ([path, file]) =>
      file.kind === "configuration" && (hasMark(file.content) || mayHoldCredential(path, file.content ?? "")),
  );
  return [...pods, ...texts].map(([name]) => name);
}
