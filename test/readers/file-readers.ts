// Readers for files that users and other tools write: inventories, project config and state, scenarios and records.

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { privateDirectory } from "../../src/adapters/private-directory";
import { readBackupRecord } from "../../src/backup/repository/local-backup-store";
import { openCheckpoint, parseCheckpoint, renderCheckpoint } from "../../src/engine/checkpoint";
import { openBackend } from "../../src/engine/file-backend";
import { removeLocks } from "../../src/engine/lock";
import type { Crypter } from "../../src/engine/passphrase";
import { readProject, readSelectedStack, writeSelectedStack } from "../../src/engine/project";
import { StackConfig } from "../../src/engine/stack-config";
import { parseFacts } from "../../src/kubespray/read/facts-file";
import { parseVariables } from "../../src/kubespray/read/parse-yaml";
import { readInventory } from "../../src/kubespray/read/read-site";
import { readSshArguments } from "../../src/kubespray/read/ssh-arguments";
import { parseRunRecord } from "../../src/reports/run-record";
import { parseScenario } from "../../src/simulator/scenario";
import { recoveryOf } from "../kubespray/derived-situation";
import { provenSituations } from "../kubespray/proven-situations";
import { type Reader, textReader } from "./reader";

const root = join(__dirname, "../..");
const text = (path: string) => readFileSync(join(root, path), "utf8");
const filesIn = (path: string, ending: string) =>
  readdirSync(join(root, path), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(ending))
    .sort()
    .map((file) => text(join(path, file)));

// The directory for readers that need files. It is removed when the process exits.
let own: string | undefined;
function place(path: string): string {
  own ??= privateDirectory().path;
  const full = join(own, path);
  if (!existsSync(dirname(full))) mkdirSync(dirname(full), { recursive: true });
  return full;
}

/** Returns a reader that writes its input to `path`. `beside` lists other files that must exist. */
function fileReader(
  name: string,
  path: string,
  samples: readonly string[],
  read: (file: string) => unknown,
  beside: Readonly<Record<string, string>> = {},
): Reader {
  let isReady = false;
  return {
    name,
    samples: samples.map((sample) => Buffer.from(sample)),
    read: (input) => {
      if (!isReady) for (const [other, content] of Object.entries(beside)) writeFileSync(place(other), content);
      isReady = true;
      writeFileSync(place(path), input);
      return read(place(path));
    },
  };
}

/** A no-op crypter that accepts any ciphertext. */
const openCrypter: Crypter = { salt: "v1:x", encrypt: (plain) => plain, decrypt: (sealed) => sealed };
const secret = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: '{"a":[1]}' };
const states = filesIn("test/conformance/pulumi/basic", ".state.json").map((state) =>
  state.replaceAll(/\{"4dabf18193072939515e22adb298388d":[^{}]*\}/g, JSON.stringify(secret)),
);

function readConfig(file: string): void {
  const config = StackConfig.read(readProject(dirname(file)), "prod");
  config.hasSecrets();
  config.findSalt();
  config.decrypt(openCrypter);
}

const recoveries = provenSituations.map(({ name }) => recoveryOf(name).files);
const generated = (name: string) => recoveries.flatMap((files) => files[name] ?? []);
const inventories = [text("stacks/demo/kubespray/hosts.ini"), ...generated("hosts.ini")];
const yamlInventories = generated("hosts.yml");
const stackFiles = filesIn("stacks", ".yaml").filter((file) => file.includes("config:"));
const backup = {
  version: 1,
  takenAt: "2026-11-21T10:00:00.000Z",
  files: [{ name: "snapshot.db", kind: "snapshot", sha256: "0".repeat(64), bytes: 20 }],
};
const hostFacts = { host: "node1", isReachable: true, isHealthyVoter: true, raftIndex: "18446744073709551615" };
const lock = { pid: 1, username: "op", hostname: "jump", timestamp: "2026-11-21T10:00:00Z", machine: "a", boot: "b" };
const seen = { kind: "seen", atMs: 1, places: [{ name: "cp-0", items: [{ name: "etcd", health: "up", detail: "" }] }] };
const tsconfig =
  '{\n  // newest\n  "extends": "./base.json",\n  "compilerOptions": { "target": "ES2022", "strict": true, }\n}\n';

/** This module is already loaded, because it compiles the tests. */
const { readSettings } = require("../../src/engine/typescript.js") as {
  readonly readSettings: (file: string) => unknown;
};

/** The readers of files. */
export const fileReaders: readonly Reader[] = [
  fileReader("inventory (INI)", "site/hosts.ini", inventories, readInventory),
  fileReader("inventory (YAML)", "site/hosts.yml", yamlInventories, readInventory),
  textReader("variables", [...generated("recovery-vars.yml"), ...yamlInventories], (input) =>
    parseVariables("all.yml", input),
  ),
  textReader("observed facts", [JSON.stringify({ verdict: "minority-lost", hosts: [hostFacts] })], (input) =>
    parseFacts("facts.json", input),
  ),
  textReader("ssh arguments", ["-F ssh.cfg -o ProxyJump=\"jump\" -J 'a b' -i ~/.ssh/id -oUser=ops"], (input) =>
    readSshArguments(input, "/site"),
  ),
  fileReader("Pulumi.yaml", "project/Pulumi.yaml", [text("Pulumi.yaml")], (file) => readProject(dirname(file))),
  fileReader("stack config", "configured/Pulumi.prod.yaml", stackFiles, readConfig, {
    "configured/Pulumi.yaml": "name: demo\nruntime: nodejs\n",
  }),
  fileReader(
    "selected stack",
    "selected/any.json",
    ['{"stack":"organization/demo/prod"}'],
    (file) => {
      const project = readProject(dirname(file));
      const env = { PULUMI_HOME: dirname(file) };
      writeSelectedStack(project, env, "prod");
      const [written = ""] = readdirSync(join(dirname(file), "workspaces"));
      writeFileSync(join(dirname(file), "workspaces", written), readFileSync(file));
      return readSelectedStack(project, env);
    },
    { "selected/Pulumi.yaml": "name: demo\nruntime: nodejs\n" },
  ),
  fileReader("state directory layout", "backend/.pulumi/meta.yaml", ["version: 1\n"], (file) =>
    openBackend({ url: "file://", root: dirname(dirname(file)) }),
  ),
  fileReader("stack lock", "locked/.pulumi/locks/organization/demo/prod/a.json", [JSON.stringify(lock)], (file) =>
    removeLocks({ url: "file://", root: file.slice(0, file.indexOf("/.pulumi")) }, "demo", "prod"),
  ),
  textReader("stack state", states, (input) => {
    const checkpoint = parseCheckpoint(openCheckpoint(input), openCrypter);
    renderCheckpoint(checkpoint, openCrypter, new Date(0));
  }),
  fileReader("tsconfig.json", "program/tsconfig.json", [tsconfig], readSettings, {
    "program/base.json": '{"compilerOptions":{"experimentalDecorators":true}}',
  }),
  textReader("scenario", [...filesIn("scenarios", ".yaml"), ...filesIn("test/scenarios/rehearse", ".yaml")], (input) =>
    parseScenario(input, "scenario.yaml"),
  ),
  fileReader("backup record", "backups/one/backup.json", [JSON.stringify(backup)], (file) => {
    try {
      readBackupRecord(dirname(file));
    } catch (error) {
      // The restore command reports this error in its own message.
      if (!(error instanceof Error) || !error.message.includes("is not a backup")) throw error;
    }
  }),
  textReader("run record", [`${JSON.stringify(seen)}\n{"kind":"said","atMs":2,"text":"a"}\n`], parseRunRecord),
];
