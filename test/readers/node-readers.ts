// Readers for a node's probe output. Each replaces one recorded section, parses the result and runs the planner.

import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../src/control-plane/declaration";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import { parseSections } from "../../src/control-plane/probe/probe";
import { type ProbeSections, splitSections } from "../../src/core/probe-output";
import { boundary, sample } from "../control-plane/probe/probe-properties";
import { unitRecords } from "../etcd/probe/unit-records";
import { renderSections, type SectionText, sectionLine, sectionsOf } from "./probe-text";
import type { Reader } from "./reader";
import { recordedPods, unitProbes } from "./recorded-probes";

const node = "cp-0";
const troubles = ["healthy-api-up", "controller-pki-api-down", "masked-and-wiped", "mount-failure-api-up"] as const;
const monitSummary = Buffer.from(
  "The Monit daemon 5.2.5 uptime: 22m\n\nProcess 'kube-apiserver'    running\nProcess 'etcd'    not monitored - start pending\n",
).toString("base64");

/** Returns the declaration of the recorded kubeadm node with the given etcd runner. */
function controlPlaneWith(runner: object): ControlPlaneDeclaration {
  const services = { containerd: {}, kubelet: {}, etcd: { manager: "monit" } };
  const urls = { peerUrl: "https://172.28.3.2:2380", clientUrl: "https://172.28.3.2:2379" };
  return controlPlaneSchema.parse({
    nodes: { [node]: { access: { kind: "ssh", host: node }, staticPods: recordedPods(), services } },
    etcd: { runner, members: { [node]: { name: "etcd1", ...urls } } },
  });
}

type Runner = "static-pod" | "systemd" | "monit";
const controlPlanes: Readonly<Record<Runner, ControlPlaneDeclaration>> = {
  "static-pod": controlPlaneWith({ kind: "static-pod" }),
  systemd: controlPlaneWith({ kind: "systemd" }),
  monit: controlPlaneWith({ kind: "monit" }),
};

function readProbe(runner: Runner, printed: ProbeSections): void {
  planControlPlane(controlPlanes[runner], [parseSections(controlPlanes[runner], node, printed)]);
}

const ofKubeadm = troubles.map((name) => sectionsOf(sample(name).toString("latin1")));
const ofEtcd = unitProbes.map(({ printed }) => sectionsOf(printed.node2 ?? ""));
const [first = []] = ofKubeadm;
const isOfEtcd = ({ name }: SectionText) => name.startsWith("etcd-");
const well = [...first.filter((section) => !isOfEtcd(section)), ...(ofEtcd[0] ?? []).filter(isOfEtcd)];
/** The sections without which the planner ignores the others. The node's certificate is left out because it is slow to parse. */
const beside = well
  .filter(({ name }) => name === "host" || name === "etcd-status")
  .map((section) => ({ ...section, stdout: section.stdout.replace(/^certificate .*\n/m, "") }));

function sectionReader(name: string, runner: Runner, more: readonly string[] = []): Reader {
  const recorded = [...ofKubeadm, ...ofEtcd].flat().filter((section) => section.name === name);
  const texts = new Set([...recorded.flatMap(shorten), ...more]);
  const others = splitSections(renderSections(beside.filter((section) => section.name !== name)), boundary);
  return {
    name: `probe: ${name}${more.length > 0 ? ` (${runner})` : ""}`,
    samples: [...texts].map((text) => Buffer.from(text, "latin1")),
    read: (input) => {
      const output = renderSections([{ name, stdout: input.toString("latin1"), exitCode: 0 }]);
      readProbe(runner, new Map([...others, ...splitSections(output, boundary)]));
    },
  };
}

/** Shortens samples. A node has several manifests and 200 KB of repetitive container data, so a few lines are enough. */
function shorten({ name, stdout }: SectionText): readonly string[] {
  if (name === "manifests") return stdout.split("\n");
  if (name !== "containers") return [stdout];
  const lines = stdout.split("\n").filter((line) => line.length < 12_000);
  return [lines.slice(0, 12).join("\n")];
}

const monit = `monit 0 ${monitSummary}\n`;
/** The sections whose parsing depends on the etcd runner. */
const ofRunners = ["etcd-service", "etcd-definition"];

/** The readers of probe output. */
export const nodeReaders: readonly Reader[] = [
  ...well.filter(({ name }) => !ofRunners.includes(name)).map(({ name }) => sectionReader(name, "static-pod")),
  sectionReader("services", "monit", [monit]),
  sectionReader("etcd-service", "static-pod", [
    `kubelet running\npid 12\n${sectionLine("process 12 -", "etcd\0--name=a\0", "ETCD_WAL_DIR=w", "/\n/bin/etcd")}`,
  ]),
  sectionReader("etcd-service", "systemd", ["paused\n"]),
  sectionReader("etcd-service", "monit", [`${monit}pid 12\n`]),
  sectionReader("etcd-definition", "systemd", ["unit 1 \n"]),
  sectionReader("etcd-installation", "systemd", [
    unitRecords({
      command: "/run.sh",
      texts: { "/run.sh": '#!/bin/sh\nd=/d\ndocker run -v "$d:/e" i etcd --data-dir /e\n' },
    }),
  ]),
  sectionReader("etcd-definition", "monit", [
    `${sectionLine("peers", "a=https://a:2380,b=https://b:2380\n")}member-directory\n`,
  ]),
  {
    name: "probe: complete output",
    samples: unitProbes.flatMap(({ printed }) => Object.values(printed).map((text) => Buffer.from(text, "latin1"))),
    read: (output) => readProbe("systemd", splitSections(output.toString("latin1"), boundary)),
  },
];
