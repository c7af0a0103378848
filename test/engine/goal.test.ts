import { Callback } from "@pulumi/pulumi/proto/callback_pb";
import { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import { expect } from "chai";
import { parseGoal } from "../../src/engine/goal";
import { expectError } from "../wording";

const request = () => new RegisterResourceRequest().setType("demo:index:Thing").setName("a").setCustom(true);
const timeouts = (create: string) => new RegisterResourceRequest.CustomTimeouts().setCreate(create);

describe("parseGoal", () => {
  const refusals: readonly { name: string; made: () => RegisterResourceRequest }[] = [
    { name: "import", made: () => request().setImportid("x") },
    { name: "deletedWith", made: () => request().setDeletedwith("urn") },
    { name: "deleteBeforeReplace", made: () => request().setDeletebeforereplace(true) },
    { name: "transforms", made: () => request().setTransformsList([new Callback()]) },
    { name: "a remote component", made: () => request().setRemote(true) },
    { name: "stateMigrations", made: () => request().setStateMigrationsList([new Callback()]) },
    { name: "hideDiffs", made: () => request().setHidediffsList(["x"]) },
    { name: "a parameterized package", made: () => request().setPackageref("x") },
    { name: "pluginDownloadURL", made: () => request().setPlugindownloadurl("https://x") },
    {
      name: "hooks",
      made: () => request().setHooks(new RegisterResourceRequest.ResourceHooksBinding().setBeforeCreateList(["h"])),
    },
  ];
  for (const { name, made } of refusals) {
    it(`refuses ${name} by name`, () => {
      expect(() => parseGoal(made(), "/srv/demo"))
        .to.throw(name)
        .with.property("code", "unsupported");
    });
  }

  it("accepts a registration with the supported options", () => {
    const plain = request().setProtect(true).setIgnorechangesList(["note"]).setDependenciesList(["b", "a", "b"]);
    const goal = parseGoal(plain, "/srv/demo");
    expect(goal).to.include({ protect: true, retainOnDelete: undefined });
    expect(goal.state).to.deep.include({
      ignoreChanges: ["note"],
      dependencies: ["a", "b"],
      customTimeouts: undefined,
    });
  });

  it("accepts replaceOnChanges, which @pulumi/command sets on every command", () => {
    const { state } = parseGoal(request().setReplaceonchangesList(["triggers[*]"]), "/srv/demo");
    expect(state.replaceOnChanges).to.deep.equal(["triggers[*]"]);
  });

  const durations = [
    { text: "90s", want: 90 },
    { text: "1h30m", want: 5400 },
    { text: "1.5m", want: 90 },
    { text: "250ms", want: 0.25 },
  ];
  for (const { text, want } of durations) {
    it(`reads the timeout ${text} as ${want} seconds`, () => {
      const { state } = parseGoal(request().setCustomtimeouts(timeouts(text)), "/srv/demo");
      expect(state.customTimeouts).to.deep.equal({ create: want });
    });
  }

  it("rejects an invalid timeout", () => {
    expectError(() => parseGoal(request().setCustomtimeouts(timeouts("soon")), "/srv/demo"), "input");
  });
});
