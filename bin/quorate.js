#!/usr/bin/env node
// Entry point of the CLI.
require("./node-version.js");
require("./compiled.js").run("quorate.js");
