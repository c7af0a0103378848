// Runs the commands of the pages about Kubernetes objects against a real API server on loopback.

import * as fs from "node:fs";
import * as path from "node:path";
import { packageRoot } from "../../../src/core/package-root";
import { objectPages } from "../../pages/object-pages";
import { Terminal } from "../../pages/terminal";
import { typePage } from "../../pages/typed-row";
import { useUndeleteSite } from "./undelete-site";

describe("documented commands on a real API server", function () {
  this.timeout(10 * 60_000);
  const reader = useUndeleteSite();
  let terminal: Terminal;

  before(async () => {
    const { project, keyFile, cluster } = reader.site();
    const at = (name: string) => path.join(project.folder, name);
    fs.copyFileSync(at("stacks/Pulumi.site.yaml"), at("stacks/Pulumi.prod.yaml"));
    fs.copyFileSync(keyFile, at("backup-key.txt"));
    fs.symlinkSync(reader.kubernetes().kubeconfig, at("admin.conf"));
    fs.mkdirSync(at("programs"));
    const { etcd, etcdutl } = cluster.binaries;
    for (const [name, file] of Object.entries({ quorate: `${packageRoot}/bin/quorate.js`, etcd, etcdutl }))
      fs.symlinkSync(file, at(`programs/${name}`));
    const PATH = `${at("programs")}:${reader.programs()}:${process.env.PATH}`;
    const env = { ...project.environment, HOME: project.folder, PATH };
    terminal = new Terminal(project.folder, { cwd: project.folder, env });
    await project.succeed("stack", "init", "prod");
  });

  for (const [name, rows] of Object.entries(objectPages))
    it(`${name} works as printed`, () => typePage(name, rows, { ...reader, terminal }));
});
