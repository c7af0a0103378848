// Finds the guards: the refusals and preconditions that are marked with `# guard: NAME` in templates/, or `// guard: NAME` in src/.

import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

const root = resolve(__dirname, "../..");

export interface Guard {
  readonly name: string;
  /** Relative to the repository. */
  readonly file: string;
  /** The offset in the file of the line below the marker. */
  readonly offset: number;
}

/** Returns the text of every file that can have guards, by its path relative to the repository. */
export function readGuardedFiles(): ReadonlyMap<string, string> {
  const files = ["templates", "src"].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((file) => /\.(hbs|sh|ts)$/.test(file))
      .map((file) => join(folder, file))
      .sort(),
  );
  return new Map(files.map((file) => [file, readFileSync(join(root, file), "utf8")]));
}

export function findGuards(files: ReadonlyMap<string, string>): readonly Guard[] {
  return [...files].flatMap(([file, text]) =>
    [...text.matchAll(/^ *(?:#|\/\/) guard: (\S+).*\n/gm)].map((marker) => ({
      name: marker[1] ?? "",
      file,
      offset: marker.index + marker[0].length,
    })),
  );
}

/** Matches where a shell command starts. */
export const commandStart = String.raw`(?<=(?:^|[;&|{()]|\bthen|\belse|\bdo)\s*)`;

/** The shell functions that refuse a step. */
export const refusingFunctions = "refuse|changed|fail|problem|quorate_fail|quorate_locked";

/** The exit codes are those of a refusal. Exit code 1 is a failure or a timeout. */
const refusal = new RegExp(String.raw`${commandStart}(?:(?:${refusingFunctions}) |exit (?:65|66|73|97)\b)`, "g");

/** Returns the lines of a template that refuse without a marker of their own. */
export function unmarkedRefusals(text: string): readonly string[] {
  const definitions = new RegExp(String.raw`^(?:${refusingFunctions})\(\) \{(?:.*\}$|[^]*?^\})`, "gm");
  const lines = text.replace(definitions, "").replaceAll("\\\n", "").split("\n");
  return lines.filter((line, index) => {
    const markers = /^ *# guard: /.test(lines[index - 1] ?? "") ? 1 : 0;
    return !/^ *#/.test(line) && (line.match(refusal)?.length ?? 0) > markers;
  });
}
