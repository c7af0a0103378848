// Converts the CBOR that the API server can store custom resources in (feature gate CBORServingAndStorage) to JSON.

import type { JsonValue } from "../core/json";

/** The "self-described CBOR" tag, which starts every stored value. */
export const cborMagic = Buffer.from([0xd9, 0xd9, 0xf7]);

const depthMax = 500;
/** Marks a byte string that is base64 in JSON. Kubernetes writes ordinary strings as byte strings without a tag. */
const base64Tag = 22;
const simpleValues = new Map<number, JsonValue>([
  [20, false],
  [21, true],
  [22, null],
]);

/** Returns undefined for invalid input, and for items of indefinite length, which Kubernetes does not write. */
export function parseCbor(bytes: Buffer): JsonValue | undefined {
  let offset = 0;
  const take = (count: number): Buffer => {
    if (count > bytes.length - offset) throw new RangeError("truncated");
    offset += count;
    return bytes.subarray(offset - count, offset);
  };
  const readArgument = (info: number): number => {
    if (info < 24) return info;
    if (info > 27) throw new RangeError("indefinite length");
    return info === 27 ? Number(take(8).readBigUInt64BE()) : take(1 << (info - 24)).readUIntBE(0, 1 << (info - 24));
  };
  const readSimple = (info: number): JsonValue => {
    if (info === 25) return halfFloat(take(2).readUInt16BE());
    if (info === 26) return take(4).readFloatBE();
    if (info === 27) return take(8).readDoubleBE();
    const value = simpleValues.get(info);
    if (value === undefined) throw new RangeError("unknown simple value");
    return value;
  };
  const readItem = (depth: number, encoding: BufferEncoding = "utf8"): JsonValue => {
    if (depth > depthMax) throw new RangeError("nested too deeply");
    const head = take(1).readUInt8();
    const major = head >> 5;
    if (major === 7) return readSimple(head & 31);
    const argument = readArgument(head & 31);
    if (major === 0) return argument;
    if (major === 1) return -1 - argument;
    if (major === 2 || major === 3) return take(argument).toString(encoding);
    if (major === 6) return readItem(depth + 1, argument === base64Tag ? "base64" : "utf8");
    if (argument > bytes.length - offset) throw new RangeError("truncated");
    if (major === 4) return Array.from({ length: argument }, () => readItem(depth + 1));
    const readPair = (): [string, JsonValue] => {
      const name = readItem(depth + 1);
      if (typeof name !== "string") throw new RangeError("key is not a string");
      return [name, readItem(depth + 1)];
    };
    return Object.fromEntries(Array.from({ length: argument }, readPair));
  };
  try {
    const value = readItem(0);
    return offset === bytes.length ? value : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function halfFloat(bits: number): number {
  const exponent = (bits >> 10) & 31;
  const fraction = bits & 1023;
  if (exponent === 31) throw new RangeError("not a finite number");
  const size = exponent === 0 ? fraction * 2 ** -24 : (1024 + fraction) * 2 ** (exponent - 25);
  return bits >> 15 === 1 ? -size : size;
}
