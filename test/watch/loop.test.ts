// Tests the watch loop on a virtual clock. The loop never returns, so a check that throws stops it.

import { expect } from "chai";
import { VirtualClock } from "../../src/core/virtual-clock";
import type { CheckResult } from "../../src/watch/check-result";
import { type WatchOptions, watch } from "../../src/watch/loop";
import { checkResultOf } from "./check-results";

const healthy = checkResultOf();
const drifted = checkResultOf({ exitCode: 7, verdict: "drifted" });
const unreachable = checkResultOf({ exitCode: 4, verdict: "unreachable" });

async function watched(results: readonly CheckResult[], more: Partial<WatchOptions> = {}, notified?: string) {
  const clock = new VirtualClock(0);
  const seen: [number, string][] = [];
  const sent: string[] = [];
  let memory = notified;
  let count = 0;
  const options: WatchOptions = {
    clock,
    everySeconds: 60,
    check: async () => {
      const result = results[count];
      count += 1;
      if (result === undefined) throw new Error("the end");
      await clock.sleep(result.seconds * 1000);
      return result;
    },
    publish: async (result, atMs) => void seen.push([atMs / 1000, result.verdict]),
    notify: async ({ verdict }) => {
      sent.push(verdict);
      return true;
    },
    notified: { read: () => memory, write: (state) => (memory = state) },
    ...more,
  };
  const end = await watch(options).catch((error: Error) => error.message);
  return { end, seen, sent, memory, clock };
}

describe("watch", () => {
  it("checks at a fixed interval, however long a check takes, and skips missed checks", async () => {
    const { seen, end } = await watched([healthy, checkResultOf({ seconds: 130 }), healthy]);
    expect(seen.map(([at]) => at)).to.deep.equal([3, 190, 243]);
    expect(end).to.equal("the end");
  });

  it("notifies once for each change, and after the first check only if something is wrong", async () => {
    expect((await watched([healthy, healthy, drifted, drifted, unreachable, healthy])).sent).to.deep.equal([
      "drifted",
      "unreachable",
      "in sync",
    ]);
    expect((await watched([drifted, drifted])).sent).to.deep.equal(["drifted"]);
  });

  it("remembers the last notification of an earlier process", async () => {
    const { memory } = await watched([drifted]);
    expect((await watched([drifted], {}, memory)).sent).to.deep.equal([]);
    expect((await watched([healthy], {}, memory)).sent).to.deep.equal(["in sync"]);
  });

  it("retries a failed notification after the next check, if it still applies", async () => {
    const tries: string[] = [];
    const notify = async ({ verdict }: CheckResult) => {
      tries.push(verdict);
      return tries.length > 2;
    };
    await watched([drifted, drifted, drifted, drifted], { notify });
    expect(tries).to.deep.equal(["drifted", "drifted", "drifted"]);
  });

  it("keeps checking while a webhook does not respond", async () => {
    let tries = 0;
    const notify = () => {
      tries += 1;
      return new Promise<boolean>(() => undefined);
    };
    const { seen } = await watched([drifted, unreachable, healthy], { notify });
    expect([seen.length, tries]).to.deep.equal([3, 1]);
  });

  it("checks once without an interval, and returns after the notification is sent", async () => {
    let isSent = false;
    const clock = new VirtualClock(0);
    const notify = async () => {
      await clock.sleep(9000);
      isSent = true;
      return true;
    };
    const { end } = await watched([drifted], { everySeconds: undefined, notify });
    expect([end, isSent]).to.deep.equal([drifted, true]);
  });
});
