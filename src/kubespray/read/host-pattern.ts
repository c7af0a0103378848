// Parses inventory host patterns. For example, `node[01:20:2].example.org:2222` expands to ten hosts with a port.
// Source: ansible-core lib/ansible/parsing/utils/addresses.py and lib/ansible/plugins/inventory/__init__.py.

import { limits } from "../../core/limits";
import { EntryLimitError, EntrySyntaxError } from "./entry-syntax-error";

/** The hosts of one entry. Names are generated on demand, so that the count can be checked first. */
export interface HostPattern extends Sequence {
  readonly port: number | undefined;
}

interface Sequence {
  readonly count: number;
  readonly nameAt: (index: number) => string;
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const range = String.raw`\[(?:[a-z]:[a-z]|[0-9]+:[0-9]+)(?::[0-9]+)?\]`;
const label = String.raw`(?:[\p{L}\p{N}_]|${range})(?:[\p{L}\p{N}_-]|${range})*(?<![_-])`;
const hostnamePattern = new RegExp(`^${label}(?:\\.${label})*\\.?$`, "iu");
const addressPattern = /^[0-9a-f:.]+$/i;

/** Parses a host entry. @throws EntrySyntaxError if the entry is invalid. */
export function parseHostPattern(text: string): HostPattern {
  if (text === "---")
    throw new EntrySyntaxError("found the YAML document marker '---', but the file is being read as INI");
  // Ansible would take it for a host, and host names are printed.
  if (text.includes("="))
    throw new EntrySyntaxError("found a variable instead of a host name: move it to a host, or to the group's vars");
  if (text.includes("[") && text.length > limits.hostPattern.max)
    throw new EntryLimitError("the entry", limits.hostPattern);
  const { pattern, port } = splitPort(text);
  if (port === undefined && text.endsWith(":"))
    throw new EntrySyntaxError("invalid host: the trailing ':' must be followed by a port");
  const hosts = parseRanges(pattern);
  if (hosts.count > limits.hosts.max) throw new EntryLimitError("the host range", limits.hosts);
  return { count: hosts.count, nameAt: hosts.nameAt, port };
}

function splitPort(text: string): { readonly pattern: string; readonly port: number | undefined } {
  if (!text.includes(":")) return { pattern: text, port: undefined };
  const match = /^\[(.+)\]:([0-9]+)$/.exec(text) ?? /^((?:[^:[\]]|\[[^\]]*\])*):([0-9]+)$/.exec(text);
  const host = match?.[1];
  // Split off the port only from a valid host name or address. Any other entry is used unchanged.
  if (host !== undefined && (hostnamePattern.test(host) || addressPattern.test(host))) {
    return { pattern: host, port: Number(match?.[2]) };
  }
  return { pattern: text, port: undefined };
}

/** Parses the ranges in the rest of a pattern. The last range varies fastest. */
function parseRanges(rest: string): Sequence {
  const open = rest.indexOf("[");
  if (open < 0) return { count: 1, nameAt: () => rest };
  const close = rest.indexOf("]", open);
  if (close < 0) throw new EntrySyntaxError("the host range has no closing ']'");
  const steps = rangeSteps(rest.slice(open + 1, close));
  if (typeof steps === "string") throw new EntrySyntaxError(`the host range ${steps}`);
  const head = rest.slice(0, open);
  const tail = parseRanges(rest.slice(close + 1));
  return {
    count: steps.count * tail.count,
    nameAt: (index) => head + steps.nameAt(Math.floor(index / tail.count)) + tail.nameAt(index % tail.count),
  };
}

/** Returns the values of a range, or an error message. */
function rangeSteps(inner: string): Sequence | string {
  const [first, last, stepText = "1", ...rest] = inner.split(":");
  const begin = first === "" ? "0" : (first ?? "0");
  if (last === undefined || rest.length > 0) return "must be begin:end or begin:end:step";
  if (last === "") return "has no end";
  const step = Number(stepText);
  if (!/^\d+$/.test(stepText) || step < 1) return "has an invalid step: must be a positive integer";
  const isPadded = begin.length > 1 && begin.startsWith("0");
  if (isPadded && begin.length !== last.length) return "is zero-padded, so begin and end must have the same length";
  const [from, to] = [letters.indexOf(begin), letters.indexOf(last)];
  if (begin.length === 1 && last.length === 1 && from >= 0 && to >= 0) {
    if (from > to) return "must have begin <= end";
    return { count: Math.floor((to - from) / step) + 1, nameAt: (index) => letters.charAt(from + index * step) };
  }
  if (!/^\d+$/.test(begin) || !/^\d+$/.test(last)) return "must use either two numbers or two letters";
  const [low, high] = [Number(begin), Number(last)];
  if (low > high) return "must have begin <= end";
  const count = Math.floor((high - low) / step) + 1;
  return { count, nameAt: (index) => String(low + index * step).padStart(isPadded ? begin.length : 1, "0") };
}
