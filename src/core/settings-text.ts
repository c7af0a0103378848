// Renders settings for an operator to paste: YAML for a stack config file, and TypeScript for a hand-written program.

/** One of several alternatives. A setting whose value is undefined must be deleted. */
export interface SettingsChoice {
  readonly title?: string;
  readonly settings: object;
}

export function choicesAsYaml(choices: readonly SettingsChoice[]): string {
  return choices.map((choice, index) => `${titleLine("#", choice, index)}${toYaml(choice.settings)}`).join("\n");
}

/** Comments out all choices but the first. A program is not type-checked, so the last of two equal keys would silently win. */
export function choicesAsTypeScript(choices: readonly SettingsChoice[]): string {
  const render = (choice: SettingsChoice, index: number): string =>
    `${titleLine("//", choice, index)}${toTypeScript(choice.settings).replace(/^/gm, index === 0 ? "" : "// ")}`;
  return choices.map(render).join("\n");
}

/** Renders the properties of an object literal, without its braces. */
export function toTypeScript(settings: object, indent = ""): string {
  const lines = Object.entries(settings).map(([key, value]) => {
    if (value === undefined) return `${indent}// and delete \`${key}\``;
    const name = /^[A-Za-z_]\w*$/.test(key) ? key : JSON.stringify(key);
    const isNested =
      typeof value === "object" && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;
    return `${indent}${name}: ${isNested ? `{\n${toTypeScript(value, `${indent}  `)}\n${indent}}` : JSON.stringify(value)},`;
  });
  return lines.join("\n");
}

function titleLine(comment: string, { title }: SettingsChoice, index: number): string {
  return title === undefined ? "" : `${comment} ${index === 0 ? "" : "or "}${title}:\n`;
}

/** Strings are quoted, because YAML would read an id such as 12e4 as a number. */
function toYaml(settings: object, indent = ""): string {
  const lines = Object.entries(settings).map(([key, value]) => {
    if (value === undefined) return `# and delete \`${key}\``;
    if (Array.isArray(value))
      return [`${indent}${key}:`, ...value.map((item) => `${indent}  - ${JSON.stringify(item)}`)].join("\n");
    if (typeof value === "object") return `${indent}${key}:\n${toYaml(value, `${indent}  `)}`;
    return `${indent}${key}: ${key === "name" ? value : JSON.stringify(value)}`;
  });
  return lines.join("\n");
}
