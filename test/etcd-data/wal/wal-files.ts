// Writes WAL files for tests, without etcd.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { encodeVarint } from "../../../src/core/protobuf";
import { crc32c } from "../../../src/etcd-data/wal/crc32c";
import { recordTypes } from "../../../src/etcd-data/wal/segment";

type Field = readonly [number: number, value: number | string | Buffer];

const varint = (value: number) => Buffer.from(encodeVarint(value));

function message(...fields: readonly Field[]): Buffer {
  return Buffer.concat(
    fields.flatMap(([number, value]) =>
      typeof value === "number"
        ? [varint(number * 8), varint(value)]
        : [varint(number * 8 + 2), varint(Buffer.byteLength(value)), Buffer.from(value)],
    ),
  );
}

const request = (number: number, body: Buffer) => message([number, body], [100, message([1, 1])]);

export const put = (key: string, value: string, lease = 0) => request(4, message([1, key], [2, value], [3, lease]));
export const grant = (lease: number) => request(8, message([1, 60], [2, lease]));
export const revoke = (lease: number) => request(9, message([1, lease]));
export const noSpaceAlarm = (isActive: boolean) => request(10, message([1, isActive ? 1 : 2], [2, 7], [3, 1]));

/** A transaction as the API server sends it. Without a value, it deletes the key. */
export function swap(key: string, revision: number, value?: string, lease = 0): Buffer {
  const operation =
    value === undefined ? message([3, message([1, key])]) : message([2, message([1, key], [2, value], [3, lease])]);
  return request(6, message([1, message([2, 2], [3, key], [6, revision])], [2, operation]));
}

/** A put inside a transaction inside a transaction. */
export const nestedPut = (key: string, value: string) =>
  request(6, message([2, message([4, message([2, message([2, message([1, key], [2, value])])])])]));

export class WalWriter {
  /** The file offset of each entry, by index. */
  readonly offsets = new Map<number, number>();
  readonly files: { name: string; bytes: Buffer }[] = [];
  private crc = 0;

  constructor(public index = 0) {
    this.cut();
  }

  cut(memberId = 7): this {
    const hex = (number: number) => number.toString(16).padStart(16, "0");
    this.files.push({ name: `${hex(this.files.length)}-${hex(this.index + 1)}.wal`, bytes: Buffer.alloc(0) });
    this.record(recordTypes.crc, Buffer.alloc(0));
    return this.record(recordTypes.metadata, message([1, memberId], [2, 0xc1]));
  }

  add(requests: readonly Buffer[], term = 2): this {
    for (const data of requests) {
      this.index += 1;
      this.offsets.set(this.index, this.bytes.length);
      this.record(recordTypes.entry, message([1, 0], [2, term], [3, this.index], [4, data]));
    }
    return this;
  }

  commit(index: number): this {
    return this.record(recordTypes.state, message([1, 2], [2, 2 ** 50], [3, index]));
  }

  /** The content of the newest file. */
  get bytes(): Buffer {
    return this.files.at(-1)?.bytes ?? Buffer.alloc(0);
  }

  save(directory: string): string {
    mkdirSync(directory, { recursive: true });
    for (const { name, bytes } of this.files)
      writeFileSync(join(directory, name), Buffer.concat([bytes, Buffer.alloc(5000)]));
    return directory;
  }

  private record(type: number, data: Buffer): this {
    this.crc = crc32c(this.crc, data);
    const body = message([1, type], [2, this.crc], [3, data]);
    const padding = (8 - (body.length % 8)) % 8;
    const head = Buffer.alloc(8);
    head.writeUInt32LE(body.length);
    head[7] = padding === 0 ? 0 : 0x80 + padding;
    const file = this.files.at(-1);
    if (file !== undefined) file.bytes = Buffer.concat([file.bytes, head, body, Buffer.alloc(padding)]);
    return this;
  }
}
