// Renders the input of a session: a shell on a node that runs one request after the other (templates/control-plane/session.hbs).
// The output of each section is printed between marker lines. The markers contain a random boundary string, so that nothing on the
// node can forge the end of a section.

import { quotePattern, quoteWord } from "../../core/quote";
import { renderTemplate } from "../../core/template";

/** One section of the probe. */
export interface SectionScript {
  readonly name: string;
  /** Already scaled by the probe timeout. */
  readonly deadlineSeconds: number;
  readonly text: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Secrets go here, because every user of the node can read `text` in the process list. */
  readonly secretEnvironment?: Readonly<Record<string, string>>;
}

export interface SectionsToRun {
  /** These run in parallel. */
  readonly sections: readonly SectionScript[];
  /** Runs to its end before the others start. Its error output is dropped. */
  readonly first?: SectionScript | undefined;
  /** Set if the request continues an observation, whose first request has already checked that PATH is safe. */
  readonly isFollowUp?: boolean | undefined;
}

/** Longer section output is truncated. The kubelet's `/pods` response on a full worker is about 2 MB, and a third more in base64. */
const sectionBytesMax = 16_000_000;

/** The error output of a section that the node has withheld. */
export const withheldMarker = "@quorate-withheld";

/** Sections include the same shell functions. Cutting before each comment and function, and after each function, yields equal pieces. */
const pieceStart = /(?<=\n)(?=#|\w+\(\) )|(?<=\n[})]\n)/;

let start: string | undefined;

/** Renders the functions that the requests call. */
export function renderSessionStart(): string {
  start ??= renderTemplate("control-plane/session", { sectionBytesMax, withheldMarker });
  return start;
}

/**
 * Renders a request. `boundary` must be random for every request. The session ends unless the request finishes within
 * `leaseSeconds`. The braces keep a request that is truncated in transit from running.
 */
export function renderRequest(commands: readonly string[], boundary: string, leaseSeconds: number): string {
  return ["{", `begin_request ${quoteWord(boundary)} ${leaseSeconds}`, ...commands, "end_request", "}\n"].join("\n");
}

/** Returns the command that makes a request withhold each section that may show a credential, or one of these pods or files. */
function withholdCommand(secrets: readonly string[]): string {
  const patterns = secrets.map((name) => `${name.startsWith("/") ? "(text|file) %?" : "name: *"}${quotePattern(name)}`);
  return `withheld_pattern=${quoteWord([withheldMarker, ...patterns].join("|"))}`;
}

/** Returns the commands that run the script of a step. */
export function stepCommands(script: string, secondsMax: number): readonly string[] {
  return ["check_path", `run_step ${secondsMax} ${quoteWord(script)}`];
}

/** The texts that one session has received. It keeps them in shell variables, so each is sent once. */
export class SentTexts {
  private readonly variables = new Map<string, string>();
  private count = 0;

  /** Returns the commands that run sections. The caller must send the commands. With `secrets`, no secret is sent or printed. */
  sectionCommands(
    { sections, first, isFollowUp = false }: SectionsToRun,
    secrets?: readonly string[],
  ): readonly string[] {
    // A session that has received no text is new, and has not checked PATH.
    const commands = isFollowUp && this.count > 0 ? [] : ["check_path"];
    if (secrets !== undefined) commands.push(withholdCommand(secrets));
    const call = (command: string, { name, deadlineSeconds, text, ...variables }: SectionScript) => {
      const environment = { ...variables.environment, ...(secrets === undefined && variables.secretEnvironment) };
      const stored = this.store(text, commands, () => {
        const pieces = text.split(pieceStart).map((piece) => this.store(piece, commands, () => quoteWord(piece)));
        return `"${pieces.join("")}"`;
      });
      commands.push(
        ...Object.entries(environment).map(([variable, value]) => `export ${quoteWord(variable)}=${quoteWord(value)}`),
        `${command} ${quoteWord(name)} ${deadlineSeconds} "${stored}"`,
        ...Object.keys(environment).map((variable) => `unset ${variable}`),
      );
    };
    if (first !== undefined) call("run_first", first);
    for (const section of sections) call("start_section", section);
    return [...commands, "print_sections"];
  }

  /** Returns the expansion of the variable that holds `text`. An unset variable ends the session, so no section runs incomplete. */
  private store(text: string, commands: string[], quoted: () => string): string {
    const known = this.variables.get(text);
    if (known !== undefined) return known;
    const value = quoted();
    const variable = `q${this.count++}`;
    const expansion = `\${${variable}?}`;
    this.variables.set(text, expansion);
    commands.push(`${variable}=${value}`);
    return expansion;
  }
}
