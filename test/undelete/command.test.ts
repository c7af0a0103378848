// `quorate undelete` rejects bad options before it contacts a node.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readRequest } from "../../src/cli/undelete/request";
import { policyProject } from "../cli/backup/policy-project";
import type { InProcessProject } from "../cli/in-process";
import { TestContext } from "../cli/test-context";
import { expectExit } from "../real/lab/project";
import { expectError, expectWording } from "../wording";

describe("readRequest", () => {
  it("refuses to save the snapshot over an existing file [guard: undelete-over-existing-snapshot]", () => {
    expectError(
      () => readRequest(new TestContext(), [], { namespace: ["shop"], keepSnapshot: __filename }, 0),
      "input",
    );
  });
});

describe("quorate undelete", function () {
  this.timeout(120_000);
  let project: InProcessProject;
  before(async () => {
    project = await policyProject((folder) => ({ kind: "directory", path: join(folder, "store") }));
    writeFileSync(join(project.folder, "other.db"), "not a snapshot");
  });
  after(() => project.remove());

  const cases: Readonly<Record<string, readonly string[]>> = {
    "no consent": [],
    "an unknown source": ["--yes", "--from", "yesterday"],
    "a time with the log": ["--yes", "--from", "wal", "--at", "5m ago"],
    "an invalid time": ["--at", "noon"],
    "two sources": ["--yes", "--from", "wal", "--snapshot", "other.db"],
    "a missing snapshot": ["--yes", "--snapshot", "none.db"],
    "a file that is not an encryption configuration": ["--yes", "--encryption-config", "other.db"],
    "an existing file for --keep-snapshot": ["--preview-only", "--keep-snapshot", "other.db"],
    "a missing directory for --keep-snapshot": ["--preview-only", "--keep-snapshot", "none/now.db"],
    "a deletion that is not a revision": ["--yes", "--deletion", "last"],
    "a deletion with a time": ["--yes", "--deletion", "7", "--at", "5m ago"],
    "a store with a snapshot": ["--yes", "--store", "store", "--snapshot", "other.db"],
    "a kubeconfig without a source": ["--yes", "--kubeconfig", "other.db"],
    "a kubeconfig with the history": ["--yes", "--kubeconfig", "other.db", "--from", "history"],
    "a relative kubeconfig": ["--yes", "--node-kubeconfig", "admin.conf"],
  };
  for (const [title, args] of Object.entries(cases))
    it(`rejects ${title}`, async () => {
      expectWording(expectExit(await project.run("undelete", "-n", "shop", ...args), 1));
    });
});
