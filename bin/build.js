#!/usr/bin/env node
// `npm run build`: compiles the sources into dist/. The scripts in bin/ and the Pulumi CLI run the compiled files.
// Quorate reads templates, scenarios and stacks from their own directories when it runs, so editing them needs no build.
//
// dist/quorate.js            the CLI
// dist/plugin.js             the Pulumi plugin
// dist/library.js            the library that programs import, through dist/index.js
// dist/parser-worker.js      parses large input files within a memory limit and a deadline
// dist/typescript.js         the loader for users' programs (see src/engine)
// dist/deferred-modules.js   lazy module loading, so that programs start faster
// dist/private-cache.js      the cache directory
// dist/provider/             the plugin as a directory, for Pulumi.yaml
// dist/*.v8                  V8 code caches for the CLI and the plugin
// dist/templates.json        the compiled form of each template, used as long as the template is unchanged
// dist/LICENSES.txt          licenses of the bundled packages
//
// dist/{age-encryption,aws-providers,minio,rehearsal-thread,report-charts,selfsigned,socks}.js   modules that are loaded on demand
//
//   build.js [--if-changed]             builds under a lock; --if-changed skips the build if dist/ is up to date
//   build.js --package                  also writes the library's type declarations to dist/types
//   build.js --remember NAME [ARG...]   runs dist/NAME with these arguments and saves its V8 code cache

require("./node-version.js");
const { spawnSync } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");
const { isMainThread, Worker, workerData } = require("node:worker_threads");
const esbuild = require("esbuild");
const lockfile = require("proper-lockfile");
const { isBuilt, load, stamp, stateOfSources, writeStamp } = require("./compiled.js");
const { writeTypes } = require("./package-types.js");

const root = path.join(__dirname, "..");
const dist = path.join(root, "dist");

/** Not bundled: esbuild is a separate executable, and the others come with the Pulumi SDK. */
const external = ["esbuild", "source-map-support", "@pulumi/pulumi/package.json"];

/** Modules that most commands never load. Each is compiled into a separate file. */
const late = {
  "report-charts": "src/reports/text/html/report-charts.ts",
  "aws-providers": "src/backup/stores/s3/aws-providers.ts",
  "age-encryption": require.resolve("age-encryption"),
  minio: require.resolve("minio"),
  selfsigned: require.resolve("selfsigned"),
  socks: require.resolve("socks"),
};
const lateModules = {
  name: "late-modules",
  setup: ({ onResolve }) =>
    onResolve(
      { filter: /^(\.\/report-charts|\.\/aws-providers|age-encryption|minio|selfsigned|socks)$/ },
      ({ path: wanted }) => ({
        path: `./${path.basename(wanted)}.js`,
        external: true,
      }),
    ),
};

/** Entry points, with arguments that make each one load its most used code. */
const usualStarts = { "quorate.js": ["preview", "--help"], "plugin.js": ["127.0.0.1:1"] };

/** Replaces a file atomically, so that a command that starts during the build never reads a partial file. */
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
    const file = fs.readdirSync(path.join(root, folder)).find((entry) => /^licen[cs]e/i.test(entry));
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
    target: "node26",
    format: "cjs",
    external: [...external, ...others],
    // Minify to keep the code that is loaded at startup small. Comments would double its size. A single character outside Latin-1 would
    // also double it, because V8 then stores two bytes per character. Stack traces use source maps.
    minifyWhitespace: true,
    sourcemap: true,
    sourcesContent: false,
    metafile: true,
    write: false,
    legalComments: "none",
    logLevel: "warning",
    // handlebars registers a require() extension, which we do not use.
    logOverride: { "unsupported-require-call": "silent" },
  });
}

/** Bundles src/core/template.ts in memory, and calls it to compile the templates. */
async function precompileTemplates() {
  const { outputFiles } = await compile({ template: "src/core/template.ts" });
  const { path: file, text } = outputFiles.find((output) => output.path.endsWith(".js"));
  const bundle = new Module(file);
  bundle._compile(text, file);
  return JSON.stringify(bundle.exports.precompileTemplates());
}

async function build(forPackage = false) {
  // Hash the sources before and after the build, to detect a file that changes while the build runs.
  const { times, contents } = stateOfSources();
  const { outputFiles, metafile } = await compile({
    quorate: "src/cli/main.ts",
    plugin: "src/provider/index.ts",
    "parser-worker": "src/runs/parser-worker.ts",
    "rehearsal-thread": "src/runs/rehearsal-thread.ts",
    ...late,
  });
  // The SDK stays external: the library must share one SDK instance with the user's program.
  const library = await compile({ library: "stacks/library.ts" }, ["@pulumi/*"]);
  const templates = await precompileTemplates();
  // The stamp file marks dist/ as complete. Remove it while the files are being replaced.
  fs.rmSync(stamp, { force: true });
  for (const { path: file, contents: text } of [...outputFiles, ...library.outputFiles])
    write(path.relative(dist, file), text);
  for (const name of ["deferred-modules.js", "private-cache.js", "typescript.js"])
    write(name, fs.readFileSync(path.join(root, "src/engine", name)));
  // The check needs a file of its own, because an old Node.js may fail to parse the library.
  write("index.js", 'require("../bin/node-version.js");\nmodule.exports = require("./library.js");\n');
  write("templates.json", templates);
  // The package's types include the Pod type of @pulumi/kubernetes, so that package's license is listed too.
  const inputs = ["node_modules/@pulumi/kubernetes/", ...Object.keys(metafile.inputs)];
  write("LICENSES.txt", licences(inputs).join(`\n${"-".repeat(80)}\n\n`));
  // The Pulumi CLI first tries to run the executable with this name. If that fails, the CLI runs the directory as a Node.js plugin.
  write(
    "provider/pulumi-resource-quorate",
    '#!/usr/bin/env node\nrequire("../../bin/pulumi-resource-quorate.js");\n',
    0o755,
  );
  write("provider/PulumiPlugin.yaml", "runtime:\n  name: nodejs\n  options:\n    typescript: false\n");
  const { version } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8"));
  const plugin = { name: "quorate-plugin", version, main: "../../bin/pulumi-resource-quorate.js", private: true };
  write("provider/package.json", `${JSON.stringify(plugin, undefined, 2)}\n`);
  for (const [name, args] of Object.entries(usualStarts)) {
    fs.rmSync(path.join(dist, `${name}.v8`), { force: true });
    const { status, stderr } = spawnSync(process.execPath, [__filename, "--remember", name, ...args], {
      encoding: "utf8",
    });
    if (status !== 0) throw new Error(`dist/${name} failed to start: ${stderr}`);
  }
  if (forPackage) writeTypes(root, path.join(dist, "types"));
  if (stateOfSources().contents !== contents) return build(forPackage);
  writeStamp({ times, contents });
}

/** Runs a compiled file up to its first line of output, and saves its V8 code cache. */
function saveCodeCache(name, args) {
  process.argv = [process.argv[0], path.join(dist, name), ...args];
  process.stdout.write = () => process.exit();
  load(path.join(dist, name), (script) => {
    process.on("exit", () => write(`${name}.v8`, script.createCachedData()));
  });
}

/**
 * Builds in a thread, because a timer on this one keeps the lock fresh. Parts of the build block their thread for many seconds, and
 * another build would then take over the lock as stale.
 */
async function buildWithLock(option) {
  fs.mkdirSync(dist, { recursive: true });
  const retries = { retries: 300, minTimeout: 200, maxTimeout: 200 };
  const release = await lockfile.lock(dist, { lockfilePath: path.join(dist, ".lock"), retries });
  try {
    if (option !== "--if-changed" || !isBuilt())
      await once(new Worker(__filename, { workerData: { forPackage: option === "--package" } }), "exit");
  } finally {
    await release();
  }
}

const [option, name, ...args] = process.argv.slice(2);
if (!isMainThread) void build(workerData.forPackage);
else if (option === "--remember") saveCodeCache(name, args);
else
  buildWithLock(option).catch((error) => {
    // esbuild has already printed compile errors, with their locations.
    if (error.errors === undefined) process.stderr.write(`${error.stack}\n`);
    process.exitCode = 1;
  });
