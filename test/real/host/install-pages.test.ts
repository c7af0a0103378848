// Runs the documented commands that install Quorate, exactly as printed, with a fresh home directory.

import { type Installer, installPages } from "../../pages/install-pages";
import { Terminal } from "../../pages/terminal";
import { typePage } from "../../pages/typed-row";
import { Workstation } from "../workstation";

describe("documented commands that install Quorate", function () {
  this.timeout(15 * 60_000);
  this.bail();
  let installer: Installer;

  before(() => {
    const user = new Workstation();
    const terminal = new Terminal(user.home, { cwd: user.home, env: user.onlineEnv() });
    installer = { user, terminal, source: user.publishCheckout().replace("git+file://", "") };
  });
  after(() => installer?.user.remove());

  for (const [name, rows] of Object.entries(installPages))
    it(`${name} works as printed`, () => typePage(name, rows, installer));
});
