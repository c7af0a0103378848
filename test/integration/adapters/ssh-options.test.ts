// Tests the options for each OpenSSH release. test/real/host/open-ssh-node/old-openssh.test.ts runs a real old one.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { sshArguments } from "../../../src/adapters/open-ssh-node/ssh-options";
import { privateDirectory } from "../../../src/adapters/private-directory";
import { shellAccess } from "../../../src/bosh/director/instance-access";

function withRelease<Result>(banner: string, use: (directory: string) => Result): Result {
  const { path, remove } = privateDirectory();
  const { PATH } = process.env;
  writeFileSync(join(path, "ssh"), `#!/bin/sh\necho '${banner}' >&2\n`, { mode: 0o755 });
  process.env.PATH = path;
  try {
    return use(path);
  } finally {
    process.env.PATH = PATH;
    remove();
  }
}

describe("the options of ssh", () => {
  const access = { kind: "ssh", host: "cp-0", hostKey: "ssh-ed25519 AAAA", jumpHost: "ops@jump:2222" } as const;

  it("use Include for a BOSH instance only from OpenSSH 7.3 on", () => {
    const hasInclude = (directory: string) => {
      const target = { host: access.host, hostKey: access.hostKey, user: "bosh_1", gateway: undefined };
      const { configFile = "" } = shellAccess({ ...target, identityFile: join(directory, "key"), proxyCommand: "x" });
      return readFileSync(configFile, "utf8").startsWith("ProxyCommand x\nHost *\n  Include ~/.ssh/config /etc");
    };
    expect(withRelease("OpenSSH_7.2p2", hasInclude)).to.equal(false);
    expect(withRelease("OpenSSH_7.3p1", hasInclude)).to.equal(true);
  });

  const newer = ["-J", "RemoteCommand=none", "KnownHostsCommand=none"];
  const known = {
    "OpenSSH_7.2p2": 0,
    "OpenSSH_7.4p1": 1,
    "OpenSSH_8.4p1": 2,
    "OpenSSH_8.5p1": 3,
    "OpenSSH_10.0p2": 3,
    "a wrapper": 3,
  };
  for (const [banner, count] of Object.entries(known)) {
    it(`pin the host key with the options that ${banner} knows`, () => {
      const args = withRelease(banner, () =>
        sshArguments({ access, connectTimeoutSeconds: 5, pin: { file: "/pin", alias: "cp-0" } }),
      );
      expect(newer.filter((option) => args.includes(option))).to.deep.equal(newer.slice(0, count));
      expect(args).to.include.members([
        "StrictHostKeyChecking=yes",
        "UserKnownHostsFile=/pin",
        "GlobalKnownHostsFile=/dev/null",
      ]);
      expect(args).to.include(count === 0 ? "ProxyCommand=ssh -p 2222 -l ops -W '[%h]:%p' -- jump" : "ops@jump:2222");
    });
  }
});
