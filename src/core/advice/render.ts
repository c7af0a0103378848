// Words advice for a stack, a hand-written program or a run without a project. No other code spells out a command or key in advice.

import { commandWords, type NextAction } from "../next-action";
import { quoteWord } from "../quote";
import { choicesAsTypeScript, choicesAsYaml } from "../settings-text";
import type { Audience, Part, Snippet } from "./parts";

type Leaf = Exclude<Part, { kind: "if" | "command-for" }>;

interface Rendered {
  /** Includes the lines of the snippet. */
  readonly text: string;
  readonly snippet: Snippet | undefined;
  readonly actions: readonly NextAction[];
}

export function render(parts: readonly Part[], audience: Audience): Rendered {
  const leaves = leavesOf(parts, audience);
  const instruction = leaves.map((leaf) => textOf(leaf, audience)).join("") + projectNote(leaves, audience);
  const blocks = leaves.flatMap((leaf) => blockOf(leaf, audience) ?? []);
  const lines = blocks.map((block) => block.lines);
  return {
    text: [instruction, ...lines].join("\n"),
    snippet: blocks[0] && { instruction, language: blocks[0].language, lines: lines.join("\n") },
    actions: leaves.flatMap((leaf) => (typeof leaf !== "string" && leaf.kind === "action" ? leaf.action : [])),
  };
}

function leavesOf(parts: readonly Part[], audience: Audience): readonly Leaf[] {
  return parts.flatMap((part): Leaf | readonly Leaf[] => {
    if (typeof part === "string") return part;
    if (part.kind === "command-for")
      return [
        { ...part, kind: "action" },
        { kind: "command", words: commandWords(part.action) },
      ];
    if (part.kind !== "if") return part;
    const holds = part.condition === "has-project" ? audience.nodeOptions === undefined : audience.isHandWritten;
    return leavesOf(holds ? part.parts : part.otherwise, audience);
  });
}

function textOf(leaf: Leaf, audience: Audience): string {
  if (typeof leaf === "string") return leaf;
  switch (leaf.kind) {
    case "command":
      return commandText(leaf.words, audience, leaf.environment);
    case "key": {
      const text = leaf.value === undefined ? leaf.path : `${leaf.path}: ${leaf.value}`;
      if (audience.isHandWritten) return `the input \`${text}\``;
      return leaf.isBare ? `quorate:${text}` : `\`quorate:${text}\``;
    }
    case "stack-key":
      return `quorate:${leaf.path}`;
    case "set":
      return setText(leaf.path, leaf.value, audience);
    case "declaration-file":
      return audience.isHandWritten ? "your program" : "the stack config file";
    case "accept":
      return acceptText(leaf.ids, audience);
    case "action":
    case "settings":
    case "script":
      return "";
  }
}

function blockOf(leaf: Leaf, { isHandWritten }: Audience): Omit<Snippet, "instruction"> | undefined {
  if (typeof leaf === "string") return undefined;
  if (leaf.kind === "script") return { language: "sh", lines: leaf.lines };
  if (leaf.kind !== "settings") return undefined;
  if (isHandWritten) return { language: "ts", lines: choicesAsTypeScript(leaf.choices) };
  return { language: "yaml", lines: choicesAsYaml(leaf.choices) };
}

function setText(path: string, value: unknown, audience: Audience): string {
  if (audience.isHandWritten) return `set the input \`${path}: ${JSON.stringify(value)}\``;
  const text = typeof value === "string" ? value : JSON.stringify(value);
  const nested = path.includes(".") ? ["--path"] : [];
  return `run ${commandText(["config", "set", ...nested, `quorate:${path}`, text], audience)}`;
}

function acceptText(ids: readonly string[], audience: Audience): string {
  const { command = "up", onlyNodes = [], accept: given = [], isPulumi } = audience;
  if (isPulumi) {
    const accept = textOf({ kind: "key", path: "accept" }, audience);
    return `add ${ids.map((id) => `"${id}"`).join(" and ")} to the list in ${accept}, and run \`pulumi up\``;
  }
  const flags = ids.flatMap((id) => ["--accept", id]);
  // Another command means something else without its options: a bare `restore` takes the newest backup.
  if (command !== "up") return `run the same \`quorate ${command}\` command with \`${flags.join(" ")}\``;
  const earlier = given.filter((id) => !ids.includes(id)).flatMap((id) => ["--accept", id]);
  return `run ${commandText(["up", ...onlyNodes.flatMap((node) => ["--node", node]), ...earlier, ...flags], audience)}`;
}

function commandText(words: readonly string[], { nodeOptions, location }: Audience, environment?: string): string {
  const all = [environment, "quorate", ...words.map(quoteWord)];
  if (nodeOptions === undefined) all.push(...locationOptions(words, location));
  if (nodeOptions !== undefined && needOf(words) === "nodes") {
    const lacksSource = words[0] === "restore" && !words.some((word) => restoreSources.includes(word));
    if (lacksSource) all.splice(3, 0, "--store", "STORE");
    all.push(nodeOptions);
  }
  return `\`${all.filter(Boolean).join(" ")}\``;
}

const stacklessCommands = ["demo", "drill", "explain", "fleet", "init", "salvage", "stack"];

function locationOptions(words: readonly string[], { stack, cwd }: Audience["location"] = {}): readonly string[] {
  if (stacklessCommands.includes(words[0] ?? "") || needOf(words) === "nothing") return [];
  const nodeFlags = ["-n", "--node", "--inventory", "--deployment", "--kubeconfig", "--local"];
  if (needOf(words) === "nodes" && words.some((word) => nodeFlags.includes(word))) return [];
  return Object.entries({ "--stack": stack, "--cwd": cwd }).flatMap(([flag, value]) =>
    value === undefined || words.includes(flag) ? [] : [flag, quoteWord(value)],
  );
}

const restoreSources = ["--store", "--snapshot", "--survivor", "--data-dir", "--finish", "--go-back"];

/** Returns what a command needs in a run without a project. A command that is not listed needs a project. */
function needOf(words: readonly string[]): "nothing" | "nodes" | "project" {
  const [name = ""] = words;
  if (words.includes("--help") || ["explain", "salvage", "init", "drill"].includes(name)) return "nothing";
  return ["doctor", "restore"].includes(name) ? "nodes" : "project";
}

/** Names the commands and keys that a reader without a project cannot use as they are. */
function projectNote(leaves: readonly Leaf[], audience: Audience): string {
  if (audience.nodeOptions === undefined) return "";
  const names = [...new Set(leaves.flatMap((leaf) => projectUse(leaf, audience) ?? []))];
  return names.length === 0 ? "" : ` (${names.join(" and ")} ${names.length === 1 ? "needs" : "need"} a project)`;
}

function projectUse(leaf: Leaf, { command = "up" }: Audience): string | undefined {
  if (typeof leaf === "string") return undefined;
  if (leaf.kind === "command") return needOf(leaf.words) === "project" ? `\`${leaf.words[0]}\`` : undefined;
  if (leaf.kind === "accept") return command === "up" ? "`up`" : undefined;
  return leaf.kind === "action" || leaf.kind === "script" ? undefined : "the setting";
}
