// A node that is a temporary directory, on which the real scripts for files run. Its `systemctl` prints the properties that a test gives.

import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { SectionScript } from "../../../src/control-plane/probe/session-script";

const systemctl = `#!/bin/sh
while [ "$1" != -- ]; do shift; done
shift
for unit; do
  [ "$unit" = "$1" ] || echo
  cat "$QUORATE_SESSION/$unit.shown" 2>/dev/null || printf 'MainPID=0\\nLoadState=not-found\\nNeedDaemonReload=no\\n'
done
`;

export class FileNode {
  readonly root = realpathSync(mkdtempSync(join(tmpdir(), "quorate-node-")));

  constructor() {
    this.write("tools/systemctl", systemctl, 0o755);
    // The test machine's own packages are no part of the node.
    for (const tool of ["dpkg-query", "rpm", "getenforce"]) this.write(`tools/${tool}`, "#!/bin/sh\nexit 1\n", 0o755);
    this.write("session/lease", "");
  }

  path(name: string): string {
    return join(this.root, name);
  }

  write(name: string, content: string | Buffer = "a: 1\n", mode = 0o644): string {
    mkdirSync(dirname(this.path(name)), { recursive: true, mode: 0o755 });
    writeFileSync(this.path(name), content);
    chmodSync(this.path(name), mode);
    return this.path(name);
  }

  /** Adds a running unit. The lines are those of systemd 252. */
  addUnit(name: string, program: string, more: readonly string[] = []): void {
    const time = "Wed 2026-12-30 13:09:00 UTC";
    const start = `{ path=${program} ; argv[]=${program} --password=hunter2 ; ignore_errors=no ; start_time=[${time}] ; stop_time=[n/a] }`;
    const lines = ["MainPID=4194305", `ExecMainStartTimestamp=${time}`, `ExecStart=${start}`, ...more];
    this.write(`session/${name}.shown`, [...lines, "LoadState=loaded", "NeedDaemonReload=yes\n"].join("\n"));
  }

  declare(files?: object) {
    return controlPlaneSchema.parse({
      nodes: { "cp-0": { access: { kind: "local" }, files } },
      manifestDirectory: this.path("manifests"),
      archiveDirectory: this.path("archive"),
    });
  }

  run({ text }: SectionScript, shell = "sh") {
    const session = this.path("session");
    const env = {
      PATH: `${this.root}/tools:/usr/bin:/bin`,
      LC_ALL: "C",
      QUORATE_SESSION: session,
      QUORATE_LOCK_FOLDER: session,
    };
    const { stdout, stderr, status } = spawnSync(shell, ["-c", text], { env, encoding: "latin1" });
    return { kind: "ended", stdout, stderr, exitCode: status ?? 1 } as const;
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
