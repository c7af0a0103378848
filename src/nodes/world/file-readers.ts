// Decides whether a simulated service or static pod can start with its files. A reader loads them once, when it starts.

import { memoized } from "../../core/memoized";
import { parseFile } from "../files/formats";
import { isPattern, matchesPattern } from "../files/patterns";
import type { Disk, DiskFile } from "./disk";
import type { SimulatedNode } from "./node-world";

/** Returns the error with which a reader exits because of its files, if it does. */
export function findFileError({ disk }: SimulatedNode, reader: string): string | undefined {
  const model = disk?.readers[reader];
  if (disk === undefined || model === undefined) return undefined;
  const files = { ...disk.files, ...disk.staleUnits };
  const at = (path: string): DiskFile => files[path] ?? { path, state: "missing" };
  const known = model.failures?.find(({ file }) => isSameFile(file, at(file.path)));
  if (known !== undefined) return known.message;
  for (const [pattern, need] of Object.entries(model.reads)) {
    const paths = isPattern(pattern) ? Object.keys(files).filter((path) => matchesPattern(pattern, path)) : [pattern];
    for (const path of paths) {
      const problem = findProblem(at(path), need, model.rejects);
      if (problem !== undefined) return `failed to load ${path}: ${problem}`;
    }
  }
  return undefined;
}

type Need = Disk["readers"][string]["reads"][string];

function findProblem(file: DiskFile, need: Need, rejects: readonly string[] = []): string | undefined {
  if (need === "unknown") return undefined;
  if (file.state !== "present") return need === "optional" ? undefined : "no such file or directory";
  if (need === "program") return (Number.parseInt(file.mode ?? "0", 8) & 0o111) === 0 ? "permission denied" : undefined;
  if (need === "required" && file.text === "") return "the file is empty";
  const rejected = rejects.find((setting) => file.text?.includes(setting));
  return rejected === undefined ? syntaxOf(file).error : rejectionOf(rejected);
}

/** In the words of pflag and of Kubernetes' field validation. */
function rejectionOf(setting: string): string {
  const [key, value] = setting.split(/ *[:=] */);
  return setting.startsWith("--") ? `unknown flag: ${key}` : `${key}: Invalid value: "${value}"`;
}

// Memoized, because a failing reader retries every few seconds.
const syntaxOf = memoized(({ path, text }: DiskFile) => {
  const parsed = text === undefined ? undefined : parseFile(path, text);
  return { error: parsed?.kind === "invalid" ? parsed.reason : undefined };
});

function isSameFile(a: DiskFile, b: DiskFile): boolean {
  return a.state === b.state && a.sha256 === b.sha256 && a.mode === b.mode && a.owner === b.owner;
}
