// Finds the images that the static pods need at their next start and that are no longer on the node.

import type { Finding } from "../../core/finding";
import { objectsAt, textAt } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { valueIn } from "../../nodes/observation";
import { containersIn } from "../../nodes/pod";
import type { NodeFacts } from "../node-facts";
import { minorRisk, notChecked, risk } from "./risk";

export function checkImages({ node, pods, clues, seen, usesContainerd }: NodeFacts): readonly Finding[] {
  const { kubelet } = clues.preflight ?? {};
  if (kubelet === undefined || pods.length === 0) return [];
  const { images, sandboxImage } = kubelet;
  const { runtime = "containerd" } = valueIn(seen.host) ?? {};
  if (images === undefined && runtime !== "containerd")
    return [
      notChecked(
        node,
        "the images",
        `crictl did not list them; with ${runtime}, a repair also needs crictl to list the containers`,
      ),
    ];
  if (images === undefined) return [notChecked(node, "the images", "neither ctr nor crictl listed them")];
  // The probe lists containerd's images if the kubelet's runtime is not installed.
  if (
    runtime === "containerd" &&
    !usesContainerd &&
    clues.kubelet?.sockets.some((socket) => socket.includes("containerd"))
  )
    return [notChecked(node, "the images", "containerd runs on the node, but the kubelet uses another runtime")];
  const stored = new Set(images.map(fullName));
  const checkStored = (image: string, about: string, user: string): readonly Finding[] => {
    if (stored.has(fullName(image))) return [];
    const cause = `the image ${image} is not on the node, so ${user} after a reboot without the registry`;
    const nextStep = `run \`crictl pull ${quoteWord(image)}\`; if there is no registry, export the image on another node and import it with \`ctr -n k8s.io images import FILE\``;
    return [risk("image-gone", node, cause, { about, variant: image, nextStep })];
  };
  const ofPods = pods.flatMap(({ name, fileName, pod }) =>
    [...objectsAt(pod, "spec", "initContainers"), ...containersIn(pod)].flatMap((container) => {
      const image = textAt(container, "image") ?? "";
      const defaultPolicy = fullName(image).endsWith(":latest") ? "Always" : "IfNotPresent";
      if ((textAt(container, "imagePullPolicy") ?? defaultPolicy) !== "Always")
        return checkStored(image, name, `${name} could not start`);
      return minorRisk("image-always-pulled", node, `${name} pulls ${image} at every start, so it needs the registry`, {
        about: name,
        path: fileName,
        nextStep: `set imagePullPolicy: IfNotPresent in ${fileName}; this restarts the pod`,
      });
    }),
  );
  const ofSandbox =
    sandboxImage === undefined
      ? [notChecked(node, "the sandbox image", "could not read it from the configuration of containerd or CRI-O")]
      : checkStored(sandboxImage, "runtime", "no pod sandbox could start");
  return [...ofSandbox, ...ofPods];
}

/** Returns the name under which a runtime stores an image: with a registry, and with either a digest or a tag. */
function fullName(image: string): string {
  const [, repository = "", tag = ":latest", digest] = /^(.*?)(:[\w.-]+)?(@.*)?$/.exec(image) ?? [];
  const hasRegistry = /^([^/]*[.:][^/]*|localhost)\//.test(repository);
  const name = hasRegistry ? repository : `docker.io/${repository}`;
  return name.replace(/^docker\.io\/([^/]+)$/, "docker.io/library/$1") + (digest ?? tag);
}
