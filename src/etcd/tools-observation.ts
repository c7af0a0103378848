// Schema for what the probe observed of etcd's programs on a node.

import { z } from "zod";

export const toolsSchema = z.object({
  etcdctl: z.string().optional().describe("The version. Absent if the tool is not installed."),
  etcdutl: z.string().optional(),
  server: z.string().optional().describe("Version of the etcd binary."),
  brokenServer: z.string().optional().describe("The path of the etcd binary, if it crashes or cannot be loaded."),
  execOnly: z
    .array(z.enum(["etcdctl", "etcdutl"]))
    .optional()
    .describe("The tools that run only in the member's own container, because no other can be started."),
  untrusted: z
    .array(z.object({ path: z.string(), reason: z.string() }))
    .optional()
    .describe("The tools that were not run, because a user other than root could modify them."),
});
