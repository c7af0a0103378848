// The worker process of core/bounded-parser.ts. It reads one job from stdin, and writes the answer to stdout.

import { buffer } from "node:stream/consumers";
import { deserialize, serialize } from "node:v8";
import type { Parser, ParserAnswer, ParserInput, ParserJob } from "../core/bounded-parser";
import { invariantError, isRecoveryError } from "../core/errors";
import { fleetParser } from "../fleet/read-fleet";
import { inventoryParser, variablesParser } from "../kubespray/read/read-site";

const parsers: readonly Parser<ParserInput, unknown>[] = [fleetParser, inventoryParser, variablesParser];

function answer({ name, input }: ParserJob): ParserAnswer {
  const parser = parsers.find((candidate) => candidate.name === name);
  if (parser === undefined) throw invariantError(`unknown parser ${name}`);
  try {
    return { result: parser.parse(input) };
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    const { code, message, retriable, hint, problems, quotesFirstProblem } = error;
    return { error: { code, message, retriable, hint, problems, quotesFirstProblem } };
  }
}

void buffer(process.stdin).then((job) => process.stdout.write(serialize(answer(deserialize(job)))));
