// Collects changes to the stack config file and manifests, and checks that the result is valid.

import { advice, quorate } from "../../core/advice";
import { withoutRemovedKeys } from "../../core/consent/removed";
import { inputError } from "../../core/errors";
import { type JsonValue, parsedJson } from "../../core/json";
import { plainMessages } from "../../core/mistake";
import { type EtcdDeclaration, etcdDeclarationSchema } from "../../etcd/declaration";
import { ProgramSettings, type Settings } from "./program-settings";

export interface DeclarationEdit {
  /** One entry for each change, for `--json`. */
  readonly changes: readonly object[];
  /** The same changes as text. */
  readonly lines: readonly string[];
  readonly nextSteps: readonly string[];
  /** The text of new manifests, by absolute path. */
  readonly manifests?: ReadonlyMap<string, string>;
}

interface Change {
  readonly action: "added" | "removed";
  /** A path in the stack's configuration, or a file. */
  readonly place: string;
}

export class StackEdit {
  private readonly changes: Change[] = [];
  private readonly files = new Map<string, string>();

  constructor(
    private readonly config: Settings,
    /** The directory that `quorate:manifests` is relative to. */
    readonly programDirectory: string,
  ) {}

  /** Returns the value at a path below `quorate:<key>`. The value reflects changes that are not saved yet. */
  read(key: string, ...inner: readonly string[]): JsonValue | undefined {
    const found = this.config.find(`quorate:${key}`, undefined, inner);
    return found === undefined ? undefined : ((parsedJson(found.value) ?? found.value) as JsonValue);
  }

  /** Returns the declared etcd. @throws RecoveryError "input" if there is none or it is invalid. */
  etcd(): EtcdDeclaration {
    const declared = this.read("etcd");
    if (declared === undefined && this.config instanceof ProgramSettings)
      throw inputError("cannot change members: the program's ControlPlane does not declare etcd", {
        hint: "add the input `etcd`; docs/how-to/own-program.md has an example",
      });
    if (declared === undefined)
      throw inputError(`cannot change members: ${this.config.path} does not declare quorate:etcd`, {
        hint: advice`run ${quorate("capture")} to declare it; if the nodes come from an inventory or fleet.yaml, edit that file instead`,
      });
    const parsed = etcdDeclarationSchema.safeParse(
      withoutRemovedKeys({ etcd: declared as JsonValue }).etcd,
      plainMessages,
    );
    if (parsed.success) return parsed.data;
    throw inputError("quorate:etcd would be invalid; nothing was changed", {
      problems: parsed.error.issues.map((issue) => `${["quorate:etcd", ...issue.path].join(".")}: ${issue.message}`),
    });
  }

  add(key: string, inner: readonly string[], value: object): void {
    this.config.set(`quorate:${key}`, JSON.stringify(value), undefined, inner);
    this.changes.push({ action: "added", place: [`quorate:${key}`, ...inner].join(".") });
  }

  remove(key: string, inner: readonly string[]): void {
    if (!this.config.remove(`quorate:${key}`, inner)) return;
    this.changes.push({ action: "removed", place: [`quorate:${key}`, ...inner].join(".") });
  }

  addFile(file: string, text: string): void {
    this.files.set(file, text);
    this.changes.push({ action: "added", place: file });
  }

  /** Validates the result, and returns the edit. */
  finish(nextSteps: readonly string[]): DeclarationEdit {
    const { changes, files } = this;
    if (changes.length > 0) this.etcd();
    return { changes, lines: changes.map(({ action, place }) => `${action} ${place}`), nextSteps, manifests: files };
  }
}
