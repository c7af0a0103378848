// Stops the process if its Node.js is too old. Every entry point loads this file first, so it must keep to syntax that old versions read.

const needed = Number(/\d+/.exec(require("../package.json").engines.node)[0]);

if (Number.parseInt(process.versions.node, 10) < needed) {
  process.stderr.write(
    `error: quorate needs Node.js ${needed} or newer: ${process.execPath} is ${process.version}\n` +
      `  next: install Node.js ${needed}, or use the offline bundle, which includes it; see docs/how-to/air-gapped.md\n`,
  );
  process.exit(1);
}
