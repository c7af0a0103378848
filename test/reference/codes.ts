// Generates the reference page for codes, with links to the guides that mention each code.

import { explanations } from "../../src/cli/explain";
import { guidesForCode } from "../../src/cli/explain/guides";

export function codesPage(): string {
  const linksFor = (code: string) => {
    const links = guidesForCode(code).map(({ title, file }) => `[${title}](../${file})`);
    return links.length === 0 ? [] : [`Guides: ${links.join(", ")}.`];
  };
  return [
    "# Codes",
    "Each refusal has a stable code, such as `blocked (etcd-disk-full): ...`. The `next:` line below it gives the smallest safe step, so try that first. To read an entry in the terminal, run `quorate explain etcd-disk-full`.",
    ...Object.entries(explanations).flatMap(([subject, codes]) => [
      `## ${subject}`,
      ...Object.entries(codes).map(([code, { meaning, cause, act, avoid }]) => {
        const points = [
          `- Cause: ${cause}`,
          `- What to do: ${act}`,
          ...(avoid === undefined ? [] : [`- Careful: ${avoid}`]),
        ];
        return [`### ${code}`, meaning, points.join("\n"), ...linksFor(code)].join("\n\n");
      }),
    ]),
  ].join("\n\n");
}
