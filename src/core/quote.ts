// The one way in which a value gets into shell text. Templates reach these functions as the helpers `sh`, `heredoc` and
// `comment`; a test refuses a template that interpolates in any other way. A file that a step
// writes is read by another program: each of these languages has a function of its own here.

/**
 * What no terminal shows as it is: a command that holds it could not be read, nor copied from the screen, where a tab is blanks and some
 * characters are nothing. Ends of lines can.
 */
const unshown = /([^\P{Cc}\n]|[\p{Cf}\p{Zl}\p{Zp}])+/gu;

/**
 * The value as one shell word, whatever it holds. What no terminal shows is printed by the shell.
 * @throws Error for a NUL, which no shell word can hold.
 */
export function quoteWord(value: string): string {
  if (value.includes("\0")) throw new Error("a value with a NUL character cannot be put into a shell word");
  if (/^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$/.test(value)) return value;
  const quoted = value.replaceAll("'", `'\\''`).replace(unshown, (part) => `'${printed(Buffer.from(part))}'`);
  return `'${quoted}'`;
}

function printed(bytes: Uint8Array): string {
  return `"$(printf '${[...bytes].map((byte) => `\\${byte.toString(8)}`).join("")}')"`;
}

/** Bytes as one shell word: those that are not ASCII are printed by the shell, so that no encoding on the way changes them. */
export function quoteBytes(bytes: Uint8Array): string {
  const parts =
    Buffer.from(bytes)
      .toString("latin1")
      .match(/[\0-\x7f]+|[\x80-\xff]+/g) ?? [];
  return parts
    .map((part) => (/^[\0-\x7f]/.test(part) ? quoteWord(part) : printed(Buffer.from(part, "latin1"))))
    .join("");
}

/**
 * The value as a here-document that the shell does not expand: `<<'DELIMITER'` and the lines up to it. It has to be the
 * last thing on its line. The delimiter is one that is not a line of the value. A value without a newline at its end gets one.
 */
export function quoteDocument(value: string): string {
  if (value.includes("\0")) throw new Error("a value with a NUL character cannot be put into a here-document");
  const lines = new Set(value.split("\n"));
  let delimiter = "END_OF_FILE";
  for (let attempt = 2; lines.has(delimiter); attempt += 1) delimiter = `END_OF_FILE_${attempt}`;
  const body = value === "" || value.endsWith("\n") ? value : `${value}\n`;
  return `<<'${delimiter}'\n${body}${delimiter}`;
}

/**
 * A variable and its value as a line that a shell sources. In double quotes, as the BOSH job's own line is.
 * @throws Error for a control character: no line of such a file can hold it.
 */
export function quoteSourced(name: string, value: string): string {
  return `${name}="${withoutControls(name, value).replace(/[\\"$`]/g, "\\$&")}"`;
}

/**
 * A variable and its value as a line of an environment file. systemd, docker and a shell each read quotes in their own way, so
 * that only a value that needs none can be written.
 * @throws Error for any other value.
 */
export function quoteEnvironment(name: string, value: string): string {
  if (!/^[A-Za-z0-9_@%+=:,./[\]-]*$/.test(value))
    throw new Error(`the value of ${name} cannot be put into an environment file that every reader takes alike`);
  return `${name}=${value}`;
}

/** The value as a part of a regular expression that means just that. */
export function quotePattern(value: string): string {
  return value.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}

/** A key and its value as a line of YAML. JSON's text is YAML's, control characters included. */
export function quoteYaml(key: string, value: string): string {
  return `${key}: ${JSON.stringify(value)}`;
}

function withoutControls(name: string, value: string): string {
  if (/\p{Cc}/u.test(value)) throw new Error(`the value of ${name} holds a control character`);
  return value;
}

/** The value as the rest of a comment: one line without control characters. */
export function quoteComment(value: string): string {
  return value.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, " ").trim();
}

/** sed's words that put another name or address in place of one, where that is no part of a longer one. */
export function replaceWordEdit({ from, to }: { readonly from: string; readonly to: string }): string {
  // sed can run commands, and a node says its own name.
  const literal = (word: string) => word.replace(/[^\w.:-]/g, "_");
  return `s/\\(^\\|[^A-Za-z0-9.-]\\)${literal(from).replaceAll(".", "\\.")}\\($\\|[^A-Za-z0-9.-]\\)/\\1${literal(to)}\\2/g`;
}
