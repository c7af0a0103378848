// Splits a shell script into commands and expands their words, without running anything.

export interface ShellCommand {
  /** As written, with their quotes. Keywords and redirections are left out. */
  readonly words: readonly string[];
  /** True if the command is in a branch, a loop or a function, so that it may not run. */
  readonly isConditional: boolean;
}

export function splitCommands(script: string): readonly ShellCommand[] {
  const text = `${script}\n`;
  const commands: ShellCommand[] = [];
  let words: string[] = [];
  let depth = 0;
  let isChained = false;
  let isRedirected = false;
  for (let at = 0; at < text.length;) {
    const [character = "", next] = text.slice(at, at + 2);
    if (character === "#") at = text.indexOf("\n", at);
    else if (character === "\\" && next === "\n") at += 2;
    else if (" \t\r".includes(character)) at += 1;
    else if (";&|\n()".includes(character)) {
      if (words.length > 0) commands.push({ words, isConditional: depth > 0 || isChained });
      isChained = "&|".includes(character) || (isChained && words.length === 0);
      words = [];
      at += 1;
    } else {
      const word = text.slice(at, endOfWord(text, at));
      at += word.length;
      const keyword = words.length === 0 ? keywords.get(word) : undefined;
      if (keyword !== undefined) depth = Math.max(0, depth + keyword);
      else if (!isRedirected && !/^\d?[<>]/.test(word)) words.push(word);
      isRedirected = /^\d?[<>]{1,3}$/.test(word);
    }
  }
  return commands;
}

/** How each keyword changes the nesting. */
const keywords: ReadonlyMap<string, number> = new Map([
  ...["if", "case", "for", "while", "until", "{"].map((word) => [word, 1] as const),
  ...["fi", "esac", "done", "}"].map((word) => [word, -1] as const),
  ...["then", "else", "elif", "do", "!"].map((word) => [word, 0] as const),
]);

const closers: Readonly<Record<string, string>> = { "'": "'", '"': '"', "`": "`", "(": ")", "{": "}" };

/** Returns the end of the word at `start`. With `isOneGroup`, returns the end of the quotes or brackets that open there. */
function endOfWord(text: string, start: number, isOneGroup = false): number {
  const open: string[] = [];
  for (let at = start; at < text.length; at += 1) {
    const character = text.charAt(at);
    const before = text.charAt(at - 1);
    const inner = open.at(-1);
    const isBracket = "({".includes(character) && before === "$";
    const isList = character === "(" && (inner === ")" || (inner === undefined && before === "="));
    if (character === inner) {
      open.pop();
      if (isOneGroup && open.length === 0) return at + 1;
    } else if (inner === "'") continue;
    else if (character === "\\") at += 1;
    else if (isBracket || isList || character === "`" || ("'\"".includes(character) && inner !== '"'))
      open.push(closers[character] ?? "");
    else if (inner === undefined && " \t\r\n;&|()".includes(character) && before + character !== ">&") return at;
  }
  return text.length;
}

interface Expansion {
  /** Returns undefined if the variable is not set. */
  variable(name: string): string | undefined;
  /** Replaces whatever only a running shell can know. */
  readonly unknown: string;
  /** True for the value of an assignment, which is not split into fields. */
  readonly isWhole?: boolean;
}

const lengthMax = 65_536;

/** Removes quotes, replaces variables, and splits unquoted values into fields. */
export function expandWord(word: string, expansion: Expansion): readonly string[] {
  const fields: string[] = [];
  let field: string | undefined;
  let quote = "";
  let length = 0;
  const append = (text: string) => {
    field = (field ?? "") + text;
  };
  for (let at = 0; at < word.length; at += 1) {
    const character = word.charAt(at);
    const next = word.charAt(at + 1);
    if (character === quote || (quote === "" && "'\"".includes(character))) {
      quote = quote === "" ? character : "";
      append("");
    } else if (quote === "'") append(character);
    else if (character === "\\" && (quote === "" || '$`"\\\n'.includes(next))) {
      if (next !== "\n") append(next);
      at += 1;
    } else if (character === "`" || (character === "$" && /[\w({@*#?$!]/.test(next))) {
      const plain = /^\$(?:[A-Za-z_]\w*|[^({])/.exec(word.slice(at, at + 200))?.[0];
      const reference = plain ?? word.slice(at, endOfWord(word, at, true));
      const value = referencedValue(reference, expansion);
      at += reference.length - 1;
      length += value.length;
      if (length > lengthMax) return [expansion.unknown];
      const parts = quote !== "" || expansion.isWhole === true ? [value] : value.split(/\s+/);
      for (const [index, part] of parts.entries()) {
        if (index > 0 && field !== undefined) fields.push(field);
        if (index > 0) field = undefined;
        if (part !== "") append(part);
      }
    } else append(character);
  }
  return field === undefined ? fields : [...fields, field];
}

function referencedValue(reference: string, { variable, unknown }: Expansion): string {
  const [, name, operator, fallback = ""] = /^\$\{?(\w+)(?:(:?-)([^$`"'{}]*))?\}?$/.exec(reference) ?? [];
  if (name === undefined) return unknown;
  const value = variable(name);
  return (operator === ":-" ? value || undefined : value) ?? fallback;
}
