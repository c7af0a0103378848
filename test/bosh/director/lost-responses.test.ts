// Covers a response that is lost after the director has started the task, and a task that never finishes.

import { expect } from "chai";
import type { DirectorAccess } from "../../../src/bosh/director-access";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { pksDeploymentName as deployment, pksBrokenMaster } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import type { RecoveryError } from "../../../src/core/errors";
import { expectErrorWording } from "../../wording";
import { practiceDirector, type ServedPractice, servePractice } from "../simulated/practice-director";

const requests: Readonly<Record<string, (access: DirectorAccess) => Promise<unknown>>> = {
  cck_scan: (access) => access.scanProblems(deployment),
  cck_apply: (access) => access.applyResolutions(deployment, []),
  delete_vm: (access) => access.deleteVm("vm-unknown"),
  ssh: (access) => access.removeShellUsers(deployment, pksBrokenMaster, "^bosh_x$"),
};

describe("a lost response to a request without a stored context id", () => {
  let director: SimulatedDirector;
  let practice: ServedPractice;

  /** Serves a director that starts the next task and then closes the connection. */
  async function loseAnswer(isLost: (method: string, url: string) => boolean, meanwhile = () => {}): Promise<void> {
    director = practiceDirector();
    let isArmed = true;
    const faultFor = (method: string, url: string) => {
      if (!isArmed || !isLost(method, url)) return undefined;
      isArmed = false;
      meanwhile();
      return { kind: "close", isProcessed: true } as const;
    };
    practice = await servePractice(director, { face: { faultFor } });
  }
  const isWrite = (method: string): boolean => method !== "GET";
  afterEach(() => practice.served.close());

  for (const [type, send] of Object.entries(requests))
    it(`is found again, and not mistaken for an earlier task: ${type}`, async () => {
      await loseAnswer(isWrite);
      await send(accessDirectly(director));
      const before = director.tasks.list().length;
      await send(practice.access);
      const tasks = director.tasks.list().toSorted((a, b) => a.id - b.id);
      expect(tasks.slice(before).map((task) => [task.type, task.state])).to.deep.equal([[type, "done"]]);
      expect(practice.served.requests.map(({ url }) => url)).to.include(`/tasks/${tasks.at(-1)?.id}`);
    });

  it("is requested again if it was a listing", async () => {
    await loseAnswer((_method, url) => url.endsWith("format=full"));
    expect((await practice.access.observeInstances(deployment)).kind).to.equal("listed");
  });

  it("is not mistaken for another user's task", async () => {
    await loseAnswer(isWrite, () => director.startDeleteVm("vm-unknown", { user: "colleague", contextId: "" }));
    expect((await practice.access.deleteVm("vm-unknown")).task.user).to.equal("admin");
  });

  it("is an error if the same client has started the same task twice", async () => {
    await loseAnswer(isWrite, () => director.startDeleteVm("vm-unknown", { user: "admin", contextId: "" }));
    const error = await practice.access.deleteVm("vm-unknown").catch((thrown: unknown) => thrown);
    for (const { id } of director.tasks.list()) expect(error).to.have.property("message").that.contains(String(id));
    expectErrorWording(error, "host-unreachable");
    expect(director.tasks.list()).to.have.length(2);
  });
});

describe("a task that keeps sending events", () => {
  it("is followed for a day, and then reported as still running", async () => {
    const director = practiceDirector();
    const requester = { user: "colleague", contextId: "" };
    const { id } = director.start("run_errand", "run errand forever", deployment, requester, function* ({ task }) {
      for (let index = 1; ; index += 1) {
        director.tasks.emit(task, { stage: "Running errand", task: "forever", index, state: "in_progress" });
        yield 3_600_000;
      }
    });
    const startMs = director.clock.nowMs();
    const error = await accessDirectly(director)
      .followTask(id)
      .catch((thrown: unknown) => thrown);
    expect(String((error as RecoveryError).hint)).to.contain(`bosh task ${id}`);
    expect(Math.round((director.clock.nowMs() - startMs) / 3_600_000)).to.equal(24);
  }).timeout(60_000);
});
