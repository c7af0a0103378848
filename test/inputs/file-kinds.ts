// The kinds of file that users edit, each with a sample and the function that reads it.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { privateDirectory } from "../../src/adapters/private-directory";
import { isRecoveryError } from "../../src/core/errors";
import { readYamlFields } from "../../src/engine/project";
import { readConfigDocument } from "../../src/engine/stack-config";
import { readFleet } from "../../src/fleet/read-fleet";
import { readInventory, readSite } from "../../src/kubespray/read/read-site";
import { parseDeclaredManifest, readManifestText } from "../../src/nodes/declared-manifest";
import { findDrills } from "../../src/simulator/drill";
import { etcdDrillSchema } from "../../src/simulator/drill/etcd-drill";
import { parseScenario } from "../../src/simulator/scenario";

interface FileKind {
  readonly title: string;
  readonly name: string;
  readonly sample: string;
  /** An unquoted value of the sample. */
  readonly word: string;
  /** Whether Ansible also reads the file. */
  readonly isAnsible?: boolean;
  readonly read: (file: string) => unknown;
}

let folder: string | undefined;

/** Writes a file into a new directory, which is removed when the process exits. */
export function saved(name: string, content: string | Uint8Array): string {
  folder ??= privateDirectory().path;
  const file = path.join(fs.mkdtempSync(path.join(folder, "saved-")), name);
  fs.writeFileSync(file, content);
  return file;
}

/** Returns the message and problems of the input error that reading throws. */
export function refusalOf(read: () => unknown): string {
  try {
    read();
  } catch (error) {
    if (isRecoveryError(error) && error.code === "input") return [error.message, ...error.problems].join("\n");
    throw error;
  }
  return expect.fail("expected an input error");
}

const sample = (file: string) => fs.readFileSync(path.join(__dirname, "../..", file), "utf8");
const withoutPositions = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (key, inner) => (key === "position" ? undefined : inner)));

function readHosts(file: string): unknown {
  const { hosts, groups } = readInventory(file);
  return withoutPositions({ hosts, groups });
}

function readVariables(file: string): unknown {
  const { extraVars } = readSite(saved("hosts.ini", "a\n"), { paths: [file], playbookFolder: undefined });
  return withoutPositions(extraVars[0]?.variables);
}

export const fileKinds: readonly FileKind[] = [
  {
    title: "a stack config file",
    name: "Pulumi.prod.yaml",
    sample: sample("stacks/Pulumi.example.yaml"),
    word: "cp-1.example.org",
    read: (file) => readConfigDocument(file).toJS(),
  },
  { title: "a project file", name: "Pulumi.yaml", sample: sample("Pulumi.yaml"), word: "nodejs", read: readYamlFields },
  {
    title: "a manifest",
    name: "kube-scheduler.yaml",
    sample: sample("stacks/demo/manifests/kube-scheduler.yaml"),
    word: "kube-system",
    read: (file) => parseDeclaredManifest(file, readManifestText(file)).pod,
  },
  {
    title: "a scenario",
    name: "drill.yaml",
    sample: sample("scenarios/lost-one-master.yaml"),
    word: "cp-1",
    read: (file) => findDrills(file).map(({ text }) => parseScenario(text, file, etcdDrillSchema)),
  },
  {
    title: "fleet.yaml",
    name: "fleet.yaml",
    sample: "defaults:\n  topology: kubeadm\nclusters:\n  shop:\n    manifests: shop/pods\n    rehearse: true\n",
    word: "shop/pods",
    read: readFleet,
  },
  {
    title: "a YAML inventory",
    name: "hosts.yml",
    sample:
      "all:\n  hosts:\n    node1:\n      ansible_user: ops\n  children:\n    etcd:\n      hosts:\n        node1:\n",
    word: "ops",
    isAnsible: true,
    read: readHosts,
  },
  {
    title: "a variables file",
    name: "all.yml",
    sample: "etcd:\n  user: ops\n  flags:\n    - --debug\nport: 2379\n",
    word: "ops",
    isAnsible: true,
    read: readVariables,
  },
  {
    title: "an INI inventory",
    name: "hosts.ini",
    sample: sample("stacks/demo/kubespray/hosts.ini"),
    word: "ops",
    isAnsible: true,
    read: readHosts,
  },
];
