// What an undelete plans, from objects in memory.

import { expect } from "chai";
import { type JsonObject, valueAt } from "../../src/core/json";
import type { KeyValue } from "../../src/etcd-data/key-space";
import { definitionAsV1 } from "../../src/objects/plan/definitions";
import { parseSelection } from "../../src/objects/plan/selection";
import type { UndeletePlan } from "../../src/objects/plan/undelete-plan";
import { pendingAnnotation } from "../../src/objects/undelete/document";
import { revisionAt } from "../../src/objects/undelete/history";
import { renderUndeletePlan, stepAction } from "../../src/objects/undelete/undelete-text";
import { keyValue } from "../etcd-data/key-spaces";
import { expectError, expectWording } from "../wording";
import { claim, namespace, ownedBy, plan, shop, stored, volume } from "./objects";

const outline = ({ steps }: UndeletePlan) => steps.map(({ kind, object }) => `${kind} ${object.name}`);
const codes = ({ notes }: UndeletePlan) => notes.map(({ code }) => code);
const terminating = { deletionTimestamp: "2026-01-01T00:00:00Z" };

function created({ steps }: UndeletePlan, name: string): JsonObject {
  const step = steps.find((found) => found.kind === "create" && found.object.name === name);
  return step?.kind === "create" ? step.document.json : expect.fail(`${name} is not created`);
}

describe("the plan of an undelete", () => {
  it("creates data before workloads and owners, and leaves out what controllers create", () => {
    const found = plan(shop, [volume("Retain")]);
    expect(outline(found)).to.deep.equal([
      ...["create shop", "create widgets.example.com", "create generated", "reserveVolume disk", "create data"],
      ...["create web", "create web-1", "create web", "create blue", "link generated", "create limit"],
    ]);
    expect(created(found, "generated").metadata).to.deep.equal({
      name: "generated",
      namespace: "shop",
      annotations: { [pendingAnnotation]: "uid-generated" },
    });
    expectWording(renderUndeletePlan(found));
  });

  it("has no step for an object that exists, and says if it is another one by that name [guard: undelete-existing-object]", () => {
    const live = [namespace, stored("Secret", "shop/a"), stored("Secret", "shop/b", {}, { uid: "newer" })];
    const found = plan([namespace, stored("Secret", "shop/a", { data: {} }), stored("Secret", "shop/b")], live);
    expect(found.steps).to.deep.equal([]);
    expect(found.notes.map(({ code, object }) => `${code} ${object.name}`)).to.deep.equal(["replaced b"]);
  });

  it("adds the namespace, definition and dependents of a named object, and nothing else", () => {
    expect(outline(plan(shop, [], { objects: ["widgets.example.com/blue"] }))).to.deep.equal([
      ...["create shop", "create widgets.example.com", "create generated", "create blue", "link generated"],
    ]);
  });

  it("selects a type in all namespaces, honors --exclude, and reports what matches nothing", () => {
    const found = plan(shop, [], {
      objects: ["Secrets", "deploy/typo"],
      namespaces: [],
      exclude: ["secret/generated"],
    });
    expect(outline(found)).to.deep.equal(["create db"]);
    expect(found.unmatched).to.deep.equal(["deploy/typo"]);
  });

  it("refuses a typo that would bring back more than was meant", () => {
    const refused = [
      { exclude: ["secert/generated"] },
      { exclude: ["secret/generatd"] },
      { exclude: ["wigdet"] },
      { objects: ["secret", "db"] },
    ].map((selection) => plan(shop, [], selection));
    expect(refused.flatMap(({ steps }) => steps)).to.deep.equal([]);
    expectWording(
      refused.flatMap(({ blockers }) => blockers.map(({ message, nextStep }) => `${message}; ${nextStep}`)),
    );
    for (const selection of [{ exclude: ["cronjob", "widgets"] }, { objects: ["secret", "cronjob", "widget"] }])
      expect(plan(shop, [], selection).blockers).to.deep.equal([]);
  });

  it("brings back a left-out object that is named, without an owner that is gone", () => {
    const found = plan(shop, [namespace], { objects: ["pod/web-1-a"] });
    expect(valueAt(created(found, "web-1-a"), "metadata", "ownerReferences")).to.equal(undefined);
    expect(codes(found)).to.deep.equal(["owner-gone"]);
  });

  it("refers to the present UID of an owner that was created again", () => {
    const found = plan(shop, [namespace, stored("Widget", "shop/blue", {}, { uid: "newer" })], {
      objects: ["secrets"],
    });
    expect(outline(found)).to.deep.equal(["create generated"]);
    expect(created(found, "generated")).to.have.nested.property("metadata.ownerReferences[0].uid", "newer");
  });

  it("finishes an object that an interrupted run has created", () => {
    const unfinished = stored(
      "Secret",
      "shop/generated",
      {},
      { uid: "new", annotations: { [pendingAnnotation]: "uid-generated" } },
    );
    const live = [namespace, unfinished, stored("CustomResourceDefinition", "widgets.example.com")];
    expect(outline(plan(shop, live, { objects: ["widget/blue"] }))).to.deep.equal(["create blue", "link generated"]);
    expect(outline(plan(shop, live, { objects: ["svc"] }))).to.deep.equal(["create web"]);
  });

  const volumeCases: readonly (readonly [string, readonly KeyValue[], readonly KeyValue[], string, string])[] = [
    ["is Released", [], [volume("Retain")], "reserveVolume disk,create data", "volume-kept"],
    ["may be erased", [], [volume("Delete")], "reserveVolume disk,create data", "volume-at-risk"],
    ["was deleted but retained", [volume("Retain")], [], "create disk,create data", "volume-kept"],
    ["was erased", [volume("Delete")], [], "create data", "volume-lost"],
    ["belongs to another claim", [volume("Retain")], [volume("Retain", "other")], "create data", "volume-lost"],
  ];
  for (const [state, source, live, steps, code] of volumeCases)
    it(`plans a claim whose volume ${state} [guard: undelete-onto-claimed-volume]`, () => {
      const found = plan([claim, ...source], [namespace, ...live]);
      expect([outline(found).join(), codes(found)]).to.deep.equal([steps, [code]]);
      expect(valueAt(created(found, "data"), "spec", "volumeName")).to.equal(
        code === "volume-lost" ? undefined : "disk",
      );
    });

  it("reserves a returning volume by name, so that Kubernetes does not release it", () => {
    const { spec } = created(plan([claim, volume("Retain")], [namespace]), "disk");
    expect(valueAt(spec, "claimRef")).to.deep.equal({ namespace: "shop", name: "data" });
  });

  it("keeps Endpoints that were written by hand, and leaves out a pod's own claim", () => {
    const scratch = stored("PersistentVolumeClaim", "shop/scratch", {}, ownedBy("v1", "Pod", "a"));
    const found = plan([stored("Service", "shop/db"), stored("Endpoints", "shop/db"), scratch], [namespace]);
    expect(found.steps.map(({ object }) => object.kind)).to.deep.equal(["Service", "Endpoints"]);
  });

  it("sends a custom resource as a served version", () => {
    const versions = [{ name: "v1" }, { name: "v2", served: true }];
    const definition = stored("CustomResourceDefinition", "widgets.example.com", { spec: { versions } });
    const found = plan([stored("Widget", "shop/blue")], [namespace, definition]);
    expect(found.steps[0]?.path).to.equal("/apis/example.com/v2/namespaces/shop/widgets/blue");
    expect(created(found, "blue").apiVersion).to.equal("example.com/v2");
  });

  it("converts a definition from before Kubernetes 1.16, with its conversion webhook", () => {
    const conversion = { strategy: "Webhook", webhookClientConfig: { url: "u" }, conversionReviewVersions: ["v1"] };
    const spec = { version: "v1", preserveUnknownFields: true, conversion };
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    expect(definitionAsV1({ apiVersion: "apiextensions.k8s.io/v1beta1", spec }).spec).to.deep.equal({
      versions: [{ name: "v1", served: true, storage: true, schema, additionalPrinterColumns: [] }],
      conversion: { strategy: "Webhook", webhook: { clientConfig: { url: "u" }, conversionReviewVersions: ["v1"] } },
    });
  });

  it("refuses a namespace that is still being deleted, an unreadable object, and another cluster's objects [guard: undelete-from-other-cluster]", () => {
    const encrypted = (prefix: string) => keyValue("/registry/secrets/shop/db", `k8s:enc:${prefix}:data`);
    const refused = [
      plan(shop, [stored("Namespace", "shop", {}, terminating)]),
      plan([...shop, encrypted("aescbc:v1:old")], []),
      plan([...shop, encrypted("kms:v2:vault")], []),
      plan([keyValue("/registry/secrets/shop/db", "k8s\0\n\x7f")], []),
      plan([...shop, stored("Namespace", "kube-system")], [stored("Namespace", "kube-system", {}, { uid: "other" })]),
    ];
    expect(refused.flatMap(({ steps }) => steps)).to.deep.equal([]);
    const blockers = refused.flatMap((found) => found.blockers);
    expectWording(blockers.map(({ reason, message, nextStep }) => `${reason}: ${message}; ${nextStep}`));
    expect(plan([namespace, encrypted("kms:v2:vault")], [], { exclude: ["secret/db"] }).steps).to.have.length(1);
  });

  it("warns if the source is from the middle of the deletion", () => {
    const found = plan([stored("Namespace", "shop", {}, terminating)], []);
    expect(codes(found)).to.deep.equal(["deletion-under-way"]);
    expect(created(found, "shop").metadata).to.deep.equal({ name: "shop" });
  });

  it("keeps a name from changing the request's path or the terminal", () => {
    const [step] = plan([stored("Role", "shop/a b?\x1b[2J")], [namespace]).steps;
    expect(step?.path).to.match(/\/roles\/a%20b%3F%1B%5B2J$/);
    expect(step && stepAction(step)).not.to.contain("\x1b");
  });

  it("rejects an empty or malformed selection", () => {
    expectError(() => parseSelection([], [], []), "input");
    expectError(() => parseSelection(["shop/secret/db"], [], []), "input");
    expectError(() => parseSelection([], ["a,b"], []), "input");
    expectError(() => parseSelection(["ns/other"], ["shop"], []), "input");
  });
});

describe("etcd's history as a source", () => {
  it("errs toward the past when the nodes' clocks differ, and does not reach before its start", () => {
    const dated = [10, 30, 20, 40].map((atMs, revision) => ({ revision, atMs }));
    expect([5, 25, 99].map((atMs) => revisionAt(dated, atMs)?.revision)).to.deep.equal([undefined, 0, 3]);
  });
});
