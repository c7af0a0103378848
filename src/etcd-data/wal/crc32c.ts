// CRC-32C (Castagnoli), the checksum of etcd's write-ahead log. Node.js has only the IEEE polynomial.

const polynomial = 0x82f63b78;

/** Eight tables of 256 entries, to process eight bytes per step ("slicing by 8"). */
const table = new Int32Array(8 * 256);
const at = (index: number): number => table[index] as number;
for (let byte = 0; byte < 256; byte += 1) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
  table[byte] = crc;
}
for (let index = 256; index < table.length; index += 1)
  table[index] = (at(index - 256) >>> 8) ^ at(at(index - 256) & 0xff);

/** Continues the checksum `previous` over `bytes`. */
export function crc32c(previous: number, bytes: Buffer): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = ~previous;
  let offset = 0;
  for (; offset + 8 <= bytes.length; offset += 8) {
    const low = crc ^ view.getInt32(offset, true);
    const high = view.getInt32(offset + 4, true);
    crc =
      at(1792 + (low & 0xff)) ^
      at(1536 + ((low >>> 8) & 0xff)) ^
      at(1280 + ((low >>> 16) & 0xff)) ^
      at(1024 + (low >>> 24)) ^
      at(768 + (high & 0xff)) ^
      at(512 + ((high >>> 8) & 0xff)) ^
      at(256 + ((high >>> 16) & 0xff)) ^
      at(high >>> 24);
  }
  for (; offset < bytes.length; offset += 1) crc = (crc >>> 8) ^ at((crc ^ view.getUint8(offset)) & 0xff);
  return ~crc >>> 0;
}
