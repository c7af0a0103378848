// Sends the plugin the calls that Pulumi 3.259.0 made in the previews of cases.ts.

import * as fs from "node:fs";
import {
  CheckRequest,
  ConfigureRequest,
  DiffRequest,
  DiffResponse,
  ReadRequest,
  UpdateRequest,
} from "@pulumi/pulumi/proto/provider_pb";
import { expect } from "chai";
import { memoryWorld, simulatedClock, simulatedNodes } from "../../../src/simulator";
import { secretSignature, signatureKey } from "../../../src/wire/signatures";
import { objectOf, structOf } from "../../../src/wire/struct";
import { initFailureOf, openProvider } from "../../provider/provider-client";
import { expectWording } from "../../wording";
import { previewCases, recordingOf, worldAfter } from "./cases";

const callsOf = (name) =>
  fs
    .readFileSync(recordingOf(name), "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
const requestOf = (name, method) => callsOf(name).findLast((call) => call.method === method).request;

const wire = { CheckRequest, ConfigureRequest, DiffRequest, ReadRequest, UpdateRequest };

function toMessage(method, fields) {
  const message = new wire[`${method}Request`]();
  for (const [name, value] of Object.entries(fields)) {
    const setter = Object.keys(Object.getPrototypeOf(message)).find((key) =>
      new RegExp(`^set${name}(List)?$`, "i").test(key),
    );
    message[setter](typeof value === "object" && !Array.isArray(value) ? structOf(value) : value);
  }
  return message;
}

describe("the plugin, called as in a recorded `pulumi preview`", () => {
  let provider: Awaited<ReturnType<typeof openProvider>>;
  let world: ReturnType<typeof memoryWorld>;
  const send = (method, fields) => provider.send(method.toLowerCase(), toMessage(method, fields));
  const log = () => provider.logged.map(({ message }) => message).join("\n");

  beforeEach(async () => {
    world = memoryWorld(worldAfter(previewCases[0].faults));
    provider = await openProvider(async () => ({ nodes: simulatedNodes(world), clock: simulatedClock(world) }));
  });
  afterEach(() => provider.close());

  for (const { name, faults, paths } of previewCases) {
    it(`logs the plan, and reports only the real differences (${name})`, async () => {
      world = memoryWorld(worldAfter(faults));
      const read = await send("Read", requestOf(name, "Read")).then(
        (response) => ({ inputs: objectOf(response.getInputs()), properties: objectOf(response.getProperties()) }),
        initFailureOf,
      );
      // The CLI prints an output whole if the refresh changes any part of it.
      expect(read.properties.nodes).to.deep.equal(requestOf(name, "Read").properties.nodes);
      const checked = await send("Check", requestOf(name, "Check"));
      expect(checked.getFailuresList()).to.deep.equal([]);
      const news = objectOf(checked.getInputs());
      const diff = await send("Diff", { ...requestOf(name, "Diff"), oldInputs: read.inputs, news });
      expect([...diff.getDetaileddiffMap().keys()]).to.have.members(paths);
      await send("Update", { ...requestOf(name, "Update"), news });
      // A housekeeping note appears once, and not during an outage.
      const notes = log().split("manifest etcd.yaml is not declared").length - 1;
      expect(notes).to.equal(["drift", "ignored"].includes(name) ? 0 : 1);
      expectWording(log());
    });
  }

  it("reads the nodes if an older CLI compares the program with the state alone, but not after a refresh", async () => {
    const request = { ...requestOf("drift", "Diff"), oldInputs: requestOf("drift", "Diff").news };
    await send("Configure", {});
    expect((await send("Diff", request)).getChanges()).to.equal(DiffResponse.DiffChanges.DIFF_SOME);
    await send("Read", requestOf("drift", "Read")).catch(initFailureOf);
    provider.logged.length = 0;
    expect((await send("Diff", request)).getChanges()).to.equal(DiffResponse.DiffChanges.DIFF_NONE);
    expect(log()).to.equal("");
  });

  it("shows neither the declared nor the live value of a secret", async () => {
    const request = requestOf("drift", "Update");
    const { command } = request.news.nodes["cp-0"].staticPods["kube-scheduler"].spec.containers[0];
    command[0] = { [signatureKey]: secretSignature, value: "hidden-program" };
    await send("Update", request);
    expect(log()).to.contain('spec.containers[0].command[0]: "[secret]" => "[secret]"');
    expect(log()).not.to.match(/hidden-program|kube-schedulerrrr/);
  });

  it("repairs all but the ignored service if only the option names it", async () => {
    const request = requestOf("ignored", "Update");
    const { ignoreChanges: _copy, ...news } = request.news;
    const response = await send("Update", { ...request, news, preview: false });
    const { status } = objectOf(response.getProperties());
    expect([status["cp-0"].pods["kube-scheduler"], status["cp-2"].services.kubelet]).to.deep.equal([
      "running",
      "stopped",
    ]);
  });

  it("does not start a service that the program itself declares as stopped [guard: live-value-declared]", async () => {
    const request = requestOf("ignored", "Update");
    const { ignoreChanges: _copy, ...news } = request.news;
    const before = world.read().trace.count;
    const error = await send("Update", { ...request, news, ignoreChanges: [], preview: false }).catch((error) => error);
    expect(world.read().trace.count).to.equal(before);
    expectWording(error.details);
    const checked = await send("Check", { ...requestOf("ignored", "Check"), olds: requestOf("drift", "Update").news });
    expect(checked.getFailuresList()).to.have.length(1);
  });

  it("reports a change when a path is no longer ignored, but none when one is added", async () => {
    const { news } = requestOf("drift", "Update");
    const ignoring = { ...news, ignoreChanges: ["nodes.cp-2"] };
    expect((await provider.diff("ControlPlane", news, ignoring, ["nodes.cp-2"])).paths).to.deep.equal([]);
    expect((await provider.diff("ControlPlane", ignoring, news)).paths).to.deep.equal(["ignoreChanges"]);
  });

  it("keeps the defaults around an unknown host, port or etcd URL", async () => {
    const unknown = requestOf("unknown", "Check").news.nodes["cp-2"].access.world;
    const declare = (host, port, peerUrl) => ({
      nodes: { a: { access: { kind: "ssh", host, port }, services: { kubelet: {} } } },
      etcd: {
        runner: { kind: "systemd" },
        members: { a: { name: "a", peerUrl, clientUrl: "https://a.invalid:2379" } },
      },
    });
    const known = await provider.check("ControlPlane", declare("a.invalid", 22, "https://a.invalid:2380"));
    expect(known.failures).to.deep.equal([]);
    const { inputs } = await provider.check("ControlPlane", declare(unknown, unknown, unknown));
    const { paths } = await provider.diff("ControlPlane", known.inputs, inputs);
    expect(paths).to.have.members(["nodes.a.access.host", "nodes.a.access.port", "etcd.members.a.peerUrl"]);
  });
});
