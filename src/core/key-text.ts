// Masks private keys in any text. A key needs no name or label: a long word that looks random is masked unless its form is a public one.

const masked = "[secret]";

/** A block may be cut off at either end. */
const privateBlock =
  /-----BEGIN[^-]*PRIVATE KEY(?: BLOCK)?-----[\s\S]*?(?:-----END[^-]*PRIVATE KEY(?: BLOCK)?-----|$)|(?<![\w+/=])(?:[\w+/=]{1,76}(?:\s+|\\n)){1,100}-----END[^-]*PRIVATE KEY-----/g;

/** Every type of age identity, also a plugin's. These have only one case, so they do not look random. */
const ageIdentity = /AGE-(?:SECRET-KEY|PLUGIN)-(?:[A-Z\d]{1,20}-){0,4}[A-Z\d]{8,}/gi;

/** Certificates, public keys, and the keys and fingerprints of ssh hosts. Each other long word is the last group. */
const longWord =
  /-----BEGIN (CERTIFICATE|PUBLIC KEY)-----[^-]*-----END|(?:SHA256:|\b(?:ssh|ecdsa)-[\w-]{1,30} )[A-Za-z\d+/]+|([\w+/-]{22,}(?:=+(?![\w=]))?)/g;

/** Masks the keys that are labelled as private. */
export function withoutLabelledKeys(text: string): string {
  return text.replace(privateBlock, masked).replace(ageIdentity, masked);
}

/** Also masks unlabelled keys in base64, as in an encryption configuration, a JWK or an encoded PEM file. */
export function withoutKeys(text: string): string {
  return withoutLabelledKeys(text).replace(longWord, (match, _label, word?: string) =>
    word === undefined ? match : maskWord(word),
  );
}

function maskWord(word: string): string {
  // No base64 alphabet has both a slash and a dash, so this is a path.
  const parts = word.includes("/") && /[-_]/.test(word) ? word.split("/") : [word];
  return parts.map((part) => (looksRandom(part) ? masked : part)).join("/");
}

/** Base64 mixes both cases. A name consists mostly of words, and hex has one case. */
function looksRandom(word: string): boolean {
  const share = (pattern: RegExp): number => (word.match(pattern)?.join("").length ?? 0) / word.length;
  const isPadded = word.endsWith("=") && word.length % 4 === 0;
  const hasBothCases = share(/[A-Z]/g) > 0.05 && share(/[a-z]/g) > 0.05;
  return (
    word.length >= (isPadded ? 24 : 32) && hasBothCases && share(/[A-Z]?[a-z]{4,}|[A-Z\d_]{8,}|[\da-f]{12,}/g) < 0.6
  );
}
