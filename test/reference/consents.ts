// Generates the reference page for consents from the table of risks.

import { riskTable } from "../../src/core/consent/table";

const introduction = `# Consents

Quorate refuses a step that may do harm. If you can overrule the refusal, it names a **risk** and its ID, such as \`last-copy-0a1b2c3d4e\`.
An ID is for one cluster and one outage. It is computed from the [cluster's identity](cluster-identity.md), which on BOSH is the director and
the deployment, and from the facts of that risk. When they change, so does the ID, and your consent no longer applies.

| Where | How to accept a risk | For how long |
|---|---|---|
| a terminal | answer \`yes\` to the question about it; the default is no | this run |
| the command line | \`--accept ID\`, once for each risk; with \`fleet\`, name one cluster | this run |
| a stack config | add the ID to the list \`quorate:accept\` | until you remove it, or the ID changes |
| a program | add the ID to the input \`accept\` of the resource | the same |

\`pulumi up\` takes only the last two. \`--yes\` accepts no risk.
To see the plan that a consent leads to, pass \`--accept\` to \`quorate preview\`.

The plan, the runbook, the report and \`quorate show\` list every accepted risk, and what accepted it. In JSON, these are in \`accepted\`, and
the open ones are in the \`risks\` of each blocker.

An ID that matches no risk accepts nothing, and does not stop other repairs. It gets the note \`consent-unused\`, with the current ID if a
risk of the same kind is open. On the command line, a malformed ID is an error, and nothing runs.

## When an ID ends

If a risk's own facts can be the same in the next outage, its ID also covers some of these marks.

| Mark | The ID ends |
|---|---|
| day | at the end of the next day, in UTC |
| machines | when a node boots, fails or returns, or the cluster is restored; on BOSH, when a task has repaired an instance |
| data | when etcd elects a leader; without a leader, when the newest revision or raft index on the nodes changes |

A run's own steps do not end its consents. The IDs of a restore stay valid until it has finished, also if it is killed and run again.

## Risks

Only its ID accepts a risk, and \`--node\` only selects. A few options request the very outcome that a risk describes, such as
\`--files replace\`. That risk then needs no ID, and the plan still lists it. These options are named below.

Settings that state a fact, such as \`retire --gone\` or a file's \`retiredKeys\`, have no ID. Neither has \`--force\`, which changes no node.`;

export function consentsPage(): string {
  const sections = Object.entries(riskTable)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([kind, { meaning, facts, outage, requests = [] }]) => {
      const others = requests.map(({ name, scope }) => `- Requested by \`${name}\`${scope ? `, ${scope}` : ""}.`);
      const ends = outage.length === 0 ? [] : [`- It also ends with: ${outage.join(", ")}.`];
      return [`### ${kind}`, meaning, [`- The ID covers ${facts}.`, ...ends, ...others].join("\n")];
    });
  return [introduction, ...sections].join("\n\n");
}
