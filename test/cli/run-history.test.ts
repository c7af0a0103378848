// Tests the files that store a stack's run history.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { isRecoveryError } from "../../src/core/errors";
import type { FoundStack } from "../../src/engine/stack";
import { findRun, listRuns, saveRun } from "../../src/stack/run-history";

describe("the history of a stack", () => {
  let root: string;
  let stack: FoundStack;
  const at = (startedAtMs: number) => ({
    ...{ stack: "prod of site", startedAtMs, seconds: 1, hasSucceeded: true, isCancelled: false },
    ...{ resources: [], messages: [], records: [] },
  });
  beforeEach(() => {
    root = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-run-history-"));
    stack = { backend: { root }, project: { name: "site" }, name: "prod" } as FoundStack;
  });
  afterEach(() => fs.rmSync(root, { recursive: true, force: true }));

  it("lists the newest run first, even within one second, and skips files that are not runs", () => {
    const began = Date.UTC(2026, 11, 23, 17, 55, 1);
    const ids = [began, began + 500, began - 60_000].map((time) => saveRun(stack, "up", at(time), true));
    expect(ids).to.deep.equal(["20261223T175501Z", "20261223T175501Z-2", "20261223T175401Z"]);
    const folder = path.join(root, ".quorate/runs/site/prod");
    fs.writeFileSync(path.join(folder, ".20261223T175601Z.json.1.tmp"), "{");
    fs.writeFileSync(path.join(folder, "20261223T175701Z.json"), "");
    expect(listRuns(stack).map(({ id }) => id)).to.deep.equal([ids[1], ids[0], ids[2]]);
    expect(findRun(stack, "20261223T175401Z").run.startedAtMs).to.equal(began - 60_000);
  });

  it("does not read a run outside its directory", () => {
    const id = saveRun(stack, "up", at(0), true);
    fs.copyFileSync(path.join(root, `.quorate/runs/site/prod/${id}.json`), path.join(root, "run.json"));
    expect(() => findRun(stack, "../../../../run"))
      .to.throw()
      .that.satisfies(isRecoveryError);
  });
});
