// etcd as a systemd unit, as kubespray and the distributions' packages install it.

import { knownFields } from "../../../core/known-fields";
import { recordsOf, valuesOf } from "../../../core/probe-output";
import { logApart } from "../../declared-pod";
import type { EtcdDefinition, EtcdObstacle } from "../../observation";
import type { EtcdMemberSettings } from "../../settings";
import { definitionOf, type ReadSetting } from "./definition";
import { readManaged } from "./managed-service";
import type { MemberLook, RunnerLook, RunnerOf, ServiceState } from "./member-look";
import { byEnvironment, byFile } from "./unit-membership";
import { readUnitText, settingOf } from "./unit-text";

export function lookAtUnit({ unit, environmentFile }: RunnerOf<"systemd">): RunnerLook {
  return {
    readDefinition: (look) => readDefinition(unit, environmentFile, look),
    readService: (look) => readService(unit, look),
  };
}

function readDefinition(unit: string, environmentFile: string, { settings, definition }: MemberLook): EtcdDefinition {
  const text = definition === undefined ? undefined : readUnitText(unit, environmentFile, definition);
  if (text === undefined) {
    const detail = `what ${unit} starts etcd with could not be read`;
    const nextStep = `see whether systemctl show ${unit} answers`;
    return definitionOf("unknown", undefined, { obstacle: { detail, nextStep } });
  }
  if (text.loadState !== "loaded") {
    const detail = `systemd cannot start ${unit}: it is ${text.loadState}`;
    const nextStep = `mend the unit (systemctl status ${unit}), or declare the right one as etcd.runner.unit`;
    const state = text.loadState === "not-found" ? "absent" : "in-place";
    return definitionOf(state, undefined, { obstacle: { detail, nextStep } });
  }
  const configurationFile = settingOf(text, "config-file");
  const source =
    configurationFile === undefined ? byEnvironment(text, environmentFile) : byFile(text, configurationFile);
  const { read } = source;
  const obstacle = source.obstacle ?? otherMember(settings, unit, read) ?? logApart(read("wal-dir"));
  return definitionOf("in-place", read, knownFields({ obstacle, configurationFile }));
}

/** Is it another member, or other data, that the unit would start? */
function otherMember(settings: EtcdMemberSettings, unit: string, read: ReadSetting): EtcdObstacle | undefined {
  const [name, directory] = [read("name"), read("data-dir")?.replace(/(?<=^\/|[^/])\/+$/, "")];
  if (name !== undefined && !name.includes("$") && name !== settings.name)
    return {
      detail: `${unit} starts a member called ${name}, and ${settings.name} is declared`,
      nextStep: `declare the member's name as ${name}, or mend the unit's`,
    };
  if (directory === undefined || directory.includes("$") || directory === settings.dataDirectory) return undefined;
  return {
    detail: `${unit} keeps etcd's data in ${directory}, and ${settings.dataDirectory} is declared`,
    nextStep: `declare etcd.dataDirectory: ${directory}`,
  };
}

function readService(unit: string, { service }: MemberLook): ServiceState {
  const { state, paused, detail, restarts = 0 } = readManaged(service, "systemd", unit);
  const has = (record: string) => valuesOf(recordsOf(service), record).length > 0;
  if (has("disabled")) return { state, isPaused: true, isDisabled: true, detail, restarts };
  return { state, isPaused: paused || has("paused"), detail, restarts };
}
