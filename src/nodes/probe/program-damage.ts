// Finds evident damage in a packaged program from its first bytes and its attributes, without running it.

/** Enough for the ELF header and 17 program headers. */
export const headerBytes = 1024;

export interface FileStart {
  /** `binary`, `script`, `blank` (empty, or starting with zeros) or `other`. */
  readonly form: string;
  /** The first bytes of a binary. */
  readonly header: Buffer;
}

interface PackagedFile {
  readonly path: string;
  readonly bytes: number;
  readonly mode: string;
  /** True if `up` restores the mode. */
  readonly hasDeclaredMode: boolean;
  /** The node's `uname -m`. Undefined if the program has run, because a node may emulate another architecture. */
  readonly machine: string | undefined;
}

/** Returns why the file cannot be executed. A packaged file may also be a unit, a library, or settings whose text is withheld. */
// guard: damaged-packaged-program
export function findProgramDamage(file: PackagedFile, { form, header }: FileStart): string | undefined {
  const { path, bytes, mode } = file;
  if (!/[1357]/.test(mode.slice(1))) {
    const isProgram = form === "binary" && /\/s?bin\/[^/]+$/.test(path) && !/\.so(\.|$)/.test(path);
    return isProgram && !file.hasDeclaredMode ? `it has mode ${mode}` : undefined;
  }
  if (form === "blank" || (form === "other" && /\/(s?bin|libexec)\//.test(path)))
    return "it is neither a binary nor a script";
  if (form !== "binary") return undefined;
  const leastBytes = leastElfBytes(header);
  if (leastBytes === undefined) return "its ELF header is damaged";
  if (isForeign(header, file.machine)) return `it is built for another architecture than ${file.machine}`;
  return bytes < leastBytes ? `it is truncated: it has ${bytes} of at least ${leastBytes} bytes` : undefined;
}

/** The values of e_machine that a kernel can run, by `uname -m`. Source: elf.h. */
const elfMachines: Readonly<Record<string, readonly number[]>> = {
  x86_64: [62, 3],
  aarch64: [183, 40],
  armv7l: [40],
  ppc64le: [21],
  s390x: [22],
  riscv64: [243],
};

function isForeign(header: Buffer, machine: string | undefined): boolean {
  const runnable = machine === undefined ? undefined : elfMachines[machine];
  return runnable?.includes(header[5] === 2 ? header.readUInt16BE(18) : header.readUInt16LE(18)) === false;
}

/** The offsets of the fields, by ELF class. `counts` is e_phentsize, which e_phnum, e_shentsize and e_shnum follow. Source: elf(5). */
const layouts = [
  { wordBytes: 4, segments: 28, sections: 32, counts: 42, segmentStart: 4, segmentBytes: 16, entryBytes: 32 },
  { wordBytes: 8, segments: 32, sections: 40, counts: 54, segmentStart: 8, segmentBytes: 32, entryBytes: 56 },
] as const;

/** Returns where the last table or segment ends. Undefined if the kernel would reject the header. */
function leastElfBytes(header: Buffer): number | undefined {
  const layout = layouts[(header[4] ?? 0) - 1];
  if (layout === undefined || header.length < layout.counts + 10) return undefined;
  const read = (offset: number, length: number = layout.wordBytes): number => {
    const digits = [...header.subarray(offset, offset + length)];
    return (header[5] === 2 ? digits : digits.reverse()).reduce((value, digit) => value * 256 + digit, 0);
  };
  const count = (index: number): number => read(layout.counts + 2 * index, 2);
  const [entryBytes, entries, table] = [count(0), count(1), read(layout.segments)];
  if (entryBytes !== layout.entryBytes || entries === 0) return undefined;
  const ends = Array.from({ length: entries }, (_, index) => table + index * entryBytes)
    .filter((entry) => entry + entryBytes <= header.length && read(entry + layout.segmentBytes) > 0)
    .map((entry) => read(entry + layout.segmentStart) + read(entry + layout.segmentBytes));
  return Math.max(table + entries * entryBytes, read(layout.sections) + count(2) * count(3), ...ends);
}
