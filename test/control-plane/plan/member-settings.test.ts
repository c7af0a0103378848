// Plans edits of etcd's own settings, in the files of a systemd unit and in a static pod's manifest.

import { expect } from "chai";
import { flagsInDoubt } from "../../../src/control-plane/plan/files/unknown-effect";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import { refuseOnNode } from "../../../src/control-plane/plan/undo/files";
import { isForecast } from "../../../src/control-plane/step";
import { mapValues } from "../../../src/core/json";
import { podSettings } from "../../../src/etcd/pod-launch";
import { sha256Of } from "../../../src/nodes/files/record";
import { entryDigest } from "../../../src/nodes/files/tree/checksums";
import { seen } from "../../../src/nodes/observation";
import { changedFilesIn } from "../../../src/runs/record/changed-file";
import { shownSecrets } from "../../../src/runs/record/plan-secrets";
import { changedFilesOf } from "../../../src/runs/undo/changed-files";
import { advance } from "../../../src/simulator";
import { observeNode } from "../../../src/simulator/observe/node";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const environment = "/etc/etcd.env";
const unit = "/etc/systemd/system/etcd.service";
const dropIn = `${unit}.d/10-site.conf`;
const configuration = "/etc/etcd/etcd.yaml";
const unitText = `[Service]\nEnvironmentFile=-${environment}\nExecStart=/usr/local/bin/etcd\n`;
const databaseBytes = 10_000_000;

/** The text of each file by path. Undefined declares the file as absent. */
type Texts = Record<string, string | undefined>;

function podSite() {
  const controlPlane = structuredClone(etcdDeclaration());
  const world = advance(kubeadmWorld(), 200);
  const observations = Object.keys(controlPlane.nodes).map((node) =>
    structuredClone(observeNode(world, node, controlPlane)),
  );
  for (const { node, etcd } of observations) {
    Object.assign(etcd.value.status.value, { dbSizeBytes: databaseBytes, dbSizeInUseBytes: databaseBytes });
    etcd.value.settings = { running: podSettings(controlPlane.nodes[node].staticPods.etcd).effective };
  }
  return { controlPlane, observations };
}

type Site = ReturnType<typeof podSite>;

function withFlag(flag: string): Site {
  const site = structuredClone(podSite());
  for (const { staticPods } of Object.values(site.controlPlane.nodes))
    staticPods.etcd.spec.containers[0].command.push(flag);
  return site;
}

/** Three members under systemd. `edit` returns the declared files that differ from the live ones, and `damage` the reverse. */
function unitSite(edit: (texts: Texts) => Texts, damage: (texts: Texts) => Texts = () => ({})): Site {
  const { controlPlane, observations } = podSite();
  controlPlane.etcd.runner = { kind: "systemd", unit: "etcd.service", environmentFile: environment };
  for (const observed of observations) {
    const { name, peerUrl, clientUrl } = controlPlane.etcd.members[observed.node];
    const variables = `ETCD_NAME=${name}\nETCD_DATA_DIR=/var/lib/etcd\nETCD_INITIAL_ADVERTISE_PEER_URLS=${peerUrl}
ETCD_LISTEN_PEER_URLS=${peerUrl}\nETCD_ADVERTISE_CLIENT_URLS=${clientUrl}\nETCD_LISTEN_CLIENT_URLS=${clientUrl}\n`;
    const texts = { [environment]: variables, [unit]: unitText };
    const declared = { ...texts, ...edit(texts) };
    const live: Texts = { ...texts, ...damage(texts) };
    const files = mapValues(declared, (content) => ({
      kind: "configuration",
      services: ["etcd"],
      ...(content === undefined ? { absent: true } : { content }),
    }));
    Object.assign(controlPlane.nodes[observed.node], { staticPods: {}, files });
    observed.manifests = seen([]);
    observed.files = seen({
      files: Object.keys(declared).map((path) =>
        live[path] === undefined ? { path, state: "missing" } : { path, state: "present", text: live[path] },
      ),
      readers: [{ service: "etcd", startedAtSeconds: observed.host.value.timeSeconds - 100 }],
    });
  }
  return { controlPlane, observations };
}

const adding = (line: string) => (texts: Texts) => ({ [environment]: `${texts[environment]}${line}\n` });
const planOf = ({ controlPlane, observations }: Site) =>
  planControlPlane(controlPlane, observations, { ...noHistory, lastRevision: 1 });
const nextSteps = (site: Site) =>
  planOf(site)
    .steps.filter((step) => !isForecast(step))
    .map(({ node, kind }) => `${node} ${kind}`);

function expectRefusal(site: Site, reason: string): void {
  const { steps, blockers } = planOf(site);
  expect(steps).to.deep.equal([]);
  expect(blockers.map((blocker) => blocker.reason)).to.deep.equal([reason, reason, reason]);
  expectWording([blockers[0].message, blockers[0].nextStep]);
}

describe("an edit of the files of etcd's unit", () => {
  const harmful: Record<string, (texts: Texts) => Texts> = {
    "a small quota [guard: write-harmful-etcd-settings]": adding("ETCD_QUOTA_BACKEND_BYTES=8192"),
    "a quota without room to grow": adding(`ETCD_QUOTA_BACKEND_BYTES=${databaseBytes + 1}`),
    "another data directory": adding("ETCD_DATA_DIR=/var/lib/etcd2"),
    "no data directory": (texts) => ({ [environment]: texts[environment].replace(/ETCD_DATA_DIR.*/, "") }),
    "another WAL directory": adding("ETCD_WAL_DIR=/wal"),
    "another name": adding("ETCD_NAME=other"),
    "another peer URL": adding("ETCD_INITIAL_ADVERTISE_PEER_URLS=https://192.0.2.9:2380"),
    "another peer listener": adding("ETCD_LISTEN_PEER_URLS=https://0.0.0.0:12380"),
    "another client listener": adding("ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:12379"),
    "an absent environment file": () => ({ [environment]: undefined }),
    "an absent unit": () => ({ [unit]: undefined }),
    "a flag in the unit, next to a harmless edit": (texts) => ({
      ...adding("ETCD_MAX_WALS=7")(texts),
      [unit]: unitText.replace("bin/etcd", "bin/etcd \\\n  --quota-backend-bytes 8192"),
    }),
    "a variable in a drop-in": () => ({ [dropIn]: '[Service]\nEnvironment="ETCD_WAL_DIR=/my wal" A=b\n' }),
    "a command in a drop-in": () => ({ [dropIn]: "[Service]\nExecStart=\nExecStart=/bin/etcd --data-dir=/srv/%p\n" }),
    "a configuration file, which replaces the variables": (texts) => ({
      ...adding(`ETCD_CONFIG_FILE=${configuration}`)(texts),
      [configuration]: "snapshot-count: 5\n",
    }),
  };
  for (const [title, edit] of Object.entries(harmful))
    it(`is refused before any write: ${title}`, () => expectRefusal(unitSite(edit), "file-not-loadable"));

  const harmless: Record<string, (texts: Texts) => Texts> = {
    "a quota that fits": adding("ETCD_QUOTA_BACKEND_BYTES=20000000"),
    "the default quota": adding("ETCD_QUOTA_BACKEND_BYTES=0"),
    "no quota": adding("ETCD_QUOTA_BACKEND_BYTES=-1"),
    "the same directory": adding("ETCD_DATA_DIR=/var/lib/etcd/"),
    "a listener on all addresses": adding("ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379"),
    "a variable that the environment file overrides": () => ({ [dropIn]: "[Service]\nEnvironment=ETCD_NAME=%H\n" }),
  };
  for (const [title, edit] of Object.entries(harmless))
    it(`is made: ${title}`, () => expect(nextSteps(unitSite(edit))).to.deep.equal(["cp-0 writeFile"]));

  it("does not keep damage on the nodes from being repaired", () => {
    for (const damage of [adding("ETCD_DATA_DIR=/typo"), () => ({ [environment]: undefined, [unit]: undefined })])
      expect(nextSteps(unitSite(() => ({}), damage))).to.include("cp-0 writeFile");
    const stray = () => ({ [dropIn]: "[Service]\nEnvironment=ETCD_WAL_DIR=/typo\n" });
    expect(nextSteps(unitSite(() => ({ [dropIn]: undefined }), stray))).to.deep.equal(["cp-0 archiveFile"]);
  });

  it("is refused if it leaves the data directory to a package's unit", () => {
    const site = unitSite(harmful["no data directory"]);
    for (const { node, files } of site.observations) {
      site.controlPlane.nodes[node].files[unit] = { kind: "packaged", services: ["etcd"] };
      files.value.files[1].text = undefined;
    }
    expectRefusal(site, "file-not-loadable");
  });

  it("is refused if the declaration has the new WAL directory too, but the log was not moved", () => {
    const site = unitSite(adding("ETCD_WAL_DIR=/wal"));
    site.controlPlane.etcd.walDirectory = "/wal";
    for (const { etcd } of site.observations) etcd.value.data.state = "incomplete";
    const { steps, blockers } = planOf(site);
    expect(steps).to.deep.equal([]);
    expect(blockers.filter(({ reason }) => reason === "file-not-loadable")).to.have.length(3);
  });
});

describe("an edit whose effect cannot be worked out", () => {
  const script = "/usr/local/bin/start-etcd";
  const scriptText = (name: string) => `#!/bin/sh\nexec /usr/local/bin/etcd --data-dir="$(cat /etc/${name})"\n`;
  const wrapped = (name: string) => ({
    [unit]: unitText.replace("/usr/local/bin/etcd", script),
    [script]: scriptText(name),
  });
  const edited = () =>
    unitSite(
      () => wrapped("new"),
      () => wrapped("old"),
    );

  it("is refused [guard: edit-etcd-file-with-unknown-effect]", () => {
    expectRefusal(edited(), "file-not-loadable");
    expect(planOf(edited()).blockers[0].nextStep.toString()).to.include("quorate capture --update");
    expectRefusal(
      unitSite(() => ({ [dropIn]: "[Service]\nEnvironment=ETCD_WAL_DIR=/%H\n" })),
      "file-not-loadable",
    );
  });

  it("is made if it puts back the last applied file", () => {
    const { controlPlane, observations } = edited();
    const lastApplied = mapValues(controlPlane.nodes, ({ files }) =>
      mapValues(files, (file) => ({ declared: entryDigest(file) })),
    );
    const { steps } = planControlPlane(controlPlane, observations, { ...noHistory, lastRevision: 1, lastApplied });
    expect(steps.map(({ kind }) => kind)).to.include("writeFile");
  });

  it("is refused for a stopped member's lost file before the first up", () => {
    const site = unitSite(
      () => wrapped("new"),
      () => ({ ...wrapped("old"), [script]: undefined }),
    );
    for (const { etcd } of site.observations) etcd.value.status = { kind: "unknown", detail: "no answer" };
    const { steps, blockers } = planOf(site);
    expect(steps.map(({ kind }) => kind)).not.to.include("writeFile");
    expect(blockers.map(({ message }) => message).join()).to.include("could not work out etcd's");
  });

  it("is made if it only sets another variable", () => {
    const site = unitSite(
      (texts) => ({ ...wrapped("old"), ...adding("ETCD_MAX_WALS=7")(texts) }),
      () => wrapped("old"),
    );
    expect(nextSteps(site)).to.deep.equal(["cp-0 writeFile"]);
  });

  it("is possible in a Pod that a script starts, but not in kubeadm's", () => {
    const pod = podSite().controlPlane.nodes["cp-0"].staticPods.etcd;
    const flagsOf = (own: typeof pod) =>
      flagsInDoubt({ path: script, oldText: "a", newText: "b" }, { before: undefined, after: undefined, pod: own });
    expect(flagsOf(pod)).to.deep.equal([]);
    const started = structuredClone(pod);
    started.spec.containers[0].command = [script];
    expect(flagsOf(started)).to.include("data-dir");
    expect(flagsOf(undefined)).to.include("data-dir");
  });
});

describe("a quota while no member answers", () => {
  function refusals(site: Site, sizes: readonly (number | undefined)[]): string {
    for (const [index, { etcd }] of site.observations.entries()) {
      etcd.value.status = { kind: "unknown", detail: "no answer" };
      etcd.value.data.databaseBytes = sizes[index];
    }
    return planOf(site)
      .blockers.map(({ message }) => message)
      .filter((message) => message.includes("quota"))
      .join();
  }
  const withQuota = (bytes: number) => unitSite(adding(`ETCD_QUOTA_BACKEND_BYTES=${bytes}`));
  const measured = Array(3).fill(databaseBytes);

  it("must fit the database files [guard: quota-of-stopped-database]", () => {
    expect(refusals(withQuota(8192), measured)).to.include(`has ${databaseBytes} bytes`);
    expect(refusals(withQuota(2 * databaseBytes), measured)).to.equal("");
  });

  it("is not lowered if a size is unknown [guard: lower-quota-of-unknown-database]", () => {
    for (const sizes of [[], [databaseBytes]])
      expect(refusals(withQuota(2 * databaseBytes), sizes)).to.include("is unknown");
  });

  it("may be raised, or kept even if the database is full", () => {
    expect(refusals(withQuota(2 ** 32), [])).to.equal("");
    expect(refusals(unitSite(adding("ETCD_MAX_WALS=7")), Array(3).fill(2 ** 31 + 1))).to.equal("");
  });
});

describe("an edit of etcd's manifest", () => {
  for (const flag of [
    "--quota-backend-bytes=8192 [guard: write-harmful-etcd-manifest]",
    "--data-dir=/var/lib/etcd2",
    "--name=other",
    "--initial-advertise-peer-urls=https://192.0.2.9:2380",
    "--listen-client-urls=https://0.0.0.0:12379",
  ])
    it(`is refused before any write: ${flag}`, () => expectRefusal(withFlag(flag.split(" ")[0]), "etcd-node-unready"));

  it("is refused if it turns on a quota that the database does not fit", () => {
    const off = withFlag("--quota-backend-bytes=-1").controlPlane;
    const site = withFlag("--snapshot-count=5");
    for (const { node, etcd } of site.observations) {
      const running = podSettings(off.nodes[node].staticPods.etcd).effective;
      etcd.value.settings = { running };
      etcd.value.service.quotaBytes = running.quotaBytes;
      etcd.value.status.value.dbSizeBytes = 3 * 2 ** 30;
    }
    expect(planOf(site).steps).to.deep.equal([]);
    expect(planOf(site).blockers[0].message).to.include("would refuse writes");
  });
});

describe("a larger quota for a full database", () => {
  function full(site: Site): Site {
    for (const { etcd } of site.observations) {
      etcd.value.service.quotaBytes = databaseBytes;
      etcd.value.status.value.dbSizeInUseBytes = databaseBytes / 2;
      etcd.value.alarms = seen([{ memberId: etcd.value.status.value.memberId, alarm: "NOSPACE" }]);
    }
    return site;
  }
  const sites: Record<string, (bytes: number) => Site> = {
    file: (bytes) => unitSite(adding(`ETCD_QUOTA_BACKEND_BYTES=${bytes}`)),
    manifest: (bytes) => withFlag(`--quota-backend-bytes=${bytes}`),
  };
  for (const [place, siteWith] of Object.entries(sites)) {
    it(`is loaded from a ${place} by every member before the repair [guard: compact-before-larger-quota]`, () => {
      const { steps, blockers } = planOf(full(siteWith(2 * databaseBytes)));
      const kinds = steps
        .map(({ kind }) => kind)
        .filter((kind) => /restartService|StartMember|Snapshot|Compact|Defrag|Disarm/.test(kind));
      expect(blockers).to.deep.equal([]);
      expect(kinds.slice(0, 3)).to.deep.equal(Array(3).fill(place === "file" ? "restartService" : "etcdStartMember"));
      expect(kinds.at(-1)).to.equal("etcdDisarmAlarms");
      expect(steps.filter((step) => !isForecast(step))).to.have.length(1);
    });

    it(`does not delay the repair if the ${place} is refused`, () =>
      expect(nextSteps(full(siteWith(databaseBytes + 1))).join()).to.match(/^cp-\d etcdSaveSnapshot$/));
  }
});

describe("undo of an edit of etcd's environment file", () => {
  /** Returns the refusals after a run that wrote `added`. Its restart appended `rewritten`, and someone else `later`. */
  function refusals(added: string, rewritten: string, later = ""): readonly string[] {
    const { controlPlane, observations } = unitSite(adding(added));
    const place = { node: "cp-0", path: environment };
    const file = controlPlane.nodes["cp-0"].files[environment];
    const write = (text: string, changedAtSeconds: number) =>
      Object.assign(observations[0].files.value.files[0], { text, sha256: sha256Of(text), changedAtSeconds });
    const ended = (step: object) => {
      const outcome = { kind: "done", replaced: { archived: "/archived", writtenAtSeconds: 100 } };
      const event = { kind: "step-ended", step, outcome, observations };
      return { kind: "step-ended", ...changedFilesIn(event, controlPlane, shownSecrets) };
    };
    const written = ended({ kind: "writeFile", ...place, source: { kind: "text", text: file.content } });
    write(file.content + rewritten, 120);
    const settled = ended({ kind: "settleFiles", node: "cp-0", as: "finished", records: [place] });
    expect(changedFilesOf([settled])).to.deep.equal([]);
    if (later !== "") write(file.content + rewritten + later, 200);
    const [changed] = changedFilesOf([written, settled]);
    expect(changed.archived).to.equal("/archived");
    const earlier = { ...changed, file };
    return refuseOnNode(earlier, controlPlane, observations, [earlier]).map(({ reason }) => reason);
  }
  const membership = "ETCD_INITIAL_CLUSTER_STATE=existing\n";

  for (const added of ["ETCD_SNAPSHOT_COUNT=5", "ETCDCTL_PASSWORD=hunter2hunter2"]) {
    it(`accepts the membership settings that the restart wrote: ${added}`, () =>
      expect(refusals(added, membership)).to.deep.equal([]));

    it(`refuses another edit during or after the run: ${added} [guard: undo-over-edit-during-run]`, () => {
      expect(refusals(added, `${membership}ETCD_MAX_WALS=7\n`)).to.deep.equal(["undo-changed"]);
      expect(refusals(added, membership, "ETCD_MAX_WALS=7\n")).to.deep.equal(["undo-changed"]);
    });
  }
});
