// The events and errors of several Pulumi releases, and what Quorate makes of them.

import { expect } from "chai";
import type { EngineEvent } from "../../src/engine/events";
import { EventTranslator } from "../../src/stack/pulumi/event-translator";
import { errorLine, PulumiCli } from "../../src/stack/pulumi/pulumi-cli";

const type = "quorate:index:ControlPlane";
const urn = `urn:pulumi:prod::site::${type}::main`;
const state = { urn, type, custom: true, id: "main" };
const metadata = { op: "update", urn, type, old: state, new: state };
const started = { resourcePreEvent: { metadata } };
const error = (message: string) => ({ diagnosticEvent: { urn, severity: "error", message } });
const failed = (initErrors?: readonly string[], more = {}) => ({
  resOpFailedEvent: { metadata: { ...metadata, new: { ...state, initErrors } }, ...more },
});

function translate(...events: readonly object[]) {
  const emitted: EngineEvent[] = [];
  const translator = new EventTranslator((event) => emitted.push(event));
  for (const event of events) translator.handle({ sequence: 0, timestamp: 0, ...event });
  translator.flush();
  const messages = emitted.filter((event) => event.kind === "message");
  return { kinds: emitted.map(({ kind }) => kind), messages, hasReportedError: translator.hasReportedError };
}

describe("EventTranslator", () => {
  const reasons = ["node cp-0 is unreachable", "node cp-1 is unreachable"];
  const lists = {
    "3.259": "2 errors occurred:\n\t* node cp-0 is unreachable\n\t* node cp-1 is unreachable\n\n\n",
    "3.280": "node cp-0 is unreachable\nnode cp-1 is unreachable\n",
  };
  for (const [release, text] of Object.entries(lists))
    it(`recognizes the error in which ${release} lists the reasons of a failed step`, () => {
      const { kinds, messages } = translate(started, error(text), failed(reasons));
      expect(kinds).to.deep.equal(["step-started", "message", "step-failed"]);
      expect(messages[0]).to.deep.include({ severity: "error", text: text.trim(), reasons });
    });

  it("does not mark an error that says more than the reasons, or comes before them", () => {
    const more = `${lists["3.280"]}error hook failed`;
    const { messages } = translate(started, error("a blocker"), error(more), failed(reasons));
    expect(messages.map(({ text, reasons }) => [text, reasons])).to.deep.equal([
      ["a blocker", undefined],
      [more, undefined],
    ]);
  });

  it("keeps the error of a step that never ends", () => {
    expect(translate(started, error("a blocker")).messages[0]).to.include({ text: "a blocker" });
  });

  it("explains a step that fails because its provider is still waiting", () => {
    const { messages, hasReportedError } = translate(started, failed(undefined, { awaited: true }));
    expect(hasReportedError).to.equal(true);
    expect(messages[0]).to.include({ severity: "error", urn });
    expect(messages[0]?.text).to.contain("still waiting");
  });

  it("reports a mandatory policy violation as an error, unless an exception covers it", () => {
    const policyEvent = { resourceUrn: urn, message: "needs three nodes", enforcementLevel: "mandatory" };
    expect(translate({ policyEvent }).hasReportedError).to.equal(true);
    const exempted = translate({ policyEvent: { ...policyEvent, exceptions: [{ id: "1", reason: "a lab" }] } });
    expect(exempted.hasReportedError).to.equal(false);
    expect(exempted.messages[0]).to.include({ severity: "info", text: "exempted from a policy: needs three nodes" });
  });
});

describe("the errors of Pulumi 3.281", () => {
  it("quotes the first paragraph of a banner", () => {
    const rule = "=".repeat(80);
    const lines = [
      "Legacy DIY state is no longer supported, please use Pulumi v3.274.1 or earlier",
      "to upgrade your state to project mode using:",
      "'pulumi state upgrade'",
    ];
    const stderr = `error: \n${rule}\n${lines.join("\n")}\n\nSee https://github.com/pulumi/pulumi/issues/19566.\n${rule}\n`;
    expect(errorLine({ stdout: "", stderr, code: 1 })).to.equal(`pulumi: ${lines.join(" ")}`);
  });

  it("says how to install a language plugin that is not bundled", () => {
    const stderr =
      "error: failed to load language plugin yaml: no language plugin 'pulumi-language-yaml' found in the workspace or on your $PATH\n";
    const found = new PulumiCli({} as never, {} as never, "").errorOf({ stdout: "", stderr, code: 1 });
    expect(found?.code).to.equal("unsupported");
    expect(String(found?.hint)).to.contain("`pulumi plugin install language yaml`");
  });
});
