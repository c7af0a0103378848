// The private project of a restore that has none. Every run derives a new one. Only an unfinished restore of release 0.3.0 or earlier
// needs its old project, because it has left no record on the nodes.

import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { inputError } from "../../core/errors";
import { mapValues } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { localStateDirectory } from "../../core/state-directory";
import { renderUserDocument } from "../../core/user-yaml";
import { findStack } from "../../engine/stack";
import { readConfigDocument, setConfigValue } from "../../engine/stack-config";
import { stackFileOf } from "../../project/captured-files";
import { linkPackages } from "../../project/links";
import { openSecretValues, secretValuesKey } from "../../project/manifest-secrets";
import { findCrypter, type PassphraseSource } from "../../project/node-files/secrets";
import { writeProject } from "../../project/write-project";
import { pendingFileOf } from "../../stack/pending-restore";
import { listRuns } from "../../stack/run-history";

export const derivedStack = "prod";

/** After this time, the cluster may have been repaired by other means and then changed. */
const resumableMs = 24 * 3600 * 1000;

export class DerivedProject {
  /** The projects of earlier releases have an empty passphrase. */
  private constructor(
    readonly folder: string,
    private readonly passphrase = "",
  ) {}

  /** Returns the project of the newest such restore on these nodes, if that restore has not finished. */
  static findUnfinished(env: NodeJS.ProcessEnv, nodes: ControlPlaneDeclaration): DerivedProject | undefined {
    const parent = parentOf(env, nodes);
    const names = fs.existsSync(parent) ? fs.readdirSync(parent).filter((name) => /^\d+T\d+Z$/.test(name)) : [];
    const started = names.sort().map((name) => new DerivedProject(path.join(parent, name)));
    const newest = started.findLast((project) => project.progress() !== "unused");
    return newest?.progress() === "unfinished" ? newest : undefined;
  }

  /** Writes a project without a stack. It holds its own state. Its passphrase is never stored, so its secrets end with the command. */
  static create(env: NodeJS.ProcessEnv, nodes: ControlPlaneDeclaration): DerivedProject {
    const folder = path.join(parentOf(env, nodes), `run-${new Date().toISOString().replace(/[-:.]/g, "")}`);
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeProject(folder, { name: "restore", backend: { url: `file://${folder}` } });
    return new DerivedProject(folder, randomBytes(32).toString("hex"));
  }

  /** The user's own settings for other projects must not apply. */
  get environment(): Readonly<Record<string, string>> {
    return {
      PULUMI_CONFIG_PASSPHRASE: this.passphrase,
      PULUMI_BACKEND_URL: `file://${this.folder}`,
      PULUMI_STACK: derivedStack,
    };
  }

  /** `unused`: no node was changed from this project. */
  progress(): "unused" | "unfinished" | "finished" {
    if (!fs.existsSync(path.join(this.folder, ".pulumi"))) return "unused";
    const stack = findStack({ cwd: this.folder, stack: derivedStack, env: this.environment });
    if (fs.existsSync(pendingFileOf(stack))) return "unfinished";
    const [last] = listRuns(stack);
    if (last === undefined) return "unused";
    return last.isOver && last.run.hasSucceeded ? "finished" : "unfinished";
  }

  /** Records another attempt. @throws RecoveryError "input" if the last one was long ago. */
  resume(nowMs: number): void {
    const { mtime } = fs.statSync(this.folder);
    const folder = quoteWord(this.folder);
    // guard: reuse-old-derivation
    if (nowMs - mtime.getTime() > resumableMs)
      throw inputError(
        `a restore of these nodes was left unfinished on ${mtime.toISOString().slice(0, 10)}, and its declaration may be out of date`,
        {
          hint: `to resume it, run \`touch ${folder}\`; if the cluster has worked since, run \`mv ${folder} ${quoteWord(`${this.folder}.old`)}\`; then run the same command again`,
        },
      );
    // The earlier release may have been installed elsewhere.
    linkPackages(this.folder);
    fs.utimesSync(this.folder, new Date(nowMs), new Date(nowMs));
  }

  /**
   * Writes an ordinary project with the same declaration, and without this project's state and passphrase.
   * Returns false, and writes nothing, if the manifests have credentials and `source` has no passphrase for them.
   */
  async copyTo(folder: string, source: PassphraseSource): Promise<boolean> {
    const document = readConfigDocument(stackFileOf({ cwd: this.folder, stack: derivedStack }));
    document.delete("encryptionsalt");
    if (document.hasIn(["config", secretValuesKey])) {
      const crypter = await findCrypter(source, undefined);
      if (crypter === undefined) return false;
      const own = { cwd: this.folder, stack: derivedStack, env: this.environment };
      const { values } = await openSecretValues(findStack(own), own);
      setConfigValue(
        document,
        secretValuesKey,
        mapValues(values, (value) => ({ secure: crypter.encrypt(value) })),
      );
      document.set("encryptionsalt", crypter.salt);
    }
    writeProject(folder);
    const manifests = path.join("stacks", derivedStack);
    if (fs.existsSync(path.join(this.folder, manifests)))
      fs.cpSync(path.join(this.folder, manifests), path.join(folder, manifests), { recursive: true });
    fs.writeFileSync(stackFileOf({ cwd: folder, stack: derivedStack }), renderUserDocument(document));
    return true;
  }

  remove(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The same name and host can be another machine with another ssh configuration, so the whole access is part of the key. */
function parentOf(env: NodeJS.ProcessEnv, { nodes }: ControlPlaneDeclaration): string {
  const accesses = Object.entries(nodes).map(([name, { access }]) => JSON.stringify([name, access]));
  const key = createHash("sha256").update(accesses.sort().join("\n")).digest("hex").slice(0, 12);
  return path.join(localStateDirectory(env), "restores", key);
}
