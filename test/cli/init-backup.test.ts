// The backup policy that `init` declares.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { PassThrough } from "node:stream";
import { expect } from "chai";
import { type BackupOptions, backupOfFlags, offerBackup } from "../../src/cli/init/backup";
import { TestContext } from "./test-context";

describe("init's backup policy", () => {
  let cwd: string;
  beforeEach(() => {
    cwd = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-init-"));
    fs.mkdirSync(`${cwd}/site`);
  });
  afterEach(() => fs.rmSync(cwd, { recursive: true }));
  const choose = (options: BackupOptions) => backupOfFlags({ ...new TestContext(), cwd }, `${cwd}/site`, options);

  it("creates a key that only its owner can read, and uses an existing one as it is", async () => {
    const first = await choose({ backupTo: "store", backupKey: "key" });
    first?.writeKey?.();
    expect(fs.statSync(`${cwd}/key`).mode & 0o777).to.equal(0o600);
    const second = await choose({ backupTo: "s3://bucket/prod", backupKey: "key" });
    expect(second?.writeKey).to.equal(undefined);
    expect(second?.policy).to.deep.equal({
      store: { kind: "s3", bucket: "bucket", prefix: "prod" },
      recipients: first?.policy?.recipients,
    });
  });

  it("refuses a key in the project or the store, a mistyped key, and none [guard: backup-key-in-project]", async () => {
    fs.symlinkSync("site", `${cwd}/link`);
    for (const [options, message] of [
      [{ backupKey: "link/keys/key" }, "in the project"],
      [{ backupKey: "store/key" }, "with the backups"],
      [{ backupRecipient: "age1typo" }, "invalid age public key"],
      [{}, "need an encryption key"],
    ] as const)
      expect(await choose({ backupTo: "store", ...options }).catch(String)).to.contain(message);
    expect(fs.readdirSync(`${cwd}/site`)).to.deep.equal([]);
  });

  it("refuses a URL with a login, and does not show it [guard: credential-in-backup-url]", async () => {
    const inEndpoint = { backupTo: "s3://bucket", backupEndpoint: "https://kim:hunter22@127.0.0.1" };
    for (const options of [inEndpoint, { backupTo: "s3://kim:hunter22@bucket" }])
      expect(await choose({ ...options, backupKey: "key" }).catch(String))
        .to.contain("a login")
        .and.not.contain("hunter22");
  });

  it("asks on a terminal, and again after an invalid answer", async () => {
    const answers = ["store", "site/key", "store", "key"];
    const stdin = Object.assign(new PassThrough(), { isTTY: true });
    const stdout = { isTTY: true, write: (text: string) => text.endsWith(": ") && stdin.write(`${answers.shift()}\n`) };
    const { policy } = await offerBackup({ ...new TestContext(), cwd, stdin, stdout }, `${cwd}/site`, {});
    expect([policy?.store, answers]).to.deep.equal([{ kind: "directory", path: `${cwd}/store` }, []]);
  });

  it("does not take ^C for the answer 'no backups'", async () => {
    const listeners: (() => void)[] = [];
    const stdin = Object.assign(new PassThrough(), { isTTY: true });
    const write = () => {
      for (const listener of listeners) listener();
    };
    const onInterrupt = (listener: () => void) => listeners.push(listener) && (() => undefined);
    const context = { ...new TestContext(), cwd, stdin, stdout: { isTTY: true, write }, onInterrupt };
    expect(await offerBackup(context, `${cwd}/site`, {}).catch(String)).to.contain("interrupted; nothing was written");
  });
});
