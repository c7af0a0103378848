// Reads a declared member's effective settings from its process and its definition.

import { knownFields } from "../../../core/known-fields";
import { recordsOf } from "../../../core/probe-output";
import type { EffectiveSettings, ObservedSettings } from "../../effective-settings";
import { type EtcdLaunch, readLaunch } from "../../launch";
import { processLaunch, readProcesses } from "./process";
import type { MemberProbe, RunnerReader } from "./runner-reader";

export function readMemberSettings(probe: MemberProbe, reader: RunnerReader): ObservedSettings {
  const launch = reader.readLaunch(probe);
  const startObstacle = reader.findStartObstacle?.(probe);
  const configured = launch === undefined || startObstacle !== undefined ? undefined : readLaunch(launch).effective;
  return knownFields({ running: runningSettings(probe, launch), configured, startObstacle });
}

function runningSettings(
  { service, settings }: MemberProbe,
  configured: EtcdLaunch | undefined,
): EffectiveSettings | undefined {
  const [process] = readProcesses(recordsOf(service));
  if (process === undefined) return undefined;
  const launch = processLaunch(process, configured);
  const { dataDirectory: named, ...rest } = readLaunch(launch).effective;
  // The open database outweighs the settings: a configuration file, link or volume may have changed since the process started.
  if (process.otherDatabase === undefined) return { ...rest, dataDirectory: settings.dataDirectory };
  const [opened = ""] = process.otherDatabase.split("/member/snap/db");
  const dataDirectory = named === undefined || named === settings.dataDirectory ? launch.onHost(opened) : named;
  return { ...rest, ...knownFields({ dataDirectory }) };
}
