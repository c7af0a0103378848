// What a connection needs from the operator: the sudo password, and the consents of the command. A `quorate` command answers for
// itself and for its plugin processes (operator-socket.ts), so it asks once, and remembers every rejected password.

import { inputError } from "../core/errors";

export const sudoPasswordVariable = "QUORATE_SUDO_PASSWORD";

export interface Operator {
  /** Returns the password if it is known. With `login` ("ops on cp-0"), asks for it if there is a terminal. */
  sudoPassword(login?: string): Promise<string | undefined>;
  /** Returns the message that `reject` has recorded for the key. */
  rejection(key: string): Promise<string | undefined>;
  reject(key: string, message: string): Promise<undefined>;
  /** Checks whether the command line or an answer at a prompt has accepted the risk with this ID. */
  accepts(id: string): Promise<boolean>;
}

interface OperatorOptions {
  readonly password?: string | undefined;
  readonly askPassword?: ((login: string) => Promise<string | undefined>) | undefined;
  readonly accepted?: ReadonlySet<string>;
}

/** Returns an operator that keeps its answers in this process. */
export function localOperator({ password, askPassword, accepted }: OperatorOptions = {}): Operator {
  let answer: Promise<string | undefined> | undefined;
  const rejections = new Map<string, string>();
  return {
    sudoPassword: async (login) => {
      if (password === undefined && login !== undefined) answer ??= askPassword?.(login);
      return password ?? answer;
    },
    rejection: async (key) => rejections.get(key),
    reject: async (key, message) => void rejections.set(key, message),
    accepts: async (id) => accepted?.has(id) === true,
  };
}

/**
 * Returns the password in the environment, and removes it so that child processes do not inherit it.
 * @throws RecoveryError "input" if it has several lines, each of which sudo would take as an attempt.
 */
export function takeSudoPassword(env: NodeJS.ProcessEnv): string | undefined {
  const password = env[sudoPasswordVariable]?.replace(/\r?\n$/, "") || undefined;
  delete env[sudoPasswordVariable];
  if (/[\r\n]/.test(password ?? ""))
    throw inputError(`${sudoPasswordVariable} must be one line`, { hint: "set it to the password only" });
  return password;
}

const fallback = localOperator();
let operators: readonly Operator[] = [];

export function currentOperator(): Operator {
  return operators.at(-1) ?? fallback;
}

/** Makes `operator` the current one until the returned function is called. */
export function installOperator(operator: Operator): () => void {
  operators = [...operators, operator];
  return () => {
    operators = operators.filter((other) => other !== operator);
  };
}
