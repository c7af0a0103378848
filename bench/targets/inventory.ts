// Compares `quorate inventory` with `ansible-inventory --list`. Both read an inventory, but quorate also writes and verifies the files
// for a kubespray recovery.

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ansibleEnvironment } from "../../test/real/ansible/ansible";
import { median, numberText, type Point } from "../figure";
import { alternate, type Bench, quorate, secondsOfCommand } from "../measure";
import { flameTable, profile } from "../profile";
import { findAnsible } from "../real-nodes";

const counts = [5000, 20_000, 50_000, 100_000];
const compared = [5000, 50_000];

function inventoryText(format: "ini" | "yaml", count: number): string {
  const hosts = Array.from({ length: count }, (_, index) => `node${index}`);
  const address = (index: number) => `10.${index >> 15}.${(index >> 7) & 255}.${(index & 127) + 1}`;
  const groups = Object.entries({
    kube_control_plane: hosts.slice(0, 3),
    etcd: hosts.slice(0, 3),
    kube_node: hosts.slice(3),
  });
  const lines =
    format === "ini"
      ? [
          "[all]",
          ...hosts.map((host, index) => `${host} ansible_host=${address(index)} ip=${address(index)}`),
          ...groups.flatMap(([name, own]) => [`[${name}]`, ...own]),
          "[k8s_cluster:children]\nkube_control_plane\nkube_node",
        ]
      : [
          "all:\n  hosts:",
          ...hosts.map(
            (host, index) => `    ${host}:\n      ansible_host: ${address(index)}\n      ip: ${address(index)}`,
          ),
          "  children:",
          ...groups.flatMap(([name, own]) => [`    ${name}:\n      hosts:`, ...own.map((host) => `        ${host}:`)]),
          "    k8s_cluster:\n      children:\n        kube_control_plane:\n        kube_node:",
        ];
  return `${lines.join("\n")}\n`;
}

export async function inventory(bench: Bench): Promise<void> {
  const ansible = await findAnsible(bench);
  const output = join(bench.directory, "recovery");
  const lines: Record<string, Point[]> = {};
  for (const format of ["ini", "yaml"] as const) {
    const file = join(bench.directory, `hosts.${format}`);
    const command = () => {
      rmSync(output, { recursive: true, force: true });
      const broken = ["--broken-etcd", "node2", "--broken-control-plane", "node2"];
      return [...quorate, "inventory", "-i", file, ...broken, "--kubespray-version", "v2.28.1", "-o", output];
    };
    const [own, other]: [Point[], Point[]] = [[], []];
    const perHost = new Map<number, number[]>();
    for (const count of counts) {
      writeFileSync(file, inventoryText(format, count));
      const peer = compared.includes(count) ? ansible : undefined;
      const { ours, theirs } = await alternate(bench.runs, {
        ours: () => secondsOfCommand(command()),
        theirs: async () =>
          peer ? secondsOfCommand([peer.inventory, "-i", file, "--list"], { env: ansibleEnvironment(peer) }) : 0,
      });
      own.push([count, median(ours)]);
      perHost.set(
        count,
        ours.map((seconds) => (1e6 * seconds) / count),
      );
      if (bench.profiles && count === 50_000 && format === "yaml")
        bench.tables.push(flameTable("50,000 hosts in YAML", await profile(bench, command())));
      if (peer === undefined) continue;
      other.push([count, median(theirs)]);
      bench.figures.push({
        name: `${numberText(count)} hosts, ${format}`,
        unit: "s",
        ours,
        against: { name: "ansible-inventory", theirs },
        atMost: 1 / 3,
      });
    }
    // Compare the largest inventory with the smaller inventory that has the lowest time per host. Always comparing with 5,000 hosts would
    // hide quadratic growth, because in such a small inventory the startup time inflates the time per host.
    const [size = 0, theirs = []] = [...perHost].slice(0, -1).sort(([, a], [, b]) => median(a) - median(b))[0] ?? [];
    bench.figures.push({
      name: `time per host at 100,000 hosts, ${format}`,
      unit: "µs",
      ours: perHost.get(100_000) ?? [],
      against: { name: `at ${numberText(size)} hosts`, theirs },
      atMost: 1.25,
    });
    Object.assign(lines, { [`quorate, ${format}`]: own, [`ansible, ${format}`]: other });
  }
  bench.curves.push({ title: "Recovery inventory", x: "hosts", y: "seconds", lines });
}
