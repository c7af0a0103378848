// The texts that the stacks of this process mark as secrets. A declaration reaches the adapters without these marks.

const secrets = new Set<string>();

export function rememberSecrets(texts: readonly string[]): void {
  for (const text of texts) secrets.add(text);
}

export function knownSecrets(): ReadonlySet<string> {
  return secrets;
}
