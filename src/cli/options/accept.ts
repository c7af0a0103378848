// The option --accept, which every command that plans or changes something takes.

import { InvalidArgumentError, Option } from "commander";
import { findIdMistake } from "../../core/consent/ids";
import { repeatable, union } from "./repeated";

export interface AcceptOptions {
  /** The IDs of the risks that this command may take. */
  readonly accept?: readonly string[] | undefined;
}

const parseId = repeatable((id: string, previous: readonly string[] = []) => {
  const mistake = findIdMistake(id);
  if (mistake !== undefined) throw new InvalidArgumentError(`${mistake}; copy the whole ID from the refusal`);
  return union(previous, [id]);
});

export function acceptOption(
  description = "accept the risk that a refusal names with this ID, for this run only (repeatable)",
): Option {
  return new Option("--accept <id>", description).argParser(parseId);
}
