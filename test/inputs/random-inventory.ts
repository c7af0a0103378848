// Generates small inventories in the many styles that YAML and Ansible's INI allow. Some are invalid.

import type { Prng } from "../../src/core/prng";

type Shape = "groups" | "group" | "hosts" | "variables" | "value";
type Choices = readonly [string, ...string[]];

const groups: Choices = ["all", "g1", "g2", '"g2"', "'g3'", "g4", '"g\\x34"', "hosts", "children"];
const hosts: Choices = ["h1", "h2", "'h2'", '"h[1:3]"', "h4:22", "'n[a:c]'", "h5.example", "vars"];
const keys: Record<Shape, Choices> = {
  groups,
  group: ["hosts", "hosts", '"hosts"', "children", "children", "vars", "other"],
  hosts,
  variables: ["a", "b", "'b'", "c d", "hosts", "children"],
  value: ["a", "hosts", "children"],
};
const scalars: Choices = ["x", "a#b", "a:b", "-1", "'it''s: {'", '"\\" # ["', "!unsafe x", "~", "é y", "x".repeat(70)];

function shapeUnder(shape: Shape, key: string): Shape {
  if (shape === "group") return key.includes("hosts") ? "hosts" : key === "children" ? "groups" : "variables";
  return shape === "groups" ? "group" : shape === "hosts" ? "variables" : "value";
}

export function randomYaml(prng: Prng): string {
  const anchors: { name: string; shape: Shape }[] = [];
  const some = <T>(make: () => T) => Array.from({ length: prng.integer(1, 3) }, make);
  const alias = (shape: Shape) => prng.shuffle(anchors.filter((anchor) => anchor.shape === shape))[0]?.name;
  const entry = (shape: Shape, indent: number, depth: number, isFlow: boolean): string => {
    const merged = prng.chance(1, 5) ? alias(shape) : undefined;
    if (merged !== undefined) return prng.pick([`<<: *${merged}`, `<<: [*${merged}, *${alias(shape)}]`]);
    const key = prng.pick(keys[shape]);
    const head = prng.chance(1, 12) ? `? ${key}\n${" ".repeat(indent)}` : prng.pick([key, key, `${key} `, `&k ${key}`]);
    return `${head}: ${node(shapeUnder(shape, key), indent, depth + 1, isFlow)}`;
  };
  const bare = (shape: Shape, indent: number, depth: number, isFlow: boolean): string => {
    const inner = indent + prng.integer(1, 3);
    const line = `${prng.pick(["", "", "", " # hosts: {", "\n", "\n# c"])}\n${" ".repeat(inner)}`;
    if (depth > 6 || prng.chance(1, 8)) return prng.pick(["", "", "null", "{}"]);
    if ((shape === "hosts" || shape === "groups") && prng.chance(1, 8)) return prng.pick(keys[shape]);
    if (shape === "value" && prng.chance(3, 4)) {
      const next = `\n${" ".repeat(inner)}`;
      const item = () => node("value", inner, depth + 1, true);
      const dash = prng.pick([indent, inner]);
      const blockItem = () =>
        (prng.chance(1, 2) ? entry : node)("value", dash + (prng.chance(1, 2) ? 2 : 0), depth + 1, false);
      const kind = prng.integer(0, isFlow ? 3 : 5);
      if (kind < 2) return prng.pick(scalars);
      if (kind === 2) return prng.pick([`a${next}- b`, `"a${next}hosts:${next}  h9:"`, `'a\n${next}b'`]);
      if (kind === 3) return `[${some(() => prng.pick(["", "", "k: ", "&k k: "]) + (item() || "x")).join(", ")}]`;
      if (kind === 4)
        return `${prng.pick(["|", ">-", "|+", "!vault |", `|${inner - indent}`])}${next}hosts:${next} "h9: [\n`;
      return some(() => `\n${" ".repeat(dash)}- ${blockItem()}`).join("");
    }
    if (!isFlow && prng.chance(3, 4)) return some(() => line + entry(shape, inner, depth, false)).join("");
    const entries = some(() => entry(shape, inner, depth, true)).join(prng.pick([", ", `,${line}`]));
    return `{${entries}${prng.pick(["", ",", "\n"])}}`;
  };
  const node = (shape: Shape, indent: number, depth: number, isFlow: boolean): string => {
    const known = prng.chance(1, 6) ? alias(shape) : undefined;
    if (known !== undefined) return `*${known}`;
    const text = bare(shape, indent, depth, isFlow);
    if (!prng.chance(1, 4)) return text;
    const name = `a${anchors.length}`;
    anchors.push({ name, shape });
    return `&${name} ${text}`;
  };
  const start = prng.pick(["", "", "---\n", "\ufeff", "%YAML 1.1\n--- # c\n"]);
  const text = start + some(() => entry("groups", 0, 0, false)).join("\n") + prng.pick(["", "\n", "\n...\n"]);
  return text.replaceAll("\n", prng.pick(["\n", "\n", "\r\n", "\r"]));
}

export function randomIni(prng: Prng): string {
  const words: Choices = [" a=1", "\tb='x y'", ' c="\\" #"', " d=x\\ y", " e=''", " # f=1", " g=1#h i=2", " j='\\'"];
  const host = () =>
    prng.pick(["h1", " h2", "h[1:3]", "'h4'", 'h"5"', "h6:22", "[a:b]x", "; h7", "# h8", ""]) +
    Array.from({ length: prng.integer(0, 3) }, () => prng.pick(words)).join("");
  const section = () => {
    const part = prng.pick(["", "", ":children", ":vars"]);
    const line = part === "" ? host : () => (part === ":vars" ? "a=b c=d" : `g${prng.integer(1, 6)} # c`);
    return [`[g${prng.integer(1, 6)}]`.replace("]", `${part}]`) + prng.pick(["", " # c"]), line(), line()];
  };
  const declared = [1, 2, 3, 4, 5, 6].map((group) => `[g${group}]`);
  return ["h0", ...declared, ...section(), ...section(), ...section()].join(prng.pick(["\n", "\r\n", "\r", "\f"]));
}

/** Inserts or deletes one character. */
export function mistyped(prng: Prng, text: string): string {
  const at = prng.integer(0, text.length);
  if (prng.chance(1, 3)) return text.slice(0, at) + text.slice(at + 1);
  return text.slice(0, at) + prng.pick([" ", "\n", "\t", ...":-?#'\"\\,[]{}|>&*!"]) + text.slice(at);
}
