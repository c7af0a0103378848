// The life of a stack with an s3:// backend. It runs against the real Pulumi CLI, which is recorded, and against that recording.

import { execSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { packageRoot } from "../../src/core/package-root";
import { quoteWord } from "../../src/core/quote";
import { typescriptHook } from "../../src/engine/child-process";
import type { OwnStack } from "./own-stack";

/** `QUORATE_TEST_GOLDEN=update` rewrites it in test/real/clis/stacks.test.ts. */
export const recordingFile = path.join(__dirname, "s3-calls.ndjson");

interface Backend {
  /** The path of the real CLI, or "" for the recording. */
  readonly pulumi: string;
  stop(): Promise<void>;
  start(): Promise<void>;
}

export async function useRemoteStack(site: OwnStack, backend: Backend): Promise<void> {
  const install = (name: string, ...args: readonly string[]) => {
    const words = [process.execPath, ...args].map(quoteWord).join(" ");
    fs.writeFileSync(site.file(`bin/${name}`), `#!/bin/sh\nexec ${words} "$@"\n`, { mode: 0o755 });
  };
  install("pulumi", "-r", typescriptHook, path.join(__dirname, "recorded-pulumi.ts"), site.folder, backend.pulumi);
  install("quorate", path.join(packageRoot, "bin/quorate.js"));
  site.env.PATH = `${site.file("bin")}:${process.env.PATH}`;
  site.program(
    'plane(); append("other", { provider: new command.Provider("second") }); export const token = pulumi.secret("hunter2hunter2");',
  );

  await site.run(0, "stack init prod");
  expect((await site.json(0, "up --yes")).changeSummary).to.deep.equal({ create: 4 });
  expect(await site.json(0, "history")).to.have.length(1);
  const { units } = (await site.json(0, "backup schedule --every 1h")).details;
  expect(units[0].text)
    .to.contain("PULUMI_BACKEND_URL=s3://")
    .and.contain(`PATH=${site.file("bin")}:`);
  expect(await site.run(0, "stack output token --show-secrets")).to.equal("hunter2hunter2\n");
  await site.stopKubelet();
  const remote = await site.json(0, "preview");
  expect(remote.changeSummary).to.deep.equal({ same: 3, update: 1 });
  expect(JSON.stringify(remote)).not.to.contain("hunter2");

  await backend.stop();
  const error = await site.run(1, "up --yes");
  const url = /`export PULUMI_BACKEND_URL=(\S+)` and repeat/.exec(error)?.[1] ?? expect.fail(error);
  const copy = { PULUMI_BACKEND_URL: url };
  const copyFile = path.join(url.slice("file://".length), ".pulumi/stacks/site/prod.json");
  expect(fs.readFileSync(copyFile, "utf8")).to.contain("ciphertext").and.not.contain("hunter2");
  const embedded = await site.json(0, "preview --stack prod", copy);
  for (const field of ["verdict", "changeSummary", "nodes"]) expect(remote[field]).to.deep.equal(embedded[field]);
  expect(remote.resources).to.have.deep.members(embedded.resources);
  expect(await site.run(0, "up --yes --stack prod", copy)).to.contain("repaired cp-0");

  await backend.start();
  const repaired = fs.readFileSync(copyFile, "utf8");
  const warning = await site.run(0, "stack select prod");
  expect(fs.readFileSync(copyFile, "utf8")).to.equal(repaired);
  const upload = /upload it with `(.+)`/.exec(warning)?.[1] ?? expect.fail(warning);
  execSync(upload, { cwd: site.cwd, env: { ...process.env, ...site.env } });
  expect(await site.run(0, "stack select prod")).to.equal("");
  expect(await site.json(0, "history")).to.have.length(2);
}
