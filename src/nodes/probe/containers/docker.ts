// Parses `docker inspect`. cri-dockerd reports no command, and only the first tag of a container's image.
// Sources: cri-dockerd core/container_status.go and core/container_create.go, moby daemon/container.go (getEntrypointAndArgs).

import { stringsAt, textAt } from "../../../core/json";
import { inspectedObjects, secondsOf } from "./json-value";
import type { ContainerFacts } from "./runtime-container";

/** Adds the command and the image's names to each container, from `docker container inspect` and `docker image inspect`. */
export function withDockerDetails<T extends ContainerFacts & { readonly id: string }>(
  containers: readonly T[],
  containerOutputs: readonly string[],
  imageOutputs: readonly string[],
): readonly T[] {
  const details = containerOutputs.flatMap(inspectedObjects);
  const images = imageOutputs.flatMap(inspectedObjects);
  return containers.map((container) => {
    const detail = details.find(({ Id }) => Id === container.id);
    const program = textAt(detail, "Path");
    if (program === undefined) return { ...container, imageNames: [] };
    const image = images.find(({ Id }) => Id === detail?.Image);
    return {
      ...container,
      createdAtSeconds: container.createdAtSeconds ?? secondsOf(textAt(detail, "Created")),
      command: [program, ...(stringsAt(detail, "Args") ?? [])],
      imageNames: ["RepoTags", "RepoDigests"].flatMap((key) => stringsAt(image, key) ?? []),
    };
  });
}
