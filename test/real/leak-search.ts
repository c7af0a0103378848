// Searches files and the logs of lab hosts for marked secrets, also inside compressed data, archives and base64.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { constants, inflateRawSync, zstdDecompressSync } from "node:zlib";
import type { LabHost } from "./lab/lab";

/** The name of each secret, and a part of it that occurs nowhere else. */
export type Markers = Readonly<Record<string, string>>;

const depthMax = 4;
const gzipMagic = Buffer.from([0x1f, 0x8b, 0x08]);
const tarBlockBytes = 512;

/** Returns a line of a PEM key that the key's certificate does not contain. */
export function keyMarker(pem: string): string {
  const lines = pem.trim().split("\n").slice(1, -1);
  // An RSA key starts with its public modulus, and an EC key ends with its public point.
  return (lines.length > 5 ? lines.at(-3) : lines[0]?.slice(-16)) ?? "";
}

/** Returns the marker, and its base64 form at each of the three offsets. */
function formsOf(marker: string): readonly string[] {
  const encoded = [0, 1, 2].map((offset) => Buffer.from(" ".repeat(offset) + marker).toString("base64"));
  return [marker, ...encoded.map((text) => text.slice(4, -4))];
}

function attempt(unpack: () => Buffer): readonly Buffer[] {
  try {
    return [unpack()];
  } catch {
    return [];
  }
}

/** Returns the data that is compressed or encoded in `bytes`. A log that is still open ends in the middle of its stream. */
function layersOf(bytes: Buffer): readonly Buffer[] {
  const layers: Buffer[] = [];
  const text = bytes.toString("latin1");
  for (let at = bytes.indexOf(gzipMagic); at >= 0; at = bytes.indexOf(gzipMagic, at + 1))
    layers.push(...gunzipAt(bytes, at));
  for (let at = 0; at < bytes.length; at += tarBlockBytes)
    if (text.startsWith("\x28\xb5\x2f\xfd", at)) layers.push(...attempt(() => zstdDecompressSync(bytes.subarray(at))));
  const words = text.match(/[A-Za-z0-9+/]{40,}/g) ?? [];
  if (words.length > 0) layers.push(Buffer.concat(words.map((word) => Buffer.from(word, "base64"))));
  return layers;
}

/** Unlike gunzip, this ignores whatever follows the stream. The header has ten bytes, and perhaps a file name. */
function gunzipAt(bytes: Buffer, start: number): readonly Buffer[] {
  const data = bytes[start + 3] === 0 ? start + 10 : bytes.indexOf(0, start + 10) + 1;
  return attempt(() => inflateRawSync(bytes.subarray(data), { finishFlush: constants.Z_SYNC_FLUSH }));
}

/** Returns the names of the markers that `bytes` contain. */
export function findMarkers(bytes: Buffer, markers: Markers, depth = 0): readonly string[] {
  const text = bytes.toString("latin1").replace(/\r?\n/g, "");
  const found = Object.keys(markers).filter((name) => formsOf(markers[name] ?? "").some((form) => text.includes(form)));
  const inner = depth < depthMax ? layersOf(bytes).flatMap((layer) => findMarkers(layer, markers, depth + 1)) : [];
  return [...new Set([...found, ...inner])].sort();
}

/** Returns "PATH: MARKER" for each find below the directory. Links are not followed. */
export function searchFiles(directory: string, markers: Markers): readonly string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return searchFiles(path, markers);
    return entry.isFile() ? findMarkers(readFileSync(path), markers).map((name) => `${path}: ${name}`) : [];
  });
}

/** Searches the journal and the files in /var/log, which has sudo's I/O log. Returns "HOST:PLACE: MARKER" for each find. */
export async function searchLogs(hosts: readonly LabHost[], markers: Markers): Promise<readonly string[]> {
  const found = hosts.map(async (host) => {
    // The journal's own files are compressed in parts.
    const journal = findMarkers(Buffer.from(await host.run("journalctl --all -o export")), markers);
    const logs = join(host.diskDirectory, "var/log");
    return [
      ...journal.map((name) => `${host.name}:journal: ${name}`),
      ...searchFiles(logs, markers).map((find) => find.replace(logs, `${host.name}:/var/log`)),
    ];
  });
  return (await Promise.all(found)).flat();
}
