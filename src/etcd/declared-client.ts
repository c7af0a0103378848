// Schema for the tools and credentials with which etcd is queried.

import { z } from "zod";
import { absolutePath, word } from "./declared-fields";

export const clientSchema = z
  .strictObject({
    command: z.array(word).min(1).optional().describe("The command that runs etcdctl, as an argument list."),
    fileCommand: z.array(word).min(1).optional().describe("The command that runs etcdutl (etcd 3.5 and later)."),
    etcdctl: absolutePath
      .optional()
      .describe("The path of etcdctl. It is run only if no user but root can modify it. Default: depends on `runner`."),
    etcdutl: absolutePath
      .optional()
      .describe("The path of etcdutl, with the same check. Default: next to `etcdctl`, or on PATH."),
    ca: absolutePath.optional().describe("The CA certificate that verifies the servers, as a path on the node."),
    certificate: absolutePath.optional().describe("The client certificate, as a path on the node."),
    key: absolutePath.optional().describe("The client key, as a path on the node."),
    user: word
      .regex(/^[^:]*$/, "must not contain ':'")
      .optional()
      .describe(
        "The etcd user that `password` belongs to. It needs the root role. Not for a single member. Default: root.",
      ),
    password: word.optional().meta({
      description:
        "The password, if etcd has authentication enabled. Not for a single member. In a stack config file, set `quorate:etcdPassword` instead. Default: etcd takes the user from the common name of `certificate`.",
      secret: true,
    }),
  })
  .meta({ id: "EtcdClient", description: "How to query etcd on a node." });
