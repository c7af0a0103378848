// Describes how `docker run`, or the same command of podman or nerdctl, starts etcd.

import { posix } from "node:path";
import { computed, type EtcdLaunch, known, type Variable } from "./launch";

interface BindMount {
  /** Undefined for a volume whose place on the host is unknown. */
  readonly source: string | undefined;
  readonly target: string;
}

/** Also matches a binary with its version in the name. */
export function isEtcdBinary(word: string): boolean {
  return /^(?!-)(.*\/)?etcd(-?v?\d[\d.]*)?$/.test(word);
}

export function isRuntimeClient(word: string): boolean {
  return /(^|\/)(docker|podman|nerdctl)$/.test(word);
}

/** Returns the innermost mount that contains the path. Of two mounts at one place, the later one hides the other. */
export function mountOf<T extends { readonly target: string }>(mounts: readonly T[], path: string): T | undefined {
  return mounts
    .filter(({ target }) => `${path}/`.startsWith(posix.join(target, "/")))
    .sort((a, b) => a.target.length - b.target.length)
    .at(-1);
}

/** Maps a path to the host. Undefined if no mount provides it. */
export function throughMounts(mounts: readonly BindMount[], path: string): string | undefined {
  const mount = mountOf(mounts, path);
  return mount?.source && posix.resolve("/", mount.source, posix.relative(mount.target, path));
}

/** Parses SOURCE:TARGET:OPTIONS. */
export function parseBind(text: string): BindMount {
  const [source = "", target] = text.split(":");
  const isPath = target !== undefined && source.startsWith("/");
  return { source: isPath ? known(source) : undefined, target: posix.resolve("/", target ?? source) };
}

const switches =
  /^(-[ditPq]+|--(rm|detach|interactive|tty|privileged|init|read-only|replace|no-healthcheck|oom-kill-disable))$/;

/** `args` follow the client's name, and `from` is the file that has the command. Undefined if the command does not run etcd. */
export function containerLaunch(
  args: readonly string[],
  outer: EtcdLaunch["environment"],
  texts: ReadonlyMap<string, string>,
  from: string | undefined,
): EtcdLaunch | undefined {
  if (!args.includes("run")) return undefined;
  const options: (readonly [name: string, value: string])[] = [];
  let at = args.indexOf("run") + 1;
  for (; args[at]?.startsWith("-"); at += 1) {
    const [name = "", ...value] = (args[at] ?? "").split("=");
    const takesNext = value.length === 0 && !switches.test(name) && !args[at + 1]?.startsWith("-");
    if (takesNext) at += 1;
    options.push([name, takesNext ? (args[at] ?? "") : value.join("=")]);
  }
  const values = (...names: readonly string[]) =>
    options.filter(([name]) => names.includes(name)).map(([, value]) => value);
  const [image = "", ...rest] = args.slice(at);
  const [program = "-", ...after] = [...values("--entrypoint"), ...rest];
  const isNamed = isEtcdBinary(program);
  if (isNamed ? /^[a-z]/.test(after[0] ?? "") : !(program.startsWith("-") && image.includes("etcd"))) return undefined;
  const environment = new Map<string, Variable>();
  // Docker takes a value as it is, with any quotes. A name alone passes on the client's own variable.
  const set = (line: string, file: string | undefined) => {
    const [name = "", ...value] = line.trimStart().split("=");
    const variable = value.length === 0 ? outer.get(name) : { value: value.join("="), from: file };
    if (variable !== undefined) environment.set(name, variable);
  };
  const files = values("--env-file");
  for (const file of files) for (const line of (texts.get(file) ?? "").split(/\r?\n/)) set(line, file);
  for (const line of values("-e", "--env")) set(line, from);
  const mounts = [...values("-v", "--volume"), ...values("--mount").map(asBind)].map(parseBind);
  const onHost = (path: string) => throughMounts(mounts, path);
  return {
    args: isNamed ? after : rest,
    environment,
    workingDirectory: known(values("-w", "--workdir").at(-1)),
    // An image's own entrypoint may add settings.
    isPartial: !isNamed || files.some((file) => !texts.has(file)),
    files: files.filter((file) => !file.includes(computed)),
    onHost,
    textOf: (path) => texts.get(onHost(path) ?? ""),
  };
}

function asBind(mount: string): string {
  const source = /(?:^|,)(?:src|source)=([^,]*)/.exec(mount)?.[1];
  const target = /(?:^|,)(?:dst|destination|target)=([^,]*)/.exec(mount)?.[1];
  return `${source}:${target}`;
}
