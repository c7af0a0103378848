// Parses the director's JSON responses. The schemas cover only the fields that we use, because other fields vary between
// director versions.
import { z } from "zod";
import { parseError } from "../core/errors";
import { parsedJson } from "../core/json";
import { plainMessages } from "../core/mistake";
import {
  type BoshInstance,
  compareInstances,
  type DirectorCertificate,
  type DirectorInfo,
  type FullDisk,
  type InstancePlacement,
  type InstanceRef,
  instanceName,
} from "./deployment";
import type { DirectorConfig, ShellOutcome } from "./director-access";
import { parseDirectorVersion } from "./director-version";
import type { BoshProblem } from "./problem";
import type { DirectorLock, DirectorTask } from "./task";

const optionalText = z.string().nullish();

const infoSchema = z.object({
  uuid: z.string().default(""),
  version: optionalText,
  user: optionalText,
  user_authentication: z.object({ type: z.string(), options: z.object({ url: optionalText }).nullish() }).nullish(),
});

const placementSchema = z.object({
  job: z.string(),
  id: z.string(),
  index: z.number().nullish(),
  az: optionalText,
  cid: optionalText,
  ips: z.array(z.string()).nullish(),
  expects_vm: z.boolean(),
});

const instanceSchema = z.object({
  job_name: z.string(),
  id: z.string(),
  job_state: optionalText,
  processes: z.array(z.object({ name: z.string(), state: z.string() })).nullish(),
  state: optionalText,
  disk_cid: optionalText,
  disk_cids: z.array(z.string()).nullish(),
  vitals: z.unknown(),
  ignore: z.boolean().nullish(),
});

const vitalsSchema = z.object({ disk: z.record(z.string(), z.unknown()) });

/** A percentage, or undefined if it is unreadable. Plain coercion would turn null and "" into 0. */
const percentSchema = z
  .union([
    z.number(),
    z
      .string()
      .regex(/^\d+(\.\d+)?$/)
      .transform(Number),
  ])
  .optional()
  .catch(undefined);

const diskSchema = z.object({ percent: percentSchema, inode_percent: percentSchema });

/** Most VMs reserve the last 5% of a file system for root, so at 95% it is already full for other users. */
const fullPercent = 95;

const taskSchema = z.object({
  id: z.number(),
  state: z.enum(["queued", "processing", "cancelling", "done", "error", "cancelled", "timeout"]),
  description: optionalText,
  deployment: optionalText,
  user: optionalText,
  result: optionalText,
  context_id: optionalText,
});

const lockSchema = z.object({
  type: z.string(),
  resource: z.union([z.array(z.string()), z.string()]),
  timeout: z.coerce.number(),
  task_id: z.union([z.string(), z.number()]).nullish(),
});

const problemSchema = z.object({
  id: z.number(),
  type: z.string(),
  description: z.string(),
  resolutions: z.array(z.object({ name: optionalText })).nullish(),
});

const configSchema = z.object({ id: z.coerce.string(), name: z.string(), content: z.string() });

const shellItemSchema = z.object({
  status: z.string(),
  ip: optionalText,
  host_public_key: optionalText,
  id: optionalText,
  gateway_host: optionalText,
  gateway_user: optionalText,
});

function decode<Schema extends z.ZodType>(schema: Schema, text: string, source: string): z.infer<Schema> {
  const value = parsedJson(text);
  if (value === undefined) throw parseError(source, "JSON", text);
  const parsed = schema.safeParse(value, plainMessages);
  if (parsed.success) return parsed.data;
  const issue = parsed.error.issues[0];
  throw parseError(
    source,
    `${issue?.path.join(".") ?? "the response"} in the format that BOSH documents (${issue?.message ?? ""})`,
    text,
  );
}

/** `GET /info`. */
export function parseDirectorInfo(text: string): DirectorInfo {
  const info = decode(infoSchema, text, "GET /info");
  return {
    uuid: info.uuid,
    version: parseDirectorVersion(info.version ?? ""),
    user: info.user ?? undefined,
    authentication: authenticationOf(info),
  };
}

function authenticationOf(info: z.infer<typeof infoSchema>): DirectorInfo["authentication"] {
  const type = info.user_authentication?.type ?? "basic";
  const url = info.user_authentication?.options?.url;
  if (type === "basic") return { kind: "basic" };
  if (type === "uaa" && typeof url === "string") return { kind: "uaa", url: url.replace(/\/$/, "") };
  return { kind: "other", type };
}

/** `GET /deployments/D/instances` without `format`. */
export function parsePlacements(text: string): readonly InstancePlacement[] {
  return decode(z.array(placementSchema), text, "GET /deployments/.../instances")
    .map((item) => ({
      instance: { group: item.job, id: item.id },
      index: item.index ?? undefined,
      zone: item.az ?? undefined,
      vmCid: item.cid ?? undefined,
      address: item.ips?.[0],
      expectsVm: item.expects_vm,
    }))
    .sort((a, b) => compareInstances(a.instance, b.instance));
}

/** `GET /deployments`. */
export function parseDeploymentNames(text: string): readonly string[] {
  return decode(z.array(z.object({ name: z.string() })), text, "GET /deployments").map(({ name }) => name);
}

const certificateSchema = z.object({ certificate_path: z.string(), expiry: z.string(), days_left: z.number() });

/** `GET /director/certificate_expiry`. The director rounds the days down. */
export function parseCertificates(text: string): readonly DirectorCertificate[] {
  return decode(z.array(certificateSchema), text, "GET /director/certificate_expiry").map(
    ({ certificate_path: name, expiry, days_left: daysLeft }) => ({ name, expiry, daysLeft, isExpired: daysLeft < 0 }),
  );
}

/** `GET /deployments/D/jobs/GROUP/ID`. Source: cloudfoundry/bosh director api/controllers/deployments_controller.rb. */
export function parseDesiredState(text: string): string {
  return decode(z.object({ state: z.string() }), text, "GET /deployments/D/jobs/GROUP/ID").state;
}

/** The NDJSON result of `GET /deployments/D/instances?format=full`. */
export function parseInstances(text: string): readonly BoshInstance[] {
  return text
    .split("\n")
    .filter((line) => line.trim() !== "")
    .map((line) => decode(instanceSchema, line, "the instance listing"))
    .map((item) => ({
      instance: { group: item.job_name, id: item.id },
      jobState: item.job_state ?? undefined,
      processes: [...(item.processes ?? [])].sort((a, b) => (a.name < b.name ? -1 : 1)),
      desiredState: item.state ?? "started",
      diskCids: item.disk_cids ?? (typeof item.disk_cid === "string" ? [item.disk_cid] : []),
      isDiskMounted: isDiskMounted(item),
      ...diskUsage(item),
      isIgnored: item.ignore ?? false,
    }))
    .sort((a, b) => compareInstances(a.instance, b.instance));
}

/**
 * An agent reports usage for every mounted file system, which always includes the root. `disk_cid` is the disk that BOSH mounts;
 * disks that jobs mount themselves appear only in `disk_cids`.
 * Source: cloudfoundry/bosh-agent platform/vitals/service.go, cloudfoundry/bosh director lib/bosh/director/jobs/vm_state.rb.
 */
function isDiskMounted({ disk_cid: diskCid, vitals }: z.infer<typeof instanceSchema>): boolean | undefined {
  const disks = vitalsSchema.safeParse(vitals).data?.disk;
  if (typeof diskCid !== "string" || disks?.system === undefined) return undefined;
  return disks.persistent !== undefined;
}

/** Returns the disks that are full, and the disks whose usage is unknown although the agent responded. */
function diskUsage(item: z.infer<typeof instanceSchema>): Pick<BoshInstance, "fullDisks" | "unreadDisks"> {
  const hasResponded = typeof item.job_state === "string" && item.job_state !== "unresponsive agent";
  // Every VM has a system disk, even if the vitals omit it.
  const disks = { ...(hasResponded && { system: undefined }), ...vitalsSchema.safeParse(item.vitals).data?.disk };
  const fullDisks: FullDisk[] = [];
  const unreadDisks: string[] = [];
  for (const [name, usage] of Object.entries(disks)) {
    const { percent, inode_percent: inodes } = diskSchema.safeParse(usage).data ?? {};
    if (percent !== undefined && percent >= fullPercent) fullDisks.push({ name, percent, of: "space" });
    else if (inodes !== undefined && inodes >= fullPercent) fullDisks.push({ name, percent: inodes, of: "inodes" });
    else if (percent === undefined || inodes === undefined) unreadDisks.push(name);
  }
  return { fullDisks, ...(unreadDisks.length > 0 && { unreadDisks }) };
}

function toTask(item: z.infer<typeof taskSchema>): DirectorTask {
  return {
    id: item.id,
    state: item.state,
    description: item.description ?? "",
    deployment: item.deployment ?? undefined,
    user: item.user ?? undefined,
    result: item.result ?? "",
    contextId: item.context_id ?? "",
  };
}

/** `GET /tasks/N`. */
export function parseTask(text: string, source: string): DirectorTask {
  return toTask(decode(taskSchema, text, source));
}

/** `GET /tasks`. */
export function parseTasks(text: string): readonly DirectorTask[] {
  return decode(z.array(taskSchema), text, "GET /tasks").map(toTask);
}

/** `GET /locks`. */
export function parseLocks(text: string): readonly DirectorLock[] {
  return decode(z.array(lockSchema), text, "GET /locks").map((item) => ({
    type: item.type,
    resource: typeof item.resource === "string" ? [item.resource] : item.resource,
    taskId: item.task_id === undefined || item.task_id === null ? undefined : Number(item.task_id),
    expiresAtSecs: item.timeout,
  }));
}

/** `GET /deployments/D/problems`, sorted by id. */
export function parseProblems(text: string): readonly BoshProblem[] {
  return decode(z.array(problemSchema), text, "GET /deployments/.../problems")
    .map((item) => ({
      id: item.id,
      type: item.type,
      description: item.description,
      // A resolution without a name cannot be sent back to the director.
      resolutions: (item.resolutions ?? []).flatMap(({ name }) => (typeof name === "string" ? [{ name }] : [])),
    }))
    .sort((a, b) => a.id - b.id);
}

/** `GET /configs`, sorted by name. */
export function parseConfigs(text: string): readonly DirectorConfig[] {
  return decode(z.array(configSchema), text, "GET /configs").sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** `GET /deployments/D`. Returns "" for a deployment that was never deployed successfully. */
export function parseManifest(text: string): string {
  // Do not throw: the error would quote the response, and a manifest can contain passwords.
  return z.object({ manifest: z.string() }).safeParse(parsedJson(text)).data?.manifest ?? "";
}

/** `GET /resurrection`. */
export function parseResurrection(text: string): boolean {
  return decode(z.object({ resurrection: z.boolean() }), text, "GET /resurrection").resurrection;
}

/**
 * Parses the result of an ssh task (a JSON array on one line) for the requested instance.
 * Source: cloudfoundry/bosh director lib/bosh/director/jobs/ssh.rb; cloudfoundry/bosh-agent agent/action/ssh.go.
 */
export function parseShellOutcome(instance: InstanceRef, text: string): ShellOutcome {
  const items = decode(z.array(shellItemSchema), text.trim() === "" ? "[]" : text, "the result of the ssh task");
  const name = instanceName(instance);
  const notReady = (message: string): ShellOutcome => ({ kind: "not-ready", message });
  const item = items.find(({ id }) => id === instance.id) ?? (items.length === 1 ? items[0] : undefined);
  if (item === undefined) return notReady(`the director did not create a user on ${name}`);
  if (item.status !== "success")
    return notReady(`the agent on ${name} did not create a user (status '${item.status}')`);
  if (!item.ip) return notReady(`the agent on ${name} did not report its address`);
  const gateway = item.gateway_host ? { host: item.gateway_host, user: item.gateway_user ?? "vcap" } : undefined;
  return { kind: "ready", user: { ip: item.ip, hostPublicKey: item.host_public_key?.trim() || undefined, gateway } };
}
