// A simulated director in front of the PKS lab's real masters. Its ssh tasks create and remove users on them, and it reports their
// host keys. When it deletes or creates a VM, it stops or starts that master's processes.

import { spawnSync } from "node:child_process";
import { systemClock } from "../../../src/adapters/system-clock";
import { createServerCertificate, serveDirector } from "../../../src/bosh/simulated/https-server";
import { followClock } from "../../../src/bosh/simulated/practice";
import { buildDeployment } from "../../../src/bosh/simulated/scenarios";
import { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import type { SimulatedInstance, SimulatedProcess } from "../../../src/bosh/simulated/world";
import { createPrng } from "../../../src/core/prng";
import { VirtualClock } from "../../../src/core/virtual-clock";
import type { PksLab } from "./lab";

export const labDeployment = "service-instance_0f1e2d3c";
export const labSecret = "not-a-secret";
const jobs = ["etcd", "fluentd"];
const workerId = "2ffa96c5-dc5c-4498-a13f-98ccdaf4f690";

/** A director that is served in front of the masters. */
export type LabDirector = Awaited<ReturnType<typeof serveLabDirector>>;

/** Serves the director. `hostKeyOf` overrides the host key that a master's agent reports. */
export async function serveLabDirector(
  lab: PksLab,
  options: {
    readonly hostKeyOf?: (index: number) => string | undefined;
    /** Whether the resurrector is deployed. Default: false. */
    readonly isResurrectorDeployed?: boolean;
    /** Default: 3. With fewer, the next host is the worker. */
    readonly masters?: number;
    /** Whether the agents report what etcd really does. An API server then runs while most members do. */
    readonly followsEtcd?: boolean;
  } = {},
) {
  const { masters = 3 } = options;
  const hostOf = ({ group, index }: Pick<SimulatedInstance, "group" | "index">) => {
    const host = lab.hosts[group === "master" ? index : masters];
    if (host === undefined) throw new Error(`the lab has no host for ${group} ${index}`);
    return host;
  };
  // The director's hooks are synchronous, so the host must change within the same request.
  const run = (instance: Pick<SimulatedInstance, "group" | "index">, script: string): void => {
    const words = ["-F", lab.sshConfig, "-l", "root", hostOf(instance).name, "bash -s"];
    const ended = spawnSync("ssh", words, { input: `set -e\n${script}\n`, encoding: "utf8", timeout: 60_000 });
    if (ended.status !== 0) throw new Error(`${hostOf(instance).name}: ${script}: ${ended.stderr}`);
  };
  const users: string[] = [];
  const boots: Promise<void>[] = [];
  const clock = new VirtualClock(Date.now());
  const deployment = buildDeployment(
    {
      name: labDeployment,
      releases: [{ name: "kubo", version: "0.31.4" }],
      stemcells: [{ name: "bosh-vsphere-esxi-ubuntu-xenial-go_agent", version: "621.76" }],
      manifest: `name: ${labDeployment}\n`,
    },
    [
      {
        group: "master",
        vmType: "medium.disk",
        jobs,
        instances: lab.instanceIds.slice(0, masters).map((id, index) => ({
          id,
          zone: `pks-az${index + 1}`,
          address: lab.hosts[index]?.address ?? "",
          vm: { cid: `vm-${id}`, agentId: id, createdAtMs: clock.nowMs() },
          diskCid: `disk-${index}`,
        })),
      },
      {
        group: "worker",
        vmType: "xlarge",
        jobs: ["docker", "kubelet"],
        // No test connects to a worker without a host, so its address is unroutable.
        instances: [
          {
            id: workerId,
            zone: "pks-az1",
            address: lab.hosts[masters]?.address ?? "192.0.2.250",
            vm: { cid: `vm-${workerId}`, agentId: workerId, createdAtMs: clock.nowMs() },
          },
        ],
      },
      {
        group: "apply-addons",
        vmType: "medium.disk",
        lifecycle: "errand",
        jobs: [],
        instances: [{ id: "98a4a173-a89b-43f9-8f4d-fce5184b1dc1", zone: "pks-az1", address: "192.0.2.251" }],
      },
    ],
  );
  const director = new SimulatedDirector({
    clock,
    prng: createPrng("lab"),
    name: "lab",
    isResurrectorDeployed: options.isResurrectorDeployed ?? false,
    firstTaskId: 83_546,
    deployments: [deployment],
    hostPublicKeyOf: ({ group, index }) =>
      options.hostKeyOf === undefined
        ? lab.hosts[group === "master" ? index : masters]?.hostKey
        : options.hostKeyOf(index),
    shellHooks: {
      created: (instance, user, publicKey) => {
        users.push(user);
        run(
          instance,
          `mkdir -p /var/vcap/bosh_ssh
useradd -m -d /var/vcap/bosh_ssh/${user} -s /bin/bash -p '*' ${user}
install -d -m 700 -o ${user} /var/vcap/bosh_ssh/${user}/.ssh
cat > /var/vcap/bosh_ssh/${user}/.ssh/authorized_keys <<'KEY'
${publicKey.trim()}
KEY
chown -R ${user} /var/vcap/bosh_ssh/${user}
echo '${user} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/${user}; chmod 440 /etc/sudoers.d/${user}`,
        );
      },
      removed: (instance, user) =>
        run(instance, `userdel -rf ${user} 2>/dev/null || true; rm -f /etc/sudoers.d/${user}`),
    },
    vmHooks: {
      deleted: (instance) =>
        run(
          instance,
          `systemctl stop monit; /var/vcap/jobs/bpm/bin/bpm stop etcd
for user in $(getent passwd | cut -d: -f1 | grep ^bosh_ || true); do userdel -rf $user 2>/dev/null || true; done`,
        ),
      created: (instance) => run(instance, `mkdir -p /var/vcap/jobs/fluentd/bin; ${installCtl}; systemctl start monit`),
      rebooted: (instance) => void boots.push(hostOf(instance).powerOn()),
    },
  });
  const master = (index: number) => director.instance(labDeployment, "master", lab.instanceIds[index] ?? "");
  const followEtcd = async (): Promise<void> => {
    const hosts = lab.hosts.slice(0, masters);
    const runs = await Promise.all(
      hosts.map(async (host) => host.isOn && (await host.ssh("pgrep -x etcd")).exitCode === 0),
    );
    const hasQuorum = 2 * runs.filter(Boolean).length > masters;
    for (const [index, isRunning] of runs.entries())
      for (const process of master(index).vm?.isStopped ? [] : (master(index).vm?.processes ?? []))
        if (process.name !== "fluentd" && process.state !== "starting")
          process.state = (process.name === "etcd" ? isRunning : hasQuorum) ? "running" : "failing";
  };
  const tick = followClock(clock, systemClock(), 100);
  const certificate = await createServerCertificate(["127.0.0.1"]);
  const served = await serveDirector(director, {
    certificate,
    authentication: { kind: "basic", client: "ops_manager", secret: labSecret },
    port: 0,
    beforeAnswer: async (url) => {
      tick();
      await Promise.all(boots);
      if (options.followsEtcd && url.endsWith("format=full")) await followEtcd();
    },
  });
  /** Returns the bosh_* users that exist on any master. */
  const usersLeft = async (): Promise<readonly string[]> => {
    const found = await Promise.all(
      lab.hosts.map((host) => host.run("getent passwd | cut -d: -f1 | grep ^bosh_ || true")),
    );
    return found.flatMap((text) => text.split("\n")).filter((name) => name !== "");
  };
  /** Sets the state that a master's agent reports for a process. */
  const agentSays = (index: number, name: string, said: Partial<SimulatedProcess>): void => {
    const { vm } = master(index);
    const process = vm?.processes.find((candidate) => candidate.name === name);
    if (process === undefined) throw new Error(`master ${index} has no ${name}`);
    Object.assign(process, said);
  };
  /** Removes the job's directory, as in the PKS recovery exercise. */
  const breakFluentd = async (index: number): Promise<void> => {
    await lab.hosts[index]?.run("rm -rf /var/vcap/jobs/fluentd");
    agentSays(index, "fluentd", { state: "unknown", hasJobDirectory: false });
  };
  /** Restores the job's directory manually. */
  const repairFluentd = async (index: number): Promise<void> => {
    await lab.hosts[index]?.run(`mkdir -p /var/vcap/jobs/fluentd/bin; ${installCtl}`);
    agentSays(index, "fluentd", { state: "running", hasJobDirectory: true });
  };
  const powerOff = async (index: number): Promise<void> => {
    await lab.hosts[index]?.powerOff();
    Object.assign(master(index).vm, { isPoweredOn: false });
  };
  const caCertificate = certificate.certificate;
  return {
    director,
    served,
    caCertificate,
    users,
    usersLeft,
    master,
    powerOff,
    agentSays,
    breakFluentd,
    repairFluentd,
  };
}

const installCtl =
  "printf '#!/bin/sh\\nexit 0\\n' > /var/vcap/jobs/fluentd/bin/ctl; chmod 755 /var/vcap/jobs/fluentd/bin/ctl";

// monit 5.2.5 is no longer available, so this wrapper imitates its `summary` and passes other commands to the real monit.
const monit525 = `#!/bin/sh
if [ "$1" != summary ]; then exec /usr/bin/monit -B -c /var/vcap/bosh/etc/monitrc "$@"; fi
ctl=/var/vcap/jobs/fluentd/bin/ctl
if [ -x $ctl ]; then state=running; else
  state='not monitored - restart pending'
  echo "/var/vcap/monit/job/0006_fluentd.monitrc:3: Warning: the executable does not exist '$ctl'"
fi
etcd=running; pgrep -x etcd >/dev/null || etcd='not monitored'
printf "The Monit daemon 5.2.5 uptime: 21m\\n\\nProcess 'etcd'                      %s\\n" "$etcd"
printf "Process 'fluentd'                   %s\\nSystem 'system_localhost'           running\\n" "$state"
`;

/** Installs the fluentd job and the monit wrapper on every master. */
export async function installFluentd(lab: PksLab): Promise<void> {
  for (const host of lab.hosts) {
    await host.run(
      `mkdir -p /var/vcap/jobs/fluentd/bin /var/vcap/monit/job; ${installCtl}
cat > /var/vcap/monit/job/0006_fluentd.monitrc <<'END'
check process fluentd
  with pidfile /var/vcap/sys/run/fluentd.pid
  start program "/var/vcap/jobs/fluentd/bin/ctl start"
  stop program "/var/vcap/jobs/fluentd/bin/ctl stop"
END
cat > /var/vcap/bosh/bin/monit && chmod 755 /var/vcap/bosh/bin/monit`,
      { input: monit525 },
    );
  }
}
