// Numbers millions of names in little memory. A Map of strings would need five times as much.

/** A growing list of 32-bit integers. Unset items are 0. */
export class IntegerList {
  length = 0;
  /** Chunks are never copied, so growth leaves no garbage. */
  private readonly chunks: Int32Array[] = [];

  get(index: number): number {
    return this.chunks[index >> 16]?.[index & 0xffff] ?? 0;
  }

  set(index: number, value: number): void {
    while (this.chunks.length <= index >> 16) this.chunks.push(new Int32Array(0x10000));
    const chunk = this.chunks[index >> 16];
    if (chunk !== undefined) chunk[index & 0xffff] = value;
  }

  push(value: number): void {
    this.set(this.length, value);
    this.length += 1;
  }
}

/** Stores a 64-bit hash in place of each name. Among two million names, the chance that any two share a hash is one in ten million. */
export class NameTable {
  size = 0;
  /** An open-addressing table of numbers. 0 marks a free slot. */
  private slots = new Int32Array(1024);
  private readonly hashes = new IntegerList();

  /** Returns the number of the name `text.slice(start, end)`. Numbers start at 1. */
  numberOf(text: string, start = 0, end = text.length): number {
    let low = 0x811c9dc5 | 0;
    let high = end - start;
    for (let at = start; at < end; at += 1) {
      const code = text.charCodeAt(at);
      low = Math.imul(low ^ code, 0x9e3779b1);
      low ^= low >>> 15;
      high = Math.imul(high + code, 0x85ebca6b);
      high ^= high >>> 13;
    }
    const slot = this.slotOf(low, high);
    const known = this.slots[slot] ?? 0;
    if (known !== 0) return known;
    this.size += 1;
    this.slots[slot] = this.size;
    this.hashes.set(2 * this.size, low);
    this.hashes.set(2 * this.size + 1, high);
    if (2 * this.size > this.slots.length) this.grow();
    return this.size;
  }

  private slotOf(low: number, high: number): number {
    const mask = this.slots.length - 1;
    for (let slot = low & mask; ; slot = (slot + 1) & mask) {
      const number = this.slots[slot] ?? 0;
      if (number === 0 || (this.hashes.get(2 * number) === low && this.hashes.get(2 * number + 1) === high))
        return slot;
    }
  }

  private grow(): void {
    const slots = new Int32Array(4 * this.slots.length);
    const mask = slots.length - 1;
    for (let number = 1; number <= this.size; number += 1) {
      let slot = this.hashes.get(2 * number) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = number;
    }
    this.slots = slots;
  }
}
