// The schema for what the probe finds out about a node's files and the programs that read them.

import { z } from "zod";
import { seconds } from "../managers/service-manager";
import { fileRecordSchema } from "./record";

const observedFileSchema = z.object({
  path: z.string(),
  state: z.enum(["present", "missing", "not-a-file", "unknown"]),
  detail: z.string().optional().describe("Why the state or the text is unknown, or what is in the file's place."),
  target: z.string().optional().describe("The resolved path, if the file is a link."),
  owner: z.string().optional().describe("user:group"),
  mode: z.string().optional().describe("Octal, four digits."),
  label: z
    .object({
      type: z.string().optional().describe("Absent if it could not be read."),
      policy: z.string().optional().describe("The type that the policy has for the path. Absent if unknown."),
      isEnforced: z.boolean(),
    })
    .optional()
    .describe("The SELinux label. Absent if SELinux is off."),
  changedAtSeconds: seconds.optional(),
  modifiedAtSeconds: seconds
    .optional()
    .describe(
      "When the content was modified. For a missing file, the nearest directory's time. Reported by a search, and for a file with another mode or owner than declared.",
    ),
  sha256: z.string().optional().describe("Of the bytes. Absent for a program."),
  checksum: z
    .string()
    .optional()
    .describe("A program's CRC and size, as `cksum` prints them. Absent if it is damaged."),
  package: z
    .object({ name: z.string(), matches: z.boolean().describe("The program has the digest that the package lists.") })
    .optional()
    .describe("The answer of dpkg or rpm. They are asked only about a program with another CRC at the same size."),
  text: z.string().optional().describe("Only for configuration and shared files. It may contain credentials."),
  damage: z.string().optional().describe("Why a program evidently cannot be executed."),
  writtenBy: z.string().optional().describe("The program that wrote the file before one of its readers started."),
  changedBack: z
    .object({ afterSeconds: z.number(), isRepeated: z.boolean() })
    .optional()
    .describe("Set if the file again has the content that the last step replaced."),
  template: z
    .object({ path: z.string(), text: z.string() })
    .optional()
    .describe("The entries from which cloud-init writes this hosts file at each boot."),
  holdsKey: z.literal(true).optional().describe("Set if the text stayed on the node because it contains a key."),
});

const readerSchema = z.object({
  service: z.string(),
  version: z.string().optional().describe("Of the installed program. Absent if unknown."),
  startedAtSeconds: seconds.optional().describe("Absent unless the service is running."),
  lastStartAtSeconds: seconds.optional().describe("When the program of a service that is not running last started."),
  needsDaemonReload: z.boolean().optional(),
});

const foundFileSchema = z.object({
  path: z.string(),
  role: z
    .enum(["text", "optional", "key", "packaged"])
    .describe('An "optional" path or pattern has an effect as soon as a file is there.'),
  services: z.array(z.string()),
  pods: z.array(z.string()),
});

const leftOutFileSchema = z.object({
  path: z.string(),
  reason: z.string(),
  writtenBy: z.string().optional().describe("Set if the reason is that another program writes the file."),
});

const searchSchema = z.object({
  leftOut: z.array(leftOutFileSchema).optional().describe("The files that are named, and that were not read."),
  found: z.array(foundFileSchema).describe("A path is listed once for each reference to it."),
  hostNames: z.array(z.string()).describe("The names of the nodes, and the servers in their kubeconfigs."),
});

export const filesObservationSchema = z.object({
  files: z
    .array(observedFileSchema)
    .describe("Each declared path and each match of a pattern, sorted by path. With SELinux, also the manifests."),
  records: z.array(fileRecordSchema).optional().describe("The unfinished and rejected changes, sorted by path."),
  readers: z.array(readerSchema).describe("The services that read these files."),
  search: searchSchema.optional().describe("Absent unless the node was searched for files."),
});

export type ObservedFile = z.infer<typeof observedFileSchema>;
export type FilesObservation = z.infer<typeof filesObservationSchema>;
export type FoundFile = z.infer<typeof foundFileSchema>;
export type LeftOutFile = z.infer<typeof leftOutFileSchema>;
export type FileSearch = z.infer<typeof searchSchema>;
