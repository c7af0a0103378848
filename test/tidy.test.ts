// Checks the conventions that the compiler cannot: allowed imports, file length and names.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";

const root = path.resolve(__dirname, "..");

const domain = [
  ...["core", "certificates", "nodes", "etcd", "control-plane", "causes", "adapters", "bosh", "etcd-data", "objects"],
  ...["backup", "kubespray", "reports", "fleet", "simulator"],
];

/** Features that connect the others to Pulumi and to the user. They have no layers, and may do I/O. */
const outer = ["runs", "provider", "project", "watch", "resources", "wire", "engine", "stack", "cli"];

/** The directories of src/backup that do I/O. Together they are the "store" layer. */
const backupStore = /^backup\/(create|journal|repository|restore|snapshot|stores|verify)\//;

/** The pure decisions about a control plane that make no plan. They follow the rules of the "plan" layer. */
const besidePlanner = /^control-plane\/(capture|discover|doctor|inputs)\//;

/** The directories of src/runs that do the work of one command. Only the CLI imports them, and they may also use stacks and projects. */
const commandWork = /^runs\/(doctor|restore|undelete|undo)\//;

/** Feature (a directory of src) -> the features or single files that it may import. */
const features: Readonly<Record<string, readonly string[]>> = {
  core: [],
  certificates: ["core"],
  // A node's observation includes its etcd member, and a node's access may go through a BOSH director.
  nodes: [
    "core",
    "certificates/declaration",
    "certificates/encryption-keys",
    "certificates/key-paths",
    "certificates/observation",
    "certificates/pem",
    "certificates/renewal",
    "etcd/installation",
    "etcd/observation",
    "bosh/deployment",
    "bosh/director-declaration",
  ],
  etcd: ["core", "certificates", "nodes", "objects/kube-system"],
  "control-plane": ["core", "certificates", "nodes", "etcd", "causes"],
  causes: ["core", "certificates", "nodes", "etcd"],
  adapters: ["core", "nodes", "etcd", "control-plane"],
  bosh: ["core", "nodes", "etcd", "control-plane", "adapters"],
  "etcd-data": ["core"],
  objects: ["core", "etcd-data", "nodes/api/client"],
  backup: ["core", "certificates", "nodes", "etcd", "etcd-data", "objects", "control-plane", "adapters"],
  kubespray: ["core", "nodes", "etcd", "control-plane"],
  reports: ["core", "etcd"],
  fleet: ["core", "reports"],
  simulator: ["core", "certificates", "nodes", "etcd", "control-plane", "backup", "bosh", "reports"],
  // What the commands and the plugin share: opening nodes, the state that a run records, and the run record.
  runs: [...domain, "wire"],
  provider: [...domain, "runs", "wire", "stack/plugin-history"],
  // A user's project files.
  project: [...domain, "runs", "engine", "stack"],
  watch: ["core", "reports"],
  resources: ["core", "nodes", "etcd", "bosh"],
  wire: ["core"],
  // The engine knows nothing of control planes.
  engine: ["core", "wire", "adapters/private-directory", "adapters/exit-command", "adapters/process-identity"],
  stack: ["core", "wire", "engine", "runs", "provider", "reports", "adapters", "control-plane", "nodes", "etcd"],
  cli: [...domain, "runs", "project", "watch", "engine", "stack", "wire"],
};

/**
 * Layer -> the other layers that it may import. Within a feature, each layer is a directory, and top-level files are the "model"
 * layer (data types and simple queries). A feature that is itself a layer is listed under its own name.
 */
const layers: Readonly<Record<string, readonly string[]>> = {
  model: [],
  // The simulated cluster, as plain data.
  world: ["model"],
  // One module per step kind: its type, its effect on votes and on the simulated cluster, and its description.
  steps: ["model", "world"],
  plan: ["model", "steps", "causes"],
  read: ["model"],
  derive: ["model", "plan", "read"],
  text: ["model", "steps", "plan", "read", "derive"],
  probe: ["model", "plan", "text", "objects"],
  prove: ["model", "read", "derive", "text"],
  write: ["model", "read", "prove", "text"],
  converge: ["model", "steps", "plan", "causes"],
  // The director's protocol, independent of the transport.
  client: ["model"],
  simulated: ["model", "world", "steps", "plan", "client"],
  simulator: ["model", "world", "steps", "plan", "converge", "simulated"],
  adapters: ["model", "steps", "probe", "text"],
  // The causes that doctor detects: pure functions, one file per cause.
  causes: ["model"],
  director: ["model", "steps", "probe", "text", "adapters", "client"],
  store: ["model", "steps", "plan", "converge", "probe", "text", "adapters", "etcd-data", "objects"],
  // Reads and writes etcd's own files.
  "etcd-data": ["model"],
  // Kubernetes objects as etcd stores them.
  objects: ["model", "etcd-data"],
};

/** Top-level files that refer to steps, such as plan types and the interfaces that apply steps. They belong to the "steps" layer. */
const madeOfSteps = [
  "etcd/etcd-plan",
  "control-plane/step",
  "control-plane/secret-steps",
  "control-plane/control-plane-plan",
  "control-plane/node-access",
  "backup/backup-store",
  "bosh/step",
  "bosh/attempt",
  "bosh/bosh-plan",
];

/** Core modules that planning must not import, because they render text, read the clock or access the disk. */
const effects = ["template", "clock", "virtual-clock", "local-files", "repair-loop"].map((name) => `core/${name}`);

/** Allowed third-party packages, by layer or feature. Unlisted layers may import any dependency. */
const allowedPackages: Readonly<Record<string, RegExp>> = {
  model: /^(zod|yaml|handlebars|smol-toml)$/,
  world: /^$/,
  steps: /^$/,
  plan: /^(zod|yaml)$/,
  converge: /^$/,
  causes: /^yaml$/,
  resources: /^@pulumi\//,
  stacks: /^(quorate|zod|yaml|@pulumi\/.*)$/,
};

const linesMax = 300;

interface SourceFile {
  readonly name: string;
  readonly text: string;
}

function sourceFiles(folder: string): readonly SourceFile[] {
  return fs
    .readdirSync(path.join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts") && !name.includes("node_modules"))
    .map((name) => path.join(folder, name))
    .sort()
    .map((name) => ({ name, text: fs.readFileSync(path.join(root, name), "utf8") }));
}

function importsOf(file: SourceFile): readonly string[] {
  const statements = file.text.matchAll(
    /^\s*(?:import|export)\s[^;]*?from\s+"([^"]+)"|(?<!\.)require\("([^"]+)"\)|import\("([^"]+)"\)/gm,
  );
  return [...statements].flatMap((match) => match[1] ?? match[2] ?? match[3] ?? []);
}

/** The text without comments. */
function codeOf(file: SourceFile): string {
  return file.text.replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, "");
}

describe("source files", () => {
  const files = sourceFiles("src");

  const known = new Set(files.map((file) => file.name.slice("src/".length, -".ts".length)));
  /** Resolves a directory import to its index file. */
  const moduleAt = (target: string) => (known.has(target) ? target : path.join(target, "index"));

  /** Every import within src, as paths relative to src without extensions. */
  const imports = files.flatMap((file) =>
    importsOf(file)
      .filter((target) => target.startsWith("."))
      .map((target) => ({
        from: file.name.slice("src/".length, -".ts".length),
        to: moduleAt(path.relative(path.join(root, "src"), path.resolve(root, path.dirname(file.name), target))),
      })),
  );
  const featureOf = (file: string) => file.split("/")[0] ?? "";
  const layerOf = (file: string) => {
    if (madeOfSteps.includes(file)) return "steps";
    if (backupStore.test(file)) return "store";
    if (besidePlanner.test(file)) return "plan";
    const [feature = "", folder = "", ...rest] = file.split("/");
    if (rest.length > 0 && folder in layers && !(feature in layers) && !outer.includes(feature)) return folder;
    return feature in layers || outer.includes(feature) ? feature : "model";
  };

  it("import only from allowed features", () => {
    const wrong = imports.filter(({ from, to }) => {
      if (commandWork.test(to)) return !commandWork.test(from) && featureOf(from) !== "cli";
      const more = commandWork.test(from) ? ["engine", "stack", "project"] : [];
      const allowed = [...(features[featureOf(from)] ?? []), ...more];
      return featureOf(to) !== featureOf(from) && !allowed.some((one) => one === featureOf(to) || one === to);
    });
    expect(wrong).to.deep.equal([]);
  });

  it("import only from their own layer and those below it", () => {
    const wrong = imports.filter(({ from, to }) => {
      const allowed = layers[layerOf(from)];
      if (["steps", "plan"].includes(layerOf(from)) && effects.includes(to)) return true;
      return allowed !== undefined && layerOf(to) !== layerOf(from) && !allowed.includes(layerOf(to));
    });
    expect(wrong).to.deep.equal([]);
  });

  it("plan a control plane through the one planner, so that a rehearsal proves the plan that up runs", () => {
    const policies = [
      "scope/agreed-plan",
      "boot/order",
      "schedule",
      "propose/control-plane",
      "scope/limit",
      "scope/partial-plans",
      "gate/unproven",
    ].map((name) => `control-plane/plan/${name}`);
    const inner = [...policies, "control-plane/converge/permanent-causes", "etcd/plan/plan"];
    const bypasses = imports.filter(({ from, to }) => inner.includes(to) && featureOf(from) !== "control-plane");
    expect(bypasses).to.deep.equal([]);
    const users = imports.filter(({ to }) => to === "control-plane/plan/planner").map(({ from }) => from);
    expect(users).to.include.members(["provider/control-plane/run-planner", "simulator/rehearsal/subject"]);
  });

  /** The top-level functions, classes and constants of a file. */
  const declarationsOf = (file: SourceFile) =>
    codeOf(file)
      .split(/^(?=(?:export )?(?:async )?(?:function|class|const) )/m)
      .map((code) => ({ file: file.name, name: /(?:function|class|const) (\w+)/.exec(code)?.[1] ?? "", code }));
  const planning = files
    .filter(({ name }) => /^src\/(control-plane|runs|provider|cli)\//.test(name))
    .flatMap(declarationsOf);
  const isHoldRule = ({ code }: { code: string }) => /\): Hold \{/.test(code);

  it("remove a control plane's steps in one place: a rule only returns the steps that it holds back", () => {
    const filters = /\b(steps|chain)\s*\.(filter|slice|splice|toSpliced|shift|pop)\(/;
    const rebuilds = /\b(steps|chain)(:| =) [^;]{0,40}\b(steps|chain)\s*\.flatMap\(/;
    const empties = /\{\s*\.\.\.[^;]*\b(steps|chain): ([^,;]*[?:] )?\[\]/;
    const removing = planning
      .filter((declaration) => !isHoldRule(declaration))
      .filter(({ code }) => [filters, rebuilds, empties].some((pattern) => pattern.test(code)));
    expect(removing.map(({ file, name }) => `${file} ${name}`)).to.deep.equal([
      // Lists the waits that it has held.
      "src/control-plane/plan/causes/known-causes.ts withKnownCauses",
      "src/control-plane/plan/hold.ts withHold",
      // These leave out what cannot run yet, before the steps are a plan.
      "src/control-plane/plan/propose/etcd.ts chainWithout",
      // Sorts the steps and keeps all of them.
      "src/control-plane/plan/propose/etcd.ts joinEtcd",
      "src/control-plane/plan/propose/etcd.ts withoutFutileWaits",
      ...["secondStarts", "ofRollout", "ofEtcdPlan", "unsafeEnables", "ofWritersDuringRestore"].map(
        (rule) => `src/control-plane/plan/propose/node-steps.ts ${rule}`,
      ),
      // Lists the steps that are only shown.
      "src/control-plane/plan/report/outlook.ts withOutlook",
      // Propose a restore's plan in the place of the repairs, before the gate.
      "src/control-plane/plan/restore/propose.ts withSteps",
      "src/control-plane/plan/restore/propose.ts proposeWrites",
      // Finds the steps that holdUnrelatedToUndo lets through.
      "src/control-plane/plan/undo/etcd.ts limitToRestarts",
    ]);
  });

  it("apply every rule that holds steps back", () => {
    const rules = planning.filter(isHoldRule).filter(({ name }) => name.startsWith("hold"));
    const usersOf = (rule: string) =>
      planning.filter(({ name, code }) => name !== rule && new RegExp(`\\b${rule}\\b`).test(code));
    const isApplied = (rule: string): boolean =>
      usersOf(rule).some((user) => user.code.includes("withHold(") || isHoldRule(user));
    expect(rules).not.to.be.empty;
    expect(rules.map(({ name }) => name).filter((rule) => !isApplied(rule))).to.deep.equal([]);
  });

  it("change a node only from the repair loop, or to save a snapshot", () => {
    // These directories have methods of the same name, and no access to nodes.
    const unrelated = /^src\/(control-plane\/plan|engine|etcd-data|resources)\//;
    const uses = /\.(apply|deliver)(\(|\?\.\(|\.(call|bind)\()|[{,] (apply|deliver)(,| \})|\b(apply|deliver)Through\(/;
    const changing = files.filter((file) => !unrelated.test(file.name) && uses.test(codeOf(file)));
    expect(changing.map(({ name }) => name)).to.have.members([
      "src/control-plane/converge/round.ts",
      // The BOSH repair loop restarts a monit process through this adapter.
      "src/bosh/director/instance-access.ts",
      // These save a snapshot.
      "src/backup/converge/node-snapshot.ts",
      "src/bosh/director/etcd-members.ts",
      // These implement NodeAccess, or pass a call on.
      "src/adapters/node-link.ts",
      "src/adapters/script-run.ts",
      "src/adapters/verbose-nodes.ts",
      "src/bosh/director/bosh-nodes.ts",
      "src/bosh/director/set-aside-nodes.ts",
      "src/runs/open/local-copies.ts",
      "src/runs/open/real-nodes.ts",
      "src/simulator/checkers/freshness.ts",
      "src/simulator/simulated-nodes.ts",
      // Calls Function.prototype.apply.
      "src/simulator/rehearsal/operator.ts",
    ]);
  });

  it("import only the packages that their layer allows", () => {
    const wrong = [...files, ...sourceFiles("stacks")].flatMap((file) => {
      const own = file.name.startsWith("stacks") ? "stacks" : layerOf(file.name.slice("src/".length));
      const allowed = allowedPackages[own];
      return importsOf(file)
        .filter(
          (target) =>
            allowed !== undefined && !target.startsWith(".") && !target.startsWith("node:") && !allowed.test(target),
        )
        .map((target) => `${file.name} imports ${target}`);
    });
    expect(wrong).to.deep.equal([]);
  });

  it(`have at most ${linesMax} lines`, () => {
    const long = files
      // Generated code is exempt.
      .filter((file) => file.name !== path.join("src", "resources", "generated.ts"))
      .filter((file) => file.text.split("\n").length > linesMax + 1)
      .map((file) => file.name);
    expect(long).to.deep.equal([]);
  });

  it("start with a header comment", () => {
    const missing = files.filter((file) => !/^(#!.*\n)?\/\//.test(file.text)).map((file) => file.name);
    expect(missing).to.deep.equal([]);
  });

  it("have no vague file or directory names", () => {
    const vague = files
      .filter((file) => /(^|\/)(utils?|helpers?|common|misc|manager)(\/|\.|-)/.test(file.name))
      .map((file) => file.name);
    expect(vague).to.deep.equal([]);
  });

  it("create temporary files only in private directories that are cleaned up on exit", () => {
    const own = ["adapters/private-directory.ts", "cli/demo/index.ts"].map((name) => path.join("src", name));
    const others = files.filter((file) => /\btmpdir\b/.test(codeOf(file)) && !own.includes(file.name));
    expect(others.map((file) => file.name)).to.deep.equal([]);
  });

  const filesWith = (pattern: RegExp) => files.filter((file) => pattern.test(codeOf(file))).map(({ name }) => name);

  it("read and write protobuf's varints in one module", () => {
    expect(filesWith(/& (0x7fn?|127)\b|(<<|>>)=? 7n?\b|[%*/]=? 0x80\b/i)).to.deep.equal(["src/core/protobuf.ts"]);
  });

  it("replace a file atomically in one module", () => {
    expect(filesWith(/\brenameSync\b|\b(fs|promises)\.rename\b|\brename\b[^;]*from "node:fs/)).to.have.members([
      "src/core/durable-file.ts",
      // These move a directory or a finished file.
      "src/kubespray/derive/earlier-recovery.ts",
      "src/kubespray/write/write-recovery.ts",
    ]);
  });

  it("keep the simulator's checkers in one directory", () => {
    expect(filesWith(/\bchecker: "/).filter((name) => !name.startsWith("src/simulator/checkers/"))).to.deep.equal([]);
  });

  it("contain no TODO markers or disabled checks", () => {
    const marks = [...files, ...sourceFiles("stacks"), ...sourceFiles("test")]
      .filter((file) => file.name !== path.join("test", "tidy.test.ts"))
      .filter((file) =>
        /\b(TODO|FIXME|XXX)\b|biome-ignore|@ts-(ignore|expect-error|nocheck)|StrictHostKeyChecking=no|\.only\(/.test(
          file.text,
        ),
      )
      .map((file) => file.name);
    expect(marks).to.deep.equal([]);
  });

  it("read only documented QUORATE_TEST_* variables in tests", () => {
    // Internal variables that tests pass to their child processes.
    const own = ["ANSWERS", "CALLS", "EVENTS", "HOLD", "KEYS", "LIVE"];
    // System and product variables.
    const others =
      /^(AWS_ENDPOINT_URL_STS|AWS_EC2_METADATA_(DISABLED|SERVICE_ENDPOINT)|CI|HOME|PATH|XDG_(CACHE|STATE)_HOME|RUSTUP_HOME|PULUMI_(HOME|RPC_TOKEN|GRPC_AUTH)|QUORATE_(GZIP_)?DETAILS|QUORATE_LOCK_FOLDER|PULUMI_NODEJS_TYPESCRIPT|NODE_OPTIONS|NODE_TLS_REJECT_UNAUTHORIZED|npm_command)$/;
    const read = sourceFiles("test").flatMap(({ text }) =>
      [...text.matchAll(/process\.env(?:\.|\[")(\w+)/g)].map(([, name = ""]) => name),
    );
    const documented = fs.readFileSync(path.join(root, "docs/development/tests.md"), "utf8");
    const undocumented = [...new Set(read)].filter(
      (name) =>
        !others.test(name) &&
        !own.some((end) => name === `QUORATE_TEST_${end}`) &&
        !(name.startsWith("QUORATE_TEST_") && documented.includes(`| \`${name}=`)),
    );
    expect(undocumented).to.deep.equal([]);
  });

  it("use no randomness or wall clock in deterministic layers", () => {
    const real = ["adapters", "director", "store", ...outer];
    const offenders = files
      .filter((file) => !real.includes(layerOf(file.name.slice("src/".length))))
      .filter((file) =>
        /Math\.random|Date\.now|new Date\(\)|performance\.now|setTimeout|setInterval/.test(codeOf(file)),
      )
      .map((file) => file.name);
    expect(offenders).to.deep.equal([]);
  });
});
