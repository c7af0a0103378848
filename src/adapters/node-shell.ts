// What an observation needs from the connection to one node, over ssh or in a local shell.

import type { Readable, Writable } from "node:stream";
import type { KeptOutput } from "../control-plane/probe/reuse-rules";
import type { SectionsToRun } from "../control-plane/probe/session-script";
import type { ProbeSections } from "../core/probe-output";
import type { UnreachableNode } from "../nodes/observation";
import type { LoggedLogin } from "../nodes/sudo-log";

/** Called if sudo records a script's streams. Returns why the script must not run, or undefined if it may. */
export type LogCheck = (login: LoggedLogin) => Promise<string | undefined>;

export interface SectionsRequest extends SectionsToRun {
  /** Called if sudo records the request. Returns the node's secret pods and files, or undefined if secrets may be recorded. */
  readonly withhold?: ((login: LoggedLogin) => Promise<readonly string[] | undefined>) | undefined;
  /** The probe timeout, which limits a login. */
  readonly timeoutSeconds: number;
}

export interface SectionsAnswer {
  readonly sections: ProbeSections;
  /** Identifies the connection. It changes with every reconnect, and so with every reboot. */
  readonly connection: string;
}

/** The last output of a section, which may be reused on the same connection and for the same script. */
export interface KeptSection extends KeptOutput {
  readonly script: string;
  readonly connection: string;
  readonly readAtMs: number;
}

/** The standard input and output of a script that is running on a node. An open channel does not keep this process alive. */
export interface Channel {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves when the script has exited or the connection is lost. Never rejects. */
  readonly ended: Promise<{ readonly exitCode: number | undefined; readonly stderr: string }>;
  /** Closes both streams. The script must exit at the end of its input. Safe to call twice. */
  close(): Promise<void>;
}

/** Runs read-only scripts on one node, with the privileges of a step. Node failures are returned, not thrown. */
export interface NodeShell {
  /** By section name. Set if the connection outlives one declaration, so that the next one need not read everything again. */
  readonly keptSections?: Map<string, KeptSection>;
  /** Runs probe sections. Reconnects once if the connection is lost. */
  runSections(request: SectionsRequest): Promise<SectionsAnswer | UnreachableNode>;
  /** Starts a script that is stopped after `secondsMax`. It must check its own PATH (templates/core/parts/path.hbs). */
  openChannel(script: string, secondsMax: number, check?: LogCheck): Promise<Channel | UnreachableNode>;
}
