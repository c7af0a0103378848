// Recognizes an age private key that was given where a file name belongs.

export function containsPrivateKey(text: string): boolean {
  return /AGE-SECRET-KEY-/i.test(text);
}
