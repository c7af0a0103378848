// Recorded probe output of healthy and broken control planes, each with its declaration.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../src/control-plane/declaration";
import { withoutRemovedKeys } from "../../src/core/consent/removed";
import { intendedPod } from "../../src/nodes/observation";
import { intactOutput, parse, sample, sampleNames } from "../control-plane/probe/probe-properties";
import { renderSections, sectionsOf } from "./probe-text";

/** What the probe printed on every node at one moment. */
export interface RecordedProbe {
  readonly name: string;
  /** The etcd runner, or undefined if etcd is not declared. */
  readonly runner: "systemd" | "static-pod" | undefined;
  readonly controlPlane: ControlPlaneDeclaration;
  /** Node -> its output, one character for each byte. */
  readonly printed: Readonly<Record<string, string>>;
}

const directory = join(__dirname, "../control-plane/probe/clusters");

/** Three nodes with etcd as a systemd unit: recorded by test/real/lab/record-probes.ts. */
export const unitProbes: readonly RecordedProbe[] = readdirSync(directory)
  .sort()
  .map((file) => {
    const { controlPlane, printed } = JSON.parse(
      gunzipSync(readFileSync(join(directory, file))).toString(),
    ) as RecordedProbe;
    return {
      name: `etcd units: ${file.replace(".json.gz", "")}`,
      runner: "systemd",
      controlPlane: controlPlaneSchema.parse(withoutRemovedKeys(controlPlane)),
      printed: Object.fromEntries(
        Object.entries(printed).map(([node, output]) => [node, Buffer.from(output).toString("latin1")]),
      ),
    };
  });

/** Returns the static pods of the recorded healthy kubeadm node, as a declaration. */
export function recordedPods(): Readonly<Record<string, unknown>> {
  const seen = parse(intactOutput);
  const pods = seen.manifests.kind === "seen" ? seen.manifests.value.map(({ content }) => intendedPod(content)) : [];
  return Object.fromEntries(
    pods.flatMap((pod) => (pod === undefined ? [] : [[(pod.metadata as { readonly name: string }).name, pod]])),
  );
}

const services = { containerd: {}, kubelet: {} };

/** The recorded kubeadm node an hour later, with all containers ready. Only the kubelet reports the containers. */
const settled = sectionsOf(intactOutput.toString("latin1")).map((section) => {
  const later = section.stdout.replace(/^time (\d+)/m, (_, seconds) => `time ${Number(seconds) + 3600}`);
  if (section.name === "host") return { ...section, stdout: later.replace(/^certificate .*\n/m, "") };
  if (section.name !== "containers") return section;
  const pods = Buffer.from(/^kubelet-api (\S+)/m.exec(later)?.[1] ?? "", "base64").toString();
  const ready = Buffer.from(pods.replaceAll('"ready":false', '"ready":true')).toString("base64");
  return { ...section, stdout: `${later.split("\n").slice(0, 2).join("\n")}\nkubelet-api ${ready}\n` };
});

/** One node made by kubeadm, without a declared etcd. */
export const kubeadmProbes: readonly RecordedProbe[] = [
  ["healthy", renderSections(settled)] as const,
  ...sampleNames.map((name) => [name, sample(name).toString("latin1")] as const),
].map(([name, output]) => ({
  name: `kubeadm: ${name}`,
  runner: undefined,
  controlPlane: controlPlaneSchema.parse({
    nodes: { "cp-0": { access: { kind: "ssh", host: "cp-0" }, staticPods: recordedPods(), services } },
  }),
  printed: { "cp-0": output },
}));

/**
 * Three kubeadm nodes, each running one of the recorded members as a static pod. The kubelet and container runtime output
 * comes from the healthy node.
 */
export const podProbes: readonly RecordedProbe[] = unitProbes.map(({ name, controlPlane, printed }) => {
  const staticPods = recordedPods();
  const nodes = Object.keys(controlPlane.nodes).map((node) => {
    return [node, { access: { kind: "ssh", host: node }, staticPods, services }] as const;
  });
  return {
    name: name.replace("etcd units", "etcd pods"),
    runner: "static-pod",
    controlPlane: controlPlaneSchema.parse({
      nodes: Object.fromEntries(nodes),
      etcd: { ...controlPlane.etcd, runner: { kind: "static-pod" } },
    }),
    printed: Object.fromEntries(Object.entries(printed).map(([node, output]) => [node, asPod(output)])),
  };
});

function asPod(output: string): string {
  const recorded = sectionsOf(output);
  const textOf = (section: string) => recorded.find(({ name }) => name === section)?.stdout ?? "";
  const own = recorded.flatMap((section) => {
    if (!section.name.startsWith("etcd-")) return [];
    if (section.name === "etcd-definition") return [{ ...section, stdout: "" }];
    if (section.name !== "etcd-service") return [section];
    return [{ ...section, stdout: `kubelet running\n${/^pid \d+\n/m.exec(section.stdout)?.[0] ?? ""}` }];
  });
  const time = /^time \d+/m.exec(textOf("host"))?.[0] ?? "";
  const shared = settled
    .filter(({ name }) => name !== "etcd-data")
    .map((section) =>
      section.name === "host" ? { ...section, stdout: section.stdout.replace(/^time \d+/m, time) } : section,
    );
  return renderSections([...shared, ...own]);
}
