// Drills that use the real planners, such as a broken BOSH job and broken static pods.

import { expect } from "chai";
import { RecoveryError } from "../../../../src/core/errors";
import type { DrillResult } from "../../../../src/reports/drill";
import { type DrillSession, findDrills, openDrills, playDrill } from "../../../../src/simulator/drill";
import { figureOf, play, playAll } from "../../../simulator/drill/drills";
import { expectError, expectWording } from "../../../wording";

const ids = (result: DrillResult) => result.events.flatMap(({ id }) => id ?? []);

/** Returns the step titles without their reasons. */
const actionsOf = (result: DrillResult) => result.steps.map(({ action, title }) => action ?? title);

/** Opens a drill with replacements in its text, like a user's custom drill file. */
function openChanged(
  name: string,
  changes: readonly (readonly [string, string])[],
  isScripted = true,
  comparison?: string,
): readonly DrillSession[] {
  const [file] = findDrills(name);
  if (file === undefined) throw new Error(`no drill ${name}`);
  const text = changes.reduce((changed, [from, to]) => {
    expect(changed).to.contain(from);
    return changed.replaceAll(from, to);
  }, file.text);
  return openDrills({ ...file, text }, { isScripted, parameters: {}, seed: undefined }, comparison);
}

function openOne(...options: Parameters<typeof openChanged>): DrillSession {
  const [session] = openChanged(...options);
  if (session === undefined) throw new Error("nothing was opened");
  return session;
}

function expectOrder(result: DrillResult, wanted: readonly string[]): void {
  const seen = ids(result);
  const places = wanted.map((id) => seen.indexOf(id));
  expect(places, seen.join(", ")).not.to.include(-1);
  expect(places, seen.join(", ")).to.deep.equal([...places].sort((a, b) => a - b));
}

function health(result: DrillResult, lane: string): ReadonlySet<string> {
  return new Set(result.lanes.find(({ name }) => name === lane)?.spans.map((span) => span.health));
}

describe("the drill of a lost job directory", function () {
  this.timeout(60_000);

  it("is repaired by the plan without losing quorum, after cck finds nothing and recreate fails", async () => {
    const result = await play("pks-lost-job-directory");
    expectOrder(result, [
      ...["job-directory-lost", "bosh-cck-done", "bosh-recreate-failed", "looked", "takeEtcdSnapshot-done"],
      ...["pauseResurrection-done", "waitForMonitor-done", "deleteVm-done", "redundancy-up", "recreateInstance-done"],
      ...["resumeResurrection-done", "settled", "recovered"],
    ]);
    expect(result.steps.map(({ outcome }) => outcome).slice(0, 3)).to.deep.equal(["done", "failed", "done"]);
    expect(result.steps[0]?.message).to.equal("0 problems");
    expect(result.steps[1]?.message).to.match(/Stopping services '\[fluentd\]' errored/);
    expect([health(result, "api"), health(result, "redundancy")]).to.deep.equal([
      new Set(["up"]),
      new Set(["up", "partial"]),
    ]);
    expect(result.figures.map(({ isMet }) => isMet)).to.deep.equal([true, true, true, true]);
  });

  it("reproduces every line of the incident log without given events", async () => {
    const { comparison } = await play("pks-lost-job-directory");
    expect(comparison.map(({ agrees }) => agrees)).to.deep.equal(comparison.map(() => true));
    expect(comparison.map(({ origin }) => origin)).to.deep.equal([
      "input",
      "model",
      "input",
      ...Array(5).fill("model"),
    ]);
    expect(comparison.every(({ because }) => because !== "")).to.equal(true);
  });

  for (const parameter of ["vmCreate", "jobsStart", "vmDelete"] as const) {
    it(`takes longer by exactly the increase of ${parameter}`, async () => {
      const rto = async (value: number) =>
        figureOf(await play("pks-lost-job-directory", { parameters: { [parameter]: value } }), "RTO of jobs").value ??
        0;
      expect((await rto(400)) - (await rto(100))).to.equal(300);
    });
  }

  it("loses the lock to the resurrector when the VM is deleted manually, but not with quorate", async () => {
    const [quorate, hand] = await playAll("pks-lost-job-directory", {}, "operator");
    expect([quorate?.variant, hand?.variant]).to.deep.equal(["with quorate", "by hand"]);
    expect(hand?.steps.at(-1)?.message).to.match(/Failed to acquire lock .* 'scan and fix'/);
    expect(quorate?.steps.filter(({ outcome }) => outcome === "failed")).to.have.length(1);
  });

  it("lets a manual repair get the lock when the resurrector is disabled", async () => {
    const [, hand] = openChanged(
      "pks-lost-job-directory",
      [["resurrector: true", "resurrector: false"]],
      true,
      "operator",
    );
    const result = hand === undefined ? undefined : await playDrill(hand);
    expect(result?.steps.map(({ outcome }) => outcome)).to.deep.equal(["done", "failed", "done", "done"]);
  });

  it("still tolerates a failure during the repair with five masters", async () => {
    const [three, five] = await playAll("pks-lost-job-directory", {}, "masters");
    const fewest = (result: DrillResult | undefined) =>
      result?.steps.find(({ title }) => /^delete the VM/.test(title))?.message;
    expect(fewest(three)).to.contain("2 of 3");
    expect(fewest(five)).to.contain("4 of 5");
    expectWording([fewest(three), fewest(five)]);
  });

  it("is refused when the agents of two masters hang, and both may still vote", async () => {
    const session = openOne("pks-lost-job-directory", [
      [
        '- {at: "01:12", fault: {kind: job-directory-lost, instance: master/2, job: fluentd}}',
        '- {at: "01:12", fault: {kind: agent-hung, instance: master/1}}\n  - {at: "01:12", fault: {kind: agent-hung, instance: master/2}}',
      ],
      ["resurrector: true", "resurrector: false"],
    ]);
    const result = await playDrill(session);
    expect(result.isRecovered).to.equal(false);
    expect(ids(result)).to.include("given-up").and.not.to.include("api-down");
    expect(result.events.some(({ text }) => /^refused \(/.test(text))).to.equal(true);
  });

  it("can be run step by step with the same outcome, and shows the effect of a choice on quorum", async () => {
    const session = openOne("pks-lost-job-directory", [], false);
    await session.next();
    expect(session.plan()[3]).to.match(/^deleteVm: /);
    expect(session.choices().map(({ id }) => id)).to.include("bosh-delete-vm-master-2");
    const quorum = session.choices().find(({ id }) => id === "bosh-delete-vm-master-2")?.quorum;
    expect(quorum).to.contain("3 to 2");
    expectWording(quorum);
    for (let count = 0; count < 20 && session.choices().some(({ id }) => id === "step"); count += 1)
      expect(await session.choose("step")).not.to.have.length(0);
    while ((await session.next()).length > 0);
    const result = session.result();
    expect(result.isRecovered).to.equal(true);
    expect(ids(result)).to.include("resumeResurrection-done");
  });
});

describe("the drill of expired certificates", function () {
  this.timeout(60_000);

  it("renews the etcd certificates first, then recovers all kubelets before it waits for any pod", async () => {
    const result = await play("certificates-expired");
    expect(result.isRecovered).to.equal(true);
    const actions = actionsOf(result);
    expect(actions.map((action) => action.split(" ").at(-1))).to.deep.equal([
      "cp-0",
      "cp-1",
      "cp-2",
      "cp-0",
      "cp-1",
      "cp-2",
    ]);
    expectWording(actions);
  });
});

describe("the drill of a rebuilt machine", function () {
  this.timeout(60_000);

  it("makes the machine a control-plane node and a voter in one up, without losing writes", async () => {
    const result = await play("node-made-anew");
    expect(result.isRecovered).to.equal(true);
    const [first, last] = [actionsOf(result)[0], actionsOf(result).at(-1)];
    expect(first).to.match(/cp-0.*cp-1/);
    expect(result.steps.at(-1)?.title).to.contain("cp-1");
    expectWording([first, last]);
    expect([health(result, "api"), health(result, "redundancy")]).to.deep.equal([
      new Set(["up"]),
      new Set(["up", "partial"]),
    ]);
    expect(result.figures.every(({ isMet }) => isMet)).to.equal(true);
  });
});

describe("the drill of a changed address", function () {
  this.timeout(60_000);

  it("updates the peer URL and starts the member with its existing data", async () => {
    const result = await play("address-changed");
    expect(result.isRecovered).to.equal(true);
    expect(actionsOf(result).at(-1)).to.contain("cp-1");
    expectWording(actionsOf(result));
    expect(health(result, "api")).to.deep.equal(new Set(["up"]));
  });
});

describe("the drill of broken static pods", function () {
  this.timeout(60_000);

  it("shows each container's error and rewrites one manifest for each, without touching etcd or the API server", async () => {
    const result = await play("broken-static-pods");
    const observations = result.events.filter(({ id }) => id === "looked").map(({ text }) => text);
    const errors = [
      /exec: "kube-schedulerrrr": executable file not found in \$PATH/,
      /stat \/etc\/kubernetes\/controller-manager-XXXX\.conf: no such file or directory/,
      /unable to load client CA provider: open \/etc\/kubernetes\/pki\/ca\.crt/,
    ];
    expect(observations).to.have.length(3);
    for (const [index, pattern] of errors.entries()) expect(observations[index]).to.match(pattern);
    const pods = actionsOf(result).map((action) => /kube-[\w-]+/.exec(action)?.[0]);
    expect(pods).to.deep.equal(["kube-scheduler", "kube-controller-manager", "kube-controller-manager"]);
    expectWording(actionsOf(result));
    expect([health(result, "api"), health(result, "scheduling"), health(result, "controllers")]).to.deep.equal([
      new Set(["up"]),
      new Set(["up", "down"]),
      new Set(["up", "down"]),
    ]);
    expect([result.isRecovered, result.figures.every(({ isMet }) => isMet)]).to.deep.equal([true, true]);
  });

  it("measures each recovery from the preceding fault", async () => {
    const rto = async (reaction: number) =>
      figureOf(await play("broken-static-pods", { parameters: { reaction } }), "RTO of scheduling").value ?? 0;
    expect((await rto(400)) - (await rto(100))).to.be.within(280, 320);
    expect(figureOf(await play("broken-static-pods"), "RTO of controllers").value).to.be.within(240, 300);
  });

  it("causes no outage with three masters", async () => {
    const [one, three] = await playAll("broken-static-pods", {}, "masters");
    expect([one?.variant, three?.variant]).to.deep.equal(["1 master", "3 masters"]);
    const values = [one, three].map((result) => (result && figureOf(result, "RTO of scheduling").value) ?? -1);
    expect(values[0]).to.be.above(0);
    expect(values[1]).to.equal(0);
  });

  const [write, restart] = ["Write the manifest of kube-scheduler on cp-0", "Restart kubelet on cp-0"];
  for (const [what, at, expected] of [
    ["the repaired manifest", "2m", [write, restart]],
    ["the broken manifest, which has no error until it is tried", "30s", [restart, write]],
  ] as const)
    it(`restarts only the kubelet when it ignores ${what}`, async () => {
      const fault = `  - {at: ${at}, fault: {kind: kubelet-ignores, node: cp-0, what: starts}}\n`;
      const result = await playDrill(openOne("broken-static-pods", [["  - at: 10m\n", `${fault}  - at: 10m\n`]]));
      const actions = actionsOf(result).slice(0, 2);
      expect(actions).to.deep.equal(expected);
      expectWording(actions);
      expect(result.isRecovered).to.equal(true);
    });

  it("can be run interactively: a kubelet restart does not help, but the planned step does", async () => {
    const session = openOne("broken-static-pods", [], false);
    while (!ids(session.result()).includes("scheduling-down")) await session.next();
    expect(session.plan()[0]).to.match(/kube-scheduler on cp-0: /);
    await session.choose("kubelet-cp-0");
    expect(session.status().find(({ name }) => name === "scheduling")?.health).to.equal("down");
    await session.choose("step");
    await session.choose("up");
    expect(session.status().find(({ name }) => name === "scheduling")?.health).to.equal("up");
    expect(session.quorums()[0]).to.contain("1 of 1");
    expectWording(session.quorums());
  });
});

describe("a drill of a planned repair", function () {
  this.timeout(60_000);

  for (const name of ["pks-lost-job-directory", "broken-static-pods"]) {
    it(`is deterministic for the same seed (${name})`, async () => {
      expect(await play(name, { seed: "again" })).to.deep.equal(await play(name, { seed: "again" }));
    });
  }

  const mistakes: readonly (readonly [name: string, from: string, to: string, problem: RegExp])[] = [
    [
      "pks-lost-job-directory",
      "instance: master/2, job",
      "instance: master/7, job",
      /^faults\.0\.fault\.instance: .*master\/7/,
    ],
    ["pks-lost-job-directory", "job: fluentd", "job: nothing", /master\/2.*nothing/],
    ["broken-static-pods", "node: cp-0", "node: cp-9", /^faults\.0\.fault\.node: .*cp-9/],
    ["broken-static-pods", "scheduling: 10m", "nothing: 10m", /^objective\.rto/],
  ];
  for (const [name, from, to, problem] of mistakes) {
    it(`is rejected with the path of the invalid field: ${to}`, () => {
      const open = () => openChanged(name, [[from, to]]);
      expect(open).to.throw(RecoveryError).with.nested.property("problems[0]").that.matches(problem);
      expectError(open, "input");
    });
  }

  for (const [name, comparisons] of [
    ["pks-lost-job-directory", /: resurrector, masters, operator/],
    ["broken-static-pods", /: masters/],
  ] as const) {
    it(`lists the valid comparisons when given an unknown one (${name})`, () => {
      const open = () => openChanged(name, [], true, "colours");
      expect(open).to.throw(RecoveryError).with.property("hint").that.matches(comparisons);
      expectError(open, "input");
    });
  }
});
