import { expect } from "chai";
import { controlPlaneSchema } from "../../src/control-plane/declaration";
import { SharedNodes } from "../../src/provider/control-plane/shared-nodes";
import { type OpenNodes, withNodes } from "../../src/runs/open/nodes";
import { memoryWorld, simulatedClock, simulatedNodes } from "../../src/simulator";
import { kubeadmWorld } from "../simulator/worlds";

const bosh = { kind: "bosh", deployment: "k8s", instance: "master/0c6f2a1e-3b7d-4e59-8a10-5d2f9c4b7e63" };

function setUp(keepsBosh = true) {
  const world = memoryWorld(kubeadmWorld(1));
  const events: string[] = [];
  const pools: unknown[] = [];
  const open: OpenNodes = async ({ nodes }, _notify, pool) => {
    pools.push(pool);
    const [name] = Object.keys(nodes);
    events.push(`open ${name}`);
    const close = async () => {
      await Promise.resolve();
      events.push(`close ${name}`);
    };
    return { nodes: { ...simulatedNodes(world), close }, clock: simulatedClock(world) };
  };
  const shared = new SharedNodes(open, keepsBosh);
  const call = (
    name: string,
    access: object = { kind: "ssh", host: name },
    use = async (): Promise<void> => undefined,
  ) =>
    withNodes(
      shared.open,
      controlPlaneSchema.parse({ nodes: { [name]: { access } } }),
      { log: async () => undefined },
      use,
    );
  return { shared, events, pools, call };
}

describe("the plugin's connections to nodes", () => {
  it("are shared by calls with the same declaration, even after an error, and closed at the end", async () => {
    const { shared, events, call } = setUp();
    await call("a");
    await call("a", undefined, () => Promise.reject(new Error("failed"))).catch(() => undefined);
    await call("b");
    await call("a");
    expect(events).to.deep.equal(["open a", "open b"]);
    await shared.close();
    expect(events.slice(2)).to.have.members(["close a", "close b"]);
  });

  it("stay open for a call that is running at Ctrl-C, and are closed when it ends", async () => {
    const { shared, events, call } = setUp();
    await call("a", undefined, async () => {
      await shared.close();
      expect(events).to.deep.equal(["open a"]);
    });
    expect(events).to.deep.equal(["open a", "close a"]);
  });

  it("pass their logins on to a changed declaration, and are closed after its call", async () => {
    const { shared, events, pools, call } = setUp();
    await call("a");
    const changed = controlPlaneSchema.parse({ nodes: { a: { access: { kind: "ssh", host: "a" } } }, rehearse: true });
    await withNodes(shared.open, changed, { log: async () => undefined }, async () => {
      expect(events).to.deep.equal(["open a", "open a"]);
    });
    await shared.close();
    expect([new Set(pools).size, events.slice(2)]).to.deep.equal([1, ["close a", "close a"]]);
  });

  it("are not shared by concurrent calls", async () => {
    const { shared, events, pools, call } = setUp();
    await call("a", undefined, () => call("a"));
    expect(new Set(pools).size).to.equal(2);
    await shared.close();
    expect(events).to.deep.equal(["open a", "open a", "close a", "close a"]);
  });

  it("are limited to the 64 most recently used nodes", async () => {
    const { shared, events, call } = setUp();
    for (let index = 0; index < 66; index += 1) await call(`n${index}`);
    expect(events.filter((event) => event.startsWith("close"))).to.deep.equal(["close n0", "close n1"]);
    await shared.close();
  });

  it("keep temporary BOSH users only if the engine waits for their removal", async () => {
    const [embedded, pulumi] = [setUp(true), setUp(false)];
    for (const { call } of [embedded, pulumi]) await call("a", bosh);
    expect([embedded.events, pulumi.events]).to.deep.equal([["open a"], ["open a", "close a"]]);
    await embedded.shared.close();
  });
});
