// Generates and checks docs/dependencies.md, which lists every direct dependency that users must trust, and its purpose.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { skip } from "./skip";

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

/** The purpose of each direct dependency. */
const purposes: Readonly<Record<string, string>> = {
  "@aws-sdk/credential-provider-http": "S3 credentials from a container's role.",
  "@aws-sdk/credential-provider-ini":
    "S3 credentials from an AWS profile. AWS maintains these providers, so profiles mean the same as in its tools. They are loaded only for a store in S3 without an access key.",
  "@aws-sdk/credential-provider-web-identity": "S3 credentials for a web identity token.",
  "@smithy/core": "Reads the region of an AWS profile, and renews an instance's credentials.",
  "@smithy/credential-provider-imds": "S3 credentials from an EC2 instance's role; used only if it is declared.",
  "@grpc/grpc-js": "gRPC between the program, the engine and the plugin.",
  "@noble/ciphers": "Decrypts Secrets that the API server encrypted with secretbox.",
  "age-encryption":
    "Creates age keys, and writes and reads the header of an encrypted backup. [Quorate encrypts the payload](security.md#encryption-of-backups).",
  minio: "The S3 client; loaded only for a store in S3.",
  "tar-stream": "Reads the archives of a node's files in a backup.",
  "@pulumi/command": "Runs Ansible and acceptance checks on the operator's machine.",
  "@pulumi/kubernetes": "The Pod type definition only; no code is included.",
  "@pulumi/pulumi": "The Pulumi SDK, used to write and run programs.",
  bcryptjs: "Checks the etcd password against the users in a snapshot, before a restore.",
  commander: "Parses the command line.",
  diff: "Writes the patch for a kubespray site's inventory.",
  echarts: "Draws the charts in reports.",
  esbuild: "Compiles TypeScript programs at run time.",
  "google-protobuf": "Encodes the gRPC messages.",
  handlebars: "Renders the templates for commands, runbooks and reports.",
  "jsonc-parser": "Reads a program's `tsconfig.json`, which may contain comments.",
  "lossless-json": "Parses etcd's 64-bit integers without rounding.",
  "p-limit": "Limits how many resources, clusters and ssh sessions are handled at once.",
  "js-yaml": "Parses YAML inventories, five times as fast as `yaml`.",
  "proper-lockfile": "Locks files against concurrent writes.",
  selfsigned: "Creates the TLS certificate of the simulated BOSH director.",
  "smol-toml": "Parses the configuration of containerd and CRI-O, to compare it by key.",
  socks:
    "The SOCKS5 client for `BOSH_ALL_PROXY`; loaded only when such a proxy is used. HTTP proxies need only Node.js.",
  "source-map-support": "Maps stack traces to source lines.",
  yaml: "Reads and writes YAML.",
  zod: "Validates inputs and generates their schemas.",
};

/** Returns disk usage in MB (1024 * 1024 bytes), with each file rounded up to 4 KiB blocks. */
function megabytesOf(folder: string): number {
  const files = fs.readdirSync(path.join(root, folder), { recursive: true, withFileTypes: true });
  const sizes = files
    .filter(
      (file) => file.isFile() && !path.relative(path.join(root, folder), file.parentPath).includes("node_modules"),
    )
    .map((file) => path.join(file.parentPath, file.name))
    // esbuild's install script, if it is allowed to run, copies the compiler to this path.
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

function direct(packages: readonly Package[], declared: Readonly<Record<string, string>>): string {
  const rows = packages
    .filter(({ name }) => name in declared)
    .map(({ name, version, license }) => [`\`${name}\``, version, license, purposes[name] ?? "?"]);
  return tableOf(["package", "version", "licence", "purpose"], rows);
}

function renderDependencies(): string {
  const installed = installedPackages().map((entry) => ({ ...entry, megabytes: megabytesOf(entry.folder) }));
  const total = (packages: typeof installed) => Math.round(packages.reduce((sum, { megabytes }) => sum + megabytes, 0));
  const tracing = installed.filter(({ name }) => name.startsWith("@opentelemetry/"));
  const compiled = compiledPackages();
  const others = compiled.filter(({ name }) => !(name in devDependencies));
  return `<!-- Generated by: QUORATE_TEST_GOLDEN=update npx mocha test/dependencies.test.ts -->

# Dependencies

The third-party packages that Quorate uses directly at run time, with their versions and licences. In a clone,
\`npm run --silent sbom > quorate.cdx.json\` writes the complete list as a CycloneDX SBOM, including the compiled-in packages.

No package needs an install script, so \`npm install --ignore-scripts\` works.

Every library is at its latest release, except two that the Pulumi SDK holds back. It accepts no \`typescript\` 7. It also needs
\`google-protobuf\` 3, and Quorate must share that copy, because the SDK's generated messages contain its classes.

## Installed with the package

${direct(installed, dependencies)}

With transitive dependencies, the total is ${installed.length} packages and ${total(installed)} MB on disk (Linux, x64). ${total(tracing)} MB of that is \`@opentelemetry\`, which the
Pulumi SDK requires for tracing. The \`quorate\` commands do not load it. \`npm install --prefer-dedupe\` installs fewer copies of it.

## Compiled into the package

${direct(compiled, devDependencies)}

They bring ${new Set(others.map(({ name }) => name)).size} more packages. The licence texts of all compiled-in packages are in \`dist/LICENSES.txt\`.
`;
}

describe("runtime dependencies", () => {
  it("match docs/dependencies.md (QUORATE_TEST_GOLDEN=update writes it)", function () {
    // esbuild's binary package has a different name and size on other platforms.
    if (`${process.platform} ${process.arch}` !== "linux x64") skip(this, "the page lists the packages for linux x64");
    const file = path.join(root, "docs/dependencies.md");
    const text = renderDependencies();
    if (process.env.QUORATE_TEST_GOLDEN === "update") fs.writeFileSync(file, text);
    expect(text).to.equal(fs.readFileSync(file, "utf8"));
    expect(text).not.to.contain("| ? |");
  });

  it("have one copy of Pulumi's SDK and of its protobuf library, and a command package of the 1.x line", () => {
    const installed = installedPackages();
    const copiesOf = (wanted: string) => installed.filter(({ name }) => name === wanted);
    expect(copiesOf("@pulumi/pulumi")).to.have.length(1);
    expect(copiesOf("google-protobuf").map(({ folder }) => folder)).to.deep.equal(["node_modules/google-protobuf"]);
    expect(copiesOf("@pulumi/command")[0]?.version).to.match(/^1\./);
  });

  it("are all in the bill of materials, which lists no development tools", () => {
    const { stdout } = spawnSync(process.execPath, [path.join(root, "bin/sbom.js")], { encoding: "utf8" });
    const bill = JSON.parse(stdout) as { readonly bomFormat: string; readonly components: readonly Package[] };
    expect(bill.bomFormat).to.equal("CycloneDX");
    const listed = new Set(bill.components.map(({ name }) => name));
    const running = [...installedPackages(), ...compiledPackages()].map(({ name }) => name);
    expect(running.filter((name) => !listed.has(name))).to.deep.equal([]);
    expect(["mocha", "typescript", "knip"].filter((name) => listed.has(name))).to.deep.equal([]);
  });
});
