// Parses etcd's log lines about the disk, the peers and elections, in JSON (3.4 and later) and as plain text (3.3 and 3.4).
// Source: etcd server/storage/wal/wal.go, server/etcdserver/api/rafthttp/probing_status.go, and raft's node.go.

import { jsonLogMessage } from "../../../core/shorten-message";
import { type EtcdLogEvent, etcdEventWindowSeconds } from "../../etcd/metrics";

/** The prefix that the journal or the container runtime adds to a line. */
const frame = /^\d+\.\d+ \S+ [^\s:]+: |^\S+ (?:stdout|stderr) [FP] /;

const unitSeconds: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1, ms: 0.001 };

/** Returns the recent events, newest first. A line without a time is ignored. */
export function parseEtcdEvents(log: string, nowSeconds: number): EtcdLogEvent[] {
  return log
    .split("\n")
    .flatMap((line) => {
      const ageSeconds = Math.round(nowSeconds - timeOf(line));
      // The log is read just after the clock. A line from the far future was written before the clock was set back.
      const isRecent = ageSeconds > -10 && ageSeconds <= etcdEventWindowSeconds;
      return (isRecent ? eventOf(line.replace(frame, ""), Math.max(0, ageSeconds)) : undefined) ?? [];
    })
    .sort((a, b) => a.ageSeconds - b.ageSeconds);
}

/** Returns a line's Unix time, or NaN. A time without a zone is from a BOSH job's log file, and stemcells use UTC. */
function timeOf(line: string): number {
  const journalTime = /^(\d+\.\d+) /.exec(line)?.[1];
  if (journalTime !== undefined) return Number(journalTime);
  const [, date, time, zone = "Z"] =
    /(\d{4}[-/]\d\d[-/]\d\d)[T ](\d\d:\d\d:\d\d)(?:\.\d+)?(Z|[+-]\d\d:?\d\d)?/.exec(line) ?? [];
  return Date.parse(`${date?.replaceAll("/", "-")}T${time}${zone}`) / 1000;
}

function eventOf(line: string, ageSeconds: number): EtcdLogEvent | undefined {
  const message = jsonLogMessage(line) ?? line;
  const took = /(?:"msg":"slow fdatasync".*"took":"|sync duration of )([\d.hms]+)/.exec(line)?.[1];
  if (took !== undefined) {
    const text = message.includes(took) ? message : `${message}: took ${took}`;
    return { kind: "slow-sync", ageSeconds, text, tookSeconds: secondsOf(took) };
  }
  const [, peerId, error] =
    /"remote-peer-id":"([0-9a-f]+)".*"error":"((?:[^"\\]|\\.)*)/.exec(line) ??
    /health check for peer ([0-9a-f]+) could not connect: (.*?)(?: \(prober .*)?$/.exec(line) ??
    [];
  if (peerId !== undefined && error !== undefined)
    return { kind: "peer-unreachable", ageSeconds, text: message, peerId, error: error.replaceAll('\\"', '"') };
  return /(elected|changed) leader/.test(line) ? { kind: "election", ageSeconds, text: message } : undefined;
}

/** Parses a Go duration, such as 1m2.5s. */
function secondsOf(duration: string): number {
  const parts = [...duration.matchAll(/(\d{1,9}(?:\.\d{1,9})?)(ms|h|m|s)/g)];
  return parts.reduce((sum, [, value, unit = ""]) => sum + Number(value) * (unitSeconds[unit] ?? 0), 0);
}
