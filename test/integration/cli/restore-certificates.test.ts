// A restore checks the backup's certificates before it writes them.

import { join } from "node:path";
import { expect } from "chai";
import { withKeptFiles } from "../../../src/backup/repository/file-archive";
import { finalCertificates } from "../../../src/backup/restore/final-certificates";
import { describeCertificates } from "../../../src/certificates/probe/certificates";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { seen, unknown } from "../../../src/nodes/observation";
import { useDirectory } from "../../backup/repository/stored-backups";
import { observed } from "../../builders";
import { declare } from "../../etcd/plan/builders";
import { Authority, type Certificate } from "../../real/lab/certificates";

type Files = Record<string, string>;

describe("the certificates that a restore would write", () => {
  const directory = useDirectory();
  const ssl = "/etc/ssl/etcd/ssl";
  const expired = { validFrom: new Date("2020-01-01"), validUntil: new Date("2021-01-01") };
  const pair = (name: string, { certificate, key }: Certificate): Files => ({
    [`${ssl}/${name}.pem`]: certificate,
    [`${ssl}/${name}-key.pem`]: key,
  });
  const archive = (files: Files) => new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)]));
  let ca: Authority;
  let good: Files;
  const issue = async (name: string, change = {}) =>
    pair(name, await ca.issue({ commonName: name, alternativeNames: ["DNS:cp-0.lab"], ...change }));
  beforeEach(async () => {
    ca = await Authority.create(join(directory(), "ca"));
    good = { ...pair("ca", ca.own), ...(await issue("member-cp-0")), ...(await issue("admin-cp-0")) };
  });

  function refusals(
    changed: Files,
    { renews = false, kept = {} as Files, replaced = [] as string[], current = {} as Files, isRead = true } = {},
  ): string {
    const controlPlane = controlPlaneSchema.parse({
      nodes: { "cp-0": { access: { kind: "local" } } },
      etcd: declare(1, "systemd", { certificates: undefined }),
      ...(renews && { certificates: {} }),
    });
    const certificates = Object.entries(current).map(([path, pem]) => ({ path, pem }));
    const own = describeCertificates({ certificates, keys: [], hasKeys: true, kubeconfigs: [] });
    const node = observed("cp-0", [], { certificates: isRead ? seen(own) : unknown("cut off") });
    const host = node.host.kind === "seen" ? seen({ ...node.host.value, timeSeconds: Date.now() / 1000 }) : node.host;
    const files = withKeptFiles(archive({ ...good, ...changed }), archive(kept), Object.keys(kept));
    const missing = [`${ssl}/ca.pem`];
    const delivery = { paths: missing, links: [], localFile: "files.tar.gz", sha256: "a" };
    const nodes = [
      { node: "cp-0", missing, replaced, kept: [], delivery, certificates: finalCertificates(files, replaced) },
    ];
    const history = { lastRevision: 2, backups: [], backupFiles: { nodes } };
    return planOnce({ controlPlane, observations: [{ ...node, host }], history, request: "files" })
      .blockers.filter(({ reason }) => reason !== "restore-replaces-keys")
      .map(({ message }) => message)
      .join("\n");
  }

  it("pass if they are valid", () => expect(refusals({})).to.equal(""));

  it("replace nothing on a node whose own cannot be read [guard: restore-with-unread-certificates]", () => {
    const replaced = [`${ssl}/admin-cp-0.pem`];
    expect(refusals({}, { replaced })).to.equal("");
    expect(refusals({}, { replaced, isRead: false })).to.contain("could not read the certificates");
  });

  it("are refused if expired, unless the restore renews them or the node keeps its own", async () => {
    const old = await issue("member-cp-0", expired);
    expect(refusals(old)).to.contain("expired");
    expect(refusals(old, { renews: true })).to.equal("");
    expect(refusals(old, { kept: good })).to.equal("");
    expect(refusals({ ...old, [`${ssl}/ca-key.pem`]: "" }, { renews: true })).to.contain("expired");
  });

  it("are refused if they lack a name that no renewal adds", async () => {
    const moved = await issue("member-cp-0", { ...expired, alternativeNames: ["DNS:old.lab"] });
    expect(refusals(moved, { renews: true })).to.contain("cp-0.lab");
  });

  it("are refused with another key or CA, or if they are damaged", async () => {
    expect(refusals({}, { kept: { [`${ssl}/member-cp-0-key.pem`]: ca.own.key } })).to.contain("not match");
    expect(refusals(pair("ca", (await Authority.create(join(directory(), "other"))).own))).to.contain("not signed");
    expect(refusals({ [`${ssl}/ca.pem`]: "" })).to.contain("readable");
  });

  it("do not replace an API server's certificate with an expired one", async () => {
    const flags = `--tls-cert-file=${ssl}/api.pem --tls-private-key-file=${ssl}/api-key.pem`;
    const files = { ...(await issue("api", expired)), "/etc/kube-apiserver.env": flags };
    expect(refusals(files, { replaced: [`${ssl}/api.pem`] })).to.contain("expired");
    expect(refusals(files)).to.equal("");
  });

  it("do not take a name from the API server that it got after the backup", async () => {
    const flags = `--tls-cert-file=${ssl}/api.pem --tls-private-key-file=${ssl}/api-key.pem`;
    const files = { ...(await issue("api")), "/etc/kube-apiserver.env": flags };
    const [replaced, wider] = [[`${ssl}/api.pem`], { alternativeNames: ["DNS:cp-0.lab", "DNS:balancer.lab"] }];
    expect(refusals(files, { replaced, current: { ...good, ...(await issue("api")) } })).to.equal("");
    expect(refusals(files, { replaced, current: { ...good, ...(await issue("api", wider)) } })).to.contain(
      "balancer.lab",
    );
    const other = await Authority.create(join(directory(), "other"));
    const reinstalled = {
      ...pair("ca", other.own),
      ...pair("api", await other.issue({ commonName: "api", ...wider })),
    };
    expect(refusals(files, { replaced, current: reinstalled })).to.equal("");
  });

  it("do not replace a kubeconfig with an expired one, unless the restore renews it", async () => {
    const path = "/etc/kubernetes/scheduler.conf";
    const kubeconfig = async (change = {}) => {
      const { certificate } = await ca.issue({
        commonName: "system:kube-scheduler",
        alternativeNames: ["DNS:cp-0.lab"],
        ...change,
      });
      const cluster = `clusters:\n- cluster:\n    server: https://cp-0.lab:6443\n    certificate-authority-data: ${btoa(ca.own.certificate)}`;
      return { [path]: `${cluster}\nusers:\n- user:\n    client-certificate-data: ${btoa(certificate)}\n` };
    };
    const old = await kubeconfig(expired);
    expect(refusals(old, { replaced: [path] })).to.match(/scheduler.conf.*expired/);
    expect(refusals(old, { replaced: [path], renews: true })).to.equal("");
    expect(refusals(await kubeconfig(), { replaced: [path] })).to.equal("");
  });
});
