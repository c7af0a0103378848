// Reads and writes protobuf messages that have only varint and byte-string fields, such as those of etcd's write-ahead log and API.

/** Returns the position after the varint at `start`. Returns undefined if it is too long, or does not end before `limit`. */
export function varintEnd(bytes: Buffer, start: number, limit = bytes.length): number | undefined {
  for (let at = start; at < limit && at < start + 10; at += 1) if ((bytes[at] as number) < 0x80) return at + 1;
  return undefined;
}

/** Reads the varint in `bytes[start, end)` without allocating. A result above `Number.MAX_SAFE_INTEGER` is rounded. */
export function varintNumber(bytes: Buffer, start: number, end: number): number {
  let value = 0;
  for (let at = end - 1; at >= start; at -= 1) value = value * 0x80 + ((bytes[at] as number) & 0x7f);
  return value;
}

/** Reads the varint in `bytes[start, end)` as an unsigned 64-bit integer. */
export function varintBigInt(bytes: Buffer, start: number, end: number): bigint {
  // Seven bytes hold 49 bits, which fit in a number.
  const middle = Math.min(start + 7, end);
  const low = BigInt(varintNumber(bytes, start, middle));
  return middle === end ? low : BigInt.asUintN(64, low | (BigInt(varintNumber(bytes, middle, end)) << 49n));
}

/** A negative value is encoded as an int64. */
export function encodeVarint(value: number | bigint): readonly number[] {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  bytes.push(Number(rest));
  return bytes;
}

type Field = readonly [number: number, value: bigint | Buffer];

/** Parses a protobuf message that has only varint and byte-string fields. Returns undefined for any other input. */
export function readFields(bytes: Buffer): ReadonlyMap<number, bigint | Buffer> | undefined {
  const fields = listFields(bytes);
  return fields && new Map(fields);
}

/** Like `readFields`, but keeps every occurrence of a repeated field. */
export function listFields(bytes: Buffer): readonly Field[] | undefined {
  const fields: Field[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = varintEnd(bytes, at);
    const end = start === undefined ? undefined : varintEnd(bytes, start);
    if (start === undefined || end === undefined) return undefined;
    const key = varintNumber(bytes, at, start);
    const [number, wire] = [Math.floor(key / 8), (bytes[at] as number) & 7];
    at = wire === 2 ? end + varintNumber(bytes, start, end) : end;
    if ((wire !== 0 && wire !== 2) || at > bytes.length) return undefined;
    fields.push([number, wire === 2 ? bytes.subarray(end, at) : varintBigInt(bytes, start, end)]);
  }
  return fields;
}

/** Field number -> the field's name and type. */
export interface FieldTable<Type> {
  readonly [number: number]: readonly [name: string, type: Type, repeated?: "repeated"];
}

/**
 * Parses the fields that `table` names, and passes the others to `onOther`. `read` also gets the field's earlier value, unless the field is
 * repeated. Returns undefined if the message is damaged or `read` returns undefined.
 */
export function readNamedFields<Type, Value>(
  bytes: Buffer,
  table: FieldTable<Type>,
  read: (raw: bigint | Buffer, type: Type, earlier: Value | undefined) => Value | undefined,
  onOther?: (number: number, raw: bigint | Buffer) => void,
): Record<string, Value | Value[]> | undefined {
  const fields = listFields(bytes);
  if (fields === undefined) return undefined;
  const single: Record<string, Value> = {};
  const lists: Record<string, Value[]> = {};
  for (const [number, raw] of fields) {
    const [name, type, repeated] = table[number] ?? [];
    if (name === undefined || type === undefined) {
      onOther?.(number, raw);
      continue;
    }
    const value = read(raw, type, single[name]);
    if (value === undefined) return undefined;
    if (repeated === undefined) single[name] = value;
    else if (lists[name] === undefined) lists[name] = [value];
    else lists[name].push(value);
  }
  return { ...single, ...lists };
}

type FieldType = "uint64" | "int64" | "bool" | "string" | "base64" | MessageType;

export interface MessageType extends FieldTable<FieldType> {}

/** Parses a message into an object with the named fields. Integers are bigints. Returns undefined if the bytes do not match the type. */
export function readMessage(bytes: Buffer, type: MessageType): object | undefined {
  return readNamedFields(bytes, type, readValue);
}

function readValue(raw: bigint | Buffer, type: FieldType): unknown {
  if (typeof type === "object") return typeof raw === "bigint" ? undefined : readMessage(raw, type);
  if (type === "base64") return typeof raw === "bigint" ? undefined : raw.toString("base64");
  if (typeof raw !== "bigint") return type === "string" ? raw.toString("utf8") : undefined;
  return { uint64: raw, int64: BigInt.asIntN(64, raw), bool: raw !== 0n, string: undefined }[type];
}

/** Encodes a field, also if its value is zero or empty. */
export function writeField(number: number, value: number | bigint | string | Buffer): Buffer {
  if (typeof value === "number" || typeof value === "bigint")
    return Buffer.from([...encodeVarint(number * 8), ...encodeVarint(value)]);
  const bytes = typeof value === "string" ? Buffer.from(value) : value;
  return Buffer.concat([Buffer.from([...encodeVarint(number * 8 + 2), ...encodeVarint(bytes.length)]), bytes]);
}

/** Encodes a message from its values by field number. A number must be an integer. */
export function writeMessage(fields: Readonly<Record<number, number | bigint | string>>): Buffer {
  return Buffer.concat(Object.entries(fields).map(([number, value]) => writeField(Number(number), value)));
}

/** Returns an int64 field of a message, or 0. */
export function integerIn(message: Buffer, field: number): bigint {
  const value = readFields(message)?.get(field);
  return typeof value === "bigint" ? BigInt.asIntN(64, value) : 0n;
}
