// Tests that promises, Outputs, secrets and unknowns have the same meaning as plain values.

import * as pulumi from "@pulumi/pulumi";
import { expect } from "chai";
import { type JsonObject, mapValues } from "../../src/core/json";
import {
  AcceptanceChecks,
  ControlPlane,
  type ControlPlaneArgs,
  checkScript,
  type NodeValues,
  type Pod,
  secretAccess,
} from "../../src/resources";
import { unwrapProperties } from "../../src/runs/state/property-value";

type Wrap = <T>(value: T) => pulumi.Input<T>;

// `apply` keeps nested inputs as they are.
const asOutput = <T>(value: T) => pulumi.output(0).apply(() => value);
const wrappers: Readonly<Record<string, Wrap>> = {
  "a promise": (value) => Promise.resolve(value),
  "an Output": asOutput,
  "a secret": (value) => pulumi.secret(0).apply(() => value),
};
const access = { kind: "simulated", world: "world.json" } as const;
const podWith = (argument: pulumi.Input<string>): Pod => ({
  spec: { containers: [{ name: "main", args: [argument] }] },
});

function declaration(wrap: Wrap): ControlPlaneArgs {
  const template = ({ name, values }: NodeValues) => wrap(podWith(`${name}=${values.address}`));
  const node = {
    access,
    values: wrap({ address: wrap("192.0.2.1") }),
    staticPods: wrap({ replaced: wrap(podWith("own")) }),
    services: wrap({ etcd: wrap({}) }),
  };
  return {
    nodes: wrap({ a: wrap(node) }),
    staticPods: wrap({ shared: wrap(template), replaced: podWith("shared") }),
    services: wrap({ kubelet: {} }),
  };
}

describe("inputs that are not plain values", () => {
  let onInputs: (inputs: JsonObject) => void;
  before(() =>
    pulumi.runtime.setMocks({
      newResource: ({ name, inputs, custom }) => {
        if (custom) onInputs(inputs);
        return { id: name, state: {} };
      },
      call: () => ({}),
    }),
  );

  /** Returns the inputs that the provider receives. */
  function inputsOf(declare: () => unknown) {
    return new Promise<JsonObject>((resolve) => {
      onInputs = resolve;
      declare();
    }).then(unwrapProperties);
  }

  /** Returns a control plane's nodes in the wire format. The mocks would move nested secrets up to the top. */
  async function nodesOf(args: ControlPlaneArgs) {
    let nodes: unknown;
    const capture: pulumi.ResourceTransformation = ({ props }) => {
      nodes = props.nodes;
      return undefined;
    };
    await inputsOf(() => new ControlPlane("prod", args, { transformations: [capture] }));
    return unwrapProperties(await pulumi.runtime.serializeProperties("prod", { nodes }));
  }

  for (const [kind, wrap] of Object.entries(wrappers)) {
    it(`declares the same control plane when any part, or every part, is ${kind}`, async () => {
      let parts = 0;
      const plain = await nodesOf(
        declaration((value) => {
          parts += 1;
          return value;
        }),
      );
      expect(plain.value).to.have.deep.nested.property("nodes.a.staticPods.shared", podWith("a=192.0.2.1"));
      for (let part = 0; part < parts; part++) {
        let index = 0;
        const wrapped = await nodesOf(declaration((value) => (index++ === part ? wrap(value) : value)));
        expect(wrapped.value, `part ${part}`).to.deep.equal(plain.value);
        expect(wrapped.secretPaths.length > 0, `part ${part}`).to.equal(kind === "a secret");
      }
      expect((await nodesOf(declaration(wrap))).value).to.deep.equal(plain.value);
    });

    it(`declares the same acceptance check when each setting is ${kind}`, async () => {
      const check = { name: "shop", command: wrap("true"), expect: wrap([wrap("ok")]), timeoutSeconds: wrap(5) };
      const args = { checks: [check], triggers: wrap([1]), always: wrap(true) };
      const { value, secretPaths } = await inputsOf(() => new AcceptanceChecks("after", args));
      const script = checkScript(
        { name: "shop", command: "true", expect: ["ok"], timeoutSeconds: 5 },
        kind === "a secret",
      );
      expect(value).to.have.nested.property(kind === "a secret" ? "environment.QUORATE_SCRIPT" : "create", script);
      expect(value.triggers).to.have.length(2);
      expect(secretPaths.includes("environment")).to.equal(kind === "a secret");
    });
  }

  it("makes a Pod secret only if its template reads a secret value", async () => {
    const { secretPaths } = await nodesOf({
      nodes: asOutput({ a: { access, values: { token: pulumi.secret("hunter22"), zone: asOutput("east") } } }),
      staticPods: {
        copied: ({ values }) => podWith(JSON.stringify(mapValues(values, btoa))),
        late: ({ values }) => podWith(asOutput("--token=").apply((flag) => flag + values.token)),
        nested: () => podWith(pulumi.secret("other")),
        open: ({ values }) => podWith(`--zone=${values.zone}`),
      },
    });
    const expected = ["copied", "late", "nested.spec.containers[0].args[0]"];
    expect(secretPaths).to.deep.equal(expected.map((path) => `nodes.a.staticPods.${path}`));
  });

  it("does not call a template while a value is unknown", async () => {
    const address = pulumi.output((pulumi as unknown as { unknown: string }).unknown);
    const { unknownPaths } = await nodesOf({
      nodes: { a: { access, values: { address } } },
      staticPods: { built: () => expect.fail("the template was called"), fixed: podWith("fixed") },
    });
    expect(unknownPaths).to.deep.equal(["nodes.a.staticPods.built"]);
  });

  it("marks a director's credentials as secrets inside an Output", async () => {
    const director = Promise.resolve({ clientSecret: "hunter22" });
    const marked = secretAccess(asOutput({ kind: "bosh" as const, deployment: "d", instance: "master/0", director }));
    expect(await pulumi.isSecret(pulumi.output(marked))).to.equal(true);
  });

  it("refuses an acceptance check with an Output that was converted to a string", () => {
    expect(() => checkScript({ name: "shop", command: `echo ${asOutput("x")}` })).to.throw("check.command: contains");
  });
});
