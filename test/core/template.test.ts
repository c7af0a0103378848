import { expect } from "chai";
import { collectPki } from "../../src/certificates/steps/collect-pki";
import { isRecoveryError } from "../../src/core/errors";
import { quotingHelpers, readTemplate, renderTemplate, shellText, templateNames } from "../../src/core/template";
import { etcdSteps } from "../../src/etcd/steps";
import { nodeSteps } from "../../src/nodes/steps";
import { collectArchivedManifest } from "../../src/nodes/steps/collect-archived-manifest";
import { expectWording } from "../wording";

const shellTemplates = ["core", "nodes", "etcd", "control-plane", "certificates", "completion"]
  .flatMap(templateNames)
  .filter((name) => !name.endsWith(".md"));
const tag = /\{\{\{?(?!!)([^}]*)\}?\}\}/g;
const control = /^([#/](each|if|unless)\b.*|else|> ?([a-z/0-9-]+|\(lookup \. "[a-z]+"\)))$/;

/** Returns the interpolations in a template that use no quoting helper. */
function unquoted(text: string): readonly string[] {
  return [...text.matchAll(tag)]
    .map((match) => ({ whole: match[0], inner: (match[1] ?? "").trim() }))
    .filter(({ inner }) => !control.test(inner))
    .filter(({ whole, inner }) => whole.startsWith("{{{") || !quotingHelpers.includes(inner.split(" ")[0] as "sh"))
    .map(({ whole }) => whole);
}

describe("shell templates", () => {
  for (const name of shellTemplates) {
    it(`${name} puts every value through a quoting helper`, () => {
      expect(unquoted(readTemplate(name))).to.deep.equal([]);
    });

    it(`${name} has heredoc at the end of a line and no quotes around a value`, () => {
      for (const line of readTemplate(name).split("\n")) {
        expect(line).not.to.match(/\{\{heredoc [^}]*\}\}./);
        expect(line).not.to.match(/["']\{\{sh [^}]*\}\}|\{\{sh [^}]*\}\}["'][^ ]/);
      }
    });
  }

  it("detects an unquoted value, a triple-brace value and an unknown helper", () => {
    const text = "a {{sh x}} {{y}} {{{z}}} {{raw w}} {{#if q}}{{else}}{{/if}} {{> nodes/parts/archive}}";
    expect(unquoted(text)).to.deep.equal(["{{y}}", "{{{z}}}", "{{raw w}}"]);
  });

  it("has exactly one template per kind of step", () => {
    const steps = {
      nodes: { ...nodeSteps, collectArchivedManifest },
      etcd: etcdSteps,
      certificates: { collectPki },
    };
    for (const [feature, effects] of Object.entries(steps)) {
      const kinds = Object.keys(effects).map((kind) => `${feature}/steps/${kind}`);
      expect(templateNames(`${feature}/steps`)).to.deep.equal(kinds.sort());
    }
  });
});

describe("the templates that transfer files", () => {
  for (const { kind, effects } of [collectPki, collectArchivedManifest]) {
    it(`mark one line for each effect of ${kind}, in order`, () => {
      const feature = kind === "collectArchivedManifest" ? "nodes" : "certificates";
      const marks = [...readTemplate(`${feature}/steps/${kind}`).matchAll(/^# effect: (\w+)$/gm)];
      expect(marks.map(([, effect]) => effect)).to.deep.equal([...effects]);
    });
  }
});

describe("renderTemplate", () => {
  const complete = {
    node: "cp-0",
    service: "kubelet",
    reason: "it is down",
    commands: "nodes/parts/systemd-start",
    reloadsUnits: false,
    unmasks: false,
  };

  function thrown(name: string, variables: object): string {
    try {
      renderTemplate(name, variables);
    } catch (error) {
      if (!isRecoveryError(error)) throw error;
      expect(error.code).to.equal("template");
      return error.message;
    }
    throw new Error("nothing was thrown");
  }

  it("renders a template whose variables are all given", () => {
    expect(renderTemplate("nodes/steps/startService", complete)).to.contain("systemctl start -- kubelet");
  });

  it("names the template and the variable that is missing", () => {
    const { service: _service, ...rest } = complete;
    const message = thrown("nodes/steps/startService", rest);
    expect(message).to.contain("nodes/steps/startService").and.contain('"service"');
    expectWording(message);
  });

  it("refuses a variable that only the prototype has", () => {
    expectWording(thrown("nodes/steps/startService", Object.create(complete)));
  });

  it("refuses a value that is not a string or an integer", () => {
    expectWording(thrown("nodes/steps/startService", { ...complete, service: { name: "x" } }));
  });

  it("refuses text as a script unless a template rendered it", () => {
    const script = { boundary: "b", holder: "h", host: "h", title: "t", hasInput: false, isBackup: false };
    expectWording(thrown("core/parts/script", { ...script, step: "rm -rf /" }));
    expect(renderTemplate("core/parts/script", { ...script, step: shellText("true\n") })).to.contain("\ntrue\n}");
  });

  it("names a template that does not exist", () => {
    expect(thrown("nodes/steps/nothing", {})).to.contain("no such file");
  });
});
