// Defines `quorate backup stream`.

import type { Command } from "commander";
import type { CommandContext } from "../context";

export function register(_parent: Command, _context: CommandContext): void {}
