#!/usr/bin/env node
// `npm run build`: makes dist/, the compiled code that `bin/` and the Pulumi CLI run. Templates, scenarios and stacks are read
// where they lie, beside dist/.
//
// dist/quorate.js         the command line          dist/typescript.js     what runs users' programs (see src/engine)
// dist/plugin.js          the Pulumi plugin         dist/deferred-modules.js   what makes them start sooner
// dist/late-optimizer.js  what makes all of these cheaper
// dist/index.js           what programs import
// dist/provider/          the plugin as a folder, for Pulumi.yaml
// dist/*.v8               what V8 made of the first two, so that they start sooner
// dist/LICENSES.txt       of the packages whose code is in it
//
// dist/{rehearsal-thread,report-charts,selfsigned,socks}.js   what most commands never load
//
//   build.js [--if-changed]              one build at a time: the second waits, and with the option finds nothing left to do
//   build.js --package                   the same, with the types of what programs import: dist/types
//   build.js --remember NAME [WORD...]   runs dist/NAME with these words and keeps what V8 has made of it by then

const { spawnSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");
const esbuild = require("esbuild");
const lockfile = require("proper-lockfile");
const { isBuilt, load, stamp, stateOfSources, writeStamp } = require("./compiled.js");
const { writeTypes } = require("./package-types.js");

const root = path.join(__dirname, "..");
const dist = path.join(root, "dist");

/** Not compiled in: what is a program of its own, and what the SDK has too. */
const external = ["esbuild", "source-map-support", "@pulumi/pulumi/package.json"];

/** Compiled into files of their own: what most commands never load. */
const late = {
  "report-charts": "src/reports/text/report-charts.ts",
  selfsigned: require.resolve("selfsigned"),
  socks: require.resolve("socks"),
};
const lateModules = {
  name: "late-modules",
  setup: ({ onResolve }) =>
    onResolve({ filter: /^(\.\/report-charts|selfsigned|socks)$/ }, ({ path: wanted }) => ({
      path: `./${path.basename(wanted)}.js`,
      external: true,
    })),
};

/** Entry points with the words that have each load what it needs most often. */
const usualStarts = { "quorate.js": ["preview", "--help"], "plugin.js": ["127.0.0.1:1"] };

/** A file is replaced at once, so that a command that starts meanwhile finds the old one or the new one, whole. */
function write(name, contents, mode = 0o644) {
  const file = path.join(dist, name);
  fs.mkdirSync(path.dirname(file), { recursive: true });
  const temporary = `${file}.${process.pid}`;
  fs.writeFileSync(temporary, contents, { mode });
  fs.renameSync(temporary, file);
}

function licences(inputs) {
  const folders = new Set(inputs.flatMap((file) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(file)?.[1] ?? []));
  return [...folders].sort().map((folder) => {
    const { name, version, license } = JSON.parse(fs.readFileSync(path.join(root, folder, "package.json"), "utf8"));
    const file = fs.readdirSync(path.join(root, folder)).find((one) => /^licen[cs]e/i.test(one));
    const text = file === undefined ? "" : `\n${fs.readFileSync(path.join(root, folder, file), "utf8").trim()}\n`;
    return `${name} ${version} (${license})\n${text}`;
  });
}

function compile(entryPoints, others = []) {
  return esbuild.build({
    absWorkingDir: root,
    entryPoints,
    plugins: [lateModules],
    outdir: "dist",
    bundle: true,
    platform: "node",
    target: "node20.19",
    format: "cjs",
    external: [...external, ...others],
    // Comments and one letter beyond Latin-1 would double what is read at each start. Errors are told by the source maps.
    minifyWhitespace: true,
    sourcemap: true,
    sourcesContent: false,
    metafile: true,
    write: false,
    legalComments: "none",
    logLevel: "warning",
    // handlebars offers itself to require() there, which no code of ours uses.
    logOverride: { "unsupported-require-call": "silent" },
  });
}

async function build(forPackage = false) {
  // Before the sources are read, and again when all is written: one that is written meanwhile may or may not be in what was built.
  const { times, contents } = stateOfSources();
  const { outputFiles, metafile } = await compile({
    quorate: "src/cli/main.ts",
    plugin: "src/provider/index.ts",
    "rehearsal-thread": "src/provider/rehearsal-thread.ts",
    ...late,
  });
  // A program has one SDK, with which it makes its own resources too.
  const library = await compile({ index: "stacks/library.ts" }, ["@pulumi/*"]);
  // From here on dist/ is a mixture until the stamp is there again.
  fs.rmSync(stamp, { force: true });
  for (const { path: file, contents: text } of [...outputFiles, ...library.outputFiles])
    write(path.relative(dist, file), text);
  for (const name of ["deferred-modules.js", "late-optimizer.js", "typescript.js"])
    write(name, fs.readFileSync(path.join(root, "src/engine", name)));
  // Its type of a Pod is in the package's types.
  const inputs = ["node_modules/@pulumi/kubernetes/", ...Object.keys(metafile.inputs)];
  write("LICENSES.txt", licences(inputs).join(`\n${"-".repeat(80)}\n\n`));
  // The Pulumi CLI runs the program of this name; where it cannot, it has its language host run the folder.
  write(
    "provider/pulumi-resource-quorate",
    '#!/usr/bin/env node\nrequire("../../bin/pulumi-resource-quorate.js");\n',
    0o755,
  );
  write("provider/PulumiPlugin.yaml", "runtime:\n  name: nodejs\n  options:\n    typescript: false\n");
  const { version } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"));
  const plugin = { name: "quorate-plugin", version, main: "../../bin/pulumi-resource-quorate.js", private: true };
  write("provider/package.json", `${JSON.stringify(plugin, undefined, 2)}\n`);
  for (const [name, words] of Object.entries(usualStarts)) {
    fs.rmSync(path.join(dist, `${name}.v8`), { force: true });
    const { status, stderr } = spawnSync(process.execPath, [__filename, "--remember", name, ...words], {
      encoding: "utf8",
    });
    if (status !== 0) throw new Error(`dist/${name} does not start: ${stderr}`);
  }
  if (forPackage) writeTypes(root, path.join(dist, "types"));
  if (stateOfSources().contents !== contents) return build(forPackage);
  writeStamp({ times, contents });
}

/** Runs a compiled file as a command would, up to its first line of output, and keeps what V8 has made of it. */
function remember(name, words) {
  process.argv = [process.argv[0], path.join(dist, name), ...words];
  process.stdout.write = () => process.exit();
  load(path.join(dist, name), (script) => {
    process.on("exit", () => write(`${name}.v8`, script.createCachedData()));
  });
}

async function buildAlone(option) {
  fs.mkdirSync(dist, { recursive: true });
  const retries = { retries: 300, minTimeout: 200, maxTimeout: 200 };
  const release = await lockfile.lock(dist, { lockfilePath: path.join(dist, ".lock"), retries });
  try {
    if (option !== "--if-changed" || !isBuilt()) await build(option === "--package");
  } finally {
    await release();
  }
}

const [option, name, ...words] = process.argv.slice(2);
if (option === "--remember") remember(name, words);
else
  buildAlone(option).catch((error) => {
    // What is wrong with the sources was told already, with its place.
    if (error.errors === undefined) process.stderr.write(`${error.stack}\n`);
    process.exitCode = 1;
  });
