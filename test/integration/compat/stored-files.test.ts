// Files that the releases stored open with today's code, and no data is lost. releases/README.md explains how they were written.

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "chai";
import { findStackDamage, listStackBackups, readSealedRecord } from "../../../src/backup/repository/local-backup-store";
import { fetchStackFile } from "../../../src/backup/repository/stack-backup";
import { withoutRemovedKeys } from "../../../src/core/consent/removed";
import { renderCheckpoint } from "../../../src/engine/checkpoint";
import { SecretValue } from "../../../src/engine/property-value";
import { findStack, openStack, requireState } from "../../../src/engine/stack";
import { parseFleet } from "../../../src/fleet/declaration";
import { nodeObservationSchema } from "../../../src/nodes/observation";
import { declaredResources } from "../../../src/provider/declared-resources";
import { runResultSchema } from "../../../src/reports/run-result";
import { observeNode, openWorldFile } from "../../../src/simulator";
import { findDrills, openDrills } from "../../../src/simulator/drill";
import { listRuns } from "../../../src/stack/run-history";
import { copySite, releasedPassphrase, releases, releasesDirectory, type Site } from "../../compat/site";

/** Blanks the ciphertexts, which differ on every encryption. */
const withoutCiphertexts = (text: string) => JSON.parse(text, (key, value) => (key === "ciphertext" ? "" : value));

for (const release of releases) {
  describe(`files stored by ${release}`, () => {
    let site: Site;
    before(() => {
      site = copySite(release);
    });
    after(() => site.remove());
    const locate = (stack: string) => ({ cwd: site.directory, stack, env: site.env });
    const json = (name: string) => JSON.parse(site.read(name));

    for (const [name, version] of [
      ["empty", 3],
      ["prod", 4],
    ] as const) {
      it(`a state of version ${version} is written back as it was read, and its secrets are decrypted`, async () => {
        const stack = await openStack(locate(name));
        const stored = withoutCiphertexts(requireState(stack));
        expect(stored.version).to.equal(version);
        const written = withoutCiphertexts(renderCheckpoint(stack.checkpoint, stack.crypter, new Date(0)));
        for (const { checkpoint } of [stored, written]) delete checkpoint.latest.manifest;
        expect(written).to.deep.equal(stored);
        if (name === "empty") return;
        expect(stack.checkpoint.resources[0]?.outputs.token).to.deep.equal(new SecretValue("not-a-real-token"));
        const { values, secretKeys } = stack.config.decrypt(stack.configCrypter);
        expect(values).to.have.keys("quorate:manifests", "quorate:nodes", "quorate:topology", "site:token");
        expect([secretKeys, values["site:token"]]).to.deep.equal([["site:token"], "not-a-real-token"]);
      });
    }

    it("the recorded inputs of a control plane are still valid, and get no new default", () => {
      const { resources } = JSON.parse(requireState(findStack(locate("prod")))).checkpoint.latest;
      const { inputs } = resources.find(({ type }: { type: string }) => type === "quorate:index:ControlPlane");
      const { __internal: _engine, ...declared } = withoutRemovedKeys(inputs);
      expect(declaredResources.ControlPlane.inputs.parse(declared)).to.deep.equal(declared);
    });

    it("a backup is verified, and each file is decrypted", async () => {
      const directory = fs.existsSync(site.path("backups"))
        ? site.path("backups")
        : path.join(releasesDirectory, release, "real-backups/stack");
      const folder = path.join(directory, fs.readdirSync(directory).join());
      const record = JSON.parse(fs.readFileSync(path.join(folder, "backup.json"), "utf8"));
      expect(listStackBackups(directory)).to.deep.equal([{ kind: "recorded", folder, record }]);
      expect(await findStackDamage(folder, record)).to.equal(undefined);
      for (const file of record.files) {
        const plain = site.path("plain");
        await fetchStackFile({ kind: "stack", id: "", folder, record }, file, releasedPassphrase, plain);
        const args = ["enc", "-d", "-aes-256-cbc", "-pbkdf2", "-iter", "600000", "-in", path.join(folder, file.name)];
        const expected = execFileSync("openssl", [...args, "-pass", `pass:${releasedPassphrase}`]);
        expect(fs.readFileSync(plain).equals(file.role === "pki" ? gunzipSync(expected) : expected)).to.equal(true);
      }
      // The first release had no seals.
      expect(await readSealedRecord(folder, releasedPassphrase)).to.deep.equal(
        release === "2c9218c" ? "unsealed" : record,
      );
    });

    it("a scenario of each kind opens as a drill", () => {
      const options = {
        isScripted: true,
        seed: undefined,
        parameters: {},
        renderStep: () => "",
        renderBoshStep: () => "",
      };
      const files = fs
        .readdirSync(site.path("scenarios"))
        .flatMap((name) => findDrills(site.path(`scenarios/${name}`)));
      expect(files.map(({ kind }) => kind)).to.have.members(["etcd", "pks", "kubeadm", "cloud-foundry"]);
      for (const file of files) expect(openDrills(file, options), file.name).to.have.length(1);
    });

    it("a simulated world keeps every node, and shows the fault that it was saved with", () => {
      const stored = json("world.json");
      const world = openWorldFile(site.path("world.json")).read();
      for (const node of Object.values<{ etcdData?: unknown }>(stored.nodes)) delete node.etcdData;
      expect(world).to.deep.include({ ...stored, version: 2 });
      const observation = observeNode(world, "cp-1");
      expect(JSON.stringify(observation)).to.include("executable file not found");
    });

    it("an observation matches today's schema", () => {
      // docs/upgrading.md has the new name of `leftovers`.
      const { leftovers, ...rest } = json("observation.json");
      const observation = leftovers === undefined ? rest : { ...rest, residue: leftovers };
      expect(nodeObservationSchema.parse(observation)).to.deep.equal(observation);
    });

    if (release === "2c9218c") return;

    it("a run in the history is read completely", () => {
      const [run, ...others] = listRuns(findStack(locate("prod")));
      expect(others).to.deep.equal([]);
      expect(run).to.deep.equal(json(`state/.quorate/runs/site/prod/${run?.id}.json`));
    });

    it("a JSON result matches today's schema", () => {
      expect(runResultSchema.parse(json("result.json"))).to.deep.equal(json("result.json"));
    });

    it("fleet.yaml gives each cluster its settings and the defaults", () => {
      const [cluster, ...others] = parseFleet("fleet.yaml", site.read("fleet.yaml"));
      expect([cluster?.name, others]).to.deep.equal(["seoul", []]);
      expect(cluster?.settings).to.have.keys("topology", "manifests", "nodes");
      expect(cluster?.settings.nodes).to.have.keys("cp-0", "cp-1", "cp-2");
    });
  });
}
