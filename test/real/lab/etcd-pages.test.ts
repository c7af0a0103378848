// Runs the commands of the backup and restore pages, exactly as printed, against three real hosts with etcd under systemd.

import { type EtcdReader, etcdPages } from "../../pages/etcd-pages";
import { type } from "../../pages/real-pages";
import { typePage } from "../../pages/typed-row";
import { useS3 } from "../etcd/s3-server";
import { installBackupTool } from "./binaries";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { Reader } from "./reader";

describe("documented commands on real etcd hosts", function () {
  this.timeout(10 * 60_000);
  this.bail();
  const s3 = useS3();
  let lab: SystemdEtcdLab;
  let reader: EtcdReader;

  before(async function () {
    this.timeout(openTimeoutMs);
    const age = labOrSkip(this, await installBackupTool("age")).directory;
    lab = labOrSkip(this, await openSystemdEtcdLab({ hostNames: ["cp-0", "cp-1", "cp-2"] }));
    await lab.writeKeys(20);
    reader = Object.assign(new Reader(lab), { s3: s3() });
    await type(
      `export PATH="$PATH:${age}/bin"`,
      "quorate init site -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11 -n cp-2=root@10.0.0.12",
      "cd site && quorate stack init prod && quorate up -s prod",
    )(reader);
  });
  after(async () => {
    reader?.remove();
    await lab?.close();
  });

  for (const [name, rows] of etcdPages.flatMap((table) => Object.entries(table)))
    it(`${name} works as printed, from \`${rows[0]?.types}\``, () => typePage(name, rows, reader));
});
