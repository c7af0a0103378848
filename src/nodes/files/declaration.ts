// The schema for a node's declared files. A file's kind decides where its content lives, and how `up` repairs it.

import { z } from "zod";
import { issuedSchema, plainPath } from "../../certificates/declaration";
import { keyContentSchema } from "../../certificates/observation";
import { absolutePath, objectName, ownerName, serviceName } from "../names";
import { isAddress } from "./formats/hosts";

const readers = {
  services: z.array(serviceName).optional().describe("The services that read the file. Default: none."),
  pods: z.array(objectName).optional().describe("The static pods that read the file. Default: none."),
  versions: z
    .record(z.string(), z.string())
    .optional()
    .describe("The version of each service or pod when the file was captured. Default: as of the last `up`."),
};

const attributes = {
  owner: ownerName.optional().describe("user:group. Default: not compared."),
  mode: z
    .string()
    .regex(/^[0-7]{4}$/, 'must be four octal digits in quotes, such as "0644"')
    .optional()
    .describe("Four octal digits. Default: not compared."),
  label: z
    .string()
    .regex(/^\w[\w.]*$/, 'must be an SELinux type such as bin_t, or "default"')
    .optional()
    .describe(
      "The SELinux type, or `default` for the policy's. Default: the policy's, unless the live one may be deliberate.",
    ),
};

const configurationFile = z
  .strictObject({
    kind: z.literal("configuration"),
    content: z.string().optional().describe("The file's text. Required unless `absent` is set."),
    keepLineEndings: z
      .boolean()
      .optional()
      .describe("Write the text with its CRLF line endings and its byte order mark. Default: false."),
    checkSyntax: z
      .boolean()
      .optional()
      .describe("Refuse a text that is not valid in the file's format, such as YAML or TOML. Default: true."),
    absent: z
      .boolean()
      .optional()
      .describe(
        "The file must not exist. A `*` in its name matches every file that is not declared; `**` as a directory covers a whole tree. Default: false.",
      ),
    writtenBy: z
      .string()
      .optional()
      .describe(
        "The program that rewrites the file before its readers start. Valid content that they run with is then no drift. Default: none.",
      ),
    ...readers,
    ...attributes,
  })
  .meta({ id: "ConfigurationFile", description: "Settings, a unit or a drop-in. `up` restores it." });

const keyFile = z
  .strictObject({
    kind: z.literal("key"),
    fingerprint: z
      .string()
      .describe("Identifies the content, which stays on the nodes and in backups. Without `contains`, it is a secret."),
    contains: keyContentSchema
      .optional()
      .describe("The type of content. Certificates and keys are compared by their public keys. Default: any bytes."),
    keyDigests: z
      .array(z.string())
      .optional()
      .describe(
        "The encryption keys as PROVIDER:NAME:DIGEST, to detect a new secret under an old name. Default: unknown.",
      ),
    otherResources: z
      .record(z.string(), z.array(z.string()))
      .optional()
      .describe("The encrypted resources other than Secrets, each with the names of its keys. Default: none."),
    retiredKeys: z
      .array(z.string())
      .optional()
      .describe(
        "Encryption keys that no data needs, although etcd's database may name them, as PROVIDER:NAME. Default: none.",
      ),
    ...readers,
    ...attributes,
  })
  .meta({ id: "KeyFile", description: "Key material. `up` restores a lost file from a copy that matches." });

const issuedFile = z
  .strictObject({
    kind: z.literal("issued"),
    ...issuedSchema.shape,
    keyOwner: attributes.owner.describe("The private key's user:group. Default: not compared."),
    keyMode: attributes.mode.describe("The private key's mode. Default: not compared."),
    ...readers,
    ...attributes,
  })
  .meta({ id: "IssuedFile", description: "A certificate or kubeconfig. `up` issues it again from the recorded CA." });

const packagedFile = z
  .strictObject({
    kind: z.literal("packaged"),
    checksum: z
      .string()
      .regex(/^\d+ \d+$/, 'must be the CRC and the size that `cksum` prints, such as "1219131554 3"')
      .optional()
      .describe(
        "The CRC and the size, as `cksum` prints them. Another CRC at the same size is drift. Default: not compared.",
      ),
    ...readers,
    ...attributes,
  })
  .meta({ id: "PackagedFile", description: "A program or vendor unit. `up` restores only its mode." });

const sharedFile = z
  .strictObject({
    kind: z.literal("shared"),
    entries: z.record(z.string(), z.array(z.string())).describe("The IP addresses of each host name."),
    ...readers,
  })
  .meta({ id: "SharedFile", description: "A hosts file. `up` restores these entries, and keeps all others." });

export const fileSchema = z
  .discriminatedUnion("kind", [configurationFile, keyFile, issuedFile, packagedFile, sharedFile])
  .meta({ id: "NodeFile", description: "A file that the control plane needs in order to start." });

export const filesSchema = z
  .record(absolutePath, fileSchema)
  .superRefine((files, context) => {
    for (const [path, file] of Object.entries(files)) {
      const isParsed = file.kind === "issued" || (file.kind === "key" && file.contains !== undefined);
      const message = isParsed ? plainPath.safeParse(path).error?.issues[0]?.message : undefined;
      if (message !== undefined) context.addIssue({ code: "custom", path: [path], message });
    }
  })
  .superRefine((files, context) => {
    for (const [path, file] of Object.entries(files)) {
      const message = findMistake(path, file);
      if (message !== undefined) context.addIssue({ code: "custom", path: [path], message });
    }
  });

function findMistake(path: string, file: FileDeclaration): string | undefined {
  const isAbsent = file.kind === "configuration" && file.absent === true;
  if (path.endsWith("/")) return "must be the path of a file, not of a directory";
  if (path.includes("*") && !isAbsent) return "may contain `*` only with `absent: true`";
  if (file.kind === "shared") {
    const isValid = Object.entries(file.entries).every(
      ([name, addresses]) => /^[\w.-]+$/.test(name) && addresses.every(isAddress),
    );
    return isValid ? undefined : "must map host names to IP addresses in `entries`";
  }
  if (file.kind !== "configuration") return undefined;
  if (isAbsent === (file.content !== undefined)) return "must have either `content` or `absent: true`";
  return file.content?.includes("\0") ? "must have text as its `content`, without NUL bytes" : undefined;
}

export type FileDeclaration = Readonly<z.infer<typeof fileSchema>>;
export type DeclaredFiles = Readonly<Record<string, FileDeclaration>>;

/** Checks for a key file of unknown form, such as a token file. Its fingerprint would confirm a guessed password, so it is a secret. */
export function isOpaqueKey(file: FileDeclaration | undefined): file is Extract<FileDeclaration, { kind: "key" }> & {
  readonly contains: undefined;
} {
  return file?.kind === "key" && file.contains === undefined;
}
