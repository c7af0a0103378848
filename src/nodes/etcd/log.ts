// Classifies the log lines that explain why etcd exited. Covers messages from etcd 3.3 to 3.7, bbolt and systemd.

/** Matches the message of an etcd whose version cannot open its data. */
export const versionFaultPattern = /invalid downgrade|cannot be downgraded|illegal v2store content/;

/** Causes outside etcd's data. Replacing the member would not help, because a new member on the same node would fail in the same way. */
const environmentFaults = [
  // Settings. Source: etcd server/etcdmain/config.go, server/embed/config.go (Validate).
  /(?:error verifying|failed to verify) flags|flag provided but not defined|invalid value|conflicting environment variable/,
  /expected IP in URL|couldn't find local name|error setting up initial cluster/,
  versionFaultPattern,
  // The host.
  /address already in use|cannot assign requested address|file already locked|(?:open database|open backend).*timeout/,
  /permission denied|operation not permitted|read-only file system|no space left on device|input\/output error/,
  /too many open files|cannot allocate memory|out of memory|oom.?kill/,
  // A missing file, unless it is in etcd's member/wal or member/snap directory.
  /^(?!.*member\/(?:wal|snap)).*no such file or directory/,
  // The service manager or the container runtime could not run etcd.
  /Failed at step|Failed to load environment|executable file not found|ErrImage|ImagePullBackOff/,
].map((pattern) => new RegExp(pattern, "i"));

/** Printed by etcd's initial corruption check. It proves that the members differ, but not which member is wrong. */
const inconsistency = /found data inconsistency with peers/;

const dataFaults = [
  /failed to find local ID in cluster members|tocommit\(\d+\) is out of range[^"]*/,
  /walpb: crc mismatch|wal: (?:crc mismatch|max entry size|slice bounds|file not found)[^"]*|read wal error[^"]*/,
  /failed to (?:read|recover|open|list) (?:WAL|v3 backend|snapshot|database)[^"]*|recovering backend from snapshot[^"]*/,
  /snap: [^"]*|database snapshot file path[^"]*|database file \S+ (?:of the backend )?is missing|unexpected end of (?:file|JSON)[^"]*/,
  /file size too small|invalid database|checksum (?:mismatch|error)|freepages:[^"]*|page \d+ already freed/,
  /Page expected to be[^"]*|invalid (?:freelist )?page[^"]*|unexpected type\/flags[^"]*|crashed in bbolt[^"]*/,
  // Source: bbolt's assertions in db.go, tx.go, node.go and internal/common.
  /invalid meta pages|pgid \(\d+\) above high water mark|cannot free page 0 or 1|misplaced bucket header|zero-length (?:inode|node|old|new) key/,
  /inline bucket non-zero page access|detected (?:duplicated|overlapped) free (?:page )?ID|from a non-freelist page/,
  // Source: raft's raft.go (loadState), and etcd server/storage/{wal,mvcc} and server/lease.
  /state\.commit \d+ is out of range[^"]*|wal: (?:snapshot not found|snapshot mismatch|conflicting metadata)[^"]*/,
  /range failed to find revision pair|invalid revision length[^"]*|lease ID must be 8-byte/,
  // A record of the write-ahead log that cannot be decoded. Only at startup is that message about the member's own files.
  /(?<=(?:bootstrap|discovery) failed.{1,12}|etcdmain: |^)proto:\s[^"]*/,
  /failed to unmarshal[^"]*|cannot unmarshal event[^"]*/,
  inconsistency,
].map((pattern) => pattern.source);

/** Matches a message about damaged data; group 1 is the message. Check {@link isEnvironmentFault} first. */
export const dataFaultPattern = new RegExp(`(${dataFaults.join("|")})`, "i");

/** Checks whether the line reports a cause outside etcd's data. */
export function isEnvironmentFault(line: string): boolean {
  return environmentFaults.some((pattern) => pattern.test(line));
}

/** Checks whether the line reports that the member's data differs from its peers' data. */
export function reportsInconsistency(line: string): boolean {
  return inconsistency.test(line);
}
