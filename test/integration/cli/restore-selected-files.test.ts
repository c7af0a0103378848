// Tests which backup and which files `quorate restore --files-only` takes with --path, --from and --replace-authorities.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { keyIdsIn } from "../../../src/certificates/key-material";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { compareFiles } from "../../../src/runs/restore/files";
import { chooseFilesSource } from "../../../src/runs/restore/files-source";
import { writeArchive } from "../../backup/repository/archives";
import { storeStackBackup, useDirectory } from "../../backup/repository/stored-backups";
import { observed } from "../../builders";
import { keySpaceOf } from "../../etcd-data/key-spaces";
import { Authority } from "../../real/lab/certificates";
import { expectRejection } from "../../wording";

type Files = Readonly<Record<string, string>>;

const pki = "/etc/kubernetes/pki";
const names = ["cp-0", "cp-1"];

describe("a restore of selected files", function () {
  this.timeout(120_000);
  const directory = useDirectory();
  let right: Files;
  let wrong: Files;
  beforeEach(async () => {
    const filesOf = async (name: string): Promise<Files> => {
      const { own } = await Authority.create(join(directory(), name));
      const keys = { [`${pki}/ca.crt`]: own.certificate, [`${pki}/ca.key`]: own.key, [`${pki}/sa.key`]: name };
      return { ...keys, [`${pki}/apiserver.key`]: name, "/etc/kubernetes/audit.yaml": name };
    };
    [right, wrong] = [await filesOf("right"), await filesOf("wrong")];
  });

  const pack = async (files: Files) => readFileSync((await writeArchive(join(directory(), "packed"), files)).file);
  async function backUp(day: string, ...files: readonly Files[]): Promise<void> {
    const archives = { "cp-0": await pack(files[0]), "cp-1": await pack(files[1]) };
    await storeStackBackup(join(directory(), "store"), day, { archives });
  }

  function sessionOf(options: object, { isRecorded = true, live = [{}, {}] as readonly Files[] } = {}) {
    const nodes = Object.fromEntries(names.map((node) => [node, { access: { kind: "ssh", host: node } }]));
    const recorded = { [`${pki}/ca.crt`]: keyIdsIn("certificate", right[`${pki}/ca.crt`]) };
    const controlPlane = controlPlaneSchema.parse({ nodes, backups: join(directory(), "store") });
    const collect = async ({ node }, { path }) => ({
      kind: "done",
      ...(await writeArchive(path, live[names.indexOf(node)])),
    });
    return {
      context: { cwd: directory(), env: {} },
      options: { files: "missing", filesOnly: true, ...options },
      site: { controlPlane, history: () => (isRecorded ? { lastAuthorities: recorded } : {}) },
      etcd: { members: {} },
      directory: directory(),
      nodes: { collect },
    };
  }
  const choose = (...args: Parameters<typeof sessionOf>) => chooseFilesSource(sessionOf(...args), { kind: "latest" });

  /** Returns what each node would get from a backup with the right files. */
  async function compare(options: object, live: readonly Files[]) {
    const fetchArchive = async (_node, file) => writeFileSync(file, tar);
    const tar = gunzipSync(await pack(right));
    const source = { backup: { nodes: names, fetchArchive }, keys: keySpaceOf([]) };
    const observations = names.map((node) => observed(node, []));
    const { nodes } = await compareFiles(sessionOf(options, { live }), source, observations, false);
    return Object.fromEntries(nodes.map(({ node, delivery }) => [node, delivery?.paths ?? []]));
  }

  it("skips the backups that were taken after the accident", async () => {
    const { [`${pki}/sa.key`]: _lost, ...withoutKey } = right;
    await backUp("2026-03-01", right, right);
    await backUp("2026-03-02", right, withoutKey);
    await backUp("2026-03-03", right, wrong);
    expect(await choose({ replaceAuthorities: true })).to.include({ id: "20260302T000000Z" });
    expect(await choose({ path: [`cp-1:${pki}/sa.key`] })).to.include({ id: "20260301T000000Z" });
    expect(await choose({ path: [`cp-1:${pki}/sa.key`], from: "cp-0" })).to.include({ id: "20260303T000000Z" });
  });

  it("needs --from if the nodes had different CAs and none is recorded [guard: replace-authorities-from-disputed-backup]", async () => {
    await backUp("2026-03-01", right, wrong);
    await expectRejection(choose({ replaceAuthorities: true }, { isRecorded: false }), "input");
    expect(await choose({ replaceAuthorities: true, from: "cp-0" }, { isRecorded: false })).to.include({
      kind: "backup",
    });
  });

  it("refuses a path or a node that is invalid, or that the backup lacks", async () => {
    await backUp("2026-03-01", right, right);
    for (const path of ["pki/ca.key", "cp-9:/etc", "/etc/none"])
      await expectRejection(choose({ path: [path] }), "input");
    await expectRejection(choose({ backup: "latest", from: "cp-9" }), "input");
  });

  it("writes only the named paths, to the named nodes, and replaces nothing", async () => {
    expect(await compare({ path: [`cp-1:${pki}/sa.key`] }, [{}, {}])).to.deep.equal({ "cp-1": [`${pki}/sa.key`] });
    expect(await compare({ path: [`${pki}/`] }, [{ ...right, [`${pki}/sa.key`]: "newer" }, {}])).to.deep.equal({
      "cp-0": [],
      "cp-1": [`${pki}/apiserver.key`, `${pki}/ca.crt`, `${pki}/ca.key`, `${pki}/sa.key`],
    });
  });

  it("replaces only the CAs and the service account keys that differ, the keys first", async () => {
    expect(await compare({ replaceAuthorities: true }, [right, wrong])).to.deep.equal({
      "cp-0": [],
      "cp-1": [`${pki}/ca.key`, `${pki}/sa.key`, `${pki}/ca.crt`],
    });
  });

  it("takes none of another node's own keys", async () => {
    const { "cp-1": paths } = await compare({ from: "cp-0", path: ["cp-1:/"] }, [{}, {}]);
    expect(paths).to.include(`${pki}/ca.key`).and.not.include(`${pki}/apiserver.key`);
  });
});
