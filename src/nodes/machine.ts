// What decides whether a machine can become a node, and whether it has become one: what is installed on it, and its Node object.

import { z } from "zod";
import { minorsAhead, type Version } from "../core/version";

export const equipmentSchema = z.object({
  kubeletVersion: z.string().optional().describe("Such as v1.33.2. Absent: no kubelet on root's PATH has told it."),
  images: z.array(z.string()).optional().describe("Every name of every image. Absent: the runtime has not told them."),
});

export const registrationSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("absent") }).describe("The API server knows no Node of the kubelet's name."),
  z.object({
    kind: z.literal("present"),
    bootId: z.string().describe("Of the machine, when a kubelet last reported."),
    isMaster: z.boolean().describe("Is it labelled as a node of the control plane?"),
    unready: z.string().optional().describe("The kubelet's words where it reports that it is not ready."),
  }),
]);

export type Equipment = z.infer<typeof equipmentSchema>;
export type Registration = z.infer<typeof registrationSchema>;

/**
 * Returns how a kubelet is outside the supported skew, or undefined if it is within. A kubelet is never newer than the API server,
 * and up to three minor versions older (two before 1.25). Source: Kubernetes, "Version Skew Policy".
 */
export function kubeletSkew(kubelet: Version, apiServer: Version): "new" | "old" | undefined {
  const behind = minorsAhead(apiServer, kubelet);
  if (behind < 0) return "new";
  return behind > (minorsAhead(kubelet, [1, 25, 0]) < 0 ? 2 : 3) ? "old" : undefined;
}
