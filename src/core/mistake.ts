// What is wrong with a value, in words for whoever wrote it: a schema speaks to programmers.

/** The end of a sentence that begins with the value's path. `words`: the message of a schema's issue; one of our own stays as it is. */
export function describeMistake(words: string): string {
  for (const [form, say] of forms) {
    const match = form.exec(words);
    if (match !== null) return say(match[1] ?? "", match[2] ?? "");
  }
  return words;
}

type Form = readonly [RegExp, (first: string, second: string) => string];

const forms: readonly Form[] = [
  [/^Invalid input: expected (\w+), received undefined$/, (wanted) => `is missing, and has to be ${nounOf(wanted)}`],
  [
    /^Invalid input: expected (\w+), received (\w+)$/,
    (wanted, given) => `has to be ${nounOf(wanted)}, and is ${nounOf(given)}`,
  ],
  [
    /^Invalid (?:option: expected one of|input: expected) (.+)$/,
    (values) => `has to be ${values.split("|").join(" or ")}`,
  ],
  [/^Unrecognized keys?: (.+)$/, (keys) => `takes no key ${keys}`],
  [/^Too (?:small|big): expected \w+ to (have|be) (.+)$/, (verb, bound) => `has to ${verb} ${boundOf(bound)}`],
  [/^Invalid string: must (.+)$/, (rule) => `has to ${rule}`],
  [/^Invalid input$/, () => "has none of the forms that it can have"],
];

const nouns: Readonly<Record<string, string>> = {
  string: "a text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "a mapping of keys to values",
  record: "a mapping of keys to values",
  null: "empty",
  undefined: "missing",
};

function nounOf(type: string): string {
  return nouns[type] ?? type;
}

function boundOf(text: string): string {
  return text
    .replace(">=", "at least ")
    .replace("<=", "at most ")
    .replace(">", "more than ")
    .replace("<", "less than ");
}
