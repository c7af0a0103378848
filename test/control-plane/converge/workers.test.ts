// The wait for the workers at the end of a run.

import { expect } from "chai";
import { checkWorkers } from "../../../src/control-plane/converge/workers";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { VirtualClock } from "../../../src/core/virtual-clock";
import { startOf } from "../../../src/nodes/api/failures";
import { seen, unknown } from "../../../src/nodes/observation";
import { observeNode } from "../../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const node = observeNode(kubeadmWorld(1), "cp-0", controlPlaneSchema.parse(etcdDeclaration({}, 1)));
const start = Math.floor(startOf(node, "kube-apiserver"));
const renewal = { kind: "renewCertificates", node: "cp-0" };
const restored = { etcd: { assessment: { quorum: { isRestored: true } } } };

/** `workers` maps each name to the seconds after the API server's start at which it renews its lease, and to its Ready condition. */
async function check(workers, { applied = [renewal], plan = {}, api = undefined } = {}) {
  const clock = new VirtualClock(start * 1000);
  const checkApi = async (_node, { withWorkers }) => {
    expect(withWorkers).to.equal(true);
    const timeSeconds = clock.nowMs() / 1000;
    const all = Object.entries(workers);
    const leases = all
      .filter(([, [from]]) => from !== undefined)
      .map(([holder, [from]]) => ({ holder, renewedAtSeconds: timeSeconds >= start + from ? timeSeconds : start - 5 }));
    const listed = all.map(([name, [, isReady = true]]) => ({ name, isReady }));
    const responses = [
      { check: "workers", server: "https://10.0.0.21:6443", workers: listed },
      { check: "worker-leases", leases },
    ];
    return { api: api ?? seen({ timeSeconds, responses, errors: [] }) };
  };
  const notes = await checkWorkers({ applied, plan, observations: [node] }, { nodes: { checkApi }, clock });
  const words = notes.flatMap(({ cause, evidence = "", nextStep }) => [cause, evidence, nextStep]);
  return { kinds: notes.map(({ kind }) => kind), words, waitedSeconds: clock.nowMs() / 1000 - start };
}

describe("the workers at the end of a run", () => {
  const never = [Number.POSITIVE_INFINITY];

  it("are waited for until each has renewed its lease", async () => {
    expect(await check({ a: [0], b: [12] })).to.deep.include({ kinds: [], waitedSeconds: 12 });
  });

  it("are named after a restore, although the restored data says that they are ready", async () => {
    const workers = { a: [0], stale: never, unready: [0, false], new: [] };
    const { kinds, words } = await check(workers, { applied: [{ kind: "etcdStartMember" }], plan: restored });
    expect(kinds).to.deep.equal(["workers-not-back"]);
    expect(words[0]).to.match(/: stale, unready, new$/);
    expectWording(words);
  });

  it("get the command for an expired certificate after a renewal", async () => {
    const { words } = await check({ a: never });
    expect(words[2]).to.contain("system:node:a`");
    expectWording(words);
  });

  it("get the new endpoint only if the endpoint is the node that moved", async () => {
    const moved = (to) => check({ a: never }, { applied: [{ ...renewal, moved: { from: "10.0.0.11", to } }] });
    const { words } = await moved("10.0.0.21");
    expect(words[2]).to.contain("server: https://10.0.0.21:6443");
    expectWording(words);
    expect((await moved("10.0.0.22")).words[2]).not.to.contain("server:");
  });

  it("are reported as not checked if they cannot be listed", async () => {
    const denied = seen({ timeSeconds: start, responses: [{ check: "workers", status: 403 }], errors: [] });
    for (const api of [denied, unknown("timed out"), seen({ skipped: "the node has no curl" })])
      expect((await check({}, { api })).kinds).to.deep.equal(["workers-not-checked"]);
  });

  it("are not waited for after another repair", async () => {
    const result = await check({ a: never }, { applied: [{ kind: "writeManifest" }] });
    expect(result).to.deep.include({ kinds: [], waitedSeconds: 0 });
  });
});
