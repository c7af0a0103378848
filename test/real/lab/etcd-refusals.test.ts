// Breaks etcdctl, certificates or the network. Quorate must report the right state, refuse with a reason, and change nothing.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import type { EtcdClusterStateKind } from "../../../src/etcd/assessment";
import { chooseCases } from "../../matrix";
import { declareEtcdctl, systemdProject } from "./etcd-project";
import {
  Authority,
  type CertificateRequest,
  type LabHost,
  labOrSkip,
  openSystemdEtcdLab,
  openTimeoutMs,
  type SystemdEtcdLab,
  waitUntil,
} from "./lab";
import { expectExit, type Project } from "./project";

interface Refusal {
  readonly name: string;
  readonly kind: "tool" | "certificate" | "authority" | "network";
  /** Injects the fault into these hosts. */
  make(lab: SystemdEtcdLab, hosts: readonly LabHost[]): Promise<unknown>;
  /** How many of the three hosts get the fault. */
  readonly count: 1 | 3;
  /** The acceptable cluster states. */
  readonly verdicts: readonly EtcdClusterStateKind[];
}

const tool = "/usr/local/bin/etcdctl";
const folder = "/etc/ssl/etcd/ssl";
const dayMs = 24 * 3_600_000;
const onEach = (hosts: readonly LabHost[], command: string) => Promise.all(hosts.map((host) => host.run(command)));
const replaceTool = (text: string) => (_lab: SystemdEtcdLab, hosts: readonly LabHost[]) =>
  onEach(hosts, `mv ${tool} ${tool}.away; printf '#!/bin/sh\\n%s\\n' '${text}' > ${tool}; chmod +x ${tool}`);

type Role = "member" | "admin";

/** Replaces a certificate with one from this CA. */
async function issueTo(host: LabHost, role: Role, authority: Authority, valid: Partial<CertificateRequest> = {}) {
  const { certificate, key } = await authority.issue({
    commonName: `etcd-${role}-${host.name}`,
    alternativeNames: [`DNS:${host.name}`, "DNS:localhost", `IP:${host.address}`, "IP:127.0.0.1"],
    ...valid,
  });
  writeFileSync(join(host.diskDirectory, folder, `${role}-${host.name}.pem`), certificate);
  writeFileSync(join(host.diskDirectory, folder, `${role}-${host.name}-key.pem`), key);
}

/** Installs an invalid member or admin certificate. The member is restarted to load its certificate. */
function replaceCertificate(role: Role, fault: "expired" | "not valid yet" | "foreign") {
  return async (lab: SystemdEtcdLab, hosts: readonly LabHost[]): Promise<void> => {
    for (const [index, host] of hosts.entries()) {
      const authority =
        fault === "foreign"
          ? await Authority.create(join(host.diskDirectory, `root/foreign-${role}-${index}`))
          : lab.authority;
      const now = Date.now();
      await issueTo(host, role, authority, {
        ...(fault === "expired" ? { validFrom: new Date(now - 9 * dayMs), validUntil: new Date(now - dayMs) } : {}),
        ...(fault === "not valid yet" ? { validFrom: new Date(now + dayMs) } : {}),
      });
      if (role === "member") await host.run("systemctl restart --no-block etcd");
    }
  };
}

/** Simulates reinstalled hosts: each has no data, a new CA, and certificates from that CA. */
async function rebuild(_lab: SystemdEtcdLab, hosts: readonly LabHost[]): Promise<void> {
  for (const host of hosts) {
    await host.run("systemctl stop etcd; rm -r /var/lib/etcd/member");
    const authority = await Authority.create(join(host.diskDirectory, "root/rebuilt"));
    writeFileSync(join(host.diskDirectory, folder, "ca.pem"), authority.own.certificate);
    for (const role of ["member", "admin"] as const) await issueTo(host, role, authority);
  }
}

const tools = (["is missing", "hangs", "prints garbage", "cannot be executed"] as const).flatMap((how) =>
  ([1, 3] as const).map(
    (count): Refusal => ({
      name: `the declared etcdctl ${how} on ${count} of 3`,
      kind: "tool",
      count,
      make: {
        "is missing": (_lab: SystemdEtcdLab, hosts: readonly LabHost[]) => onEach(hosts, `mv ${tool} ${tool}.away`),
        hangs: replaceTool("exec sleep 1000"),
        "prints garbage": replaceTool('echo "[{\\"Status\\": nonsense"; exit 0'),
        "cannot be executed": (_lab: SystemdEtcdLab, hosts: readonly LabHost[]) => onEach(hosts, `chmod 0644 ${tool}`),
      }[how],
      verdicts: how === "hangs" ? ["timed-out"] : ["tool-failure", "unknown"],
    }),
  ),
);
const certificates = (["expired", "not valid yet", "foreign"] as const).flatMap((fault): readonly Refusal[] => [
  {
    name: `the member's certificate is ${fault}`,
    kind: "certificate",
    count: 1,
    make: replaceCertificate("member", fault),
    verdicts: ["certificates"],
  },
  {
    name: `the client's certificate is ${fault} everywhere`,
    kind: "certificate",
    count: 3,
    make: replaceCertificate("admin", fault),
    verdicts: ["certificates", "tool-failure", "unknown"],
  },
]);
const authorities: readonly Refusal[] = [
  {
    name: "a node was reinstalled without data and with its own CA",
    kind: "authority",
    count: 1,
    make: rebuild,
    verdicts: ["minority-lost", "certificates"],
  },
];
const network: readonly Refusal[] = [
  {
    name: "the peers cannot reach a member, and the operator can",
    kind: "network",
    count: 1,
    make: (_lab, hosts) =>
      onEach(hosts, "iptables -A INPUT -p tcp --dport 2380 -j DROP; iptables -A OUTPUT -p tcp --dport 2380 -j DROP"),
    verdicts: ["minority-lost"],
  },
  {
    name: "a node has no power",
    kind: "network",
    count: 1,
    make: (_lab, hosts) => Promise.all(hosts.map((host) => host.powerOff())),
    verdicts: ["minority-lost"],
  },
];
const all = [...tools, ...certificates, ...authorities, ...network];

describe("etcd faults that up refuses to repair", function () {
  this.timeout(10 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
  });
  // Use a new project, because the old project would treat the reset cluster as one that lost data.
  beforeEach(async () => {
    await lab.reset();
    project = await systemdProject(lab);
  });
  afterEach(() => project?.remove());
  after(() => lab?.close());

  /** Returns everything that a repair would change on a host: data files, configuration, pauses and certificates. */
  const stateOf = (host: LabHost) =>
    host.run(
      "ls -i /var/lib/etcd/member/wal/0000000000000000-0000000000000000.wal /var/lib/etcd/member/snap/db /etc/etcd.env;" +
        " sha256sum /etc/etcd.env; ls /run/systemd/system/etcd.service.d /var/lib/etcd-archive 2>&1; ls /etc/ssl/etcd/ssl",
    );
  const processOf = (host: LabHost) =>
    host.run("systemctl show -p MainPID,ExecMainStartTimestampMonotonic,ActiveState etcd");

  it("observes a member without etcdctl, and replaces no other member until etcdctl is back", async () => {
    const [first = expect.fail(), toolless = expect.fail(), wiped = expect.fail()] = lab.hosts;
    await toolless.run(`mv ${tool} ${tool}.away`);
    expect(expectExit(await project.up("--json"), 0)).to.contain("etcdctl-missing");
    const members = await lab.etcdctl("member list", first);
    await wiped.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
    expect(expectExit(await project.up(), 3)).to.contain("etcd-tool-failure");
    expect(await lab.etcdctl("member list", first)).to.equal(members);
    await toolless.run(`mv ${tool}.away ${tool}`);
    expectExit(await project.up(), 0);
  });

  for (const { name, kind, make, count, verdicts } of chooseCases(
    "etcd faults that up refuses to repair",
    all,
    ({ kind }) => kind,
  )) {
    it(`reports the problem and changes nothing when ${name}`, async () => {
      if (kind === "tool") declareEtcdctl(project, tool);
      const first = await project.up();
      expect(first.exitCode, first.output).to.equal(0);
      await lab.writeKeys(100);
      const hosts = count === 1 ? lab.hosts.slice(1, 2) : lab.hosts;
      const on = () => lab.hosts.filter((host) => host.isOn);
      await make(lab, hosts);
      // systemd keeps restarting a member whose certificate is rejected.
      const steady = () => on().filter((host) => kind !== "certificate" || count === 3 || !hosts.includes(host));
      const observe = async () => ({
        states: await Promise.all(on().map(stateOf)),
        processes: await Promise.all(steady().map(processOf)),
        // If all three hosts have the fault, no client can change the membership.
        members: count === 1 ? await lab.etcdctl("member list", lab.hosts[0] ?? expect.fail()) : "",
      });
      // After a restart or a partition, the member needs a moment to reach its final state.
      const expectedVerdict = new RegExp(`etcdVerdict: .* => "(${verdicts.join("|")})"`);
      const preview = await waitUntil(
        "the preview to report the fault",
        async () => {
          const end = await project.preview("--diff");
          if (!expectedVerdict.test(end.output)) throw new Error(end.output);
          return end;
        },
        { deadlineMs: 120_000 },
      );
      const exitCodes = verdicts.includes("timed-out") ? [5] : [3, 4];
      expect(preview.exitCode, preview.output).to.be.oneOf(exitCodes);
      expect(preview.output).to.match(/\([a-z]+(-[a-z]+)+\)\n +next: /);
      const before = await observe();
      const up = await project.up("--diff");
      expect(up.exitCode, up.output).to.be.oneOf(exitCodes);
      expect(up.output, up.output).to.match(expectedVerdict);
      expect(await observe()).to.deep.equal(before);
    });
  }
});
