// Schemas for a machine's installed software and for its Node object. The software shows whether the machine can become a node.
// The Node object shows whether the kubelet has registered the machine with the API server.

import { z } from "zod";
import { minorsAhead, type Version } from "../core/version";

export const installedSoftwareSchema = z.object({
  kubeletVersion: z
    .string()
    .optional()
    .describe("Such as v1.33.2. Absent if no kubelet on root's PATH reported a version."),
  images: z.array(z.string()).optional().describe("All names of all images. Absent if the runtime did not list them."),
});

export const registrationSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("absent") }).describe("The API server has no Node with the kubelet's node name."),
  z.object({
    kind: z.literal("present"),
    bootId: z.string().describe("The machine's boot ID, as last reported by the kubelet."),
    isMaster: z.boolean().describe("Whether the Node is labeled as a control-plane node."),
    unready: z.string().optional().describe("The kubelet's message, if it reports that the Node is not ready."),
  }),
]);

export type InstalledSoftware = z.infer<typeof installedSoftwareSchema>;
export type Registration = z.infer<typeof registrationSchema>;

/**
 * Returns whether a kubelet is too new or too old, or undefined if its skew is supported. A kubelet must not be newer than the API server.
 * It may be up to three minor versions older, or two if the kubelet is older than 1.25. Source: Kubernetes, "Version Skew Policy".
 */
export function kubeletSkew(kubelet: Version, apiServer: Version): "new" | "old" | undefined {
  const behind = minorsAhead(apiServer, kubelet);
  if (behind < 0) return "new";
  return behind > (minorsAhead(kubelet, [1, 25, 0]) < 0 ? 2 : 3) ? "old" : undefined;
}
