// The commands that install Quorate, or that run in a clone. The pages run in this order, in one home directory.

import * as fs from "node:fs";
import { writeProject } from "../../src/project/write-project";
import type { Workstation } from "../real/workstation";
import type { Terminal } from "./terminal";
import type { TypedRow } from "./typed-row";

export interface Installer {
  readonly user: Workstation;
  readonly terminal: Terminal;
  /** The path of a repository with this checkout's files. */
  readonly source: string;
}

const type =
  (command: string) =>
  ({ terminal }: Installer) =>
    terminal.type(command);
const gitUrl = ({ source }: Installer) => ({ "<URL of this repository>": `file://${source}` });
const tarballs = ({ user }: Installer) => ({ "/path/to": user.at("quorate") });

export const installPages: Readonly<Record<string, readonly TypedRow<Installer>[]>> = {
  "docs/how-to/air-gapped.md": [
    { types: "git clone", fills: ({ source }) => ({ "<this repository>": source }) },
    { types: "cd quorate" },
    { types: "npm ci" },
    { types: "npm run bundle", before: type("mkdir ~/usb"), fills: ({ user }) => ({ "/media/usb": user.at("usb") }) },
    { types: "tar -xzf", before: type("cd ~/usb"), fills: () => ({ x64: process.arch }) },
    { types: "quorate/quorate --version", shows: /^\d+\.\d+\.\d+$/m },
    { types: "mkdir -p ~/bin && ln -s" },
  ],
  "README.md": [
    { types: "npm ci && npm run demo", before: type("cd ~/quorate"), shows: /repaired cp-0/ },
    { types: "npm run simulate", before: type("unset PULUMI_CONFIG_PASSPHRASE PULUMI_BACKEND_URL") },
    { types: "cd stacks/examples/simulated" },
    { types: "npm install -g git+", before: type("cd ~"), fills: gitUrl },
  ],
  "docs/how-to/own-program.md": [
    { types: "npm pack", before: type("cd ~/quorate") },
    { types: "npm install /path/to", before: type("mkdir ~/own && cd ~/own"), fills: tarballs },
  ],
  "docs/how-to/install.md": [
    { types: "npm install -g git+", before: type("cd ~"), fills: gitUrl },
    { types: "npm install -g /path/to", fills: tarballs },
    {
      types: "quorate link",
      before: (installer) => {
        writeProject(installer.user.at("site"));
        fs.rmSync(installer.user.at("site/node_modules"), { recursive: true });
        return type("cd ~/site")(installer);
      },
    },
    { types: "npm install ./vendor/", before: type("mkdir vendor && cp ~/quorate/quorate-*.tgz vendor") },
  ],
};
