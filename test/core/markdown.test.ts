// Names and messages from nodes stay text in Markdown.

import { expect } from "chai";
import { renderDirectorRunbook } from "../../src/bosh/text/runbook";
import type { Plan } from "../../src/control-plane/control-plane-plan";
import { renderRunbook } from "../../src/control-plane/text/runbook";
import { advice, scriptBelow, worded } from "../../src/core/advice";
import { fault } from "../../src/core/finding";
import { quoteMarkdown } from "../../src/core/markdown";
import { maskSecrets, type PlainProperties } from "../../src/runs/state/property-value";
import { pod } from "../builders";

describe("quoteMarkdown", () => {
  const escaped: readonly (readonly [string, string])[] = [
    ["<img src=x>", String.raw`\<img src=x\>`],
    ["![a](b) [c](d)", String.raw`![a]\(b) [c]\(d)`],
    ["[a]: b", String.raw`\[a]: b`],
    ["*a* _b_ ~~c~~ &lt;", String.raw`\*a\* \_b\_ \~\~c\~\~ \&lt;`],
    [String.raw`\<b>`, String.raw`\\\<b\>`],
    ["a ` <b>", "a \\` \\<b\\>"],
    ["``<b>`", "\\`\\`\\<b\\>\\`"],
    ["# a #", String.raw`\# a \#`],
    ["    - a\r> b", String.raw`\- a \> b`],
    ["1. a", String.raw`1\. a`],
  ];
  for (const [text, want] of escaped)
    it(`escapes ${JSON.stringify(text)}`, () => expect(quoteMarkdown(text)).to.equal(want));

  it("leaves our own sentences as they are", () => {
    const text = 'cp-0: command[0]: "a" => "b" (3.5 -> 3.6), kube_node; run `rm <file> *`';
    expect(quoteMarkdown(text)).to.equal(text);
  });

  it("does not hide a secret from masking", () => {
    for (const secret of ["pa*ss<word>", "_ab\\*c_", "a](b)`c"]) {
      const text = maskSecrets(quoteMarkdown(`key=${secret} end`), {
        secretTexts: [secret],
      } as unknown as PlainProperties);
      expect(text).to.match(/^key=\\?\[secret\] end$/);
    }
  });
});

describe("a runbook", () => {
  const name = "<b>[x](y)";
  const blocker = { reason: "node-unreachable", where: name, message: name, nextStep: name } as const;
  const outsideCode = (text: string) => text.replace(/^ *(`{3,})\w+\n.*?\n *\1$/gms, "").replace(/`[^`\n]+`/g, "");
  const expectText = (runbook: string) =>
    expect(outsideCode(runbook))
      .to.contain(quoteMarkdown(name))
      .and.not.match(/<b>|\]\(/);

  it("keeps names as text in every part of its prose", () => {
    const plan: Plan = {
      drifts: [],
      steps: [
        {
          kind: "writeManifest",
          node: name,
          reason: name,
          pod: name,
          fileName: name,
          manifestDirectory: "/m",
          archiveDirectory: "/a",
          manifest: pod("a"),
          owner: "root:root",
          mode: "0600",
        },
      ],
      blockers: [blocker, worded({ ...blocker, nextStep: advice`paste:${scriptBelow(`a: b\n\`\`\`\n${name}`)}` })],
      problems: [fault("pod-failing", name, name, { about: name })],
      notes: [],
    };
    expectText(renderRunbook(name, plan, () => false));
  });

  it("does so for a BOSH director", () => {
    const step = {
      kind: "restart",
      digest: "",
      where: name,
      subject: name,
      title: name,
      reason: name,
      command: "bosh restart",
    };
    expectText(renderDirectorRunbook([step], [blocker]));
  });
});
