// Defines `quorate backup schedule`.

import type { Command } from "commander";
import type { CommandContext } from "../context";

export function register(_parent: Command, _context: CommandContext): void {}
