// Finds the control plane's etcd among the pods, jobs, units and processes of a node.

import type { JsonObject } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import { includesUrl, parseUrl } from "../../core/url";
import { commandLineOf, containersIn, hostPathOf, podName } from "../../nodes/pod";
import type { ClientFiles, EtcdInstallation } from "../installation";
import { type EtcdLaunch, hasOwnUrls, known, type LaunchSettings, parseFlags, readLaunch } from "../launch";
import { mainEtcdPod, podLaunch } from "../pod-launch";
import { jobScriptOf, monitSchema } from "../runners/monit";
import { readUnitText, textsOf, type UnitText, unitLaunch } from "../unit-text";
import { jobLaunch } from "./runners/monit";
import { type EtcdProcess, processLaunch, readProcesses } from "./runners/process";
import { environmentFileOf } from "./runners/unit-membership";

const { peersFile } = monitSchema.parse({ kind: "monit" });

/** The files of the BOSH job. */
export const jobFiles = { peersFile, jobScript: jobScriptOf({ peersFile }) };

interface Candidate extends Pick<EtcdInstallation, "runner" | "rivals" | "user" | "settingsFile" | "program"> {
  readonly launch: EtcdLaunch | undefined;
  readonly process: EtcdProcess | undefined;
}

/** Returns undefined if the node has no etcd. `pods` are its static pods. */
export function parseInstallation(
  stdout: string,
  pods: readonly JsonObject[],
  declaredUnit = "",
): EtcdInstallation | undefined {
  const records = recordsOf(stdout);
  const processes = readProcesses(records);
  const { servers, ...apiServer } = readApiServer(records, pods);
  const unit = () => findUnit(records, processes, servers, declaredUnit);
  const found = declaredUnit === "" ? (findPod(pods, processes) ?? findJob(records, processes) ?? unit()) : unit();
  if (found === undefined) return undefined;
  const { runner, rivals, launch, process } = found;
  const live = process && processLaunch(process, launch);
  const running = live && readLaunch(live);
  const configured = launch && readLaunch(launch);
  const [name, ids] = process?.user?.split(" ") ?? [];
  return {
    runner,
    settings: knownFields({ running: running?.effective, configured: configured?.effective }),
    flags: flagsOf(configured, running),
    ...knownFields({
      rivals,
      settingsFile: configured?.configuration?.path ?? found.settingsFile,
      pid: process?.pid,
      program: launch?.program ?? live?.program ?? found.program,
      user: (name === "UNKNOWN" ? ids : name) || found.user,
      etcdctlClient: etcdctlClientOf(launch) ?? etcdctlClientOf(live),
      ...apiServer,
    }),
  };
}

/** Any user can name a process etcd, and a workload can run its own etcd. So the account and the network namespace must match too. */
function isSystemProcess({ isOnHostNetwork, user = "" }: EtcdProcess): boolean {
  return isOnHostNetwork && /^(root|etcd|kubeadm-etcd|vcap) /.test(user);
}

/** Returns the process that has the launch's listeners, or the only one if those are unknown. */
function processOf(launch: EtcdLaunch | undefined, processes: readonly EtcdProcess[]): EtcdProcess | undefined {
  const listeners = (own: EtcdLaunch | undefined) => own && readLaunch(own).effective.listenPeerUrls.join();
  const wanted = listeners(launch);
  const alike = wanted
    ? processes.filter((process) => listeners(processLaunch(process, launch)) === wanted)
    : processes;
  return alike.length === 1 ? alike[0] : undefined;
}

function findPod(pods: readonly JsonObject[], processes: readonly EtcdProcess[]): Candidate | undefined {
  const pod = mainEtcdPod(pods);
  if (pod === undefined) return undefined;
  const launch = podLaunch(pod);
  const own = processes.filter((process) => process.isContained && isSystemProcess(process));
  return { runner: { kind: "static-pod", pod: podName(pod) }, launch, process: processOf(launch, own) };
}

function findJob(records: readonly ProbeRecord[], processes: readonly EtcdProcess[]): Candidate | undefined {
  const texts = textsOf(records);
  if (!texts.has(jobFiles.jobScript)) return undefined;
  const launch = jobLaunch(jobFiles.jobScript, texts);
  const process = processOf(launch, processes.filter(isSystemProcess));
  return { runner: { kind: "monit" }, launch, process, settingsFile: jobFiles.jobScript };
}

function findUnit(
  records: readonly ProbeRecord[],
  processes: readonly EtcdProcess[],
  servers: readonly string[],
  declaredUnit: string,
): Candidate | undefined {
  const texts = textsOf(records);
  const shown = valuesOf(records, "unit").flatMap((values) => readUnitText(values, texts) ?? []);
  // An alias shows the same unit again.
  const units = [...new Map(shown.map((text) => [text.property("Id"), text])).values()];
  const all = units.flatMap((text) => describeUnit(text, processes, declaredUnit) ?? []);
  if (declaredUnit !== "") return all.find(({ runner }) => runner.unit === declaredUnit);
  type Unit = (typeof all)[number];
  const portOf = ({ settings }: Unit) => String(parseUrl(settings.listenClientUrls[0] ?? "")?.port);
  // A unit is not preferred just because it runs: the control plane's etcd may be the one that is down.
  const preferences: readonly ((unit: Unit) => boolean)[] = [
    (unit) =>
      unit.isInUse || !all.some((other) => other.isInUse && [portOf(other), "undefined"].includes(portOf(unit))),
    ({ settings }) => servers.some((url) => includesUrl([...settings.clientUrls, ...settings.listenClientUrls], url)),
    ({ settings }) => hasOwnUrls(settings),
    ({ runner }) => runner.unit === "etcd.service",
    (unit) => portOf(unit) === "2379",
  ];
  let best = all.filter(({ runner }) => !runner.unit.includes("events"));
  for (const isPreferred of preferences) {
    if (best.some(isPreferred)) best = best.filter(isPreferred);
  }
  const [first, ...rivals] = best;
  return first && { ...first, rivals: rivals.length === 0 ? undefined : rivals.map(({ runner }) => runner.unit) };
}

/** Returns undefined if the unit does not run etcd. */
function describeUnit(text: UnitText, processes: readonly EtcdProcess[], declaredUnit: string) {
  const unit = text.property("Id");
  if (text.property("LoadState") === "not-found") return undefined;
  const launch = unitLaunch(text);
  const isExpected = launch.isRecognized || unit === "etcd.service" || unit === declaredUnit;
  const servers = processes.filter(({ args }) => !/^(gateway|grpc-proxy)$/.test(args[0] ?? ""));
  // The cgroup of another unit, such as cron's, may contain any user's process.
  const inUnit = servers.find(
    ({ pid, cgroup }) =>
      pid === text.property("MainPID") || ((isExpected || unit.includes("etcd")) && cgroup.includes(`/${unit}`)),
  );
  if (!isExpected && inUnit === undefined) return undefined;
  const inContainers = servers.filter(
    ({ cgroup }) => /docker|libpod/.test(cgroup) && !/kubepods|user\.slice/.test(cgroup),
  );
  const process = inUnit ?? (launch.onHost("/") === undefined ? processOf(launch, inContainers) : undefined);
  const environmentFile = environmentFileOf(text, launch);
  return {
    runner: { kind: "systemd", unit, ...knownFields({ environmentFile }) } as const,
    launch,
    process,
    settings: readLaunch(process === undefined ? launch : processLaunch(process, launch)).effective,
    isInUse: process !== undefined || text.property("UnitFileState") === "enabled",
    program: launch.files.find((path) => text.texts.get(path)?.startsWith("#!")),
    user: text.property("User") || "root",
    settingsFile: environmentFile ?? launch.files.at(-1),
  };
}

/** Lists only known kinds of settings, because the environment may hold anything. The process supplies what a script computes. */
function flagsOf(configured: LaunchSettings | undefined, running: LaunchSettings | undefined): string[] {
  const shown =
    /^(name|initial-cluster(-state)?|force-new-cluster)$|-(urls|dir|file|bytes|count|interval|timeout|auth|tls)$/;
  const given = configured?.given.size ? configured.given : (running?.given ?? new Map<string, string>());
  return [...given]
    .map(([flag, value]) => [flag, known(value) ?? running?.read(flag)] as const)
    .filter(([flag, value]) => shown.test(flag) && value !== undefined && !/\/\/[^/]*@/.test(value))
    .map(([flag, value]) => `--${flag}=${value}`);
}

function etcdctlClientOf(launch: EtcdLaunch | undefined): ClientFiles | undefined {
  // The second name is that of etcdctl's API version 2.
  const path = (name: string, older: string) =>
    known((launch?.environment.get(`ETCDCTL_${name}`) ?? launch?.environment.get(`ETCDCTL_${older}`))?.value);
  return clientOf(path("CERT", "CERT_FILE"), path("KEY", "KEY_FILE"), path("CACERT", "CA_FILE"));
}

function readApiServer(records: readonly ProbeRecord[], pods: readonly JsonObject[]) {
  const pod = pods.find((candidate) => podName(candidate) === "kube-apiserver");
  const ofUnit = decodeText(valuesOf(records, "api-server")[0]?.[0] ?? "")
    .replace(/["']/g, "")
    .split("\n");
  const flags = parseFlags(pod === undefined ? ofUnit : containersIn(pod).flatMap(commandLineOf));
  const path = (flag: string) => (pod === undefined ? flags.get(flag) : hostPathOf(pod, flags.get(flag) ?? ""));
  return {
    servers: flags.get("etcd-servers")?.split(",") ?? [],
    apiServerClient: clientOf(path("etcd-certfile"), path("etcd-keyfile"), path("etcd-cafile")),
    apiServerUnit: pod === undefined && ofUnit.includes("ExecStart=") ? "kube-apiserver" : undefined,
  };
}

function clientOf(...paths: readonly (string | undefined)[]): ClientFiles | undefined {
  const [certificate, key, ca] = paths.map((path) => (path?.startsWith("/") ? path : undefined));
  return certificate === undefined || key === undefined ? undefined : { certificate, key, ...knownFields({ ca }) };
}
