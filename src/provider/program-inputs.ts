// Reads the inputs that a program passes, before they are checked against a schema. Every declared text goes through here, from a
// project's directory or from a program in any language. The schemas leave these checks out, because an older state must stay readable.

import { type CheckedInputs, rejectUnresolvedText } from "../core/check-inputs";
import { isJsonObject, type JsonObject, type JsonValue, mapValues, objectAt, textAt, valueAt } from "../core/json";
import { exceeds, limits } from "../core/limits";
import { findSizeError, findSyntaxError, plainText } from "../nodes/files/declared-text";
import { findManifestExcess } from "../nodes/manifest-reader";
import { renderManifest } from "../nodes/manifest-text";
import { unknownSentinels } from "../wire/signatures";

/** Returns the inputs with each file's text as the nodes get it. `recorded` has the resource's inputs in the state. */
export function readProgramInputs(inputs: JsonObject, recorded: JsonObject): CheckedInputs {
  const unresolved = rejectUnresolvedText(inputs);
  if (unresolved !== undefined) return unresolved;
  const problems = [...new Set(podsOf(inputs).flatMap((pod) => findPodError(pod) ?? []))];
  const nodesByError = new Map<string, readonly string[]>();
  const nodes = mapValues(objectAt(inputs, "nodes"), (node, name): JsonValue => {
    if (!isJsonObject(node) || !isJsonObject(node.files)) return node;
    const files = mapValues(node.files, (entry, path) => {
      const { file, error } = readFile(path, entry, objectAt(recorded, "nodes", name));
      if (error !== undefined) nodesByError.set(error, [...(nodesByError.get(error) ?? []), name]);
      return file;
    });
    return { ...node, files };
  });
  for (const [error, names] of nodesByError) problems.push(`${names.join(", ")}: ${error}`);
  // guard: invalid-declared-text
  if (problems.length > 0) return { kind: "invalid", problems };
  return { kind: "valid", inputs: isJsonObject(inputs.nodes) ? { ...inputs, nodes } : inputs };
}

/** Applies the options `keepLineEndings` and `checkSyntax`, and removes them, so that neither is a change by itself. */
function readFile(path: string, entry: JsonValue, recordedNode: JsonObject): { file: JsonValue; error?: string } {
  if (!isJsonObject(entry) || entry.kind !== "configuration") return { file: entry };
  const { keepLineEndings = false, checkSyntax = true, ...rest } = entry;
  const given = entry.content;
  // The schema reports a wrong type.
  if (typeof keepLineEndings !== "boolean" || typeof checkSyntax !== "boolean") return { file: entry };
  if (typeof given !== "string" || unknownSentinels.has(given)) return { file: rest };
  const recorded = textAt(recordedNode, "files", path, "content");
  const isOnNode = recorded !== undefined && valueAt(recordedNode, "fileDrift", path) === undefined;
  const content = keepLineEndings ? given : chooseText(path, plainText(given), isOnNode ? recorded : undefined);
  const file = { ...rest, content };
  // An earlier release may have applied this text, and a refusal now would block every repair.
  if (recorded !== undefined && [recorded, plainText(recorded)].includes(content)) return { file };
  const sizeError = findSizeError(content);
  if (sizeError !== undefined)
    return { file, error: `the declared file ${path} is too large: ${sizeError}; declare it with \`kind: packaged\`` };
  const syntaxError = checkSyntax ? findSyntaxError(path, content) : undefined;
  if (syntaxError === undefined) return { file };
  const nextStep = "correct it, or add `checkSyntax: false` to its entry if its reader accepts it";
  return { file, error: `the declared file ${path} is invalid: ${syntaxError}; ${nextStep}` };
}

/** Keeps the line endings that a node already has, because another checkout is no edit. A script cannot run with CRLF. */
function chooseText(path: string, plain: string, onNode: string | undefined): string {
  const isScript = plain.startsWith("#!") || path.endsWith(".sh");
  return onNode !== undefined && !isScript && plainText(onNode) === plain ? onNode : plain;
}

function podsOf(inputs: JsonObject): readonly JsonObject[] {
  const nodes = Object.values(objectAt(inputs, "nodes"));
  return [inputs.pod, ...nodes.flatMap((node) => Object.values(objectAt(node, "staticPods")))].filter(isJsonObject);
}

/** A manifest that exceeds a limit could not be read back from the node. */
function findPodError(pod: JsonObject): string | undefined {
  // Rendering is slow, and a token has at least one character.
  if (JSON.stringify(pod).length <= limits.manifestTokens.max) return undefined;
  const excess = findManifestExcess(renderManifest(pod));
  return excess && `the manifest of ${textAt(pod, "metadata", "name") ?? "a pod"} ${exceeds(excess)}`;
}
