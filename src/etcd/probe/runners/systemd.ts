// Reads probe output for etcd as a systemd unit, as installed by kubespray or a distribution package.

import { knownFields } from "../../../core/known-fields";
import { recordsOf, valuesOf } from "../../../core/probe-output";
import { quoteWord } from "../../../core/quote";
import { unknownWalObstacle } from "../../declared-pod";
import { findDisagreements } from "../../disagreements";
import { hasOwnUrls, readLaunch } from "../../launch";
import type { EtcdDefinition, EtcdObstacle } from "../../observation";
import { readUnitText, textsOf, type UnitText, unitLaunch, withoutComments } from "../../unit-text";
import { fileObstacle } from "../disks";
import { definitionOf } from "./definition";
import { readManaged } from "./managed-service";
import type { MemberProbe, RunnerOf, RunnerReader, ServiceState } from "./runner-reader";
import { findMembershipPlace, missingFile } from "./unit-membership";

export function systemdReader(runner: RunnerOf<"systemd">): RunnerReader {
  return {
    readLaunch: (probe) => {
      const text = unitTextOf(probe);
      return text?.property("LoadState") === "loaded" ? unitLaunch(text) : undefined;
    },
    findStartObstacle: (probe) => {
      const text = unitTextOf(probe);
      return text && (lostSettings(runner, text) ?? unloadedSettings(runner, text));
    },
    readDefinition: (probe) => readDefinition(runner, probe),
    readService: (probe) => readService(runner.unit, probe),
  };
}

function unitTextOf({ definition = [] }: MemberProbe): UnitText | undefined {
  return readUnitText(valuesOf(definition, "unit")[0] ?? [], textsOf(definition));
}

/** Without an optional environment file, the unit would still start: as an empty etcd with default settings. */
function lostSettings({ unit, environmentFile }: RunnerOf<"systemd">, text: UnitText): EtcdObstacle | undefined {
  if (text.missingFile !== undefined) return missingFile(unit, text.missingFile);
  const isAbsent = text.environmentFiles.includes(environmentFile) && !text.texts.has(environmentFile);
  return isAbsent && !hasOwnUrls(readLaunch(unitLaunch(text)).effective)
    ? missingFile(unit, environmentFile)
    : undefined;
}

/** `systemctl show` has the unit as it was last loaded, but every start by Quorate reloads it. */
function unloadedSettings({ unit }: RunnerOf<"systemd">, text: UnitText): EtcdObstacle | undefined {
  if (text.property("NeedDaemonReload") !== "yes") return undefined;
  const onDisk = text.unitFiles.map((path) => withoutComments(text.texts.get(path) ?? "")).join("\n");
  const files = text.environmentFiles.map((path) => `EnvironmentFile=${path}`);
  const loaded = [text.property("ExecStart"), text.property("Environment"), ...files].join("\n");
  // The initial cluster is not compared, so that a run can continue after it was interrupted before its reload.
  const isChanged = ["data.dir", "wal.dir", "config.file", "force.new.cluster", "EnvironmentFile"].some((name) => {
    const last = (source: string) => [...source.matchAll(new RegExp(`${name}[= "'-]*([^\\s"';]*)`, "gi"))].at(-1)?.[1];
    return last(onDisk) !== last(loaded) && !/[%*]/.test(last(onDisk) ?? "");
  });
  if (!isChanged) return undefined;
  return {
    detail: `${unit} has changed since systemd loaded it, so etcd may start with other data`,
    nextStep: `review \`systemctl cat ${quoteWord(unit)}\`, then run \`systemctl daemon-reload\``,
  };
}

function readDefinition(runner: RunnerOf<"systemd">, probe: MemberProbe): EtcdDefinition {
  const { unit } = runner;
  const text = unitTextOf(probe);
  if (text === undefined) {
    const detail = `could not read the etcd settings of ${unit}`;
    const nextStep = `check that \`systemctl show ${quoteWord(unit)}\` works`;
    return definitionOf("unknown", undefined, { obstacle: { detail, nextStep } });
  }
  const loadState = text.property("LoadState");
  if (loadState !== "loaded") {
    const detail = `systemd cannot start ${unit}: its load state is ${loadState}`;
    const nextStep = `fix the unit (see \`systemctl status ${quoteWord(unit)}\`), or set etcd.runner.unit to the correct unit`;
    const state = loadState === "not-found" ? "absent" : "in-place";
    return definitionOf(state, undefined, { obstacle: { detail, nextStep } });
  }
  const launch = unitLaunch(text);
  const own = readLaunch(launch);
  const place = findMembershipPlace(runner, text, launch, own);
  const mismatch = findDisagreements(probe.settings, { settings: { configured: own.effective } }).find(
    ({ field }) => field === "name" || field.endsWith("Directory"),
  );
  const written = place.configurationFile ?? place.inlineMembership?.path ?? runner.environmentFile;
  const obstacle =
    place.obstacle ??
    mismatch ??
    unknownWalObstacle(unit, own, probe.settings) ??
    fileObstacle(probe.definition ?? [], written);
  const definition = definitionOf("in-place", own.read, { ...place, obstacle });
  // Detect force-new-cluster even in a file that cannot be parsed, because such a member must not be started.
  const isForcing = /^[^#\n]*force-new-cluster["']?[ \t]*:[ \t]*["']?(1|t|true|yes|on)\b/im.test(
    own.configuration?.text ?? "",
  );
  return isForcing ? { ...definition, isForcingNewCluster: true } : definition;
}

function readService(unit: string, { service }: MemberProbe): ServiceState {
  const { state, paused, detail, restarts = 0, atBoot, isMasked } = readManaged(service, "systemd", unit);
  const has = (record: string) => valuesOf(recordsOf(service), record).length > 0;
  if (has("disabled")) return { state, isPaused: true, isDisabled: true, detail, restarts };
  const boot = knownFields({ atBoot: isMasked === true ? ("masked" as const) : atBoot });
  return { state, isPaused: paused || has("paused"), detail, restarts, ...boot };
}
