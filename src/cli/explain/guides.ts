// Finds the packaged guides that mention a refusal code.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../../core/package-root";

const docs = join(packageRoot, "docs");
/** These pages list every code or option, so they are no guide to one. */
const generated = ["codes.md", "commands.md", "consents.md", "resources.md", "stack.md"];

export interface Guide {
  readonly title: string;
  /** Path relative to docs/. */
  readonly file: string;
}

let pages: readonly (Guide & { readonly text: string })[] | undefined;

/** Returns the guides that mention a code: the procedures first, then the rules. */
export function guidesForCode(code: string): readonly Guide[] {
  pages ??= [...pagesIn("how-to"), "troubleshooting.md", ...pagesIn("reference")].map((file) => {
    const text = readFileSync(join(docs, file), "utf8");
    return { title: text.slice(2, text.indexOf("\n")), file, text };
  });
  return pages.filter(({ text }) => text.includes(`\`${code}\``) || text.includes(`(${code})`));
}

function pagesIn(directory: string): readonly string[] {
  return readdirSync(join(docs, directory))
    .filter((name) => !generated.includes(name))
    .sort()
    .map((name) => join(directory, name));
}

/** Returns the absolute path of a guide. */
export const pathOf = ({ file }: Guide): string => join(docs, file);
