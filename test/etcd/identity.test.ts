// A twin has the addresses, the names, the CA and the cluster ID of the stack's cluster. Only its identity differs.

import { expect } from "chai";
import { type CopyIdentity, type Identity, ownershipOf } from "../../src/etcd/identity";
import { id, membership, nodeNames } from "./plan/builders";

const { clusterId, members } = membership(nodeNames(3));
const memberIds = members.map((member) => member.id);
const [uid, otherUid] = ["1", "2"].map((digit) => `${digit.repeat(8)}-0000-4000-8000-000000000000`);
const first = { clusterId, createdBySeconds: 100, startedEmpty: true, marks: [100, 7] };
const restored = { clusterId: id(77), createdBySeconds: 900, marks: [900] };
const bare: Identity = { uid: undefined, caKeyIds: ["ca"], generations: [first], isRecorded: true };
const bareRestored = { ...bare, generations: [first, restored] };
const kubernetes = { ...bareRestored, uid };
const twin = { clusterId, createdBySeconds: 50, startedEmpty: true, marks: [50, 8], caKeyIds: ["ca"] };

const cases: Record<string, readonly (readonly [title: string, copy: CopyIdentity, cluster: Identity])[]> = {
  own: [
    ["a file with the UID, whatever its members", { kubeSystem: { uid }, memberIds: [id(5)] }, kubernetes],
    ["a backup from before a restore", { ...first, caKeyIds: ["ca"] }, bareRestored],
    ["a backup from before the CA was replaced", { ...first, caKeyIds: ["old"] }, bareRestored],
    [
      "the UID on nodes with a new CA, without a state",
      { ...twin, caKeyIds: ["old"], kubeSystem: { uid } },
      { ...kubernetes, generations: [], isRecorded: false },
    ],
    [
      "a backup from before kube-system's key was rotated",
      { ...first, kubeSystem: { uid: "sha256-a" } },
      { ...kubernetes, uid: "sha256-b" },
    ],
  ],
  foreign: [
    ["a twin with another UID", { ...first, kubeSystem: { uid: otherUid } }, kubernetes],
    ["data without kube-system", { ...first, kubeSystem: {} }, kubernetes],
    ["a clone with its own CA", { clusterId: id(5), caKeyIds: ["other"], kubeSystem: { uid } }, kubernetes],
    ["a twin without kube-system", twin, bareRestored],
    ["a twin whose log is purged", { clusterId, marks: [8], caKeyIds: ["ca"] }, bare],
    ["a twin's directory", { clusterId, createdBySeconds: 50, startedEmpty: true }, bare],
    ["a twin after its own restore", { clusterId: id(5), marks: [8], caKeyIds: ["ca"] }, bare],
    ["a file whose members never founded this cluster", { memberIds: [id(5)] }, bare],
    [
      "another CA than the empty nodes have",
      { ...twin, caKeyIds: ["other"] },
      { ...bare, generations: [], isRecorded: false },
    ],
  ],
  unknown: [
    ["a file that shows only the cluster ID", { memberIds }, bareRestored],
    ["a later ID, when the state is lost", { ...restored, caKeyIds: ["ca"] }, { ...bare, isRecorded: false }],
    ["an earlier ID, when the state begins after a restore", first, { ...bare, generations: [restored] }],
  ],
};

describe("ownershipOf", () => {
  for (const [kind, rows] of Object.entries(cases))
    for (const [title, copy, cluster] of rows)
      it(`is ${kind} for ${title}${title === "a twin with another UID" ? " [guard: take-other-clusters-data]" : ""}`, () => {
        expect(ownershipOf(copy, cluster).kind).to.equal(kind);
      });
});
