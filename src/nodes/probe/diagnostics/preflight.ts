// Parses the section of the probe that `doctor --preflight` requests.

import { parseEncryptionKeys } from "../../../certificates/encryption-keys";
import { knownFields } from "../../../core/known-fields";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../../core/probe-output";
import { bootState } from "../../managers/systemd";
import type { Preflight } from "../../preflight";
import { parseKubeletVersion } from "../machine";
import { parseAdmission, parseResources } from "./preflight-api";

type Records = readonly ProbeRecord[];

const has = (records: Records, key: string): boolean => valuesOf(records, key).length > 0;
const textOf = (records: Records, key: string): string | undefined =>
  decodeText(valuesOf(records, key)[0]?.[0] ?? "") || undefined;

export function parsePreflight(stdout: string): Preflight {
  const records = recordsOf(stdout);
  return {
    v2Stores: valuesOf(records, "v2").map(([exitCode, directory]) => ({
      directory: decodeText(directory),
      hasCustomData: exitCode === "0",
    })),
    resources: parseResources(records),
    ...knownFields({
      units: has(records, "units-listed") ? valuesOf(records, "unit").map(parseUnit) : undefined,
      kubelet: has(records, "has-kubelet") ? parseKubelet(records) : undefined,
      encryption: parseEncryption(records),
      admission: parseAdmission(records),
      apiError: textOf(records, "api-error"),
    }),
  };
}

function parseUnit([name = "", state = "", pulledIn = ""]: readonly string[]): NonNullable<Preflight["units"]>[number] {
  const fileState = decodeText(state);
  return { name, atBoot: fileState === "masked" ? "masked" : (bootState(fileState, decodeText(pulledIn)) ?? "starts") };
}

const cgroupVersions: ReadonlyMap<string | undefined, 1 | 2> = new Map([
  ["tmpfs", 1],
  ["cgroup2fs", 2],
]);

function parseKubelet(records: Records): NonNullable<Preflight["kubelet"]> {
  const setting = (...names: readonly string[]): boolean | undefined => {
    const last = valuesOf(records, "setting").findLast(([name = ""]) => names.includes(name));
    // A flag without a value is true.
    return last && !/^(false|f|0)$/i.test(last[1] ?? "");
  };
  const settings = knownFields({
    failSwapOn: setting("failSwapOn", "--fail-swap-on"),
    failCgroupV1: setting("failCgroupV1", "--fail-cgroupv1"),
    missingResolvConf: textOf(records, "missing-resolv-conf"),
  });
  return {
    swap: valuesOf(records, "swap").map(([source, device]) => ({
      source: source === "fstab" ? "fstab" : "active",
      device: decodeText(device),
    })),
    ...knownFields({
      version: parseKubeletVersion(records),
      settings: has(records, "settings-read") ? settings : undefined,
      cgroupVersion: cgroupVersions.get(textOf(records, "cgroup")),
      images: has(records, "images") ? (textOf(records, "images")?.split("\n") ?? []) : undefined,
      sandboxImage: textOf(records, "sandbox"),
    }),
  };
}

function parseEncryption(records: Records): Preflight["encryption"] {
  const [found] = valuesOf(records, "encryption");
  if (found === undefined) return undefined;
  return knownFields({
    modifiedAtSeconds: Number(found[0]) || undefined,
    keys: parseEncryptionKeys(valuesOf(records, "cipher")),
  });
}
