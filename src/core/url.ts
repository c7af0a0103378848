// Parses, compares and builds URLs, hosts and addresses. Hosts keep their spelling, because etcd derives IDs from the text of a URL.
// Comparisons ignore the spelling.

import { isIP, isIPv6 } from "node:net";
import { quotePattern } from "./quote";

interface UrlParts {
  readonly scheme: "http" | "https";
  /** As written, without IPv6 brackets. */
  readonly host: string;
  /** The scheme's default if the URL has no port. */
  readonly port: number;
}

const urlPattern = /^(https?):\/\/(?:\[([^\][/\s]+)\]|([^\][/\s:@?#,]*))(?::(\d{1,5}))?(?:[/?#]\S*)?$/;

/** Parses an http(s) URL. Returns undefined for any other text. An empty host, as in `https://:2379`, is a wildcard. */
export function parseUrl(url: string): UrlParts | undefined {
  const [, scheme, address, name, digits] = urlPattern.exec(url) ?? [];
  if (scheme !== "http" && scheme !== "https") return undefined;
  const port = Number(digits ?? (scheme === "https" ? 443 : 80));
  if (port > 65535 || (address !== undefined && !isIPv6(address))) return undefined;
  return { scheme, host: address ?? name ?? "", port };
}

function formatUrl({ scheme, host, port }: UrlParts): string {
  return `${scheme}://${joinHostPort(host, port)}`;
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function joinHostPort(host: string, port: number | string): string {
  return `${withBrackets(host)}:${port}`;
}

export function withBrackets(host: string): string {
  return isIPv6(host) ? `[${host}]` : host;
}

export function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, "$1");
}

/** Returns the host of an http(s) URL as written, without IPv6 brackets. */
export function hostOfUrl(url: string): string | undefined {
  return parseUrl(url)?.host || undefined;
}

/** Returns the URL with another host. */
export function withHost(url: string, host: string): string {
  const parts = parseUrl(url);
  return parts === undefined ? url : formatUrl({ ...parts, host });
}

/** Returns one spelling for each host. An IPv4-mapped IPv6 address becomes its IPv4 address, as in Go. */
export function canonicalHost(host: string): string {
  const bare = withoutBrackets(host);
  if (!bare.includes(":") || !URL.canParse(`http://[${bare}]`)) return bare.toLowerCase().replace(/\.$/, "");
  const address = withoutBrackets(new URL(`http://[${bare}]`).hostname);
  const mapped = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/.exec(address);
  if (mapped === null) return address;
  const groups = mapped.slice(1).map((group) => Number.parseInt(group, 16));
  return groups.flatMap((group) => [group >> 8, group & 0xff]).join(".");
}

/** Checks whether two hosts are known and equal. Names are not resolved. */
export function isSameHost(left: string | undefined, right: string | undefined): boolean {
  return left !== undefined && right !== undefined && canonicalHost(left) === canonicalHost(right);
}

export function includesHost(hosts: readonly (string | undefined)[] | undefined, host: string | undefined): boolean {
  return hosts?.some((other) => isSameHost(other, host)) === true;
}

export function isLoopbackHost(host: string): boolean {
  return /^(localhost|::1|127(\.\d+){3})$/.test(canonicalHost(host));
}

/** Checks whether a listener on this host accepts connections at every address. In Go, each of these covers IPv4 and IPv6. */
export function isWildcardHost(host: string): boolean {
  return ["", "0.0.0.0", "::"].includes(canonicalHost(host));
}

/** Returns one spelling for each `scheme://host:port`. */
export function canonicalUrl(url: string): string {
  // The simulator compares URLs in its inner loop, so parse only those that can have another spelling.
  const parts = /[A-Z[]|\.:/.test(url) ? parseUrl(url) : undefined;
  return parts === undefined ? url : formatUrl({ ...parts, host: canonicalHost(parts.host) });
}

/** Checks whether the list has this URL in any spelling. */
export function includesUrl(urls: readonly string[] | undefined, url: string | undefined): boolean {
  if (urls === undefined || url === undefined) return false;
  if (urls.includes(url)) return true;
  const wanted = canonicalUrl(url);
  return urls.some((other) => canonicalUrl(other) === wanted);
}

/** Checks whether two lists have the same URLs, in any order and spelling. */
export function areSameUrls(left: readonly string[], right: readonly string[]): boolean {
  return left.every((url) => includesUrl(right, url)) && right.every((url) => includesUrl(left, url));
}

/** Checks whether a server that listens on `listenUrl` may accept connections to `url`. A name may resolve to any address. */
export function mayServe(listenUrl: string, url: string): boolean {
  const listener = parseUrl(listenUrl);
  const target = parseUrl(url);
  if (listener === undefined || listener.scheme !== target?.scheme || listener.port !== target.port) return false;
  if (isWildcardHost(listener.host) || isSameHost(listener.host, target.host)) return true;
  const hasName = isIP(listener.host) === 0 || isIP(target.host) === 0;
  return hasName && isLoopbackHost(listener.host) === isLoopbackHost(target.host);
}

/** Returns a pattern that matches only the complete address: 10.0.0.1 does not match inside 10.0.0.11. */
export function addressPattern(address: string): RegExp {
  if (isIPv6(address)) return new RegExp(`(?<![0-9A-Fa-f.:])${quotePattern(address)}(?![0-9A-Fa-f:]|\\.[0-9])`, "g");
  return new RegExp(`(?<![0-9A-Fa-f.:])${quotePattern(address)}(?![0-9A-Fa-f]|\\.[0-9])`, "g");
}

const ipv6Pattern = /(?<![\w.])[0-9a-f]{0,4}(?::[0-9a-f]{0,4}){2,8}(?:\.\d+){0,3}(?!\w)/gi;

/** Replaces a complete host name or address in any text. An IPv6 address is found in any spelling. */
export function replaceHost(text: string, from: string, to: string): string {
  if (isIPv6(from)) return text.replace(ipv6Pattern, (found) => (isSameHost(found, from) ? to : found));
  if (isIP(from) !== 0) return text.replace(addressPattern(from), () => to);
  return text.replace(new RegExp(`(?<![\\w.-])${quotePattern(from)}(?![\\w-]|\\.\\w)`, "g"), () => to);
}
