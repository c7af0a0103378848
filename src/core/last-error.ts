// Finds the log line that explains why a process exited: the last line that has the highest severity. The final lines of a log are not
// enough, because they are often only about cleanup.

/** The prefix that a container runtime adds to each log line. */
const frame = /^\S+ (?:stdout|stderr) [FP] /;

/** Most severe first. Matches klog and etcd level letters, JSON log levels and Go runtime errors. */
const patterns: readonly RegExp[] = [
  // etcd shuts down after this error. Later errors, even fatal ones, are consequences. Source: etcd server/etcdserver/server.go (run).
  /"msg":"server error"/,
  /^F\d{4} |"level":"(fatal|panic)"|(^| )C \||(^| )panic: |^fatal error: /i,
  /^E\d{4} |"level":"error"|(^| )E \||^error: |"command failed"/i,
];

/** Returns the most relevant error line, or else the last line, without the runtime prefix. Undefined if there is no output. */
export function lastError(lines: readonly string[]): string | undefined {
  const printed = lines.filter((line) => line.trim() !== "").map((line) => line.replace(frame, ""));
  for (const pattern of patterns) {
    const found = printed.findLast((line) => pattern.test(line));
    if (found !== undefined) return found;
  }
  return printed.at(-1);
}
