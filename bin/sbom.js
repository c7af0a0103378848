#!/usr/bin/env node
// `npm run --silent sbom > quorate.cdx.json`: a CycloneDX bill of all that runs: the packages that are installed with this one, and
// those that are compiled into it, which npm alone takes for tools of the development.

const { execFileSync } = require("node:child_process");
const { installedPackages, compiledPackages, root } = require("./packages.js");

const running = new Set(
  [...installedPackages(), ...compiledPackages()].map(({ name, version }) => `${name}@${version}`),
);
const words = ["sbom", "--sbom-format", "cyclonedx"];
const bill = JSON.parse(execFileSync("npm", words, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 28 }));
const components = bill.components
  .filter(({ name, version }) => running.has(`${name}@${version}`))
  .map(({ properties: _development, ...component }) => component);
const known = new Set([bill.metadata.component, ...components].map((one) => one["bom-ref"]));
const dependencies = bill.dependencies
  .filter(({ ref }) => known.has(ref))
  .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((one) => known.has(one)) }));
// npm gives it the name of its folder.
const component = { ...bill.metadata.component, name: require("../package.json").name };
const metadata = { ...bill.metadata, component };
process.stdout.write(`${JSON.stringify({ ...bill, metadata, components, dependencies }, undefined, 2)}\n`);
