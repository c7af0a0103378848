// docs/dependencies.md says what runs beside our own code, and why. Every package in it is one that somebody has to trust.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";

interface Package {
  readonly name: string;
  readonly version: string;
  readonly license: string;
}
interface InstalledPackage extends Package {
  readonly folder: string;
}
const root = path.resolve(__dirname, "..");
const { installedPackages, compiledPackages } = require("../bin/packages.js") as {
  installedPackages(): readonly InstalledPackage[];
  compiledPackages(): readonly Package[];
};
const { dependencies, devDependencies } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8")) as {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
};

/** What each package is for that we ask for ourselves. */
const purposes: Readonly<Record<string, string>> = {
  "@grpc/grpc-js": "The protocol between program, engine and plugin.",
  "@pulumi/command": "Commands on the operator's machine: Ansible, and the checks after a repair.",
  "@pulumi/kubernetes": "Its type of a Pod. No code of it.",
  "@pulumi/pulumi": "Pulumi's SDK, which programs are written with and run by.",
  commander: "The commands and their options.",
  echarts: "The charts of reports.",
  esbuild: "Compiles programs that are written in TypeScript, when they run.",
  "google-protobuf": "The messages of that protocol.",
  handlebars: "The templates of commands, runbooks and reports.",
  "jsonc-parser": "Reads a program's `tsconfig.json`, which may have comments.",
  "lossless-json": "Reads etcd's numbers of 64 bits.",
  "p-limit": "How many resources are worked on at once.",
  "js-yaml": "Reads the YAML of inventories, five times as fast as `yaml`.",
  "proper-lockfile": "One writer at a time for a file.",
  selfsigned: "The certificate of a director that is served for practice.",
  socks:
    "The SOCKS5 client for `BOSH_ALL_PROXY`; loaded only when such a proxy is used. HTTP proxies need only Node.js.",
  "source-map-support": "Errors that name the line of the source.",
  yaml: "Reads and writes YAML.",
  zod: "Checks every input, and describes it.",
};

/** Space on a disk in MB (1024 * 1024 bytes): each file takes whole blocks of 4 KiB. */
function megabytesOf(folder: string): number {
  const files = fs.readdirSync(path.join(root, folder), { recursive: true, withFileTypes: true });
  const sizes = files
    .filter(
      (file) => file.isFile() && !path.relative(path.join(root, folder), file.parentPath).includes("node_modules"),
    )
    .map((file) => path.join(file.parentPath, file.name))
    // Its install script, where one is allowed to run, puts a copy of the compiler there.
    .filter((file) => !file.endsWith("esbuild/bin/esbuild"))
    .map((file) => Math.ceil(fs.statSync(file).size / 4096) / 256);
  return sizes.reduce((sum, size) => sum + size, 0);
}

function row(cells: readonly string[]): string {
  return `| ${cells.join(" | ")} |`;
}

function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [row(head), `|${"---|".repeat(head.length)}`, ...rows.map(row)].join("\n");
}

function direct(packages: readonly Package[], asked: Readonly<Record<string, string>>): string {
  const rows = packages
    .filter(({ name }) => name in asked)
    .map(({ name, version, license }) => [`\`${name}\``, version, license, purposes[name] ?? "?"]);
  return tableOf(["package", "version", "licence", "for"], rows);
}

function renderDependencies(): string {
  const installed = installedPackages().map((one) => ({ ...one, megabytes: megabytesOf(one.folder) }));
  const total = (packages: typeof installed) => Math.round(packages.reduce((sum, { megabytes }) => sum + megabytes, 0));
  const tracing = installed.filter(({ name }) => name.startsWith("@opentelemetry/"));
  const compiled = compiledPackages();
  const others = compiled.filter(({ name }) => !(name in devDependencies));
  const all = [...installed].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
  return `<!-- Made by a test: QUORATE_TEST_GOLDEN=update npx mocha test/dependencies.test.ts -->

# Dependencies

What runs beside quorate's own code, with versions and licences. \`npm run --silent sbom > quorate.cdx.json\` writes the same as a CycloneDX
bill of materials, for tools that look for known flaws. It wraps \`npm sbom\`, and adds what is compiled in.

No package needs an install script: \`npm install --ignore-scripts\` is enough.

Pulumi's SDK needs Node.js 22 from 3.249 on. The lock file has the last version for Node.js 20. When you install the package, npm picks the
newest version that supports your Node.js. \`quorate\` defers the SDK's slowest imports in the [tested versions](supported-versions.md)
only. Any other version is loaded unchanged, and a program starts more slowly.

## Installed with the package

${direct(installed, dependencies)}

With what they need themselves these are ${installed.length} packages, ${total(installed)} MB on a disk (Linux, x64). ${total(tracing)} MB of it is \`@opentelemetry\`: Pulumi's SDK asks
for it, to trace itself, and the \`quorate\` commands load none of it. \`npm install --prefer-dedupe\` installs fewer copies of it.

## Compiled into the package

${direct(compiled, devDependencies)}

And what these need: ${[...new Set(others.map(({ name }) => name))].sort().join(", ")}.

Their licences come with the package, in \`dist/LICENSES.txt\`.

## Every installed package

${tableOf(
  ["package", "version", "licence", "MB"],
  all.map(({ name, version, license, megabytes }) => [`\`${name}\``, version, license, megabytes.toFixed(1)]),
)}
`;
}

describe("the packages that run with this one", () => {
  it("are those of docs/dependencies.md (QUORATE_TEST_GOLDEN=update writes it)", function () {
    // One package is another one on other machines, and of another size.
    if (`${process.platform} ${process.arch}` !== "linux x64") this.skip();
    const file = path.join(root, "docs/dependencies.md");
    const text = renderDependencies();
    if (process.env.QUORATE_TEST_GOLDEN === "update") fs.writeFileSync(file, text);
    expect(text).to.equal(fs.readFileSync(file, "utf8"));
    expect(text).not.to.contain("| ? |");
  });

  it("are all in the bill of materials, and no tool of the development is", () => {
    const { stdout } = spawnSync(process.execPath, [path.join(root, "bin/sbom.js")], { encoding: "utf8" });
    const bill = JSON.parse(stdout) as { readonly bomFormat: string; readonly components: readonly Package[] };
    expect(bill.bomFormat).to.equal("CycloneDX");
    const listed = new Set(bill.components.map(({ name }) => name));
    const running = [...installedPackages(), ...compiledPackages()].map(({ name }) => name);
    expect(running.filter((name) => !listed.has(name))).to.deep.equal([]);
    expect(["mocha", "typescript", "knip"].filter((name) => listed.has(name))).to.deep.equal([]);
  });
});
