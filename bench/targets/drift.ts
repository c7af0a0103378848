// Compares a drift check of 30 real hosts with Ansible. Each host has its own sshd, systemd and containerd.

import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { controlPlaneOfNodes } from "../../src/cli/options/nodes";
import { mapValues } from "../../src/core/json";
import { quoteWord } from "../../src/core/quote";
import { emptyProject } from "../../test/cli/simulated-fleet";
import { ansibleEnvironment } from "../../test/real/ansible/ansible";
import { prepareMachine } from "../../test/real/lab/requirements";
import { openSite, type Site } from "../../test/real/lab/site";
import { median } from "../figure";
import { alternate, type Bench, findProgram, measure, quorate, secondsOfCommand } from "../measure";
import { findAnsible, hostOf, useLab } from "../real-nodes";

const hostNames = Array.from({ length: 30 }, (_, index) => `n${index}`);
const services = ["containerd", "dbus"];
/** The declared files, with their content. */
const files = {
  "/etc/containerd/config.toml": "version = 2\n",
  "/etc/systemd/system/containerd.service.d/limits.conf": "[Service]\nLimitNOFILE=1048576\n",
};
/** The ssh connection timeout. Source: src/adapters/open-ssh-node. */
const timeoutSeconds = 10;

const tasks = [
  { setup: { gather_subset: "!all,!min,date_time,platform" } },
  { find: { paths: "/etc/kubernetes/manifests", get_checksum: true } },
  { stat: { path: "/var/lib/etcd/member" } },
  ...services.map((name) => ({ systemd: { name, state: "started" } })),
  ...Object.keys(files).map((path) => ({ stat: { path, get_checksum: true } })),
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
    "quorate:files": "files",
  };
  const index = {
    common: mapValues(files, () => ({ kind: "configuration", services: ["containerd"] })),
    nodes: mapValues(declared.nodes, () => ({})),
  };
  const contents = Object.entries(files).map(([path, text]) => [`common${path}`, text] as const);
  for (const [name, text] of [["index.yaml", stringify(index)], ...contents] as const) {
    const file = join(project.cwd, "stacks/files", name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  writeFileSync(join(project.cwd, "stacks/Pulumi.bench.yaml"), stringify({ config }));
  await measure([...quorate, "stack", "init", "bench"], project);
  await measure([...quorate, "up", "--yes", "--skip-preview"], project);
  return (exitCode = 0) => secondsOfCommand([...quorate, "preview", "--expect-no-changes"], { ...project, exitCode });
}

export async function drift(bench: Bench): Promise<void> {
  const lab = useLab(bench, (await prepareMachine()) ?? (await openSite({ hostNames, trees: [], programs: [] })));
  if (lab === undefined) return;
  const writes = Object.entries(files).map(
    ([path, text]) => `mkdir -p ${dirname(path)}; printf %s ${quoteWord(text)} >${path}`,
  );
  const setUp = [...writes, "systemctl daemon-reload", "systemctl start containerd"].join("; ");
  await Promise.all(lab.hosts.map((host) => host.run(setUp)));
  findProgram(bench, "OpenSSH", ["ssh", "-V"]);
  const check = await checkOf(bench, lab);
  const playbook = await playbookOf(bench, lab);
  // OpenSSH 9.0 to 9.8 default to a key exchange that takes a tenth of a second. Older and newer versions have a fast one.
  const checkWithCurve25519 = () => {
    const sshConfig = readFileSync(lab.sshConfig, "utf8");
    writeFileSync(lab.sshConfig, `KexAlgorithms curve25519-sha256\n${sshConfig}`);
    return check().finally(() => writeFileSync(lab.sshConfig, sshConfig));
  };
  const input = hostNames.join("\n");
  const logIn = ["xargs", "-P", "8", "-I{}", "ssh", "-n", "-F", lab.sshConfig, "{}", "true"];
  const { ours, fast, theirs, logins } = await alternate(bench.runs, {
    ours: check,
    fast: checkWithCurve25519,
    theirs: playbook ?? (async () => 0),
    logins: () => secondsOfCommand(logIn, { input }),
  });
  const against = (seconds: readonly number[]) =>
    playbook && { against: { name: "ansible-playbook --check", theirs: seconds } };
  const withoutLogins = (seconds: readonly number[]) => seconds.map((all, run) => all - (logins[run] ?? Number.NaN));
  bench.figures.push(
    { name: "drift check of 30 nodes", unit: "s", ours, ...against(theirs) },
    {
      name: "drift check of 30 nodes, without the time of the bare logins",
      unit: "s",
      ours: withoutLogins(ours),
      ...against(withoutLogins(theirs)),
      ...(playbook && { atMost: 0.08 }),
    },
    { name: "30 ssh logins that run nothing", unit: "s", ours: logins },
  );
  const usual = { name: "the default key exchange", theirs: ours };
  bench.figures.push({ name: "drift check with curve25519", unit: "s", ours: fast, against: usual });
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
