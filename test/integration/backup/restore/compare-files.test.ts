// Compares a backup's files with a node's, and with what the snapshot needs.

import { join } from "node:path";
import { expect } from "chai";
import { compareNode } from "../../../../src/backup/restore/compare-files";
import { needsOf } from "../../../../src/backup/snapshot/needs";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { encryptedSecret } from "../../../backup/create/backup-nodes";
import { writeArchive } from "../../../backup/repository/archives";
import { useDirectory } from "../../../backup/repository/stored-backups";
import { keySpaceOf, keyValue } from "../../../etcd-data/key-spaces";
import { Authority } from "../../../real/lab/certificates";
import { expectRejection } from "../../../wording";

const [ca, config] = ["/etc/kubernetes/pki/ca.crt", "/etc/kubernetes/enc.yaml"];
const secret = Buffer.alloc(32, 1);
const configWith = (key: Buffer) =>
  `kind: EncryptionConfiguration\nresources: [{ resources: [secrets], providers: [{ aesgcm: { keys: [{ name: k, secret: "${key.toString("base64")}" }] } }] }]`;
const podWith = (name: string, ...flags: string[]) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name },
  spec: {
    containers: [{ name, image: name, command: [name, ...flags], volumeMounts: [{ name: "etc", mountPath: "/etc" }] }],
    volumes: [{ name: "etc", hostPath: { path: "/etc" } }],
  },
});

describe("the comparison of a node with a backup", () => {
  const directory = useDirectory();
  let own: Record<string, string>;
  let anew: Record<string, string>;
  beforeEach(async () => {
    const create = async (name: string) => (await Authority.create(join(directory(), name))).own.certificate;
    own = { [ca]: await create("own"), [config]: configWith(secret) };
    anew = { [ca]: await create("anew"), [config]: configWith(Buffer.alloc(32, 2)) };
  });

  async function compare(onNode, inBackup, { mode = "missing", encrypts = true, isRestored = false, ...more } = {}) {
    const staticPods = {
      "kube-apiserver": podWith("kube-apiserver", ...(encrypts ? [`--encryption-provider-config=${config}`] : [])),
      "kube-controller-manager": podWith("kube-controller-manager", `--root-ca-file=${ca}`),
    };
    const nodes = { "cp-0": { access: { kind: "local" }, staticPods, files: more.declared } };
    const archive = inBackup && { ...(await writeArchive(join(directory(), "b.tgz"), inBackup)), ...more.archive };
    const bundle = keyValue("/registry/configmaps/kube-system/kube-root-ca.crt", `k8s\0\n\x06ca.crt\x12${own[ca]}\x1a`);
    const readNeeds = () => needsOf(keySpaceOf([bundle, encryptedSecret("login", "k", secret)]));
    const files = { mode, archives: archive ? { "cp-0": archive } : {} };
    const request = {
      controlPlane: controlPlaneSchema.parse({ nodes }),
      files,
      readNeeds: more.declared ? undefined : readNeeds,
    };
    const collect = async (_step, { path }) => ({
      kind: "done",
      ...(await writeArchive(path, onNode, new Date(9000))),
    });
    return (await compareNode(request, { collect }, "cp-0", isRestored)).files;
  }
  const unfit = { otherCas: [ca], lackingKeys: ["k8s:enc:aesgcm:v1:k"] };
  const fit = { otherCas: [], lackingKeys: [] };

  it("finds another CA and another key from the snapshot alone", async () => {
    expect(await compare(own, undefined)).to.deep.include(fit);
    expect(await compare(anew, undefined)).to.deep.include(unfit);
  });

  it("finds a declared API server that would not decrypt", async () => {
    for (const backup of [undefined, own])
      expect((await compare(own, backup, { encrypts: false })).lackingKeys).to.deep.equal(unfit.lackingKeys);
  });

  it("judges the files that the node would have afterwards", async () => {
    expect(await compare(anew, own)).to.deep.include({ ...unfit, delivery: undefined });
    expect(await compare(anew, own, { mode: "replace" })).to.deep.include({ ...fit, replaced: [config, ca] });
    expect(await compare({}, own)).to.deep.include({ ...fit, missing: [config, ca] });
  });

  it("has no secret", async () => {
    expect(JSON.stringify(await compare({}, own))).not.to.contain(secret.toString("base64"));
  });

  it("says when the backup's files were written again", async () => {
    expect((await compare(own, own, { mode: "replace" })).writtenAtSeconds).to.deep.equal({ [ca]: 9, [config]: 9 });
  });

  it("keeps what has changed since the data was restored, unless it is a CA", async () => {
    const later = { mode: "replace", isRestored: true };
    expect((await compare({ ...own, [config]: `${own[config]}\n` }, own, later)).replaced).to.deep.equal([]);
    expect((await compare(anew, own, later)).replaced).to.include(ca);
  });

  it("leaves declared files to the plan if no data is restored", async () => {
    const declared = { [config]: { kind: "key", fingerprint: `sha256:${"a".repeat(64)}` } };
    expect((await compare({}, own, { declared })).missing).to.deep.equal([ca]);
  });

  it("rejects an archive with another checksum [guard: restore-archive-wrong-checksum]", async () => {
    await expectRejection(compare({}, own, { archive: { sha256: "0".repeat(64) } }), "input");
  });
});
