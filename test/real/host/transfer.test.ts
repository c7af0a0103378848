// Tests file transfers with the real adapters: the local shell, and ssh to a real sshd.

import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { expect } from "chai";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { openNodes } from "../../../src/runs/open/real-nodes";
import {
  awkward,
  collectStep,
  deliverStep,
  describeTransfers,
  sumOf,
  type TransferSubject,
} from "../../adapters/transfer-contract";
import { useOperator } from "./open-ssh-node/operator";

/** Uses a directory on this machine as the disk of a node. */
function folderSubject(node: string, root: () => string, open: TransferSubject["open"]): TransferSubject {
  return {
    node,
    open,
    pathOf: (name) => join(root(), "node", name),
    put: async (name, data) => {
      mkdirSync(join(root(), "node"), { recursive: true });
      writeFileSync(join(root(), "node", name), data);
      return join(root(), "node", name);
    },
    read: async (path) => (existsSync(path) ? readFileSync(path) : undefined),
  };
}

describe("file transfers through the local shell", function () {
  this.timeout(60_000);
  let root: string;
  before(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-transfer-"));
  });
  // A step whose transfer failed is killed, but its child processes may keep writing for a moment.
  after(() => rmSync(root, { recursive: true, force: true, maxRetries: 5 }));

  const controlPlane = controlPlaneSchema.parse({
    nodes: { "cp-0": { access: { kind: "local", sudo: false }, services: { kubelet: {} } } },
  });
  describeTransfers(() =>
    folderSubject(
      "cp-0",
      () => root,
      () => openNodes(controlPlane),
    ),
  );
});

describe("file transfers over a real sshd", function () {
  this.timeout(60_000);
  const operator = useOperator();

  const subject = () =>
    folderSubject(
      "cp-0",
      () => operator.sshd.root,
      () => operator.open(),
    );
  describeTransfers(subject);

  it("discards a snapshot that arrives with foreign bytes, although the file on the node is correct", async () => {
    const path = await subject().put("greeted.db", awkward);
    const into = join(operator.sshd.root, "greeted-here.db");
    operator.sshd.shim("cat", 'echo "Welcome to cp-0"; exec /usr/bin/cat "$@"');
    const outcome = await operator.open().collect(collectStep("cp-0", path, sumOf(awkward)), { path: into });
    expect(outcome).to.have.property("message").that.contains("does not match the verified snapshot");
    expect(existsSync(into)).to.equal(false);
  });

  /** Makes a program on the node process 500 kB and then hang until it is killed. */
  function stall(program: string): void {
    operator.sshd.shim(
      program,
      `/usr/bin/head -c 500000 | /usr/bin/${program} "$@"; touch ${operator.sshd.root}/stalled; sleep 60`,
    );
    rmSync(join(operator.sshd.root, "stalled"), { force: true });
  }

  async function untilStalled(): Promise<void> {
    for (const end = Date.now() + 50_000; !existsSync(join(operator.sshd.root, "stalled")); await turn()) {
      if (Date.now() > end) throw new Error("not stalled within 50 s");
    }
  }

  /** Waits for the processes to kill, which may appear shortly after the node starts to send. */
  async function untilFound(find: () => readonly number[]): Promise<readonly number[]> {
    for (const end = Date.now() + 50_000; ; await turn()) {
      const found = find();
      if (found.length > 0) return found;
      if (Date.now() > end) throw new Error("nothing to kill within 50 s");
    }
  }

  const cuts: Readonly<Record<string, () => readonly number[]>> = {
    "kill -9 of the ssh client": () =>
      operator.sshd.processesWith("ControlMaster=no", operator.sshd.configFile, "head -c"),
    "kill -9 of the control master": () => operator.sshd.processesWith("ControlPersist", operator.sshd.configFile),
    "killing the session on the node": () => operator.sshd.sessionProcesses,
  };
  for (const [cut, victims] of Object.entries(cuts)) {
    it(`leaves no partial file after ${cut} during a download, and succeeds on the next attempt`, async () => {
      const path = await subject().put("cut.db", awkward);
      const local = mkdtempSync(join(operator.sshd.root, "local-"));
      const into = { path: join(local, "snapshot.db") };
      operator.sshd.shim("cat", `head -c 500000 "$2"; touch ${operator.sshd.root}/stalled; exec sleep 60`);
      rmSync(join(operator.sshd.root, "stalled"), { force: true });
      const running = operator.open().collect(collectStep("cp-0", path, sumOf(awkward)), into);
      await untilStalled();
      for (const pid of await untilFound(victims)) process.kill(pid, "SIGKILL");
      expect(await running).to.have.property("kind", "interrupted");
      expect(readdirSync(local)).to.deep.equal([]);
      operator.sshd.clearShims();
      expect((await operator.open().collect(collectStep("cp-0", path, sumOf(awkward)), into)).kind).to.equal("done");
      expect(sumOf(readFileSync(into.path))).to.equal(sumOf(awkward));
    });
  }

  it("leaves no partial file on the node when the connection is lost during an upload", async () => {
    const local = join(operator.sshd.root, "mine.db");
    writeFileSync(local, awkward);
    const path = subject().pathOf("half.db");
    stall("head");
    const running = operator.open().deliver(deliverStep("cp-0", path, local, sumOf(awkward)), { path: local });
    await untilStalled();
    for (const pid of await untilFound(() => cuts["kill -9 of the ssh client"]?.() ?? [])) process.kill(pid, "SIGKILL");
    expect(await running).to.have.property("kind", "interrupted");
    expect(existsSync(path)).to.equal(false);
    operator.sshd.clearShims();
  });

  it("takes the node's lock for an upload, but not for a download", async () => {
    const path = await subject().put("free.db", awkward);
    const local = join(operator.sshd.root, "mine.db");
    writeFileSync(local, awkward);
    operator.sshd.shim("flock", "exit 1");
    const nodes = operator.open();
    const delivered = await nodes.deliver(deliverStep("cp-0", subject().pathOf("never.db"), local, sumOf(awkward)), {
      path: local,
    });
    expect(delivered.kind).to.equal("locked");
    const into = { path: join(operator.sshd.root, "collected.db") };
    expect((await nodes.collect(collectStep("cp-0", path, sumOf(awkward)), into)).kind).to.equal("done");
  });

  it("is interrupted, with the reason, when the port is closed", async () => {
    const path = join(operator.sshd.root, "away.db");
    const nodes = operator.open({ port: 1 });
    const outcome = await nodes.collect(collectStep("cp-0", path, sumOf(awkward)), { path });
    expect(outcome.kind).to.equal("interrupted");
    expect(outcome).to.have.property("message").that.contains("Connection refused");
  });
});
