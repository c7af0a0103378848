// Plans for damage that would show only at the next restart of etcd or another reader.

import { expect } from "chai";
import { updateFiles } from "../../../src/control-plane/capture/files";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { liveEtcd } from "../../../src/control-plane/inputs/live-etcd";
import { liveInputs } from "../../../src/control-plane/inputs/live-inputs";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { definitionOf } from "../../../src/etcd/probe/runners/definition";
import { observedMembershipFlags } from "../../../src/nodes/etcd/pod";
import { diffFile } from "../../../src/nodes/files/formats";
import { controlPlane, etcdPod, nowSeconds, observed, seen } from "../../builders";
import {
  type Change,
  change,
  declare,
  healthyViews,
  membership,
  nodeNames,
  planInput,
  service,
  stopped,
  voterEtcd,
} from "../../etcd/plan/builders";
import { FileCluster } from "../converge/file-cluster";

const env = "/etc/etcd.env";
const program = "/usr/local/bin/etcd";
const content = "ETCD_MAX_WALS=5\nETCD_INITIAL_CLUSTER_STATE=existing\n";
const forced = `${content}ETCD_FORCE_NEW_CLUSTER=true\n`;
const names = nodeNames(3);
const history = { lastRevision: 1, backups: [] };
const kindsOf = (items: readonly { readonly kind: string }[]) => items.map(({ kind }) => kind);
const given =
  (settings: Record<string, string>): Change =>
  (etcd) => ({ ...etcd, definition: definitionOf("in-place", (flag) => settings[flag]) });
const forcing = given({ "force-new-cluster": "true" });

/** Three members under systemd. The options apply to cp-1. */
function cluster({
  hasFiles = true,
  text = content,
  member = ((etcd) => etcd) as Change,
  binary = {},
  entry = {},
  version = "3.5.1",
  records = [] as object[],
}) {
  const files = {
    [env]: { kind: "configuration", content, services: ["etcd"] },
    [program]: { kind: "packaged", services: ["etcd"], ...entry },
  };
  const node = (name: string) => ({ access: { kind: "ssh", host: name }, ...(hasFiles && { files }) });
  const nodes = Object.fromEntries(names.map((name) => [name, node(name)]));
  const declared = { ...controlPlaneSchema.parse({ nodes }), etcd: declare(3) };
  const observations = names.map((name) => {
    const isChanged = name === "cp-1";
    const etcd = voterEtcd(membership(names), name);
    return observed(name, [], {
      services: seen([]),
      etcd: seen(isChanged ? member(etcd) : etcd),
      files: seen({
        files: [
          { path: env, state: "present", sha256: "0", text: isChanged ? text : content },
          { path: program, state: "present", ...(isChanged && binary) },
        ],
        readers: [{ service: "etcd", version, startedAtSeconds: nowSeconds - 3600 }],
        records: isChanged ? records : [],
      }),
    });
  });
  const faults = () => findFaults(declared, observations, "", history).filter(({ severity }) => severity === "fault");
  const capture = () => updateFiles(declared, observations, history, () => undefined);
  return { ...planControlPlane(declared, observations, history), faults, capture };
}

describe("a membership setting", () => {
  const unit = (more: string) => `[Service]\nExecStart=/usr/bin/etcd --name=a ${more}\n`;
  const files: Record<string, [declared: string, harmful: string[], harmless: string[]]> = {
    [env]: [
      "A=1\n",
      ["FORCE_NEW_CLUSTER=1", "FORCE_NEW_CLUSTER=no", "INITIAL_CLUSTER_STATE=New"].map((own) => `A=1\nETCD_${own}\n`),
      ["FORCE_NEW_CLUSTER=false", "FORCE_NEW_CLUSTER=", 'INITIAL_CLUSTER_STATE="new"'].map(
        (own) => `A=1\nETCD_${own}\n`,
      ),
    ],
    "/etc/systemd/system/etcd.service": [
      unit(""),
      ["--force-new-cluster", "--force-new-cluster false", "--initial-cluster-state old"].map(unit),
      ["--force-new-cluster=false", "--initial-cluster-state new", "--initial-cluster-state=$STATE"].map(unit),
    ],
    "/etc/etcd.yml": [
      "name: a\n",
      ["name: a\nforce-new-cluster: true\n", "name: a\ninitial-cluster-state: old\n"],
      ["name: a\nforce-new-cluster: no\n", "name: a\ninitial-cluster-state: new\n"],
    ],
  };
  it("is not adopted if it would break the next start", () => {
    const adopted = (text: string) => cluster({ text }).capture().files["cp-1"][env].content;
    const longer = content.replace("WALS=5", "WALS=9");
    expect([longer, forced].map(adopted)).to.deep.equal([longer, content]);
  });

  for (const [path, [declared, harmful, harmless]] of Object.entries(files))
    it(`is drift in ${path} only if it would break the next start`, () => {
      for (const text of harmful) expect(diffFile(path, text, declared).kind, text).to.equal("differs");
      for (const text of harmless) expect(diffFile(path, text, declared).kind, text).to.equal("equal");
    });

  it("is removed from a declared file without a restart", () => {
    expect(isSettled(cluster({}))).to.equal(true);
    const { steps, blockers } = cluster({ text: forced, member: forcing });
    expect(kindsOf(steps)).to.deep.equal(["writeFile"]);
    expect(steps[0]).to.deep.include({ source: { kind: "text", text: content } });
    expect(blockers).to.deep.equal([]);
  });

  it("is made harmless before a change that may be taken back [guard: take-back-to-harmful-setting]", () => {
    const { steps } = cluster({ text: forced.replace("5", "6"), member: forcing });
    expect(kindsOf(steps)).to.deep.equal(["writeFile"]);
    expect(steps[0]).to.include({ isInterim: true });
    expect(steps[0].source.text).to.equal(forced.replace("5", "6").replace("true", "false"));
  });

  it("is refused, and a fault for doctor, without declared files [guard: restart-into-harmful-setting]", () => {
    for (const member of [forcing, given({ "initial-cluster-state": "exisiting" }), service({ atBoot: "masked" })]) {
      const { steps, blockers, faults } = cluster({ hasFiles: false, member });
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["etcd-node-unready cp-1"]);
      expect(kindsOf(faults())).to.deep.equal(["etcd-node-unready"]);
    }
  });

  it("keeps a stopped member paused until its start step [guard: boot-with-force-new-cluster]", () => {
    const views = change(healthyViews(membership(names), names), "cp-1", (etcd) => forcing(stopped(etcd)));
    const { pauses, steps } = planEtcd(planInput(declare(3), views));
    expect(pauses).to.have.keys("cp-1");
    expect(kindsOf(steps)).to.include("etcdStartMember");
  });

  it("shows in the live inputs of a static pod, so that the resource is updated", () => {
    const declared = controlPlane(["cp-0"], [etcdPod()]);
    const live = liveInputs(declared, declared, { "cp-0": ["etcd"] }, [
      observed("cp-0", [etcdPod("--force-new-cluster")]),
    ]);
    expect(live.nodes["cp-0"].staticPods).to.deep.equal({ etcd: "(it has --force-new-cluster)" });
  });

  it("is removed from a declared member's manifest by its start step", async () => {
    const edit = { kind: "manifest-set", node: "cp-1", fileName: "etcd.yaml" } as const;
    const simulated = new FileCluster(3);
    const { command } = simulated.controlPlane.nodes["cp-1"].staticPods.etcd.spec.containers[0];
    const value = [...command, "--initial-cluster-state=exisiting"];
    simulated.suffer([{ ...edit, path: ["spec", "containers", 0, "command"], value }]);
    expect(await simulated.repair()).to.include("cp-1 etcdStartMember cp-1");
  }).timeout(30_000);

  it("is drift in a manifest, and is not written again", () => {
    const initial = "--initial-cluster=a=https://a:2380";
    const declared = controlPlane(["cp-0"], [etcdPod()]);
    const planWith = (...flags: string[]) =>
      planControlPlane(declared, [observed("cp-0", [etcdPod(initial, ...flags)])]);
    expect(planWith("--initial-cluster-state", "new").drifts).to.deep.equal([]);
    const { drifts, steps } = planWith("--force-new-cluster", "--initial-cluster-state", "exisiting");
    expect(drifts[0].changes.map(({ flag }) => flag)).to.deep.equal(["--force-new-cluster", "--initial-cluster-state"]);
    expect(observedMembershipFlags(steps[0].manifest)).to.deep.equal([initial, "--initial-cluster-state=existing"]);
  });
});

describe("a member's unit that is not enabled", () => {
  const disabled = service({ atBoot: "disabled" });

  it("is enabled", () => {
    const plan = cluster({ member: disabled });
    const { drifts, steps } = plan;
    expect(liveEtcd({ members: { "cp-1": {} } }, plan).members).to.deep.equal({
      "cp-1": { state: "voting, not enabled" },
    });
    expect(drifts).to.deep.equal([
      { kind: "service-not-enabled", node: "cp-1", service: "etcd.service", isOfMember: true },
    ]);
    expect(kindsOf(steps)).to.deep.equal(["enableService"]);
  });

  it("stays disabled while its member is down, or would drop its peers", () => {
    for (const fault of [stopped, forcing]) {
      const { drifts, steps } = cluster({ member: (etcd) => disabled(fault(etcd)) });
      expect(kindsOf(drifts)).to.include("service-not-enabled");
      expect(kindsOf(steps)).not.to.include("enableService");
    }
  });

  it("gets a note without declared files", () => {
    const plan = cluster({ hasFiles: false, member: disabled });
    expect(isSettled(plan)).to.equal(true);
    expect(kindsOf(plan.notes)).to.include("service-not-enabled");
  });
});

describe("a program that cannot be executed", () => {
  const binary = { damage: "it crashes when run with --version" };

  it("is refused, and so is a change that its reader must load [guard: damaged-program]", () => {
    const { steps, blockers } = cluster({ binary, text: content.replace("5", "6") });
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["file-not-restorable", "file-not-loadable"]);
  });

  it("holds the restart for a file that is already written [guard: restart-onto-lost-program]", () => {
    const record = { path: env, state: "pending", digest: "", restart: ["etcd"], worked: ["etcd"] };
    const records = [{ ...record, writtenAtSeconds: nowSeconds - 5 }];
    expect(kindsOf(cluster({ records }).steps)).to.include("etcdStartMember");
    for (const lost of [binary, { state: "missing" }, { state: "unknown" }, { checksum: "8 100" }])
      expect(kindsOf(cluster({ records, binary: lost, entry: { checksum: "7 100" } }).steps)).not.to.include(
        "etcdStartMember",
      );
  });
});

describe("a program with a declared checksum", () => {
  const entry = { checksum: "7 100", versions: { etcd: "3.5.1" } };
  const binary = { checksum: "8 100" };
  const captured = (options: object) => cluster(options).capture().files["cp-1"][program].checksum;

  it("is refused if only its bytes differ, and its reader is not restarted [guard: altered-program]", () => {
    const { steps, blockers } = cluster({ entry, binary, text: content.replace("5", "6") });
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["file-not-restorable", "file-not-loadable"]);
    expect(blockers[0].nextStep.toString()).to.match(
      /^reinstall .* changed on purpose, run `quorate capture --update`$/,
    );
    expect(captured({ entry, binary })).to.equal("8 100");
  });

  it("is in sync if it is unchanged or upgraded, or has no checksum, and a capture records the live one", () => {
    for (const options of [
      { entry, binary: { checksum: "7 100" } },
      { entry, binary: { checksum: "8 101" } },
      { entry, binary, version: "3.5.2" },
      { binary },
    ]) {
      expect(isSettled(cluster(options))).to.equal(true);
      expect(captured(options)).to.equal(options.binary.checksum);
    }
  });

  it("is an update if its package confirms it, so that a damaged configuration is repaired", () => {
    const updated = (matches: boolean) => ({ entry, binary: { ...binary, package: { name: "etcd", matches } } });
    expect(isSettled(cluster(updated(true)))).to.equal(true);
    const { steps, blockers } = cluster({ ...updated(true), text: "" });
    expect(blockers).to.deep.equal([]);
    expect(steps.map(({ kind }) => kind)).to.include("writeFile");
    expect(cluster({ ...updated(false), text: "" }).steps).to.deep.equal([]);
  });

  it("is not captured if it is damaged", () => {
    expect(captured({ entry, binary: { ...binary, damage: "its loader is missing" } })).to.equal("7 100");
  });
});
