// Compares a drift check of 30 real hosts with Ansible. Each host has its own sshd, systemd and containerd.

import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { controlPlaneOfNodes } from "../../src/cli/options/nodes";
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
  const sides = { ours: check, theirs: playbook ?? (async () => 0) };
  const input = hostNames.join("\n");
  const logIn = ["xargs", "-P", "8", "-I{}", "ssh", "-n", "-F", lab.sshConfig, "{}", "true"];
  const { ours, theirs, logins } = await alternate(bench.runs, {
    ...sides,
    logins: () => secondsOfCommand(logIn, { input }),
  });
  const against = (seconds: readonly number[]) =>
    playbook && { against: { name: "ansible-playbook --check", theirs: seconds } };
  bench.figures.push({
    name: "drift check of 30 nodes",
    unit: "s",
    ours,
    isHeadline: true,
    ...against(theirs),
    ...(playbook && { atMost: 0.1 }),
  });
  bench.figures.push({ name: "30 ssh logins that run nothing", unit: "s", ours: logins, ...against(theirs) });
  // OpenSSH 9.0 to 9.8 default to a key exchange that takes a tenth of a second. Older and newer versions have a fast one.
  const sshConfig = readFileSync(lab.sshConfig, "utf8");
  writeFileSync(lab.sshConfig, `KexAlgorithms curve25519-sha256\n${sshConfig}`);
  const fast = await alternate(bench.runs, sides);
  writeFileSync(lab.sshConfig, sshConfig);
  bench.figures.push({
    name: "drift check with curve25519 on both sides",
    unit: "s",
    ours: fast.ours,
    ...against(fast.theirs),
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
