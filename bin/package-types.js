// Writes the package's type declarations. They are self-contained, so users need no extra package just for its types.

const { spawnSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");

const compiler = [
  ...["--ignoreConfig", "--declaration", "--emitDeclarationOnly", "--strict", "--skipLibCheck"],
  ...["--module", "nodenext", "--target", "esnext", "--types", "node"],
];

/** Writes the declarations to a directory, and keeps only the files that are reachable from the package's entry point. */
exports.writeTypes = (root, folder) => {
  fs.rmSync(folder, { recursive: true, force: true });
  const places = ["--rootDir", root, "--outDir", folder];
  const args = [require.resolve("typescript/bin/tsc"), "stacks/library.ts", ...places, ...compiler];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
  if (status !== 0) throw new Error(`could not write the package's types: ${stdout}`);
  fs.writeFileSync(path.join(folder, "src/resources/pod.d.ts"), podTypes());
  const reached = new Set();
  const follow = (file) => {
    if (reached.has(file)) return;
    reached.add(file);
    for (const [, target] of fs.readFileSync(file, "utf8").matchAll(/(?:from |import\()"(\.[^"]+)"/g))
      follow([".d.ts", "/index.d.ts"].map((end) => path.resolve(file, "..", target) + end).find(fs.existsSync));
  };
  follow(path.join(folder, "stacks/library.d.ts"));
  for (const name of fs.readdirSync(folder, { recursive: true }))
    if (name.endsWith(".d.ts") && !reached.has(path.join(folder, name))) fs.rmSync(path.join(folder, name));
};

/** Extracts the Pod type, and the types it uses, from @pulumi/kubernetes (23 MB). The types have names such as `inputs.core.v1.Pod`. */
function podTypes() {
  const ts = require("typescript");
  const file = require.resolve("@pulumi/kubernetes/types/input.d.ts");
  const source = ts.createSourceFile(file, fs.readFileSync(file, "utf8"), ts.ScriptTarget.Latest, true);
  const interfaces = new Map();
  const collect = (node, place) =>
    ts.forEachChild(node, (child) => {
      if (ts.isModuleDeclaration(child)) collect(child.body, [...place, child.name.text]);
      if (ts.isInterfaceDeclaration(child)) interfaces.set([...place, child.name.text].join("."), child.getFullText());
    });
  collect(source, []);
  const spaces = new Map();
  const take = (name) => {
    const text = interfaces.get(name);
    interfaces.delete(name);
    if (text === undefined) return;
    const space = name.slice(0, name.lastIndexOf("."));
    spaces.set(space, `${spaces.get(space) ?? ""}${text}`);
    for (const [, inner] of text.matchAll(/\binputs\.([\w.]+)/g)) take(inner);
  };
  take("core.v1.Pod");
  const texts = [...spaces].map(([space, text]) => `  namespace ${space} {${text}\n  }\n`);
  return [
    'import type * as pulumi from "@pulumi/pulumi";\n',
    `declare namespace inputs {\n${texts.join("")}}\n`,
    "/** A Kubernetes Pod (v1). */\nexport type Pod = inputs.core.v1.Pod;\n",
  ].join("");
}
