// Decides where the search for a node's files starts, and parses what it found.

import type { JsonObject } from "../../core/json";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import type { ManifestSettings } from "../declaration";
import { cniDirectory, hostsFile, loadBalancerUnits, runtimeUnits, unitDefaults } from "../files/known-readers";
import type { FileSearch, FoundFile, LeftOutFile } from "../files/observation";
import { containerPaths, mayBeState, usablePaths, usualUnits } from "../files/references";
import { type Exclusion, exclusionOf, exclusions, hostNamesIn } from "../files/selection";
import { objectName } from "../names";
import { intendedPods, type ObservedNode, valueIn } from "../observation";
import { loadBalancersOn } from "../plan/load-balancers";
import { containerFlag, podName } from "../pod";
import { textBytesMax } from "./files-request";

export const fileSearchSection = "file-search";

const tokenFlags = ["--token-auth-file", "--basic-auth-file"];

/** Returns the variables of templates/nodes/probe/file-search.hbs. */
export function fileSearchVariables(node: ObservedNode, { manifestDirectory, archiveDirectory }: ManifestSettings) {
  const pods = searchedPods(node);
  const containers = pods.flatMap(containerPaths);
  const { runner, settings, apiServerUnit } = valueIn(node.etcdInstallation) ?? {};
  const ofEtcd = [settings?.configured, settings?.running].filter((found) => found !== undefined);
  const runtime = pods.length === 0 ? undefined : valueIn(node.host)?.runtime;
  const names = [...usualUnits, ...(runtime === undefined ? [] : runtimeUnits[runtime]), apiServerUnit ?? []].flat();
  const dataDirectories = ofEtcd.flatMap(({ dataDirectory = "", walDirectory = "" }) => [dataDirectory, walDirectory]);
  const unwanted = [
    manifestDirectory,
    archiveDirectory,
    cniDirectory,
    ...dataDirectories,
    ...containers.flatMap(({ logs }) => logs),
  ];
  const apiServer = pods.find((pod) => podName(pod) === "kube-apiserver");
  return {
    units: [
      ...names.map((name) => unitToSearch(name)),
      ...(runner?.kind === "systemd"
        ? [
            unitToSearch(
              runner.unit,
              ofEtcd.flatMap(({ files }) => files),
            ),
          ]
        : []),
      ...loadBalancerUnits.map((name) => ({ ...unitToSearch(name), purpose: "load-balancer" })),
    ],
    pods: pods.map((pod) => ({ name: podName(pod), files: filesOfPod(pod) })),
    leftOut: intendedPods(node).flatMap((pod) => leftOutOfPod(pod, pods.map(podName).includes(podName(pod)))),
    apiPort: /^\d+$/.exec(containerFlag(apiServer ?? {}, "--secure-port") ?? "")?.[0] ?? "6443",
    references: {
      mounts: containers.flatMap(({ mounts }) => mounts).filter(({ inContainer, onHost }) => inContainer !== onHost),
      unwanted: usablePaths(unwanted).join("\n"),
      fileBytesMax: 4 * textBytesMax,
    },
  };
}

function unitToSearch(unit: string, named: readonly string[] = []) {
  const name = unit.replace(/\.service$/, "");
  const { files = [], optional = [], programs = [] } = unitDefaults[name] ?? {};
  const withDirectories = optional.map((path) => path.replace(/\/\*$/, ""));
  return { name, purpose: "control-plane", files: usablePaths([...named, ...files, ...withDirectories]), programs };
}

/** kubespray's load balancer pods are not declared, so neither are their files. */
function searchedPods(node: ObservedNode): readonly JsonObject[] {
  const undeclared = loadBalancersOn(node).map(({ name }) => name);
  return intendedPods(node).filter(
    (pod) => objectName.safeParse(podName(pod)).success && !undeclared.includes(podName(pod)),
  );
}

function pathsOfPod(pod: JsonObject): readonly string[] {
  return containerPaths(pod).flatMap(({ files, mounts }) => [
    ...files.map(({ path }) => path),
    ...mounts.map(({ onHost }) => onHost),
  ]);
}

function filesOfPod(pod: JsonObject): readonly string[] {
  return pathsOfPod(pod).filter((path) => !mayBeState(pod, path));
}

function leftOutOfPod(pod: JsonObject, isSearched: boolean) {
  const skipped = pathsOfPod(pod).filter((path) => !isSearched || mayBeState(pod, path));
  return [
    ...skipped.map((path) => ({ path, exclusion: isSearched ? "writable" : "proxy" })),
    ...containerPaths(pod).flatMap(({ logs }) => logs.map((path) => ({ path, exclusion: "log" }))),
  ];
}

/** @throws Error if the output is incomplete. */
export function parseFileSearch(stdout: string, node: ObservedNode): FileSearch {
  const records = recordsOf(stdout);
  if (records.at(-1)?.[0] !== "end") throw new Error("the output is incomplete");
  const [failed] = valuesOf(records, "failed");
  if (failed !== undefined) throw new Error(`systemctl did not report on ${decodeText(failed[0])}`);
  const named = searchedPods(node)
    .flatMap(containerPaths)
    .flatMap(({ files }) => files);
  const isTokenFile = (path: string) => named.some((file) => file.path === path && tokenFlags.includes(file.flag));
  const found: FoundFile[] = [];
  const leftOut = parseLeftOut(records);
  let readers: Pick<FoundFile, "services" | "pods"> = { services: [], pods: [] };
  const add = (role: FoundFile["role"], paths: readonly string[]) => {
    for (const path of usablePaths(paths)) {
      const exclusion = exclusionOf(path);
      if (role === "packaged" || isPackaged(path)) found.push({ path, role: "packaged", ...readers });
      else if (exclusion === undefined) found.push({ path, role: isTokenFile(path) ? "key" : role, ...readers });
      else leftOut.push({ path, ...exclusion });
    }
  };
  for (const [key, first, second] of records) {
    if (key === "text" || key === "key" || key === "packaged") add(key, [decodeText(first)]);
    if (key === "pod") readers = { services: [], pods: [decodeText(first)] };
    if (key !== "unit") continue;
    readers = { services: [decodeText(first)], pods: [] };
    const { optional, programs } = pathsOfUnit(decodeText(first), decodeText(second));
    add("optional", optional);
    add("packaged", programs);
  }
  readers = { services: [], pods: [] };
  if (found.length > 0) add("text", [hostsFile]);
  if (found.some(({ services }) => services.includes("kubelet")))
    add("text", [`${cniDirectory}/*.conf`, `${cniDirectory}/*.conflist`]);
  const hostNames = valuesOf(records, "servers").flatMap(([lines]) => hostNamesIn(decodeText(lines)));
  return { found, leftOut, hostNames };
}

/** A load balancer is searched before it is known to serve the API. */
function parseLeftOut(records: readonly ProbeRecord[]): LeftOutFile[] {
  const units = ["", ...valuesOf(records, "unit").map(([name]) => decodeText(name))];
  const byWord: Readonly<Record<string, Exclusion>> = exclusions;
  return valuesOf(records, "left")
    .filter(([, , unit]) => units.includes(decodeText(unit)))
    .map(([path, word]) => ({ path: decodeText(path), ...(byWord[decodeText(word)] ?? exclusions.system) }));
}

/** A vendor's drop-in counts as configuration: kubeadm's holds the kubelet's flags, and operators edit it in place. */
function isPackaged(path: string): boolean {
  return /^(\/usr)?\/lib(64|exec)?\//.test(path) && !/\.d\/[^/]+\.conf$/.test(path);
}

/** `shown` is the output of `systemctl show`. */
function pathsOfUnit(name: string, shown: string) {
  const values = (pattern: RegExp) => [...shown.matchAll(pattern)].map(([, value = ""]) => value);
  const siteUnit = `/etc/systemd/system/${name}.service`;
  // The name may be an alias, which is a link in the place of the site's unit.
  const isOwnName = values(/^FragmentPath=(.*)$/gm).some((path) => path.endsWith(`/${name}.service`));
  return {
    optional: [
      ...(isOwnName ? [siteUnit] : []),
      `${siteUnit}.d/*.conf`,
      ...values(/^EnvironmentFiles?=(.*) \(ignore_errors=yes\)$/gm),
      ...(unitDefaults[name]?.optional ?? []),
    ],
    programs: values(/^ExecStart=\{ path=(.*)$/gm).filter((path) => !/\/(env|sh|bash)$/.test(path)),
  };
}
