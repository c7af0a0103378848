// Field schemas that several parts of the etcd declaration share.

import { z } from "zod";
import { managerSchema } from "../nodes/managers";

/** One line of text. */
export const word = z
  .string()
  .min(1)
  .max(4096)
  .regex(/^[^\n\r\0]*$/, "must be one line");
/** An absolute path without `..`, so that it means the same to every program. */
export const absolutePath = z
  .string()
  .max(4096)
  .regex(/^\/[^\n\r\0]*[^\n\r\0/]$/, "must be an absolute path on one line, without a trailing '/'")
  .refine((path) => !path.split("/").includes(".."), "must not contain '..'");
/** A name of a member, a pod or a process. */
export const name = z
  .string()
  .max(253)
  .regex(/^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/, "must be a name of letters, digits, '.', '_' and '-'");
export const url = z
  .string()
  .max(512)
  .regex(/^https?:\/\/[A-Za-z0-9.:[\]_-]+:[0-9]{1,5}$/, "must be http(s)://host:port without a path");

/** Checks whether a string is a valid member URL for a declaration. */
export function isMemberUrl(text: string): boolean {
  return url.safeParse(text).success;
}

/** Checks whether a string is a valid member name for a declaration. */
export function isMemberName(text: string): boolean {
  return name.safeParse(text).success;
}

export const certificateSchema = z
  .strictObject({
    role: z
      .enum(["ca", "server", "peer", "client", "peer-ca"])
      .meta({ id: "EtcdCertificateRole" })
      .describe(
        "The certificate's purpose. Certificates are verified against `ca`, and `peer` against `peer-ca` if there is one.",
      ),
    path: absolutePath.describe("The file's path on the node."),
  })
  .meta({ id: "EtcdCertificate", description: "A certificate file on a node." });

/** An API server, which must be stopped while a lost cluster is restored. */
export const writerSchema = z.discriminatedUnion("kind", [
  z
    .strictObject({ kind: z.literal("static-pod"), pod: name.describe("The Pod's name.") })
    .meta({ id: "WriterInStaticPod", description: "An API server that is a static pod." }),
  z
    .strictObject({
      kind: z.literal("service"),
      manager: managerSchema.describe("The service manager that runs the API server."),
      name: name.describe("The name of the unit or process."),
    })
    .meta({ id: "WriterInService", description: "An API server that is a systemd unit or monit process." }),
]);

export type EtcdWriter = Readonly<z.infer<typeof writerSchema>>;
export type EtcdCertificateFile = Readonly<z.infer<typeof certificateSchema>>;

type Role = EtcdCertificateFile["role"];

export function isCaRole(role: Role): boolean {
  return role === "ca" || role === "peer-ca";
}

/** Returns the CA file that verifies the certificates of a role. */
export function caFileFor<File extends { readonly role: Role }>(files: readonly File[], role: Role): File | undefined {
  const ofPeers = role.startsWith("peer") ? files.find((file) => file.role === "peer-ca") : undefined;
  return ofPeers ?? files.find((file) => file.role === "ca");
}
