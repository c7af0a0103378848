// Markdown helpers shared by the reference generators.

/** Formats text for a table cell, escaping `|` and HTML tags. */
export function cell(text: string): string {
  return text
    .replaceAll(/\s+/g, " ")
    .replaceAll("|", "\\|")
    .split("`")
    .map((part, index) => (index % 2 === 1 ? part : part.replaceAll("<", "&lt;")))
    .join("`")
    .trim();
}

/** Splits a description into its text and the value of its "Default: ..." sentence. A next sentence with "then" belongs to the default. */
export function defaultIn(description: string): readonly [text: string, defaultValue: string | undefined] {
  const sentence = /(?:^|\s)Default: ((?:[^.]|\.(?=\S| [^.]*\b[Tt]hen\b))*)\.(?=\s|$)/;
  return [description.replace(sentence, "").trim(), sentence.exec(description)?.[1]];
}
