// A copy of the site that a release wrote (releases/README.md), set up to run with today's code.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { parse, stringify } from "yaml";
import { createDemoProject } from "../../src/cli/demo/project";
import { digestOf } from "../../src/kubespray/write/written-recovery";

export const repository = path.resolve(__dirname, "../..");
export const releasesDirectory = path.join(__dirname, "releases");
/** The releases, oldest first. Those before 0.3.0 have no tag, and are named by their commit. */
export const releases = ["2c9218c", "c042a489", "22fcb509", "0.3.0", "0.4.0"] as const;
export type Release = (typeof releases)[number];

/** Returns the releases that have a fixture, such as "site/fleet.yaml". */
export function releasesWith(fixture: string): readonly Release[] {
  return releases.filter((release) => fs.existsSync(path.join(releasesDirectory, release, fixture)));
}

/** The stores that the releases filled from a real etcd. 2c9218c did not seal its records. */
export const releasedStores = ["stack", "policy"].flatMap((format) =>
  releasesWith(`real-backups/${format}`).map((release) => ({
    release,
    format,
    path: path.join(releasesDirectory, release, "real-backups", format),
  })),
);
export const releasedPassphrase = "fixture-backup";

/** Where the releases wrote their sites. */
export const originalDirectory = "/tmp/site";
const recoveryFiles = ["hosts.ini", "prepare.yml", "verify.yml", "recover.sh", "recovery-vars.yml", "PROOF.md"];

/** Logs a warning, so that every result has a message whose fields can be compared. */
const program = `import * as pulumi from "@pulumi/pulumi";
import "./stacks/index";

pulumi.log.warn("a warning of the program");
export const token = new pulumi.Config("site").getSecret("token");
`;
/** Replaces ssh, so that no host is contacted. */
const unreachableSsh = `#!/bin/sh
echo "ssh: connect to host cp-0.invalid port 22: No route to host" >&2
exit 255
`;

export interface Site {
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  path(name: string): string;
  read(name: string): string;
  remove(): void;
}

/** Copies a release's site to a temporary directory. Only the absolute paths in its files change. */
export function copySite(release: Release): Site {
  const site = createSite(fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "quorate-compat-"))));
  relocate(path.join(releasesDirectory, release, "site"), site.directory);
  return site;
}

/** Creates a project without stacks in an empty directory. */
export function createSite(directory: string): Site {
  const inSite = (name: string) => path.join(directory, name);
  const read = (name: string) => fs.readFileSync(inSite(name), "utf8");
  const { environment } = createDemoProject(directory, repository);
  fs.rmSync(inSite("Pulumi.demo.yaml"));
  const project = parse(read("Pulumi.yaml"));
  const runtime = { name: "nodejs", options: { typescript: false, nodeargs: "--require=./dist/typescript.js" } };
  fs.writeFileSync(inSite("Pulumi.yaml"), stringify({ ...project, name: "site", main: "index.ts", runtime }));
  fs.writeFileSync(inSite("index.ts"), program);
  fs.mkdirSync(inSite("bin"));
  fs.writeFileSync(inSite("bin/ssh"), unreachableSsh, { mode: 0o755 });
  const env = {
    ...process.env,
    ...environment,
    PULUMI_STACK: "",
    PULUMI_CONFIG_PASSPHRASE: "fixture",
    XDG_STATE_HOME: inSite("home"),
    PATH: `${inSite("bin")}${path.delimiter}${process.env.PATH}`,
  };
  return { directory, env, path: inSite, read, remove: () => fs.rmSync(directory, { recursive: true, force: true }) };
}

function relocate(source: string, target: string): void {
  const moved = (text: string) => text.replaceAll(originalDirectory, target);
  // The state has a digest of the recovery's files, and these contain paths.
  const recovery = recoveryFiles.map((name) => ({
    path: name,
    text: fs.readFileSync(path.join(source, "recovery", name), "utf8"),
  }));
  const movedDigest = digestOf(recovery.map((file) => ({ ...file, text: moved(file.text) })));
  fs.cpSync(source, target, { recursive: true });
  for (const name of fs.readdirSync(source, { recursive: true, encoding: "utf8" })) {
    if (name.startsWith("backups") || !fs.statSync(path.join(source, name)).isFile()) continue;
    const text = fs.readFileSync(path.join(source, name), "utf8");
    fs.writeFileSync(path.join(target, name), moved(text).replaceAll(digestOf(recovery), movedDigest));
  }
}
