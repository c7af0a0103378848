// Compares the effect of a program's tsconfig.json with the SDK's own compiler on the same files.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { typescriptHook } from "../../../src/engine/child-process";
import { expectWording } from "../../wording";

const sdk = path.dirname(require.resolve("@pulumi/pulumi/package.json"));

/** A program whose behavior reveals the options that it was compiled with. */
const program = `import * as unused from "./loaded";
class Base { constructor() { (this as any).id = 7; } }
class Own extends Base { readonly id!: number; }
const isStrict = (function (this: unknown) { return this === undefined; })();
const loads = (globalThis as any).loads === true;
console.log(JSON.stringify({ id: new Own().id ?? "hidden", isStrict, loads }));
export {};
`;

/** Registers ts-node as the SDK does. Source: pulumi/pulumi sdk/nodejs/cmd/run/run.ts. */
const asTheSdk = `
const { loadTypeScriptCompilerOptions } = require(${JSON.stringify(path.join(sdk, "tsutils.js"))});
const project = "tsconfig.json";
require(${JSON.stringify(path.join(sdk, "vendor/ts-node@7.0.1"))}).register({
  compiler: ${JSON.stringify(require.resolve("typescript"))}, transpileOnly: true, project, cacheDirectory: "ts-node",
  skipProject: !require("node:fs").existsSync(project),
  compilerOptions: { target: "ES2020", module: "nodenext", moduleResolution: "nodenext", sourceMap: "true",
    ignoreDeprecations: "6.0",
    ...loadTypeScriptCompilerOptions(project) },
});`;

describe("a program's tsconfig.json", function () {
  this.timeout(60_000);
  let root = "";
  beforeEach(() => {
    root = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-tsconfig-"));
    write("loaded.ts", "(globalThis as any).loads = true;\nexport {};\n");
    write("program.ts", program);
  });
  afterEach(() => fs.rmSync(root, { recursive: true, force: true }));

  function write(name: string, text: string) {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    fs.writeFileSync(path.join(root, name), text);
  }
  function run(hook: string, env: NodeJS.ProcessEnv = {}) {
    const options = { cwd: root, env: { PATH: process.env.PATH, HOME: root, ...env }, encoding: "utf8" } as const;
    return spawnSync(process.execPath, ["--require", hook, "./program.ts"], options);
  }

  /** Returns the "Error:" line of the hook's stderr. */
  const errorLine = () => /^Error: .*$/m.exec(run(typescriptHook).stderr)?.[0];

  const plain = { id: 7, isStrict: true, loads: false };
  const hidden = { ...plain, id: "hidden" };
  const base = { "base.json": '{ "compilerOptions": { "target": "es2022" } }' };
  for (const [title, expected, files] of [
    ["that is missing", plain, {}],
    ["without a target", plain, { "tsconfig.json": '{ "compilerOptions": { "strict": false } }' }],
    ["with a new target", hidden, { "tsconfig.json": '{ "compilerOptions": { "target": "ES2022", } } // newest' }],
    [
      "that mentions a target in a comment and in another section",
      plain,
      {
        "tsconfig.json": `// { "target": "es2022" } {\n{ "ts-node": { "compilerOptions": { "target": "esnext" } },
          /* "useDefineForClassFields": true */ "compilerOptions": { "module": "commonjs", "moduleResolution": "node" } }`,
      },
    ],
    ["that extends one with a new target", plain, { "tsconfig.json": '{ "extends": "./base" }', ...base }],
    [
      "that extends one with fields defined",
      hidden,
      {
        "tsconfig.json": '{ "extends": ["./base.json", "@company/settings"] }',
        ...base,
        "node_modules/@company/settings/tsconfig.json": '{ "compilerOptions": { "useDefineForClassFields": true } }',
      },
    ],
    [
      "that resets an inherited option",
      plain,
      {
        "tsconfig.json": '{ "extends": "./own.json", "compilerOptions": { "useDefineForClassFields": null } }',
        "own.json": '{ "compilerOptions": { "useDefineForClassFields": true } }',
      },
    ],
  ] as const) {
    it(`${title} has the same effect as with the SDK's compiler`, () => {
      for (const [name, text] of Object.entries(files)) write(name, text);
      write("as-the-sdk.js", asTheSdk);
      const [own, reference] = [run(typescriptHook), run("./as-the-sdk.js")];
      expect(JSON.parse(reference.stdout || "{}"), reference.stderr).to.deep.equal(expected);
      expect(JSON.parse(own.stdout || "{}"), own.stderr).to.deep.equal(expected);
    });
  }

  it("is reported with the line of a syntax error, even if another file extends it", () => {
    write("tsconfig.json", '{ "extends": "./base.json" }');
    write("base.json", '{\n  "compilerOptions": {\n    "strict" true\n  }\n}\n');
    const line = errorLine();
    expect(line).to.contain(`${path.join(root, "base.json")}:3:14:`);
    expectWording(line);
  });

  it("is reported if it extends a missing file or itself", () => {
    write("tsconfig.json", '{ "extends": "@company/settings" }');
    const file = path.join(root, "tsconfig.json");
    const missing = errorLine();
    expect(missing).to.contain(file).and.contain('"@company/settings"');
    write("tsconfig.json", '{ "extends": "./tsconfig.json" }');
    const circular = errorLine();
    expect(circular).to.contain(file);
    expectWording([missing, circular]);
  });

  it("is rejected if it sets emitDecoratorMetadata and the program has decorators", () => {
    write("tsconfig.json", '{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true } }');
    expect(JSON.parse(run(typescriptHook).stdout)).to.deep.equal(plain);
    write("program.ts", "const mark = (_: unknown) => undefined;\n@mark class Own {}\nconsole.log(Own.name);\n");
    const { status, stderr } = run(typescriptHook);
    expect(status).to.equal(1);
    expect(stderr).to.contain("tsconfig.json: emitDecoratorMetadata").and.contain("program.ts");
    expectWording(/^Error: .*$/m.exec(stderr)?.[0]);
  });
});
