// Finds the packaged guides that mention a refusal code.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../../core/package-root";

const docs = join(packageRoot, "docs");

export interface Guide {
  readonly title: string;
  /** Path relative to docs/. */
  readonly file: string;
}

/** Returns the guides that mention a code, sorted by file name. */
export function guidesForCode(code: string): readonly Guide[] {
  const files = [
    ...readdirSync(join(docs, "how-to"))
      .sort()
      .map((name) => join("how-to", name)),
    "troubleshooting.md",
  ];
  return files.flatMap((file) => {
    const text = readFileSync(join(docs, file), "utf8");
    return [`\`${code}\``, `(${code})`].some((named) => text.includes(named))
      ? [{ title: text.slice(2, text.indexOf("\n")), file }]
      : [];
  });
}

/** Returns the absolute path of a guide. */
export const pathOf = ({ file }: Guide): string => join(docs, file);
