// Writes a release's site: stacks on simulated nodes, a kubespray recovery, a fleet, and samples of the other stored formats.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { stringify } from "yaml";
import {
  advance,
  createWorld,
  createWorldFile,
  injectFault,
  kubeadmNodes,
  kubeadmTopology,
  observeNode,
  openWorldFile,
} from "../../src/simulator";
import { misspeltScheduler } from "../simulator/worlds";
import { createSite, originalDirectory, releasesDirectory, repository, type Site } from "./site";

const nodes = kubeadmNodes(3);
/** One of each kind. */
const scenarios = [
  "lost-two-masters",
  "pks-lost-job-directory",
  "broken-static-pods",
  "zone-outage-without-singletons",
];
const stored = /^(Pulumi\.\w+\.yaml|fleet\.yaml|(etcd-)?world\.json|(observation|result)\.json)$/;
const storedDirectories = ["files", "kubespray", "manifests", "recovery", "scenarios", "state"];
/** The engine's copies of earlier states. */
const stateCopies = /\/\.pulumi\/(backups|history|locks)$|\.bak$/;

function quorate(site: Site, line: string): string {
  const words = [path.join(repository, "bin/quorate.js"), ...line.split(" ")];
  const options = { cwd: site.directory, env: site.env, encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, words, options);
  if (status !== 0) throw new Error(`quorate ${line}: exit code ${status}\n${stdout}${stderr}`);
  return stdout;
}

function createStack(site: Site, name: string, settings: object): void {
  const config = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`quorate:${key}`, value]));
  fs.writeFileSync(site.path(`Pulumi.${name}.yaml`), stringify({ config }));
  quorate(site, `stack init ${name}`);
}

/** Creates healthy simulated nodes, and returns the settings of a stack for them. */
function createCluster(site: Site, worldFile: string) {
  const world = site.path(worldFile);
  createWorldFile(world, createWorld(kubeadmTopology(nodes), "fixture"));
  const entries = nodes.map(({ name, address }) => [
    name,
    { access: { kind: "simulated", world }, values: { address } },
  ]);
  return { topology: "kubeadm", manifests: site.path("manifests"), nodes: Object.fromEntries(entries) };
}

async function writeProd(site: Site): Promise<void> {
  const cluster = createCluster(site, "world.json");
  createStack(site, "prod", cluster);
  quorate(site, "config set --secret site:token not-a-real-token --stack prod");
  quorate(site, "up --yes --stack prod");
  const world = openWorldFile(site.path("world.json"));
  await world.change((before) => ({
    world: advance(injectFault(before, misspeltScheduler("cp-1")), 400),
    result: undefined,
  }));
  fs.writeFileSync(site.path("observation.json"), JSON.stringify(observeNode(world.read(), "cp-1")));
  fs.writeFileSync(site.path("result.json"), quorate(site, "preview --json --stack prod"));
  const { nodes: declared, ...defaults } = cluster;
  fs.writeFileSync(site.path("fleet.yaml"), stringify({ defaults, clusters: { seoul: { nodes: declared } } }));
  quorate(site, "fleet init");
}

function writeFileTree(site: Site): string {
  fs.mkdirSync(site.path("files/nodes/cp-0/etc"), { recursive: true });
  fs.writeFileSync(site.path("files/nodes/cp-0/etc/site.yaml"), "node: {{name}}\n");
  const index = { nodes: { "cp-0": { "/etc/site.yaml": { kind: "configuration" } } } };
  fs.writeFileSync(site.path("files/index.yaml"), stringify(index));
  return site.path("files");
}

/** The stack whose state records etcd's identity and a declared file. */
function writeEtcd(site: Site): void {
  const members = nodes.map(({ name, address }) => [
    name,
    { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` },
  ]);
  createStack(site, "etcd", {
    ...createCluster(site, "etcd-world.json"),
    etcd: { runner: { kind: "static-pod" }, members: Object.fromEntries(members) },
    files: writeFileTree(site),
  });
  quorate(site, "up --yes --stack etcd");
}

function writeRecovery(site: Site): void {
  createStack(site, "recovery", {
    topology: "kubespray",
    inventory: site.path("kubespray/hosts.ini"),
    output: site.path("recovery"),
    kubesprayVersion: "v2.31.0",
    brokenEtcd: ["m1"],
    brokenControlPlane: ["m1"],
    run: false,
  });
  quorate(site, "up --yes --stack recovery");
}

/** Replaces the checkout's path, which the state has in source positions. */
function hideCheckout(directory: string): void {
  const fromSite = path.relative(originalDirectory, repository);
  for (const name of fs.readdirSync(directory, { recursive: true, encoding: "utf8" })) {
    const file = path.join(directory, name);
    if (!name.endsWith(".json")) continue;
    const text = fs.readFileSync(file, "utf8");
    fs.writeFileSync(
      file,
      text.replaceAll(`${fromSite}/`, "../quorate/").replaceAll(`${repository}/`, "/tmp/quorate/"),
    );
  }
}

export async function writeSite(target: string): Promise<void> {
  const site = createSite(originalDirectory);
  const copy = (source: string, name: string) => fs.cpSync(source, site.path(name), { recursive: true });
  copy(path.join(repository, "stacks/demo/manifests"), "manifests");
  copy(path.join(releasesDirectory, "c042a489/site/kubespray"), "kubespray");
  for (const name of scenarios) copy(path.join(repository, `scenarios/${name}.yaml`), `scenarios/${name}.yaml`);
  quorate(site, "stack init empty");
  await writeProd(site);
  writeEtcd(site);
  writeRecovery(site);
  const names = [...fs.readdirSync(site.directory).filter((name) => stored.test(name)), ...storedDirectories];
  const filter = (file: string) => !stateCopies.test(file);
  for (const name of names) fs.cpSync(site.path(name), path.join(target, name), { recursive: true, filter });
  hideCheckout(target);
}
