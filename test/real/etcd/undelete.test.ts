// Undelete's plans against a real API server and its controllers: which objects they accept, and what the controllers do with them.

import { join } from "node:path";
import { expect } from "chai";
import { openApiClient } from "../../../src/adapters/api-client";
import { localTransport } from "../../../src/adapters/local-node";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { systemClock } from "../../../src/adapters/system-clock";
import { openSnapshot, type Snapshot } from "../../../src/etcd-data/snapshot";
import type { ApiClient } from "../../../src/nodes/api/client";
import { parseEncryptionConfig } from "../../../src/objects/encryption";
import { findDeletions } from "../../../src/objects/plan/deletions";
import { planUndelete } from "../../../src/objects/plan/plan-undelete";
import { parseSelection } from "../../../src/objects/plan/selection";
import type { UndeleteStep } from "../../../src/objects/plan/undelete-plan";
import { applyUndelete } from "../../../src/objects/undelete/apply";
import { datedRevisions, revisionAt } from "../../../src/objects/undelete/history";
import { type Lives, recordStretch } from "../../../src/objects/undelete/lives";
import { indexKeySpace } from "../../../src/objects/undelete/object-index";
import { renderStepResult, stepAction } from "../../../src/objects/undelete/undelete-text";
import { createShop, describeShop, expectShop, type Kubectl } from "../../undelete/shop";
import { installKubernetes } from "../lab/binaries";
import { labOrSkip, openTimeoutMs, waitUntil } from "../lab/lab";
import { outputOf } from "../lab/run-process";
import { LoopbackCluster } from "./loopback-cluster";
import { type LoopbackKubernetes, startKubernetes } from "./loopback-kubernetes";
import { useEtcd } from "./use-etcd";

describe("undelete against a real API server", function () {
  this.timeout(4 * 60_000);
  const binaries = useEtcd("3.5");
  const link = new SessionLink("local", localTransport(false), { timeoutSeconds: 60 });
  const snapshots: Snapshot[] = [];
  let etcd: LoopbackCluster;
  let kubernetes: LoopbackKubernetes;
  let api: ApiClient;
  let startRevision = 0;
  const origin = { kind: "history", name: "etcd" } as const;
  const kubectl: Kubectl = (command, input) => kubernetes.kubectl(command, input);
  const field = (object: string, path: string) => kubectl(`get ${object} -o jsonpath='{${path}}'`);

  before(async function () {
    this.timeout(openTimeoutMs);
    const { directory } = labOrSkip(this, await installKubernetes("1.33.4"));
    etcd = await LoopbackCluster.create(binaries(), ["one"]);
    etcd.start("one");
    kubernetes = await startKubernetes(directory, etcd.member("one").clientUrl, etcd.folder);
    api = openApiClient(link, ["/nonexistent/admin.conf", kubernetes.kubeconfig]);
  });
  beforeEach(async () => {
    startRevision = (await takeSnapshot()).revision;
  });
  after(async () => {
    for (const snapshot of snapshots) snapshot.close();
    await api?.close();
    await link.close();
    await kubernetes?.close();
    await etcd?.close();
  });

  async function takeSnapshot(): Promise<Snapshot> {
    const file = join(etcd.folder, `${snapshots.length}.db`);
    await outputOf(binaries().etcdctl, ["--endpoints", etcd.member("one").clientUrl, "snapshot", "save", file]);
    const snapshot = openSnapshot(file);
    snapshots.push(snapshot);
    return snapshot;
  }

  /** Plans from the newest deletion. */
  async function planFromHistory(namespaces: readonly string[], objects: readonly string[] = []) {
    const snapshot = await takeSnapshot();
    const options = { keys: parseEncryptionConfig(kubernetes.encryptionConfig), namespaces };
    const [live, selection] = [indexKeySpace(snapshot, options), parseSelection(objects, namespaces, [])];
    const lives: Lives = new Map();
    const at = (revision: number) => ({ revision, atMs: undefined, origin }) as const;
    const stretch = recordStretch(lives, snapshot.entriesAt(startRevision), at(startRevision), options);
    for (const event of snapshot.events(startRevision)) stretch.add(event, at(event.revision));
    stretch.finish(at(snapshot.revision));
    return planUndelete(findDeletions(lives, live, selection).at(-1)?.objects() ?? new Map(), live, selection);
  }

  /** Returns the results other than a plain success. */
  async function apply(steps: readonly UndeleteStep[]): Promise<readonly string[]> {
    const options = { clock: systemClock(), isCancelled: () => false, onStart: () => {}, onEnd: () => {} };
    const results = await applyUndelete(api, steps, options);
    return results.filter(({ outcome, message }) => outcome !== "done" || message !== "").map(renderStepResult);
  }

  it("brings back a namespace with its definition, and finishes after an interruption at any step", async () => {
    await createShop(kubectl, "shop");
    const original = await describeShop(kubectl, "shop");
    await kubectl("delete namespace/shop crd/widgets.example.com");
    const { steps, leftOut } = await planFromHistory(["shop"]);
    expect(leftOut.map(({ object }) => object.kind)).to.include.members(["Pod", "Endpoints", "EndpointSlice"]);
    // Each round applies one step and plans again, as a run after a killed one does.
    for (let done = 0; done <= steps.length; done += 1) {
      const rest = (await planFromHistory(["shop"])).steps;
      expect(rest.map(stepAction)).to.have.members(steps.slice(done).map(stepAction));
      const next = rest.filter((step) => steps[done] !== undefined && stepAction(step) === stepAction(steps[done]));
      expect(await apply(next)).to.deep.equal([]);
    }
    await expectShop(kubectl, "shop", original);
  });

  it("brings back the custom resources of a deleted definition, and their dependents", async () => {
    const original = await describeShop(kubectl, "shop");
    await kubectl("delete crd/widgets.example.com");
    await kubectl("-n shop delete secret generated --ignore-not-found");
    expect(await apply((await planFromHistory([], ["crd/widgets.example.com"])).steps)).to.deep.equal([]);
    await expectShop(kubectl, "shop", original);
  });

  it("overwrites nothing that appears after the preview, and gives a Service new addresses if its own are taken", async () => {
    const [address = "", port = ""] = (
      await field("-n shop svc/web", ".spec.clusterIP} {.spec.ports[0].nodePort")
    ).split(" ");
    await kubectl("-n shop delete svc/web secret/db");
    const { steps } = await planFromHistory(["shop"], ["svc", "secret/db"]);
    await kubectl("-n shop create secret generic db --from-literal=password=newer");
    const spec = { type: "NodePort", clusterIP: address, ports: [{ port: 80, nodePort: Number(port) }] };
    await kubectl(
      "create -f -",
      JSON.stringify({ apiVersion: "v1", kind: "Service", metadata: { name: "taker" }, spec }),
    );
    const results = (await apply(steps)).join("\n");
    expect(results).to.contain("skipped: create Secret shop/db").and.not.to.contain("failed");
    expect(results).to.contain("new cluster IP").and.to.contain("new node port");
    expect(await field("-n shop secret/db", ".data.password")).to.equal(btoa("newer"));
    expect(await field("-n shop svc/web", ".spec.clusterIP"))
      .to.match(/^10\.96\./)
      .and.not.to.equal(address);
  });

  it("brings back a deleted volume with its claim, and never takes a volume from another claim", async () => {
    await kubectl("-n shop delete pvc/data pv/shop-data");
    expect(await apply((await planFromHistory(["shop"], ["pvc/data"])).steps)).to.deep.equal([]);
    await waitUntil("bound", async () => (await field("-n shop pvc/data", ".status.phase")) === "Bound");
    await kubectl("-n shop delete pvc/data");
    const { steps } = await planFromHistory(["shop"], ["pvc/data"]);
    await kubectl(`patch pv shop-data --type merge -p '{"spec":{"claimRef":{"name":"other","uid":null}}}'`);
    expect((await apply(steps)).slice(0, 2)).to.deep.equal([
      "failed: reserve PersistentVolume shop-data for its claim shop/data: the volume has changed since the preview",
      "not run: create PersistentVolumeClaim shop/data: an object that it may need has failed",
    ]);
    const second = await planFromHistory(["shop"], ["pvc/data"]);
    expect(second.notes.map(({ code }) => code)).to.deep.equal(["volume-lost"]);
    expect(await apply(second.steps)).to.deep.equal([]);
    expect(await field("pv/shop-data", ".spec.claimRef.name")).to.equal("other");
    expect(await field("-n shop pvc/data", ".spec.volumeName")).to.equal("");
  });

  it("brings back the other usual kinds, a large Secret, a token and the default account's settings", async () => {
    const image = "--image registry.local/app:1";
    await kubectl("create namespace mixed");
    await waitUntil("the default account", () => kubectl("-n mixed get serviceaccount default"));
    const commands = [
      `patch serviceaccount default -p '{"imagePullSecrets":[{"name":"pull"}],"automountServiceAccountToken":false}'`,
      `run bare ${image}`,
      `create job once ${image}`,
      `create cronjob nightly ${image} --schedule '0 0 1 1 *'`,
      "create role system:reader --verb get --resource pods",
      "create rolebinding reader --role system:reader --serviceaccount mixed:default",
      "create service clusterip headless --clusterip None",
      "create ingress door --rule 'a.example/=headless:80'",
      "create pdb budget --selector a=b --min-available 1",
      "create quota limit --hard pods=10",
    ];
    for (const command of commands) await kubectl(`-n mixed ${command}`);
    const large = { metadata: { name: "large" }, stringData: { data: "x".repeat(1_000_000) } };
    await kubectl("-n mixed create -f -", JSON.stringify({ apiVersion: "v1", kind: "Secret", ...large }));
    const metadata = { name: "token", annotations: { "kubernetes.io/service-account.name": "default" } };
    const token = { apiVersion: "v1", kind: "Secret", type: "kubernetes.io/service-account-token", metadata };
    await kubectl("-n mixed create -f -", JSON.stringify(token));
    const readToken = async () => (await field("-n mixed secret/token", ".data.token")) || undefined;
    const oldToken = await waitUntil("a token", readToken);
    const list = () => kubectl("-n mixed get job,cj,role,rolebinding,svc,ing,pdb,quota,secret -o name");
    const original = await list();
    await kubectl("delete namespace mixed");
    expect(await apply((await planFromHistory(["mixed"])).steps)).to.deep.equal([]);
    expect(await list()).to.equal(original);
    expect(await field("-n mixed pod/bare", ".spec.containers[0].image")).to.equal("registry.local/app:1");
    expect(await field("-n mixed sa/default", ".imagePullSecrets[0].name} {.automountServiceAccountToken")).to.equal(
      "pull false",
    );
    expect(await field("-n mixed svc/headless", ".spec.clusterIP")).to.equal("None");
    expect(await field("-n mixed secret/large", ".data.data")).to.equal(btoa("x".repeat(1_000_000)));
    expect(await waitUntil("a new token", readToken)).not.to.equal(oldToken);
  });

  it("refuses while the namespace is still being deleted", async () => {
    await kubectl(`-n mixed patch secret large -p '{"metadata":{"finalizers":["example.com/hold"]}}'`);
    await kubectl("delete namespace mixed --wait=false");
    const { steps, blockers } = await planFromHistory(["mixed"]);
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["undelete-terminating"]);
  });

  it("finds the revision of a time from the renewals of leases", async () => {
    const renewal = () => field("-n kube-system lease/kube-controller-manager", ".spec.renewTime");
    await kubectl("create configmap early");
    const createdAtMs = Date.now();
    await waitUntil("a renewal", async () => Date.parse(await renewal()) > createdAtMs);
    const atMs = Date.now();
    await kubectl("create configmap late");
    const snapshot = await takeSnapshot();
    const { revision = 0 } = revisionAt(datedRevisions(snapshot.events(0), []), atMs) ?? {};
    const createdAt = (name: string) => snapshot.get(`/registry/configmaps/default/${name}`)?.createRevision ?? 0;
    expect(revision).to.be.within(createdAt("early"), createdAt("late") - 1);
  });
});
