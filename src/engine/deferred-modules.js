// Preloaded into Pulumi programs to load rarely used modules lazily. At startup, the Pulumi SDK loads a TypeScript compiler, the
// automation API and a tracing library, and zod loads fifty locales. That takes more than half of a program's startup time. The SDK also
// subscribes to V8's script events, as a debugger would. Few programs need any of this, so each is deferred until its first use.
//
// This relies on the SDK's private files, so it applies only to the versions in `testedSdkVersions`. Any other version is loaded
// unchanged and only starts more slowly.

const { readFileSync } = require("node:fs");
const Module = require("node:module");
const { isMainThread } = require("node:worker_threads");

/** The versions whose private files have been checked. The version in the lockfile must be one of them. */
const testedSdkVersions = ["3.280.0"];
module.exports = { testedSdkVersions };

/**
 * The modules to defer (`requests`), grouped by the package that requires them (`by`). `takesMembers` means that the package reads
 * functions and classes from these modules while the package itself is loading.
 */
const deferred = [
  // Defer the SDK's shim rather than "typescript" itself. The shim falls back to the SDK's own compiler if the project has none.
  { by: "@pulumi/pulumi", requests: ["../../typescript-shim", "semver", "js-yaml"] },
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
// Do not pass this preload on to forked processes and Workers: they are not Pulumi programs.
const preloadIndex = process.execArgv.indexOf(__filename);
if (preloadIndex > 0) process.execArgv.splice(preloadIndex - 1, 2);

const testedByDirectory = new Map();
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
  const [sdkDirectory] = /^.*[\\/]@pulumi[\\/]pulumi[\\/]/.exec(parent?.filename) ?? [];
  const isFromSdk = sdkDirectory !== undefined;
  if (isFromSdk && !isTestedSdk(sdkDirectory)) return loadNow();
  if (isFromSdk && request.endsWith("/v8Hooks")) return deferV8Hooks(request, loadNow);
  if (isFromSdk && request === "./debuggable") return withoutStacks(loadNow());
  // The SDK logs three debug messages per resource. Each would cost a gRPC call, and the engine never shows them.
  if (isFromSdk && /^[./]+log$/.test(request)) return Object.assign(loadNow(), { debug: async () => undefined });
  const rule = ruleFor(request, parent?.filename);
  return rule === undefined ? loadNow() : loadedOnUse(loadNow, rule);
}

/** Checks the SDK version per directory, because a program can load several copies of the SDK. */
function isTestedSdk(directory) {
  if (!testedByDirectory.has(directory))
    testedByDirectory.set(directory, testedSdkVersions.includes(readVersion(directory)));
  return testedByDirectory.get(directory);
}

function readVersion(directory) {
  try {
    return JSON.parse(readFileSync(`${directory}package.json`, "utf8")).version;
  } catch {
    return undefined;
  }
}

/**
 * Defers the SDK's subscription to V8's script events. The subscription slows down every script load, and the SDK needs it only to
 * serialize a function.
 * Subscribing late is safe, because V8 reports all existing scripts when the debugger is enabled again.
 * Source: pulumi/pulumi sdk/nodejs/runtime/closure/v8Hooks.ts.
 */
function deferV8Hooks(request, loadNow) {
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
 * Stops the SDK from formatting a stack trace for each promise (four per resource property). The SDK shows these traces only when
 * promise leak debugging is enabled.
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

/** Removes this file's frames (one per nested require) from a stack trace, so that the program's own frames are visible. */
function withoutThisFile(error) {
  if (error instanceof Error && typeof error.stack === "string") {
    const lines = error.stack.split("\n");
    error.stack = lines.filter((line) => !line.includes(`(${__filename}:`)).join("\n");
  }
  return error;
}

function ruleFor(request, parentFile) {
  const rules = deferred.filter(({ requests }) => requests.includes(request));
  if (rules.length === 0 || parentFile === undefined) return undefined;
  const [, file] = /^.*[\\/]node_modules[\\/](.+)$/.exec(parentFile) ?? [];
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
  if (isFunction) return lazyProxy(callable, module, (name) => (name === "__esModule" ? undefined : module()[name]));
  // The SDK reads some functions and classes from a module long before it calls them. Load the module only when one is used.
  const lazyMember = (name) => lazyProxy(callable, () => module()[name]);
  const get = takesMembers ? lazyMember : (name) => module()[name];
  // Compiled code checks `__esModule` on every import. If it is true, the code uses the module without copying its members.
  return lazyProxy({}, module, (name) => name === "__esModule" || get(name));
}

/** A proxy target that supports both calls and `new`. */
function callable() {}

/** Returns a proxy that forwards every operation to the result of `real()`. */
function lazyProxy(shape, real, get = (name) => real()[name]) {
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
    apply: (_, self, args) => Reflect.apply(real(), self, args),
    construct: (_, args) => Reflect.construct(real(), args),
  });
}
