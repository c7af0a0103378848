// Compares a container with its manifest.

import { isJsonList, type JsonObject, objectsAt, textAt } from "../core/json";
import { isAmongImageNames, isSameImageName } from "./image";
import type { ContainerObservation, ManifestFile } from "./observation";
import { cleanPath, commandLineOf } from "./pod";

export type SeenContainer = Pick<
  ContainerObservation,
  "name" | "createdAtSeconds" | "command" | "image" | "requestedImage" | "imageNames" | "hostPaths"
>;

/** Returns how a container differs from the manifest, or undefined if no difference was observed. */
export function outdatedBecause(pod: JsonObject, declared: JsonObject, observed: SeenContainer): string | undefined {
  const { name, hostPaths } = observed;
  if (isOtherCommand(declared, observed))
    return `container ${name} is still running the command from an older manifest`;
  if (hasDeclaredImage(declared, observed) === false)
    return `container ${name} is still running image ${observed.requestedImage ?? observed.image}`;
  const unmounted = hostPathsOf(pod, declared).find((path) => hostPaths?.map(cleanPath).includes(path) === false);
  return unmounted === undefined ? undefined : `container ${name} is still running without ${unmounted} mounted`;
}

// Compares the command lines, except in two cases where a correct container differs from its manifest. If the manifest has no
// `command`, the runtime puts the image's entrypoint first. If an argument contains $(NAME) or $$, the kubelet expands it.
function isOtherCommand(declared: JsonObject, observed: Pick<ContainerObservation, "command">): boolean {
  if (observed.command === undefined || !isJsonList(declared.command) || declared.command.length === 0) return false;
  const args = commandLineOf(declared);
  return !args.some((arg) => /\$[($]/.test(arg)) && args.join("\0") !== observed.command.join("\0");
}

/** Returns the host paths that a declared container mounts without a `subPath`. */
function hostPathsOf(pod: JsonObject, declared: JsonObject): readonly string[] {
  const volumes = objectsAt(pod, "spec", "volumes");
  return objectsAt(declared, "volumeMounts")
    .filter((mount) => !mount.subPath && !mount.subPathExpr)
    .map((mount) => volumes.find(({ name }) => name === mount.name))
    .flatMap((volume) => textAt(volume, "hostPath", "path") ?? [])
    .map(cleanPath);
}

/** Checks whether a container was created with the declared image. Undefined if the runtime did not report enough to tell. */
export function hasDeclaredImage(declared: JsonObject, observed: SeenContainer): boolean | undefined {
  const { image, requestedImage, imageNames } = observed;
  if (typeof declared.image !== "string") return undefined;
  if (requestedImage !== undefined) return isSameImageName(declared.image, requestedImage);
  if (image === undefined) return undefined;
  // The tag may have moved to another image since. The kubelet replaces no container for that.
  return isSameImageName(declared.image, image) || isAmongImageNames(declared.image, imageNames ?? [image]);
}

/** Checks whether a running container is older than its manifest, and the runtime did not report enough to compare them. */
export function isUnchecked(declared: JsonObject, seen: ContainerObservation | undefined, file: ManifestFile): boolean {
  if (seen?.state !== "running" || seen.imageNames === undefined) return false;
  const isOlder = (seen.createdAtSeconds ?? seen.startedAtSeconds ?? 0) < Math.floor(file.modifiedAtSeconds);
  return isOlder && (seen.command === undefined || hasDeclaredImage(declared, seen) === undefined);
}

/** Checks whether the container has run and ended. A kubelet that waits for something else, such as an image, gives another reason. */
export function hasExited({ state, reason }: ContainerObservation): boolean {
  return state === "exited" || (state === "waiting" && reason === "CrashLoopBackOff");
}
