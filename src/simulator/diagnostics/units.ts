// Simulates a node's systemd units and the errors that they write to the journal.

import { isKubelet } from "../../nodes/declaration";
import type { NodeDiagnostics } from "../../nodes/diagnostics";
import { containersIn } from "../../nodes/pod";
import { readablePod } from "../../nodes/world/manifest-files";
import { nodeOf, nodeTimeMs, type SimulatedNode, type SimulatedService, type World } from "../world";

type Unit = NonNullable<NodeDiagnostics["units"]>[number];

/** systemd's ActiveState and SubState. */
const unitStates: Readonly<Record<SimulatedService["state"], string>> = {
  running: "active (running)",
  stopped: "inactive (dead)",
  "not-monitored": "inactive (dead)",
  failed: "failed (failed)",
  starting: "activating (auto-restart)",
};

/** Source: kubernetes cmd/kubelet/app/server.go, staging/src/k8s.io/cri-client/pkg/remote_runtime.go. */
const runtimeDown =
  '"command failed" err="failed to run Kubelet: validate service connection: validate CRI v1 runtime API for endpoint ' +
  '\\"unix:///run/containerd/containerd.sock\\": rpc error: code = Unavailable desc = connection error"';

export function readUnits(world: World, name: string): Unit[] {
  const node = nodeOf(world, name);
  const nowMs = nodeTimeMs(world, name);
  const atSeconds = Math.floor(nowMs / 1000);
  return Object.entries(node.services)
    .filter(([, service]) => service.manager === "systemd")
    .map(([unit, service]) => ({
      name: unit.replace(/\.service$/, ""),
      state: unitStates[service.state],
      restarts: service.state === "starting" ? 1 : 0,
      ...(service.startedByClockMs !== undefined && {
        upSeconds: Math.floor((nowMs - service.startedByClockMs) / 1000),
      }),
      isMasked: service.isPaused,
      ...(!service.isEnabled && { isDisabled: true }),
      lines: errorLines(node, name, unit, service).map((text) => ({ atSeconds, text })),
    }));
}

function errorLines(node: SimulatedNode, name: string, unit: string, service: SimulatedService): readonly string[] {
  if (service.state === "running") return isKubelet(unit) ? [...manifestErrors(node), ...podErrors(node, name)] : [];
  if (service.state !== "failed" && service.state !== "starting") return [];
  if (service.crashes !== undefined) return [service.crashes.lastWords];
  if (service.fault !== undefined) return [service.fault];
  return isKubelet(unit) ? [runtimeDown] : [];
}

/** Source: kubernetes pkg/kubelet/config/file.go (extractFromDir, extractFromFile). */
function manifestErrors({ manifests, manifestDirectory }: SimulatedNode): readonly string[] {
  return Object.entries(manifests)
    .filter(([fileName, file]) => !fileName.startsWith(".") && readablePod(file) === undefined)
    .map(([fileName, { content }]) => {
      const path = `${manifestDirectory}/${fileName}`;
      const reason = "reason" in content ? content.reason : "Object 'Kind' is missing in 'null'";
      const error =
        content.kind === "pod"
          ? "invalid pod: Required value"
          : `${path}: couldn't parse as pod(${reason}), please check config file`;
      return `"Could not process manifest file" err=${JSON.stringify(error)} path="${path}"`;
    });
}

/** Returns why the kubelet cannot create the containers of a pod. Source: kubernetes pkg/kubelet/pod_workers.go. */
function podErrors({ kubelet, images }: SimulatedNode, name: string): readonly string[] {
  const lines: string[] = [];
  for (const { key, pod, stuck } of Object.values(kubelet.workers)) {
    if (stuck === undefined) continue;
    const unpulled = containersIn(pod).find(({ image }) => !images.some((present) => present.name === image));
    const error =
      stuck.reason === "ImagePullBackOff" && unpulled !== undefined
        ? `failed to "StartContainer" for "${String(unpulled.name)}" with ErrImagePull: failed to pull and unpack image "${String(unpulled.image)}": failed to resolve reference`
        : stuck.message;
    lines.push(`"Error syncing pod, skipping" err=${JSON.stringify(error)} pod="${key}-${name}"`);
  }
  return lines;
}
