// Preloaded into programs. The Pulumi SDK loads a TypeScript compiler, the automation API and a tracing
// library at its start, and zod its words in fifty languages: more than half of the time that a program takes to start. It also has
// V8 name every script to it, as a debugger would. Few programs use any of it. Here each is loaded when it is first used.
//
// This relies on the SDK's private files, so it applies only to the versions in `testedSdkVersions`. Any other version is loaded
// unchanged and only starts more slowly.

const { readFileSync } = require("node:fs");
const Module = require("node:module");
const { isMainThread } = require("node:worker_threads");

/** The locked version, and those that test/real/clis/newest-sdk.test.ts installs. */
const testedSdkVersions = ["3.248.0", "3.279.0"];
module.exports = { testedSdkVersions };

/** Modules by the package whose files ask for them, as they ask. Of some what is in them is taken at once: functions and classes. */
const deferred = [
  // The shim, not "typescript": it falls back to the SDK's own compiler when the project has none.
  { by: "@pulumi/pulumi", requests: ["../../typescript-shim", "semver", "js-yaml", "@npmcli/arborist", "fdir"] },
  { by: "@pulumi/pulumi", requests: ["normalize-package-data"], isFunction: true },
  { by: "@pulumi/pulumi", file: "index.js", requests: ["./automation"] },
  {
    by: "@pulumi/pulumi",
    file: "cmd/run/tracing.js",
    requests: [
      "@opentelemetry/resources",
      "@opentelemetry/sdk-trace-base",
      "@opentelemetry/exporter-zipkin",
      "@opentelemetry/instrumentation-grpc",
      "@opentelemetry/sdk-trace-node",
      "@opentelemetry/instrumentation",
    ],
    takesMembers: true,
  },
  { by: "zod", requests: ["../locales/index.cjs"] },
];
// What a program starts by fork() or as a Worker is no program of the SDK's.
const own = process.execArgv.indexOf(__filename);
if (own > 0) process.execArgv.splice(own - 1, 2);

const testedByFolder = new Map();
const load = Module._load;
if (isMainThread) Module._load = loadLater;

function loadLater(request, parent, isMain) {
  const loadNow = () => {
    try {
      return load.call(this, request, parent, isMain);
    } catch (error) {
      throw withoutThisFile(error);
    }
  };
  const [sdkFolder] = /^.*[\\/]@pulumi[\\/]pulumi[\\/]/.exec(parent?.filename) ?? [];
  const isOfSdk = sdkFolder !== undefined;
  if (isOfSdk && !isTestedSdk(sdkFolder)) return loadNow();
  if (isOfSdk && request.endsWith("/v8Hooks")) return scriptNames(request, loadNow);
  if (isOfSdk && request === "./debuggable") return withoutStacks(loadNow());
  // The engine shows none of these, three for each resource, and each would be a call.
  if (isOfSdk && /^[./]+log$/.test(request)) return Object.assign(loadNow(), { debug: async () => undefined });
  const rule = ruleFor(request, parent?.filename);
  return rule === undefined ? loadNow() : loadedOnUse(loadNow, rule);
}

/** Decided per folder: a program can load several copies of the SDK. */
function isTestedSdk(folder) {
  if (!testedByFolder.has(folder)) testedByFolder.set(folder, testedSdkVersions.includes(readVersion(folder)));
  return testedByFolder.get(folder);
}

function readVersion(folder) {
  try {
    return JSON.parse(readFileSync(`${folder}package.json`, "utf8")).version;
  } catch {
    return undefined;
  }
}

/**
 * The SDK listens for the names of scripts from its start on, which makes every one of them slower, and needs them only to serialize a
 * function. So it starts to listen then; V8 names all that there are when it is asked anew.
 * Source: pulumi/pulumi sdk/nodejs/runtime/closure/v8Hooks.ts.
 */
function scriptNames(request, loadNow) {
  if (request !== "./v8Hooks") return { isInitializedAsync: async () => undefined };
  const hooks = loadNow();
  const open = hooks.getSessionAsync;
  let session;
  hooks.getSessionAsync = () => {
    session ??= open().then((opened) => {
      for (const command of ["Debugger.disable", "Debugger.enable"]) opened.post(command);
      return opened;
    });
    return session;
  };
  return hooks;
}

/**
 * The SDK puts a stack into words for each of its promises, four for each property of each resource, and shows them only to who looks for leaks.
 * Source: pulumi/pulumi sdk/nodejs/runtime/debuggable.ts.
 */
function withoutStacks(debuggable) {
  if (debuggable.debugPromiseLeaks) return debuggable;
  const debuggablePromise = (promise, context) => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
      return debuggable.debuggablePromise(promise, context);
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  };
  return { ...debuggable, __esModule: true, debuggablePromise };
}

/** A module that is missing is the program's matter: its own lines are to be seen, not this file's, of which there is one a module. */
function withoutThisFile(error) {
  if (error instanceof Error && typeof error.stack === "string") {
    const lines = error.stack.split("\n");
    error.stack = lines.filter((line) => !line.includes(`(${__filename}:`)).join("\n");
  }
  return error;
}

function ruleFor(request, asking) {
  const rules = deferred.filter(({ requests }) => requests.includes(request));
  if (rules.length === 0 || asking === undefined) return undefined;
  const [, file] = /^.*[\\/]node_modules[\\/](.+)$/.exec(asking) ?? [];
  const name = file?.replaceAll("\\", "/") ?? "";
  return rules.find((rule) =>
    rule.file === undefined ? name.startsWith(`${rule.by}/`) : name === `${rule.by}/${rule.file}`,
  );
}

function loadedOnUse(loadNow, { takesMembers, isFunction }) {
  let loaded;
  const module = () => {
    loaded ??= loadNow();
    return loaded;
  };
  if (isFunction) return standIn(callable, module, (name) => (name === "__esModule" ? undefined : module()[name]));
  // A function or a class that is taken out of its module before it is used.
  const take = (name) => standIn(callable, () => module()[name]);
  const get = takesMembers ? take : (name) => module()[name];
  // What compiled code asks of every module before it uses one: with a yes it takes the module as it is.
  return standIn({}, module, (name) => name === "__esModule" || get(name));
}

/** May be called and constructed. */
function callable() {}

/** What is done to it is done to what it stands for. */
function standIn(shape, real, get = (name) => real()[name]) {
  return new Proxy(shape, {
    get: (_, name) => get(name),
    set: (_, name, value) => Reflect.set(real(), name, value),
    has: (_, name) => name in real(),
    deleteProperty: (_, name) => Reflect.deleteProperty(real(), name),
    defineProperty: (_, name, property) => Reflect.defineProperty(real(), name, property),
    ownKeys: () => Reflect.ownKeys(real()),
    getOwnPropertyDescriptor: (_, name) => {
      const property = Object.getOwnPropertyDescriptor(real(), name);
      return property === undefined ? undefined : { ...property, configurable: true };
    },
    apply: (_, self, words) => Reflect.apply(real(), self, words),
    construct: (_, words) => Reflect.construct(real(), words),
  });
}
