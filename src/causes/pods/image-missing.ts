// Detects an image that cannot be pulled.

import { quoteWord } from "../../core/quote";
import { containersIn } from "../../nodes/pod";
import type { Cause } from "../cause";
import { listNames, matchServerErrors } from "../log-search";
import type { NodeFacts } from "../node-facts";

const unpulled =
  /ErrImagePull|ImagePullBackOff|ErrImageNeverPull|InvalidImageName|failed to pull(?: and unpack)? image/i;

export const imageMissing: Cause = {
  code: "image-missing",
  blocksStart: { shownBy: "log" },
  isOutsideFiles: true,
  explanation: {
    meaning: "A container cannot start, because its image is not on the node and cannot be pulled.",
    cause:
      "The image or tag is misspelled, the registry is unreachable, or the image was garbage-collected on a node that has no registry.",
    act: "Correct `image` if `crictl images` lists it under another name. Otherwise make the registry reachable, or import the image with `ctr -n k8s.io images import FILE`.",
  },
  find: (node, peers) => {
    const all = matchServerErrors(node, unpulled).map(({ server, line }) => ({
      name: server.name,
      fileName: server.fileName,
      line,
      image: /image [\\"]*([\w./@-]+[:/][\w./:@-]*\w)/.exec(line)?.[1] ?? imageOf(node, server.name) ?? "its image",
    }));
    const [first] = all;
    if (first === undefined) return [];
    const blames = all.map(
      ({ name }) => ({ of: name, settings: ["image", "imagePullPolicy"], isOfNode: true }) as const,
    );
    if (all.every(({ name }) => containerOf(node, name)?.imagePullPolicy === "Always"))
      return [
        {
          about: all.length > 1 ? "runtime" : first.name,
          cause: `${listNames(all)} cannot start: imagePullPolicy is Always, and ${first.image} cannot be pulled`,
          evidence: first.line,
          blames,
          nextStep: `if \`crictl images\` lists the image, set imagePullPolicy to IfNotPresent in ${all.map(({ fileName }) => fileName).join(" and ")}; otherwise correct its name or make the registry reachable`,
        },
      ];
    const images = all.map(({ image }) => image);
    const obtain = `\`crictl pull ${quoteWord(first.image)}\` shows why the pull fails; without a registry, export ${all.length > 1 ? "the images" : "the image"} on another node with \`ctr -n k8s.io images export images.tar ${images.map(quoteWord).join(" ")}\`, copy the file here and run \`ctr -n k8s.io images import images.tar\``;
    if (all.length > 1) {
      const cause = `${listNames(all)} cannot start: their images are not on the node and cannot be pulled`;
      return [
        { about: "runtime", cause: `${cause} (${images.join(", ")})`, evidence: first.line, nextStep: obtain, blames },
      ];
    }
    const working = peers.filter((peer) => peer.pod(first.name)?.isWell).map((peer) => imageOf(peer, first.name));
    const other = working.find((image) => image !== undefined && image !== first.image);
    const correct =
      other === undefined
        ? `if \`crictl images\` lists it under another name or tag, correct the image in ${first.fileName}`
        : `unless you are upgrading, set the image in ${first.fileName} to ${other}, which another node runs`;
    const cause = `${first.name} cannot start: ${first.image} is not on the node and cannot be pulled`;
    return [{ about: first.name, cause, evidence: first.line, nextStep: `${correct}; otherwise ${obtain}`, blames }];
  },
};

function containerOf(node: NodeFacts, name: string) {
  return containersIn(node.pod(name)?.pod ?? {})[0];
}

function imageOf(node: NodeFacts, name: string): string | undefined {
  const container = containerOf(node, name);
  return typeof container?.image === "string" ? container.image : undefined;
}
