// Follows a command through `sh -c`, wrapper scripts and `docker run` to the etcd that it starts. Nothing is executed.

import { posix } from "node:path";
import { expandWord, splitCommands } from "../core/shell-words";
import { containerLaunch, isEtcdBinary, isRuntimeClient } from "./container-launch";
import { absoluteIn, computed, type EtcdLaunch, type Variable } from "./launch";

type Start = Pick<EtcdLaunch, "environment" | "workingDirectory" | "isPartial">;

/** The files that were read from the node, and the ones that the command has used so far. */
interface Trail {
  readonly texts: ReadonlyMap<string, string>;
  readonly files: string[];
  /** Bounds the work for scripts that call each other. */
  scriptsLeft: number;
}

/** Programs that run the rest of their command line with the same environment. */
const launchers =
  /^(exec|command|env|nice|ionice|chrt|taskset|numactl|nohup|setsid|stdbuf|chpst|gosu|su-exec|setpriv|runuser)$/;
const shells = /^(sh|bash|dash|ash|ksh)$/;
const assignment = /^([A-Za-z_]\w*)(\+?)=(.*)$/s;

/** Returns undefined unless the command starts exactly one etcd server. `texts` has the node's files by path. */
export function followCommand(words: readonly string[], start: Start, texts: Trail["texts"]): EtcdLaunch | undefined {
  const trail: Trail = { texts, files: [], scriptsLeft: 12 };
  const [launch, other] = follow(words, start, trail, undefined);
  return launch === undefined || other !== undefined
    ? undefined
    : { ...launch, files: [...trail.files, ...launch.files] };
}

function follow(words: readonly string[], start: Start, trail: Trail, from: string | undefined): readonly EtcdLaunch[] {
  const nameOf = (word = "") => posix.basename(word);
  const isScript = (word: string) => trail.texts.get(word)?.startsWith("#!") === true;
  const isProgram = (word: string, index: number) =>
    (isScript(word) || isEtcdBinary(word) || isRuntimeClient(word) || shells.test(nameOf(word))) &&
    !assignment.test(word) &&
    !/^(-[ugU]|--user|gosu|su-exec)$/.test(nameOf(words[index - 1]));
  const at = words.findIndex(isProgram);
  const first = words.findIndex((word) => !assignment.test(word));
  if (at < 0 || (at > first && !launchers.test(nameOf(words[first])))) return [];
  const before = words.slice(0, at);
  const environment = new Map(before.includes("-i") ? [] : start.environment);
  for (const word of before) {
    const [, name, , value = ""] = assignment.exec(word) ?? [];
    if (name !== undefined) environment.set(name, { value, from });
  }
  const own = { ...start, environment };
  const [program = "", ...args] = words.slice(at);
  if (isScript(program)) return new Script(own, trail, args).runFile(program);
  if (isRuntimeClient(program)) return [containerLaunch(args, environment, trail.texts, from) ?? []].flat();
  if (shells.test(nameOf(program))) {
    const [script = "", ...rest] = args.slice(args.findIndex((arg) => !arg.startsWith("-")));
    const isInline = /^-\w*c$/.test(args[args.indexOf(script) - 1] ?? "");
    return isInline
      ? new Script(own, trail, rest.slice(1)).run(script, from)
      : new Script(own, trail, rest).runFile(script);
  }
  if (/^(gateway|grpc-proxy|--?version|--?help)$/.test(args[0] ?? "")) return [];
  const path = program.includes("/") ? absoluteIn(own, program) : undefined;
  return [{ ...own, args, program: path, files: [], onHost: (file) => file, textOf: (file) => trail.texts.get(file) }];
}

/** The state of one shell. */
class Script {
  private readonly variables: Map<string, Variable>;
  private readonly exported: Map<string, Variable>;
  private workingDirectory: string | undefined;
  private isPartial: boolean;
  private exportsAll = false;

  constructor(
    start: Start,
    private readonly trail: Trail,
    private readonly args: readonly string[],
  ) {
    this.variables = new Map(start.environment);
    this.exported = new Map(start.environment);
    this.workingDirectory = start.workingDirectory;
    this.isPartial = start.isPartial === true;
  }

  runFile(path: string): readonly EtcdLaunch[] {
    const text = this.trail.texts.get(path);
    if (text === undefined) this.isPartial = true;
    else this.trail.files.push(path);
    return this.run(text ?? "", path);
  }

  run(text: string, from: string | undefined): readonly EtcdLaunch[] {
    this.trail.scriptsLeft -= 1;
    if (this.trail.scriptsLeft < 0) return [];
    const found: EtcdLaunch[] = [];
    for (const { words, isConditional } of splitCommands(text)) {
      const isDeclaration = /^(export|readonly|local|declare)$/.test(words[0] ?? "");
      if (isDeclaration || words.every((word) => assignment.test(word))) this.assign(words, isConditional, from);
      else found.push(...this.call(words, isConditional, from));
      if (found.length > 1) break;
    }
    return found;
  }

  private assign(words: readonly string[], isConditional: boolean, from: string | undefined): void {
    const isExport = this.exportsAll || words[0] === "export" || words[1] === "-x";
    for (const word of words) {
      const [, name = word, appends, written] = assignment.exec(word) ?? [];
      if (/[$`]/.test(name)) this.isPartial = true;
      if (written !== undefined) {
        const isUnknown = isConditional || appends === "+" || written.startsWith("(");
        this.variables.set(name, { value: isUnknown ? computed : this.expand(written, true).join(" "), from });
      }
      const variable = this.variables.get(name);
      if (variable !== undefined && (isExport || this.exported.has(name))) this.exported.set(name, variable);
    }
  }

  private call(written: readonly string[], isConditional: boolean, from: string | undefined): readonly EtcdLaunch[] {
    const words = written.slice(0, 500).flatMap((word) => this.expand(word, assignment.test(word)));
    const [program, first = ""] = words;
    const { exported: environment, workingDirectory, isPartial } = this;
    const path = () => absoluteIn({ workingDirectory }, first);
    if (program === "." || program === "source") return this.runFile(path() ?? "");
    if (program === "cd") this.workingDirectory = isConditional ? undefined : path();
    if (program === "eval" || program === "read" || (program === "set" && first === "--")) this.isPartial = true;
    if (program === "set" && (/^[-+][a-z]{0,9}a/.test(first) || words.includes("allexport")))
      this.exportsAll = first.startsWith("-");
    if (program === "unset")
      this.assign(
        words.slice(1).map((name) => `${name}=`),
        isConditional,
        from,
      );
    return follow(words, { environment, workingDirectory, isPartial }, this.trail, from);
  }

  private expand(word: string, isWhole: boolean): readonly string[] {
    if (/^"?\$\{?[@*]\}?"?$/.test(word)) return this.args;
    const variable = (name: string) => {
      if (/^[1-9]$/.test(name)) return this.args[Number(name) - 1];
      // The shell and systemd set some variables themselves.
      const isUnknown = this.isPartial || /^(0|HOSTNAME|HOME|PWD|USER|[A-Z]+_DIRECTORY)$/.test(name);
      return this.variables.get(name)?.value ?? (isUnknown ? computed : undefined);
    };
    return expandWord(word, { variable, unknown: computed, isWhole });
  }
}
