// Checks a password against the bcrypt hash that etcd stores for a user. Node.js has no bcrypt.
// Source: Provos and Mazières, "A Future-Adaptable Password Scheme".

const alphabet = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
const base64Alphabet = `${alphabet.slice(2)}+/`;
/** Blowfish's state: 18 subkeys, followed by four tables of 256 words. */
const subkeyCount = 18;
const stateWords = subkeyCount + 4 * 256;
/** etcd's default is 10. Each level doubles the time, and this one takes several seconds. */
const costMax = 16;

/** Returns undefined if the hash has an unknown form, or would take too long to check. */
export function matchesBcrypt(password: string, hash: string): boolean | undefined {
  const [, cost, saltText, digest] = /^\$2[aby]\$(\d\d)\$([./A-Za-z0-9]{22})([./A-Za-z0-9]{31})$/.exec(hash) ?? [];
  if (saltText === undefined || digest === undefined || Number(cost) > costMax) return undefined;
  const key = wordsOf(Buffer.from(`${password}\0`), subkeyCount);
  const salt = wordsOf(decode(saltText), stateWords);
  const state = wordsOf(fractionOfPi(4 * stateWords), stateWords);
  expandKey(state, key, salt);
  for (let round = 0; round < 2 ** Number(cost); round += 1) {
    expandKey(state, key);
    expandKey(state, salt);
  }
  const text = wordsOf(Buffer.from("OrpheanBeholderScryDoubt"), 6);
  for (let round = 0; round < 64; round += 1) for (const start of [0, 2, 4]) encrypt(state, text.subarray(start));
  const bytes = Buffer.alloc(24);
  for (const [index, word] of text.entries()) bytes.writeInt32BE(word, 4 * index);
  return bytes.subarray(0, 23).equals(decode(digest));
}

function decode(text: string): Buffer {
  return Buffer.from([...text].map((letter) => base64Alphabet[alphabet.indexOf(letter)]).join(""), "base64");
}

/** Repeats or truncates the bytes to fill `count` words. */
function wordsOf(bytes: Buffer, count: number): Int32Array {
  const filled = Buffer.alloc(4 * count, bytes);
  return Int32Array.from({ length: count }, (_, index) => filled.readInt32BE(4 * index));
}

/** Computes Blowfish's initial state with Machin's formula. The extra bytes absorb the rounding errors. */
function fractionOfPi(byteCount: number): Buffer {
  const one = 1n << BigInt(8 * (byteCount + 8));
  const arccot = (x: bigint): bigint => {
    let sum = 0n;
    for (let power = one / x, divisor = 1n; power !== 0n; power /= -x * x, divisor += 2n) sum += power / divisor;
    return sum;
  };
  return Buffer.from((16n * arccot(5n) - 4n * arccot(239n) - 3n * one).toString(16), "hex");
}

function expandKey(state: Int32Array, key: Int32Array, salt?: Int32Array): void {
  for (let index = 0; index < subkeyCount; index += 1) state[index] = at(state, index) ^ at(key, index);
  const block = new Int32Array(2);
  for (let index = 0; index < stateWords; index += 2) {
    if (salt !== undefined) block.set([at(block, 0) ^ at(salt, index), at(block, 1) ^ at(salt, index + 1)]);
    encrypt(state, block);
    state.set(block, index);
  }
}

/** Encrypts the first two words of `block` in place. */
function encrypt(state: Int32Array, block: Int32Array): void {
  let left = at(block, 0) ^ at(state, 0);
  let right = at(block, 1);
  for (let round = 1; round <= 16; round += 2) {
    right ^= mix(state, left) ^ at(state, round);
    left ^= mix(state, right) ^ at(state, round + 1);
  }
  block[0] = right ^ at(state, 17);
  block[1] = left;
}

function mix(state: Int32Array, word: number): number {
  return ((lookUp(state, 0, word) + lookUp(state, 1, word)) ^ lookUp(state, 2, word)) + lookUp(state, 3, word);
}

function lookUp(state: Int32Array, table: number, word: number): number {
  return at(state, subkeyCount + 256 * table + ((word >>> (24 - 8 * table)) & 0xff));
}

function at(words: Int32Array, index: number): number {
  return words[index] ?? 0;
}
