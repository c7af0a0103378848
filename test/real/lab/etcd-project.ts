// A user's project that declares the etcd of a lab.

import * as fs from "node:fs";
import * as path from "node:path";
import { parse, stringify } from "yaml";
import type { SystemdEtcdLab } from "./lab";
import { Project } from "./project";

/** The parts of a lab that its stack config needs. */
export interface PksHosts {
  readonly sshConfig: string;
  readonly hostNames: readonly string[];
  readonly instanceIds: readonly string[];
}

/** A project for the masters of a PKS lab, with an empty stack. `etcd` adds to the etcd part. */
export async function pksProject(lab: PksHosts, etcd: object = {}): Promise<Project> {
  const project = new Project("masters");
  writePksStack(project, lab, etcd);
  await project.succeed("stack", "init", project.stack);
  return project;
}

/** Overwrites the stack config file. */
export function writePksStack(project: Project, lab: PksHosts, etcd: object = {}, more: object = {}): void {
  const access = (host: string) => ({ kind: "ssh", host, configFile: lab.sshConfig });
  const member = (index: number) => ({
    name: lab.instanceIds[index],
    peerUrl: `https://master-${index}.etcd.cfcr.internal:2380`,
    clientUrl: `https://master-${index}.etcd.cfcr.internal:2379`,
  });
  const config = {
    "quorate:topology": "pks",
    "quorate:nodes": Object.fromEntries(lab.hostNames.map((host) => [host, { access: access(host) }])),
    "quorate:etcd": {
      runner: { kind: "monit" },
      members: Object.fromEntries(lab.hostNames.map((host, index) => [host, member(index)])),
      storedSnapshots: path.join(project.folder, "snapshots"),
      ...etcd,
    },
    ...more,
  };
  const file = path.join(project.folder, "stacks", `Pulumi.${project.stack}.yaml`);
  const kept = fs.existsSync(file) ? (/^encryptionsalt: .*$/m.exec(fs.readFileSync(file, "utf8"))?.[0] ?? "") : "";
  fs.writeFileSync(file, `${kept}\n${stringify({ config })}`);
}

/** Replaces `quorate:etcd` in the existing stack config file. */
export function declareEtcd(project: Project, etcd: object): void {
  declare(project, { "quorate:etcd": etcd });
}

/** Declares a client command, so that the members are queried with it and not over etcd's API. */
export function declareEtcdctl(project: Project, command: string): void {
  extendEtcd(project, { client: { command: [command] } });
}

/** Sets fields of `quorate:etcd` in the existing stack config file. */
export function extendEtcd(project: Project, fields: object): void {
  const file = path.join(project.folder, "stacks", `Pulumi.${project.stack}.yaml`);
  const etcd: object = parse(fs.readFileSync(file, "utf8")).config["quorate:etcd"];
  declareEtcd(project, { ...etcd, ...fields });
}

/** Sets keys in the existing stack config file. */
export function declare(project: Project, more: Readonly<Record<string, unknown>>): void {
  const file = path.join(project.folder, "stacks", `Pulumi.${project.stack}.yaml`);
  const written = parse(fs.readFileSync(file, "utf8")) as { readonly config: Readonly<Record<string, unknown>> };
  fs.writeFileSync(file, stringify({ ...written, config: { ...written.config, ...more } }));
}

/** A project for the nodes of a lab with etcd as a systemd unit, with an empty stack. */
export async function systemdProject(lab: Pick<SystemdEtcdLab, "hosts" | "sshConfig">): Promise<Project> {
  const project = new Project("nodes");
  const nodes = lab.hosts.map(({ name }) => {
    return [name, { access: { kind: "ssh", host: name, configFile: lab.sshConfig } }] as const;
  });
  const members = lab.hosts.map(({ name, address }, index) => {
    const urls = { peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` };
    return [name, { name: `etcd${index + 1}`, ...urls }] as const;
  });
  const config = {
    "quorate:topology": "kubespray",
    "quorate:manifests": "manifests",
    "quorate:nodes": Object.fromEntries(nodes),
    "quorate:services": {},
    "quorate:etcd": {
      runner: { kind: "systemd" },
      members: Object.fromEntries(members),
      owner: "root:root",
      token: "k8s_etcd",
      storedSnapshots: path.join(project.folder, "snapshots"),
    },
  };
  const stacks = path.join(project.folder, "stacks");
  fs.mkdirSync(path.join(stacks, "manifests"));
  fs.writeFileSync(path.join(stacks, `Pulumi.${project.stack}.yaml`), stringify({ config }));
  await project.succeed("stack", "init", project.stack);
  return project;
}
