// Parses containers from the kubelet's `GET /pods`. Only the kubelet knows readiness, back-off and why a pod has no container.

import { integerAt, type JsonObject, type JsonValue, objectsAt, textAt, valueAt } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { readJson, secondsOf } from "./json-value";
import type { ContainerFacts, RuntimeContainer } from "./runtime-container";

export type KubeletContainer = ContainerFacts & Pick<RuntimeContainer, "id" | "podUid">;

/** Returns the containers of all the kubelet's pods. @throws Error if the text is not a pod list. */
export function parseKubeletPods(text: string): readonly KubeletContainer[] {
  const list = readJson(text);
  if (!textAt(list, "kind")?.endsWith("List")) throw new Error("the output is not a pod list");
  return objectsAt(list, "items").flatMap(containersOfPod);
}

function containersOfPod(pod: JsonObject): readonly KubeletContainer[] {
  const statuses = objectsAt(pod, "status", "containerStatuses");
  const identity = {
    pod: textAt(pod, "metadata", "name") ?? "",
    namespace: textAt(pod, "metadata", "namespace") ?? "",
    podUid: textAt(pod, "metadata", "uid") ?? "",
  };
  // Only a static pod's UID changes with its manifest, so its containers always match its spec.
  const isUidHash = /^[0-9a-f]{32}$/.test(identity.podUid);
  return objectsAt(pod, "spec", "containers").flatMap((container) => {
    const name = textAt(container, "name");
    if (name === undefined) return [];
    const status = statuses.find((candidate) => candidate.name === name);
    return [
      {
        ...identity,
        name,
        ready: valueAt(status, "ready") === true,
        restartCount: integerAt(status, "restartCount") ?? 0,
        image: textAt(status, "image"),
        ...(isUidHash && knownFields({ requestedImage: textAt(container, "image") })),
        ...(textAt(status, "containerID")?.startsWith("docker://") && { imageNames: [] }),
        id: containerId(status),
        ...stateOf(status),
      },
    ];
  });
}

function stateOf(status: JsonObject | undefined): Pick<KubeletContainer, "state"> & Partial<KubeletContainer> {
  const running = valueAt(status, "state", "running");
  if (running !== undefined) {
    const startedAtSeconds = secondsOf(textAt(running, "startedAt"));
    return { state: "running", ...knownFields({ startedAtSeconds }) };
  }
  const terminated = valueAt(status, "state", "terminated");
  if (terminated !== undefined) return { state: "exited", ...exitOf(terminated) };
  const waiting = valueAt(status, "state", "waiting");
  const last = exitOf(valueAt(status, "lastState", "terminated"));
  return {
    state: "waiting",
    ...last,
    reason: textAt(waiting, "reason") ?? "ContainerCreating",
    message: last.message ?? causeOf(waiting),
  };
}

function exitOf(terminated: JsonValue | undefined) {
  if (terminated === undefined) return {};
  return {
    reason: textAt(terminated, "reason"),
    message: textAt(terminated, "message"),
    exitCode: integerAt(terminated, "exitCode"),
    finishedAtSeconds: secondsOf(textAt(terminated, "finishedAt")),
  };
}

// "back-off 10s restarting failed container" gives the time of the next retry, not the cause. The log may have the cause.
function causeOf(waiting: JsonValue | undefined): string | undefined {
  return textAt(waiting, "reason") === "CrashLoopBackOff" ? undefined : textAt(waiting, "message");
}

function containerId(status: JsonObject | undefined): string {
  const id = textAt(status, "containerID") ?? textAt(status, "lastState", "terminated", "containerID") ?? "";
  return id.slice(id.indexOf("://") < 0 ? 0 : id.indexOf("://") + 3);
}
