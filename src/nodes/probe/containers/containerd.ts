// Parses containers from containerd. The sources are `ctr containers info`, the CRI plugin's status file for each container and,
// while containerd is down, the OCI bundles of the containers that are still running.

import { integerAt, type JsonValue, objectsAt, stringsAt, textAt, valueAt } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { readJson, secondsOf } from "./json-value";
import { exitReason, hostPathsAmong, labels, type RuntimeContainer } from "./runtime-container";

/** A status file, and whether the container's process exists. */
export interface StatusFile {
  readonly text: string;
  readonly isAlive: boolean;
}

/** Parses `ctr containers info`. Returns undefined for a container that is not in a pod. @throws Error for invalid JSON. */
export function parseContainerInfo(
  id: string,
  text: string,
  status: StatusFile | undefined,
): RuntimeContainer | undefined {
  return containerOf(id, readJson(text), status);
}

/** Converts a container in the format of `ctr containers info`. Returns undefined for a container that is not in a pod. */
export function containerOf(id: string, info: JsonValue, status: StatusFile | undefined): RuntimeContainer | undefined {
  const label = (key: string) => textAt(info, "Labels", key);
  const [name, pod] = [label(labels.container), label(labels.pod)];
  if (name === undefined || pod === undefined) return undefined;
  const metadata = criMetadata(info);
  return {
    id,
    name,
    pod,
    namespace: label(labels.namespace) ?? "",
    podUid: label(labels.uid) ?? "",
    attempt: integerAt(metadata, "Metadata", "Config", "metadata", "attempt") ?? 0,
    createdAtSeconds: secondsOf(textAt(info, "CreatedAt")),
    command: stringsAt(info, "Spec", "process", "args"),
    hostPaths: requestedMounts(metadata),
    requestedImage: textAt(metadata, "Metadata", "Config", "image", "user_specified_image"),
    imageId: textAt(metadata, "Metadata", "ImageRef"),
    image: imageOf(textAt(info, "Image"), valueAt(info, "Spec")),
    ...statusOf(status),
  };
}

/** Parses a container's OCI bundle. Returns undefined for a pod sandbox. @throws Error for invalid JSON. */
export function parseBundle(id: string, text: string, status: StatusFile | undefined): RuntimeContainer | undefined {
  const spec = readJson(text);
  const annotation = (key: string) => textAt(spec, "annotations", `io.kubernetes.cri.${key}`);
  const [name, pod] = [annotation("container-name"), annotation("sandbox-name")];
  if (annotation("container-type") !== "container" || name === undefined || pod === undefined) return undefined;
  return {
    id,
    name,
    pod,
    namespace: annotation("sandbox-namespace") ?? "",
    podUid: annotation("sandbox-uid") ?? "",
    attempt: 0,
    command: stringsAt(spec, "process", "args"),
    imageNames: [],
    image: imageOf(undefined, spec),
    ...statusOf(status),
  };
}

// Source: containerd internal/cri/store/container/status.go. StartedAt and FinishedAt are 0 until they happen.
function statusOf(file: StatusFile | undefined): Pick<RuntimeContainer, "state"> & Partial<RuntimeContainer> {
  if (file === undefined) return { state: "unknown" };
  let status: JsonValue;
  try {
    status = readJson(file.text);
  } catch {
    // The file is being replaced, or the disk is damaged. Only the state is unknown; the other fields are still valid.
    return { state: "unknown" };
  }
  const startedAtSeconds = secondsOf(valueAt(status, "StartedAt"));
  const createdAtSeconds = secondsOf(valueAt(status, "CreatedAt"));
  const exitCode = integerAt(status, "ExitCode") ?? 0;
  const times = knownFields({ createdAtSeconds, startedAtSeconds });
  const finishedAtSeconds = secondsOf(valueAt(status, "FinishedAt"));
  if (finishedAtSeconds !== undefined) {
    const reason = exitReason(textAt(status, "Reason"), exitCode);
    return { ...times, finishedAtSeconds, state: "exited", exitCode, reason, message: textAt(status, "Message") };
  }
  if (startedAtSeconds === undefined) return { ...times, state: "created" };
  return { ...times, state: file.isAlive ? "running" : "unknown" };
}

// Reads the kubelet's request, which has the manifest's paths. In the OCI spec, links such as RHEL's /etc/ssl/certs are resolved.
function requestedMounts(metadata: JsonValue | undefined): string[] | undefined {
  const mounts = objectsAt(metadata, "Metadata", "Config", "mounts");
  return mounts.length === 0 ? undefined : hostPathsAmong(mounts.map((mount) => textAt(mount, "host_path") ?? ""));
}

function imageOf(image: string | undefined, spec: JsonValue | undefined): string | undefined {
  const named = textAt(spec, "annotations", "io.kubernetes.cri.image-name");
  return image === undefined || image.startsWith("sha256:") ? (named ?? image) : image;
}

// The CRI plugin stores its metadata as base64-encoded JSON, under a key that changed in containerd 2.0.
function criMetadata(info: JsonValue): JsonValue | undefined {
  for (const key of ["io.cri-containerd.container.metadata", "io.containerd.cri.container.metadata"]) {
    const value = textAt(info, "Extensions", key, "value");
    if (value === undefined) continue;
    try {
      return readJson(Buffer.from(value, "base64").toString("utf8"));
    } catch {
      // Other containerd versions may encode it differently. Only the attempt number and the kubelet's request are lost.
    }
  }
  return undefined;
}
