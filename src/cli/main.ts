// The entry point of `quorate`.

import { setFlagsFromString } from "node:v8";
import { processContext } from "./context";
import { runCommandLine } from "./program";
import { guardScreen } from "./screen";

for (const stream of [process.stdout, process.stderr]) guardScreen(stream);
const [first = "--help", ...rest] = process.argv.slice(2);
// Accept `version` as a command, as the Pulumi CLI does.
const args = [first === "version" ? "--version" : first, ...rest];
// A fleet run starts hundreds of engines in this process, one after another. By default, V8 would let the heap grow to twice the size
// that is needed.
if (first === "fleet" && ["preview", "up"].includes(rest[0] ?? "")) setFlagsFromString("--optimize-for-size");
void runCommandLine(args, processContext(args));
