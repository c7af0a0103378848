// Refers to values by their position in a file, so that memory use does not depend on their size.

import { inputError } from "../../core/errors";
import { openReadable, type ReadableFile } from "../file-bytes";
import type { StoredValue } from "./key-state";
import type { WalEntry } from "./log";

/** Opens files for reading on first use, and keeps them open until `close`. */
export class FileValues {
  private readonly opened = new Map<string, ReadableFile>();

  at(file: string, offset: number, length: number): StoredValue {
    return new FileValue(this, file, offset, length);
  }

  /** Refers to `value`, which must be a part of the entry's data. */
  readonly inEntry = ({ file, offset, data }: WalEntry, value: Buffer): StoredValue =>
    this.at(file, value.length === 0 ? 0 : offset + value.byteOffset - data.byteOffset, value.length);

  read(file: string, offset: number, length: number): Buffer {
    const readable = this.opened.get(file) ?? openReadable(file);
    this.opened.set(file, readable);
    const bytes = Buffer.allocUnsafe(length);
    if (readable.readInto(bytes, offset)) return bytes;
    throw inputError(`${file} was truncated while it was being read`, {
      hint: "stop etcd, or use a copy of its files",
    });
  }

  close(): void {
    for (const readable of this.opened.values()) readable.close();
    this.opened.clear();
  }
}

class FileValue implements StoredValue {
  constructor(
    private readonly files: FileValues,
    private readonly file: string,
    private readonly offset: number,
    private readonly length: number,
  ) {}

  read(): Buffer {
    return this.files.read(this.file, this.offset, this.length);
  }
}
