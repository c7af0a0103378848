// Generates the reference page for consents from the table of risks.

import { riskTable } from "../../src/core/consent/table";

const introduction = `# Consents

Quorate refuses a step that may do harm. If you can overrule the refusal, it names a **risk** and its ID, such as \`last-copy-0a1b2c3d4e\`.
The ID is computed from the facts of that risk. When they change, so does the ID, and your consent no longer applies.

| Where | How to accept a risk | For how long |
|---|---|---|
| a terminal | answer \`yes\` to the question about it; the default is no | this run |
| the command line | \`--accept ID\`, once for each risk; with \`fleet\`, name one cluster | this run |
| a stack config | add the ID to the list \`quorate:accept\` | until you remove it, or the facts change |
| a program | add the ID to the input \`accept\` of the resource | the same |

\`pulumi up\` takes only the last two. \`--yes\` accepts no risk.
To see the plan that a consent leads to, pass \`--accept\` to \`quorate preview\`.

The plan, the runbook, the report and \`quorate show\` list every accepted risk, and what accepted it. In JSON, these are in \`accepted\`, and
the open ones are in the \`risks\` of each blocker.

An ID that matches no risk accepts nothing, and does not stop other repairs. It gets the note \`consent-unused\`, with the current ID if a
risk of the same kind is open. On the command line, a malformed ID is an error, and nothing runs.

## Risks

Some flags and keys accept risks without an ID. They are listed with each risk. Prefer the ID: a flag or key may accept more than you have read.

Settings that state a fact, such as \`retire --gone\` or a file's \`retiredKeys\`, have no ID. Neither has \`--force\`, which changes no node.`;

export function consentsPage(): string {
  const sections = Object.entries(riskTable)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([kind, { meaning, facts, aliases }]) => {
      const others = aliases.map(({ name, scope }) => `- Also accepted by \`${name}\`: ${scope}.`);
      return [`### ${kind}`, meaning, [`- The ID covers ${facts}.`, ...others].join("\n")];
    });
  return [introduction, ...sections].join("\n\n");
}
