// Every command that advice can print passes the real option parser, and every key that it names is in the schema.

import { expect } from "chai";
import ts from "typescript";
import { z } from "zod";
import { controlPlaneSchema } from "../../src/control-plane/declaration";
import { type Advice, type Audience, acceptRisks, adviceText, commandFor, quorate } from "../../src/core/advice";
import type { CommandAction } from "../../src/core/next-action";
import { boshDeploymentSchema } from "../../src/runs/state/bosh-declaration";
import { kubeadmConfig } from "../../stacks/kubeadm";
import { pksConfig } from "../../stacks/pks";
import { evaluate, literalText, placeholder, sourceNodes } from "./advice-source";
import { parseErrorOf } from "./shown-command";

const id = "last-copy-0123456789";
const withoutProject = { nodeOptions: "-n cp-0=10.0.0.10 --ssh-config 'my config'" };
const audiences: readonly Audience[] = [
  {},
  { isHandWritten: true },
  { location: { stack: "prod", cwd: "my site" } },
  { onlyNodes: ["cp-0", "cp-1"], accept: ["no-reason-0123456789"] },
  withoutProject,
];

const actions: readonly CommandAction[] = [
  { kind: "up" },
  { kind: "update-declaration" },
  { kind: "retire-node", node: "cp-2", member: { name: "cp-2", peerUrl: "https://[fd00::3]:2380" } },
  { kind: "restore-pki", node: "cp-0", paths: ["/a b", "/c"], replaceAuthorities: true },
  { kind: "restore", source: { kind: "newest-backup" }, filesOnly: true, files: "replace" },
  { kind: "restore", source: { kind: "newest-backup" }, settings: "backup", accept: ["roll-back-0123456789"] },
  { kind: "restore", source: { kind: "snapshot", file: "my copy.db" }, filesFrom: "latest", rollBack: true },
  { kind: "restore", source: { kind: "survivor", node: "cp-0" } },
  { kind: "restore", source: { kind: "data-directory", node: "cp-0", path: "/data/etcd" } },
];

function parseErrors(advice: Advice): readonly string[] {
  const texts = audiences.map((audience) =>
    adviceText(advice, audience).replaceAll(`--accept ${placeholder}`, `--accept ${id}`).replaceAll(placeholder, "1"),
  );
  return [...texts.join("\n").matchAll(/`(?:\w+=\S+ )?quorate ([^`]+)`/g)].flatMap(
    // A sentence may name a command by its first word alone.
    ([, text = ""]) => parseErrorOf({ text, isWhole: text.replace(/ --stack prod .*/, "").includes(" ") }) ?? [],
  );
}

function keyChecker(schema: z.ZodType): (key: string) => boolean {
  const root = z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
  const has = (part, [name, ...rest]: readonly string[]): boolean => {
    if (typeof part !== "object") return false;
    if (name === undefined || (name === placeholder && rest.length === 0)) return true;
    const forms = part.$ref ? [root.$defs[part.$ref.split("/").at(-1)]] : (part.anyOf ?? part.oneOf);
    if (forms !== undefined) return forms.some((form) => has(form, [name, ...rest]));
    return has(part.properties?.[name] ?? part.additionalProperties, rest);
  };
  return (key) => has(root, key.split("."));
}

describe("the advice in the sources", () => {
  const calls = () => sourceNodes().flatMap(evaluate);

  it("has only commands that parse, for every reader", () => {
    expect(calls()).to.have.length.above(200);
    expect(calls().flatMap(({ file, advice }) => parseErrors(advice).map((error) => `${file}: ${error}`))).to.eql([]);
    expect([...actions.map(commandFor), acceptRisks([id])].flatMap(parseErrors)).to.eql([]);
    expect(parseErrors(quorate("up", "--nodes", "cp-0"))[0]).to.contain("unknown option");
  });

  it("can offer --accept for each command that asks for a consent", () => {
    const commands = ["up", "restore", "undo RUN", "backup create"];
    expect(commands.flatMap((name) => parseErrorOf({ text: `${name} --accept ${id}`, isWhole: true }) ?? [])).to.eql(
      [],
    );
  });

  it("names only keys that a stack has, and inputs that a resource has", () => {
    const isInput = keyChecker(z.union([controlPlaneSchema, boshDeploymentSchema]));
    const isKey = keyChecker(z.union([kubeadmConfig, pksConfig]));
    const keys = calls().filter(({ name }) => name.endsWith("Key"));
    // A stack leaves the fields of an input to the resource's schema.
    const unknown = keys.filter(({ name, args: [key] }) =>
      name === "stackKey" ? !isKey(key) : !isKey(key.split(".")[0]) || !isInput(key),
    );
    expect(keys).to.have.length.above(10);
    expect(unknown.map(({ file, args }) => `${file}: ${args[0]}`)).to.eql([]);
    expect(["accept", "etcd.restore", "etcd.restores"].map(isInput)).to.eql([true, true, false]);
  });

  it("never spells out a command or key", () => {
    const spelled = sourceNodes().filter(
      (node) => /`quorate |quorate:\w/.test(literalText(node) ?? "") && isAdvice(node) && !evaluate(node.parent).length,
    );
    expect(spelled.map(placeOf)).to.eql([]);
  });

  it("is not turned into text by a template without the tag", () => {
    const flattened = sourceNodes().filter(
      (node) =>
        ts.isTemplateSpan(node) &&
        !ts.isTaggedTemplateExpression(node.parent.parent) &&
        isAdvice(node) &&
        (evaluate(node.expression).length > 0 || /^(commandFor|acceptRisks)\(/.test(node.expression.getText())),
    );
    expect(flattened.map(placeOf)).to.eql([]);
  });
});

function placeOf(node: ts.Node): string {
  return `${node.getSourceFile().fileName}: ${node.getText().slice(0, 100)}`;
}

/** Judges by the names around a text. In a planner or a cause, every text counts, except for descriptions and `explain` texts. */
function isAdvice(node: ts.Node): boolean {
  const names: string[] = [];
  for (let outer = node.parent; outer !== undefined; outer = outer.parent) {
    const name = ts.isTaggedTemplateExpression(outer) ? outer.tag : (outer as ts.NamedDeclaration).name;
    if (name !== undefined && !ts.isPropertyAccessExpression(outer)) names.push(name.getText());
  }
  if (/^(meaning|cause|act|avoid|message|why|describe\w+)$/.test(names[0] ?? "")) return false;
  const isPlanner = /^causes\/|\/plan\/|^control-plane\/doctor\//.test(node.getSourceFile().fileName);
  return isPlanner || names.some((name) => /^(nextStep|hint|advice)$/.test(name));
}
