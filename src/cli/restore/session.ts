// A restore's session, with the terminal and all options of the command.

import type { ObservedSession, RestoreSession } from "../../runs/restore/session";
import type { CommandContext } from "../context";
import type { RestoreOptions } from "./options";

export interface CommandSession extends RestoreSession {
  readonly context: CommandContext;
  readonly options: RestoreOptions;
  /** The advice that repeats this restore, such as "run the same command again". */
  readonly retry: string;
}

export type ObservedCommandSession = CommandSession & Pick<ObservedSession, "views">;
