// Compares a drift check of 30 real hosts with Ansible. Each host has its own sshd, systemd and containerd.

import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { controlPlaneOfNodes } from "../../src/cli/node-option";
import { mapValues } from "../../src/core/json";
import { emptyProject } from "../../test/cli/simulated-fleet";
import { ansibleEnvironment } from "../../test/real/ansible/ansible";
import { prepareMachine } from "../../test/real/lab/requirements";
import { openSite, type Site } from "../../test/real/lab/site";
import { median } from "../figure";
import { alternate, type Bench, findProgram, measure, quorate, secondsOfCommand } from "../measure";
import { findAnsible, hostOf, useLab } from "../real-nodes";

const hostNames = Array.from({ length: 30 }, (_, index) => `n${index}`);
const services = ["containerd", "dbus"];
/** The ssh connection timeout. Source: src/adapters/open-ssh-node. */
const timeoutSeconds = 10;

const tasks = [
  { setup: { gather_subset: "!all,!min,date_time,platform" } },
  { find: { paths: "/etc/kubernetes/manifests", get_checksum: true } },
  { stat: { path: "/var/lib/etcd/member" } },
  ...services.map((name) => ({ systemd: { name, state: "started" } })),
];

/** Creates a stack of all hosts. Returns a function that times a drift check. */
async function checkOf(bench: Bench, lab: Site) {
  const declared = controlPlaneOfNodes(
    hostNames.map((name) => `${name}=${name}`),
    services,
    lab.sshConfig,
  );
  const project = emptyProject(bench.directory);
  const config = {
    "quorate:topology": "kubeadm",
    "quorate:nodes": mapValues(declared.nodes, ({ access }) => ({ access })),
    "quorate:services": Object.fromEntries(services.map((name) => [name, {}])),
  };
  writeFileSync(join(project.cwd, "stacks/Pulumi.bench.yaml"), stringify({ config }));
  await measure([...quorate, "stack", "init", "bench"], project);
  await measure([...quorate, "up", "--yes", "--skip-preview"], project);
  return (exitCode = 0) => secondsOfCommand([...quorate, "preview", "--expect-no-changes"], { ...project, exitCode });
}

export async function drift(bench: Bench): Promise<void> {
  const lab = useLab(bench, (await prepareMachine()) ?? (await openSite({ hostNames, trees: [], programs: [] })));
  if (lab === undefined) return;
  await Promise.all(lab.hosts.map((host) => host.run("systemctl start containerd")));
  findProgram(bench, "OpenSSH", ["ssh", "-V"]);
  const check = await checkOf(bench, lab);
  const playbook = await playbookOf(bench, lab);
  const { ours, theirs } = await alternate(bench.runs, { ours: check, theirs: playbook ?? (async () => 0) });
  bench.figures.push({
    name: "drift check of 30 nodes",
    unit: "s",
    ours,
    isHeadline: true,
    ...(playbook && { against: { name: "ansible-playbook --check", theirs }, atMost: 0.1 }),
  });
  // A suspended sshd still accepts connections but never responds. Such a host takes longer to detect than a powered-off host.
  await hostOf(lab, 0).run("kill -STOP $(pgrep -o sshd)");
  const { dead } = await alternate(bench.runs, { dead: async () => (await check(5)) - median(ours) });
  bench.figures.push({
    name: "extra time with 1 of 30 nodes unresponsive",
    unit: "s",
    ours: dead,
    atMost: timeoutSeconds,
  });
}

async function playbookOf(bench: Bench, lab: Site): Promise<(() => Promise<number>) | undefined> {
  const ansible = await findAnsible(bench);
  if (ansible === undefined) return undefined;
  const file = join(bench.directory, "check.yml");
  writeFileSync(
    file,
    stringify([{ hosts: "all", gather_facts: false, vars: { ansible_python_interpreter: "/usr/bin/python3" }, tasks }]),
  );
  return () => {
    // A new ControlPath for each run, so that Ansible also starts without open connections.
    const ssh = `-F ${lab.sshConfig} -o ControlMaster=auto -o ControlPersist=30 -o ControlPath=${mkdtempSync(join(bench.directory, "ssh-"))}/%n`;
    const env = { ...ansibleEnvironment(ansible), ANSIBLE_PIPELINING: "true", ANSIBLE_SSH_ARGS: ssh };
    return secondsOfCommand([ansible.playbook, "--check", "--forks", "30", "-i", hostNames.join(), file], { env });
  };
}
