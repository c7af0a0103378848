// Reads probe output for etcd as a systemd unit, as installed by kubespray or a distribution package.

import { knownFields } from "../../../core/known-fields";
import { recordsOf, valuesOf } from "../../../core/probe-output";
import { directoryMismatch } from "../../directories";
import type { EtcdDefinition, EtcdObstacle } from "../../observation";
import type { EtcdMemberSettings } from "../../settings";
import { definitionOf, type ReadSetting } from "./definition";
import { readManaged } from "./managed-service";
import type { MemberProbe, RunnerOf, RunnerReader, ServiceState } from "./runner-reader";
import { membershipFromEnvironment, membershipFromFile } from "./unit-membership";
import { readUnitText, settingOf } from "./unit-text";

export function systemdReader({ unit, environmentFile }: RunnerOf<"systemd">): RunnerReader {
  return {
    readDefinition: (probe) => readDefinition(unit, environmentFile, probe),
    readService: (probe) => readService(unit, probe),
  };
}

function readDefinition(unit: string, environmentFile: string, { settings, definition }: MemberProbe): EtcdDefinition {
  const text = definition === undefined ? undefined : readUnitText(unit, environmentFile, definition);
  if (text === undefined) {
    const detail = `could not read the etcd settings of ${unit}`;
    const nextStep = `check that \`systemctl show ${unit}\` works`;
    return definitionOf("unknown", undefined, { obstacle: { detail, nextStep } });
  }
  if (text.loadState !== "loaded") {
    const detail = `systemd cannot start ${unit}: its load state is ${text.loadState}`;
    const nextStep = `fix the unit (see \`systemctl status ${unit}\`), or set etcd.runner.unit to the correct unit`;
    const state = text.loadState === "not-found" ? "absent" : "in-place";
    return definitionOf(state, undefined, { obstacle: { detail, nextStep } });
  }
  const configurationFile = settingOf(text, "config-file");
  const source =
    configurationFile === undefined
      ? membershipFromEnvironment(text, environmentFile)
      : membershipFromFile(text, configurationFile);
  const { read } = source;
  const obstacle = source.obstacle ?? memberMismatch(settings, unit, read);
  return definitionOf("in-place", read, knownFields({ obstacle, configurationFile }));
}

/** Returns an obstacle if the unit's member name or data directory differs from the declaration. */
function memberMismatch(settings: EtcdMemberSettings, unit: string, read: ReadSetting): EtcdObstacle | undefined {
  const [name, directory] = [read("name"), read("data-dir")?.replace(/(?<=^\/|[^/])\/+$/, "")];
  if (name !== undefined && !name.includes("$") && name !== settings.name)
    return {
      detail: `${unit} starts a member named ${name}, but the declared name is ${settings.name}`,
      nextStep: `declare the member's name as ${name}, or correct the name in the unit`,
    };
  const dataDirectory = directory?.includes("$") ? undefined : directory;
  return directoryMismatch(unit, { dataDirectory, walDirectory: read("wal-dir") }, settings);
}

function readService(unit: string, { service }: MemberProbe): ServiceState {
  const { state, paused, detail, restarts = 0 } = readManaged(service, "systemd", unit);
  const has = (record: string) => valuesOf(recordsOf(service), record).length > 0;
  if (has("disabled")) return { state, isPaused: true, isDisabled: true, detail, restarts };
  return { state, isPaused: paused || has("paused"), detail, restarts };
}
