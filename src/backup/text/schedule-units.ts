// Renders the systemd units that take backups on a schedule and keep the journal's stream running.

import { inputError } from "../../core/errors";

export interface Schedule {
  /** The stack, and the control plane if the stack has several. It becomes part of each unit's name. */
  readonly name: string;
  readonly everySeconds: number;
  readonly user: string;
  /** The words that run Quorate. */
  readonly program: readonly string[];
  /** The options that select the project, the stack and the control plane. */
  readonly siteOptions: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** A file with secret variables. It does not have to exist. */
  readonly environmentFile: string;
  /** Undefined if no stream is wanted. */
  readonly stream: { readonly metricsFile: string | undefined } | undefined;
}

export interface Unit {
  readonly name: string;
  readonly text: string;
  /** False for the service that the timer starts. */
  readonly isEnabled: boolean;
}

/** Quotes one word of a setting. Source: systemd.syntax(7), "Quoting", and systemd.unit(5), "Specifiers". */
function unitWord(word: string): string {
  if (/^[\w@+=:,./-]+$/.test(word)) return word;
  const escaped = word
    .replace(/["\\]/g, "\\$&")
    .replaceAll("%", "%%")
    .replace(/\p{Cc}/gu, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`);
  return `"${escaped}"`;
}

/** systemd expands variables in the arguments of a command, but not in its program. */
function commandLine(words: readonly string[]): string {
  return words.map((word, index) => unitWord(index === 0 ? word : word.replaceAll("$", "$$$$"))).join(" ");
}

/** Uses UTC, like the retention policy, so that daylight saving time neither skips nor repeats a backup. */
function calendarOf(everySeconds: number): string {
  const minutes = everySeconds / 60;
  const hours = minutes / 60;
  if (hours === 24) return "*-*-* 00:00:00 UTC";
  if (Number.isInteger(hours) && 24 % hours === 0) return `*-*-* 00/${hours}:00:00 UTC`;
  if (Number.isInteger(minutes) && 60 % minutes === 0) return `*-*-* *:00/${minutes}:00 UTC`;
  throw inputError(
    "the time between backups must be whole minutes that divide an hour, or whole hours that divide a day",
    {
      hint: "pass --every with a value such as 15m, 1h, 6h or 1d",
    },
  );
}

function serviceText(schedule: Schedule, description: string, args: readonly string[], settings: readonly string[]) {
  const { user, program, siteOptions, environment, environmentFile } = schedule;
  return [
    "[Unit]",
    `Description=${description}`,
    "Wants=network-online.target",
    "After=network-online.target",
    // The stream must keep restarting for as long as the store or the nodes are away.
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `User=${user}`,
    ...Object.entries(environment).map(([name, value]) => `Environment=${unitWord(`${name}=${value}`)}`),
    `EnvironmentFile=-${environmentFile}`,
    `ExecStart=${commandLine([...program, "backup", ...args, ...siteOptions])}`,
    // Only Quorate gets SIGTERM, so that its ssh connections last until it has finished writing.
    "KillMode=mixed",
    ...settings,
    "",
  ].join("\n");
}

export function scheduleUnits(schedule: Schedule): readonly Unit[] {
  const { name, everySeconds, stream } = schedule;
  const timer = [
    "[Unit]",
    `Description=Back up the control plane ${name} on a schedule`,
    "",
    "[Timer]",
    `OnCalendar=${calendarOf(everySeconds)}`,
    "Persistent=true",
    "",
    "[Install]",
    "WantedBy=timers.target",
    "",
  ].join("\n");
  const once = ["Type=oneshot", "TimeoutStartSec=2h"];
  const backup = serviceText(schedule, `Back up the control plane ${name}`, ["create"], once);
  const units = [
    { name: `quorate-backup-${name}.service`, text: backup, isEnabled: false },
    { name: `quorate-backup-${name}.timer`, text: timer, isEnabled: true },
  ];
  if (stream === undefined) return units;
  // The stream takes a backup only if the timer has missed one.
  const args = ["stream", "--backup-after", `${Math.ceil((everySeconds / 60) * 1.5)}m`];
  if (stream.metricsFile !== undefined) args.push("--metrics", stream.metricsFile);
  const always = ["Restart=always", "RestartSec=2s", "", "[Install]", "WantedBy=multi-user.target"];
  const text = serviceText(schedule, `Record the writes to etcd of the control plane ${name}`, args, always);
  return [...units, { name: `quorate-stream-${name}.service`, text, isEnabled: true }];
}
