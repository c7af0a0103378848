import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import {
  findBackend,
  listStacks,
  openBackend,
  readState,
  removeState,
  stateFile,
  writeState,
} from "../../src/engine/file-backend";
import { readProject } from "../../src/engine/project";
import { expectError } from "../wording";

describe("file backend", () => {
  let root: string;
  const backend = () => ({ url: `file://${root}`, root });
  const project = (extra = "") => {
    writeFileSync(join(root, "Pulumi.yaml"), `name: demo\nruntime: nodejs\n${extra}`);
    return readProject(root);
  };
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-backend-"));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("comes from the environment, the project, the last login or the home directory, in that order", () => {
    const env = { HOME: "/home/ann", PULUMI_HOME: join(root, "pulumi-home") };
    expect(findBackend(project(), root, env).root).to.equal("/home/ann");
    mkdirSync(env.PULUMI_HOME);
    writeFileSync(join(env.PULUMI_HOME, "credentials.json"), '{"current":"file:///srv/login"}');
    expect(findBackend(project(), root, env).root).to.equal("/srv/login");
    const own = project("backend:\n  url: file://./state\n");
    expect(findBackend(own, root, env).root).to.equal(join(root, "state"));
    expect(findBackend(own, root, { ...env, PULUMI_BACKEND_URL: "file://~/states" }).root).to.equal("/home/ann/states");
  });

  it("is not the home directory if only the Pulumi CLI can name it, unless the project's state is already there", () => {
    const env = { HOME: root };
    const login = (fields: object) => writeFileSync(join(root, ".pulumi/credentials.json"), JSON.stringify(fields));
    const rootIn = (more = {}) => findBackend(project(), root, { ...env, ...more }).root;
    mkdirSync(join(root, ".pulumi"));
    expectError(() => rootIn({ PULUMI_CREDENTIAL_HELPER: "/opt/helper" }), "input");
    writeFileSync(join(root, "pulumi-credential-helper"), "");
    expect(() => rootIn({ PATH: root })).to.throw("pulumi-credential-helper");
    login({ credentialHelper: { path: "/opt/saved" } });
    expect(rootIn).to.throw("/opt/saved");
    expect(rootIn({ PULUMI_CREDENTIAL_HELPER: "none" })).to.equal(root);
    login({ $pulumiSecureStore: 1, data: "sealed" });
    expectError(rootIn, "input");
    expect(rootIn({ PULUMI_BACKEND_URL: "file:///srv/state" })).to.equal("/srv/state");
    mkdirSync(join(root, ".pulumi/stacks/demo"), { recursive: true });
    expect(rootIn()).to.equal(root);
  });

  it("refuses other schemes by name", () => {
    for (const url of ["s3://bucket", "https://app.pulumi.com", "gs://x"]) {
      expect(() => openBackend(findBackend(project(), root, { PULUMI_BACKEND_URL: url })))
        .to.throw(url)
        .with.property("code", "unsupported");
    }
  });

  it("gives each remote store its own local directory, whatever the credentials are", () => {
    const at = (url: string) => findBackend(project(), root, { PULUMI_BACKEND_URL: url, XDG_STATE_HOME: root });
    expect(at("postgres://me:hunter2@db/state?password=hunter2")).to.deep.equal(at("postgres://db/state"));
    expect(at("s3://state?endpoint=a").root).not.to.equal(at("s3://state?endpoint=b").root);
  });

  it("creates the layout file of a new backend and rejects unknown layouts", () => {
    openBackend(backend());
    const meta = join(root, ".pulumi/meta.yaml");
    expect(readFileSync(meta, "utf8")).to.equal("version: 1\n");
    writeFileSync(meta, "version: 2\n");
    expectError(() => openBackend(backend()), "unsupported");
    rmSync(meta);
    mkdirSync(join(root, ".pulumi/stacks"));
    writeFileSync(join(root, ".pulumi/stacks/legacy.json"), "{}");
    expectError(() => openBackend(backend()), "unsupported");
  });

  it("rejects a missing directory instead of creating it", () => {
    const missing = join(root, "missing");
    expectError(() => openBackend({ url: `file://${missing}`, root: missing }), "input");
    expect(existsSync(missing)).to.equal(false);
  });

  it("replaces the state file, keeps the previous version as .bak and leaves no other file", () => {
    writeState(backend(), "demo", "prod", "one");
    writeState(backend(), "demo", "prod", "two");
    const file = stateFile(backend(), "demo", "prod");
    expect(readFileSync(file, "utf8")).to.equal("two");
    expect(readFileSync(`${file}.bak`, "utf8")).to.equal("one");
    expect(readdirSync(dirname(file)).sort()).to.deep.equal(["prod.json", "prod.json.bak"]);
    expect(listStacks(backend(), "demo")).to.deep.equal(["prod"]);
  });

  it("keeps the last state of a removed stack", () => {
    writeState(backend(), "demo", "prod", "last");
    removeState(backend(), "demo", "prod");
    expect(readState(backend(), "demo", "prod")).to.equal(undefined);
    expect(readFileSync(`${stateFile(backend(), "demo", "prod")}.bak`, "utf8")).to.equal("last");
  });

  it("rejects compressed state instead of treating the stack as missing", () => {
    mkdirSync(dirname(stateFile(backend(), "demo", "prod")), { recursive: true });
    writeFileSync(`${stateFile(backend(), "demo", "prod")}.gz`, "");
    expectError(() => readState(backend(), "demo", "prod"), "unsupported");
  });
});
