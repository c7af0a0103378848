// Shortens error messages by removing the wrappers that container runtimes and loggers add around the actual cause.

/** Prefixes that containerd, runc and gRPC add when they pass on an error. */
const wrappers =
  /(?:failed to create containerd task|failed to create shim task|OCI runtime create failed|runc create failed|unable to start container process|rpc error: code = \w+ desc =):? /g;

/** runc errors end with ": unknown" because they have no error code. */
const runcEnd = /(executable file not found in \$PATH|no such file or directory|permission denied): unknown\b/g;

/** The klog header: level, date, time, process and source line. */
const klogHead = /\b[IWEF]\d{4} \d\d:\d\d:\d\d\.\d+ +\d+ [\w.-]+:\d+\] /g;

/** A Go struct that a controller prints in full, up to the error that follows it. */
const goStruct = /&\w+\.\w+\{.*\}(?=: )/g;

/** A flat JSON log object. A truncated object extends to the end of its line. */
const logged = /\{(?=")(?:[^{}"\n]|"(?:[^"\\\n]|\\.)*")*(?:\}|"?[^{}\n]*$)/gm;

/** Removes the wrappers from a text and replaces each JSON log object with its message. */
export function shortenMessage(text: string): string {
  return text
    .replace(logged, (line) => jsonLogMessage(line) ?? line)
    .replace(wrappers, "")
    .replace(runcEnd, "$1")
    .replace(goStruct, "...")
    .replace(klogHead, "")
    .trim();
}

/** Returns the message and error of a JSON log line, or undefined for other lines. The line may be truncated and thus invalid JSON. */
export function jsonLogMessage(line: string): string | undefined {
  const fields = ["msg", "message", "error", "err"].flatMap((name) => {
    const value = new RegExp(`"${name}":"((?:[^"\\\\]|\\\\.)*)`).exec(line)?.[1];
    return value === undefined ? [] : value.replace(/\\(["\\])/g, "$1");
  });
  return fields.length === 0 ? undefined : fields.join(": ");
}
