// Type-checks modules that exist only in memory, with the repository's compiler options.

import * as path from "node:path";
import * as ts from "typescript";

const root = path.resolve(__dirname, "..");

/** The options of a user's program: `strict`, without the further checks of this repository. */
export const plainStrict: ts.CompilerOptions = { exactOptionalPropertyTypes: false, noUncheckedIndexedAccess: false };

/** Parsing the packages' declarations takes most of a run, so the runs of one process share them. */
const packageFiles = new Map<string, ts.SourceFile | undefined>();

interface CompileError {
  readonly module: string;
  /** The text of the line that has the error. */
  readonly line: string;
  readonly message: string;
}

/** `modules` maps each path in the repository to its text. */
export function programOf(modules: ReadonlyMap<string, string>, overrides: ts.CompilerOptions = {}): ts.Program {
  const { config } = ts.readConfigFile(path.join(root, "tsconfig.json"), ts.sys.readFile);
  const options = { ...ts.parseJsonConfigFileContent(config, ts.sys, root).options, ...overrides };
  const host = ts.createCompilerHost(options);
  const { readFile, fileExists, getSourceFile } = host;
  const textOf = (file: string) => modules.get(path.relative(root, file));
  host.readFile = (file) => textOf(file) ?? readFile(file);
  host.fileExists = (file) => textOf(file) !== undefined || fileExists(file);
  host.getSourceFile = (file, ...rest) => {
    if (!file.includes("/node_modules/")) return getSourceFile(file, ...rest);
    if (!packageFiles.has(file)) packageFiles.set(file, getSourceFile(file, ...rest));
    return packageFiles.get(file);
  };
  const names = [...modules.keys()].map((name) => path.join(root, name));
  return ts.createProgram(names, options, host);
}

export function compileErrorsOf(
  modules: ReadonlyMap<string, string>,
  overrides: ts.CompilerOptions = {},
): readonly CompileError[] {
  const program = programOf(modules, overrides);
  return [...modules].flatMap(([module, text]) => {
    const lines = text.split("\n");
    return ts.getPreEmitDiagnostics(program, program.getSourceFile(path.join(root, module))).map((error) => ({
      module,
      line: lines[error.file?.getLineAndCharacterOfPosition(error.start ?? 0).line ?? -1] ?? "",
      message: ts.flattenDiagnosticMessageText(error.messageText, "\n"),
    }));
  });
}
