// The schema for the containers that the probe finds on a node.

import { z } from "zod";
import { seconds } from "./managers/service-manager";

const containerSchema = z.object({
  pod: z.string().describe("The pod name that the kubelet uses: the static pod's name followed by -<node>."),
  namespace: z.string(),
  name: z.string().describe("Container name within the pod."),
  state: z.enum(["running", "waiting", "exited", "created", "unknown"]),
  ready: z
    .boolean()
    .optional()
    .describe("Readiness as reported by the kubelet. Absent if only the runtime was queried."),
  reason: z.string().optional().describe("CrashLoopBackOff, StartError, Error, Completed, ..."),
  message: z.string().optional().describe("The last error message, up to 2,000 characters."),
  exitCode: z.number().int().optional(),
  restartCount: z.number().int().optional(),
  createdAtSeconds: seconds.optional(),
  startedAtSeconds: seconds.optional(),
  finishedAtSeconds: seconds.optional().describe("When the container last exited. Absent while it is running."),
  command: z.array(z.string()).optional().describe("Arguments of the process as the runtime started it."),
  image: z.string().optional(),
  requestedImage: z.string().optional().describe("The image as the manifest of the container's pod spelled it."),
  imageNames: z.array(z.string()).optional().describe("All tags and digests of the image. Empty if unknown."),
  hostPaths: z.array(z.string()).optional().describe("The host paths that the kubelet asked to mount, sorted."),
});

const staleMountSchema = z.object({
  pod: z.string().describe("The static pod's name in its manifest."),
  path: z.string().describe("On the host."),
  target: z.string().optional().describe("The resolved path of a file, if it differs."),
  isDirectory: z.literal(true).optional(),
  hasOtherKey: z.literal(true).optional().describe("Set if only the former file has one of its encryption keys."),
});

export const containersSchema = z.object({
  source: z.enum(["crictl", "kubelet-api", "containerd", "simulator"]),
  skipped: z.array(z.string()).describe("Why each preferred source was skipped, one sentence per source."),
  containers: z.array(containerSchema),
  staleMounts: z
    .array(staleMountSchema)
    .optional()
    .describe(
      "Replaced directories, and replaced files with other content, that running containers still have mounted.",
    ),
});

export type ContainerObservation = z.infer<typeof containerSchema>;
export type ContainersObservation = z.infer<typeof containersSchema>;
export type StaleMount = z.infer<typeof staleMountSchema>;
