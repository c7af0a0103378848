// Type-checks modules that exist only in memory, with the repository's compiler options.

import * as path from "node:path";
import * as ts from "typescript";

const root = path.resolve(__dirname, "..");

/** `modules` maps each path in the repository to its text. */
export function compileErrorsOf(modules: ReadonlyMap<string, string>): readonly string[] {
  const { config } = ts.readConfigFile(path.join(root, "tsconfig.json"), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
  const host = ts.createCompilerHost(options);
  const { readFile, fileExists } = host;
  const textOf = (file: string) => modules.get(path.relative(root, file));
  host.readFile = (file) => textOf(file) ?? readFile(file);
  host.fileExists = (file) => textOf(file) !== undefined || fileExists(file);
  const names = [...modules.keys()].map((name) => path.join(root, name));
  const program = ts.createProgram(names, { ...options, noEmit: true }, host);
  return names
    .flatMap((name) => ts.getPreEmitDiagnostics(program, program.getSourceFile(name)))
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"));
}
