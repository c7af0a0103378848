// Parses containers from crictl's output. Source: cri-tools cmd/crictl/container.go, k8s.io/cri-api runtime/v1/api.proto.

import { integerAt, type JsonObject, objectsAt, stringsAt, textAt, valueAt } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { inspectedObjects, readJson, secondsOf } from "./json-value";
import { exitReason, hostPathsAmong, labels, type RuntimeContainer } from "./runtime-container";

/** Parses `crictl ps -a -o json` and each container's `crictl inspect` output. @throws Error if the list is not JSON. */
export function parseCrictl(list: string, details: readonly string[]): readonly RuntimeContainer[] {
  const inspected = new Map(
    details
      .flatMap(documentsIn)
      .flatMap(inspectedObjects)
      .map((detail) => [textAt(detail, "status", "id") ?? "", detail] as const),
  );
  return objectsAt(readJson(list), "containers").flatMap((container) => {
    const id = textAt(container, "id") ?? "";
    const name = textAt(container, "labels", labels.container) ?? textAt(container, "metadata", "name");
    const pod = textAt(container, "labels", labels.pod);
    if (name === undefined || pod === undefined) return [];
    const requestedImage =
      textAt(inspected.get(id), "status", "image", "userSpecifiedImage") ??
      textAt(container, "image", "userSpecifiedImage");
    return [
      {
        id,
        name,
        pod,
        namespace: textAt(container, "labels", labels.namespace) ?? "",
        podUid: textAt(container, "labels", labels.uid) ?? "",
        attempt: integerAt(container, "metadata", "attempt") ?? 0,
        state: stateOf(textAt(container, "state")),
        createdAtSeconds: secondsOf(textAt(container, "createdAt")),
        image: textAt(container, "image", "image"),
        imageId: textAt(container, "imageRef"),
        ...knownFields({ requestedImage }),
        ...detailOf(inspected.get(id), requestedImage),
      },
    ];
  });
}

function detailOf(detail: JsonObject | undefined, specified: string | undefined): Partial<RuntimeContainer> {
  if (detail === undefined) return {};
  const isExited = textAt(detail, "status", "state") === "CONTAINER_EXITED";
  const exitCode = integerAt(detail, "status", "exitCode") ?? 0;
  const finishedAtSeconds = secondsOf(textAt(detail, "status", "finishedAt"));
  const image = specified ?? textAt(detail, "status", "image", "image");
  // cri-dockerd has no runtime spec, and reports the image's first tag. Source: cri-dockerd core/container_status.go.
  const isDocker = specified === undefined && valueAt(detail, "info", "runtimeSpec") === undefined;
  const mounts = objectsAt(detail, "status", "mounts").map((mount) => textAt(mount, "hostPath") ?? "");
  // CRI-O resolves links in host paths, such as RHEL's /etc/ssl/certs, so its paths cannot be compared with the manifest.
  // Source: CRI-O server/container_create_linux.go (addOCIBindMounts).
  const isCrio = textAt(detail, "info", "runtimeSpec", "annotations", "io.container.manager") === "cri-o";
  return {
    state: stateOf(textAt(detail, "status", "state")),
    startedAtSeconds: secondsOf(textAt(detail, "status", "startedAt")),
    command: stringsAt(detail, "info", "runtimeSpec", "process", "args"),
    hostPaths: isCrio ? undefined : hostPathsAmong(mounts),
    ...knownFields({ image }),
    ...(isDocker && { imageNames: [] }),
    ...(isExited
      ? { exitCode, reason: exitReason(textAt(detail, "status", "reason"), exitCode), finishedAtSeconds }
      : {}),
    message: textAt(detail, "status", "message"),
  };
}

// For several IDs, crictl prints one list. Before 1.31, it printed one indented document per ID.
function documentsIn(text: string): readonly string[] {
  return text.split(/(?<=^})\s*(?=^{)/m);
}

/** Converts CONTAINER_RUNNING, CONTAINER_EXITED, CONTAINER_CREATED or CONTAINER_UNKNOWN. */
function stateOf(state: string | undefined): RuntimeContainer["state"] {
  const known = ["running", "exited", "created"] as const;
  return known.find((name) => state === `CONTAINER_${name.toUpperCase()}`) ?? "unknown";
}
