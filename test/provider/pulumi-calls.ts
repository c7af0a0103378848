// Calls the plugin in the order of the Pulumi CLI's commands, and keeps the state of one resource as the CLI does.

import * as wire from "@pulumi/pulumi/proto/provider_pb";
import type { JsonObject } from "../../src/core/json";
import { Masters } from "../../src/provider/bosh/masters";
import { controlPlaneResource } from "../../src/provider/control-plane";
import { advance, type Fault, injectFault, memoryWorld, simulatedClock, simulatedNodes } from "../../src/simulator";
import { objectOf, structOf } from "../../src/wire/struct";
import { kubeadmWorld } from "../simulator/worlds";
import { initFailureOf, openProviderOf } from "./provider-client";

type Provider = Awaited<ReturnType<typeof openProviderOf>>;

/** Returns the result of a call, also if the resource is unhealthy. */
function settled(call: Promise<object>) {
  return call.then(
    (result) => ({ reasons: [], ...result }),
    (error) => initFailureOf(error) ?? Promise.reject(error),
  );
}

export class PulumiCalls {
  inputs: JsonObject = {};
  outputs: JsonObject = {};
  private readonly urn: string;

  constructor(
    private readonly provider: Provider,
    private readonly type: string,
    public program: JsonObject,
  ) {
    this.urn = `urn:pulumi:test::quorate::quorate:index:${type}::it`;
  }

  /** Returns the messages since the last call of this method. */
  takeLog(): string {
    const severities = ["debug", "info", "warning", "error"];
    const lines = this.provider.logged.splice(0).map(({ severity, message }) => `${severities[severity]}: ${message}`);
    return lines.join("\n");
  }

  /** Stores the live state, and returns the paths that Pulumi shows as changed. */
  async refresh(): Promise<{ paths: string[]; reasons: readonly string[] }> {
    const before = this.inputs;
    const read = await settled(this.provider.read(this.type, this.inputs, this.outputs));
    [this.inputs, this.outputs] = [read.inputs, read.properties];
    return { paths: await this.diff(before), reasons: read.reasons };
  }

  /** Returns the checked inputs, which a saved plan records. */
  async preview(): Promise<JsonObject> {
    const kept = [this.inputs, this.outputs];
    const { news } = await this.deploy(true);
    [this.inputs, this.outputs] = kept;
    return news;
  }

  /** Returns the reasons why the update failed. */
  async up(): Promise<readonly string[]> {
    return (await this.deploy(false)).reasons;
  }

  private async deploy(isPreview: boolean) {
    const isNew = Object.keys(this.outputs).length === 0;
    const read = isNew ? undefined : await this.refresh();
    if (isPreview && read?.reasons.length > 0)
      this.provider.logged.push({ severity: 2, message: ["unhealthy:", ...read.reasons].join("\n* ") });
    const check = new wire.CheckRequest().setUrn(this.urn).setOlds(structOf(this.inputs));
    const checked = await this.provider.send("check", check.setNews(structOf(this.program)));
    if (checked.getFailuresList().length > 0) throw new Error(checked.getFailuresList()[0].getReason());
    const news = objectOf(checked.getInputs());
    if (!isNew && (await this.diff(news)).length === 0) return { news, reasons: [] };
    const request = isNew
      ? new wire.CreateRequest().setProperties(structOf(news))
      : new wire.UpdateRequest().setId("it").setOlds(structOf(this.outputs)).setNews(structOf(news));
    const call = this.provider.send(isNew ? "create" : "update", request.setUrn(this.urn).setPreview(isPreview));
    const result = await settled(call.then((response) => ({ properties: objectOf(response.getProperties()) })));
    [this.inputs, this.outputs] = [news, result.properties];
    return { news, reasons: result.reasons };
  }

  private async diff(news: JsonObject): Promise<string[]> {
    const request = new wire.DiffRequest().setUrn(this.urn).setId("it").setOlds(structOf(this.outputs));
    const response = await this.provider.send(
      "diff",
      request.setOldInputs(structOf(this.inputs)).setNews(structOf(news)),
    );
    return [...response.getDetaileddiffMap().keys()];
  }
}

/** Opens three simulated kubeadm nodes under a hand-written program. `distort` may change what a probe returns. */
export async function openCluster(program: object, masters = new Masters(), distort = (seen, _wish) => seen) {
  const world = memoryWorld(kubeadmWorld(3));
  const openNodes = async (controlPlane) => {
    const nodes = simulatedNodes(world, { controlPlane });
    const observe = async (node, wish) => distort(await nodes.observe(node, wish), wish);
    return { nodes: { ...nodes, observe }, clock: simulatedClock(world) };
  };
  const provider = await openProviderOf([masters.controlPlane(controlPlaneResource(openNodes))], undefined, true);
  await provider.send("configure", new wire.ConfigureRequest());
  const inject = (...faults: readonly Fault[]) =>
    world.change((before) => ({ world: advance(faults.reduce(injectFault, before), 120), result: undefined }));
  const pulumi = new PulumiCalls(provider, "ControlPlane", program as JsonObject);
  return { world, inject, pulumi, provider, close: provider.close };
}

export const onAllNodes = (fault: object) => ["cp-0", "cp-1", "cp-2"].map((node) => ({ ...fault, node }) as Fault);
