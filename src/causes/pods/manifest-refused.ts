// Detects a manifest that the kubelet rejects. The kubelet's error is included if it logged one.

import { advice, quorate } from "../../core/advice";
import { describeUnreadable } from "../../nodes/drift";
import { intendedPod, type ManifestContent, valueIn } from "../../nodes/observation";
import { podName } from "../../nodes/pod";
import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { errorText } from "../log-search";

export const manifestRefused: Cause = {
  code: "manifest-refused",
  explanation: {
    meaning: "The kubelet ignores a file in its manifest directory, because the file is invalid.",
    cause: "The file has a YAML error or a field of the wrong type, or the Pod fails API validation.",
    act: "Fix the line named in the error. Run `quorate preview` to see how the file differs from the declaration.",
  },
  find: (node) =>
    (valueIn(node.seen.manifests) ?? []).flatMap(({ fileName, content, modifiedAtSeconds }) => {
      const lines = node.clues.units?.find(({ name }) => name === "kubelet")?.lines ?? [];
      const logLine = lines.findLast(
        ({ atSeconds, text }) =>
          atSeconds >= Math.floor(modifiedAtSeconds) &&
          text.includes(fileName) &&
          /process manifest|invalid pod/i.test(text),
      )?.text;
      const name = nameOf(fileName, content);
      const runs = node.pod(name)?.containers.some(({ state }) => state === "running") === true;
      const isAccepted = content.kind === "pod" && (logLine === undefined || runs || node.isWell(name));
      if (!/\.(ya?ml|json)$/.test(fileName) || isAccepted) return [];
      const why = content.kind === "pod" ? errorText(logLine ?? "") : describeUnreadable(content);
      const cause = `the kubelet cannot load ${fileName}: ${why}`;
      return [
        {
          about: name,
          cause,
          blames: blamesIn(logLine ?? ""),
          evidence: logLine,
          nextStep: /static pods may not reference/.test(why)
            ? `remove that reference from ${fileName}, and give the pod its data in a hostPath volume`
            : advice`fix that error in ${fileName}, or restore the file from a backup; in a stack, ${quorate("up")} rewrites it`,
        },
      ];
    }),
};

function nameOf(fileName: string, content: ManifestContent): string {
  const pod = intendedPod(content);
  return (pod && podName(pod)) || fileName.replace(/\.(ya?ml|json)$/, "");
}
