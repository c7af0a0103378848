// The outcome of every situation: its procedure, inventory, steps and plan, or its violations.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse as parseIni } from "ini";
import { parse } from "yaml";
import { deriveRecovery } from "../../src/kubespray/prove/recovery";
import { GroupTree } from "../../src/kubespray/read/group-tree";
import { parseIniInventory } from "../../src/kubespray/read/parse-ini";
import type { Procedure } from "../../src/kubespray/recovery";
import { expectWording } from "../wording";
import { recoveryOf, siteOf } from "./derived-situation";
import { provenSituations } from "./proven-situations";
import { refusedSituations } from "./refused-situations";
import { oneLost } from "./scripts/assessments";
import { settings, templates } from "./scripts/fake-host";
import { type SituationCase, three } from "./situation-case";
import { requestOf } from "./situations";
import { treeOfTag } from "./trees";

const rebuild = "control-plane-only";
const replace = "replace-members";
const restore = "restore-by-quorate";

/** The hosts are in group order, and each etcd host has its member name. */
const outcomes: Readonly<Record<string, readonly [procedure: Procedure["kind"], etcd: string, controlPlane: string]>> =
  {
    "all-etcd-lost-with-snapshot-and-pki": [restore, "cp1=etcd1 cp2=cp2 cp3=cp3", "cp1 cp2 cp3"],
    "control-plane-only": [rebuild, "e1=etcd1 e2=etcd2 e3=etcd3", "cp2 cp1"],
    "dual-stack-with-public-ipv6": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "etcd-events-turned-off": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "etcd-events-with-healthy-etcd": [rebuild, "cp1=etcd1 cp2=etcd2 cp3=etcd3", "cp1 cp3 cp2"],
    "etcd-version-of-the-site": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "group-vars-decide-data-folder": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "ipv6-only": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "last-of-three-broken-observed": [replace, "cp1=etcd1 cp2=etcd2 cp3=cp3", "cp1 cp2 cp3"],
    "lost-quorum-etcd-3.5-snapshot": [restore, "cp3=etcd3 cp1=cp1 cp2=cp2", "cp3 cp1 cp2"],
    "lost-quorum-etcd-3.6": [restore, "cp1=etcd1 cp2=cp2 cp3=cp3", "cp1 cp2 cp3"],
    "name-prefix-node1-node10": [replace, "node10=etcd2 node2=etcd3 node1=node1", "node10 node2 node1"],
    "no-api-server-answers": [replace, "cp1=etcd1 cp2=etcd2 cp3=cp3", "cp1 cp2 cp3"],
    "old-group-names-new-tag": [replace, "cp2=etcd2 cp3=etcd3 cp1=cp1", "cp2 cp3 cp1"],
    "old-group-names-v2.15": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "old-tag-with-newer-etcdctl": [replace, "cp1=etcd1 cp2=etcd2 cp3=cp3", "cp1 cp2 cp3"],
    "one-member-left-of-an-earlier-restore": [replace, "cp1=etcd1 cp2=cp2 cp3=cp3", "cp1 cp2 cp3"],
    "only-etcd1-broken": [replace, "cp2=etcd2 cp3=etcd3 cp1=cp1", "cp2 cp3 cp1"],
    "replacement-before-v2.25": [replace, "cp1=etcd1 cp2=etcd2 cp4=cp4", "cp1 cp2 cp4"],
    "replacement-under-a-new-name": [replace, "cp1=etcd1 cp3=etcd3 cp4=cp4", "cp1 cp3 cp4"],
    "single-etcd-lost-with-snapshot": [restore, "cp1=etcd1", "cp1"],
    "tacoplay-observed-second-survivor-ahead": [
      restore,
      "taco-w2=etcd5 taco-m1=taco-m1 taco-m2=taco-m2 taco-m3=taco-m3 taco-w1=taco-w1",
      "taco-m1 taco-m2 taco-m3",
    ],
    "tacoplay-snapshot": [
      restore,
      "taco-w1=etcd4 taco-m1=taco-m1 taco-m2=taco-m2 taco-m3=taco-m3 taco-w2=taco-w2",
      "taco-m1 taco-m2 taco-m3",
    ],
    "tacoplay-survivor-named": [
      restore,
      "taco-w1=etcd4 taco-m1=taco-m1 taco-m2=taco-m2 taco-m3=taco-m3 taco-w2=taco-w2",
      "taco-m1 taco-m2 taco-m3",
    ],
    "two-of-five-broken-names-observed": [replace, "n1=etcd3 n3=etcd5 n5=etcd4 n2=n2 n4=n4", "n1 n3 n2"],
    "what-ansible-only-warns-of": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
    "yaml-with-vault-and-comments": [replace, "cp1=etcd1 cp3=etcd3 cp2=cp2", "cp1 cp3 cp2"],
  };

/** Formats the fields that have a value on one line. */
function fieldsOf(data: object): string {
  return Object.entries(data)
    .filter(([, value]) => String(value ?? "") !== "")
    .map(([name, value]) => `${name}=${value}`)
    .join("; ");
}

describe("deriveRecovery", () => {
  for (const situation of provenSituations) {
    it(`proves ${situation.name}`, () => {
      const { files, proof } = recoveryOf(situation.name);
      const text = files["hosts.ini"] ?? files["hosts.yml"] ?? "";
      const { inventory } = siteOf({ ...situation, inventory: text });
      const tree = new GroupTree(inventory);
      const group = treeOfTag(situation.version).minor >= 16 ? "kube_control_plane" : "kube-master";
      const members = tree.hostsOf("etcd").map((host) => {
        const variables = inventory.hosts.find(({ name }) => name === host)?.variables;
        return `${host}=${variables?.find(({ name }) => name === "etcd_member_name")?.value}`;
      });
      expect([proof.procedure.kind, members.join(" "), tree.hostsOf(group).join(" ")]).to.deep.equal(
        outcomes[situation.name],
      );
      for (const broken of ["broken_etcd", `broken_${group}`])
        expect([tree.has(broken), tree.hostsOf(broken)], broken).to.deep.equal([true, []]);

      const { ETCD_HOSTS, CONTROL_PLANE_HOSTS, RESTORES, ...plan } = parse(files["settings.yml"] ?? "").quorate_plan;
      expect(ETCD_HOSTS).to.equal(tree.hostsOf("etcd").join(" "));
      expect(CONTROL_PLANE_HOSTS).to.equal(tree.hostsOf(group).join(" "));
      expect(RESTORES).to.equal(proof.procedure.kind === restore ? "yes" : "no");
      expect(files["finish.yml"].includes("load-etcd-settings")).to.equal(proof.procedure.kind === restore);
      expectWording([
        `plan: ${fieldsOf({ ...plan, EVENTS_ADVICE: undefined })}`,
        `extra variables: ${fieldsOf(parse(files["recovery-vars.yml"] ?? "{}"))}`,
        ...proof.preparation.map(({ kind, ...step }) => `step ${kind}: ${fieldsOf(step)}`),
        ...[...new Set(proof.changes.map(({ host }) => host))].map((host) => {
          const changes = proof.changes.filter((change) => change.host === host);
          return `changes of ${host}: ${changes.map(({ name, after }) => `${name}=${after}`).join("; ")}`;
        }),
        ...proof.followUp,
      ]);
    });
  }

  const claims: Readonly<Record<string, string>> = {
    verdict: " [guard: recovery-in-unsafe-cluster-state]",
    "declared-broken-but-healthy,observed-broken-not-declared": " [guard: recovery-of-healthy-host]",
    "data-source-behind": " [guard: recovery-from-source-behind]",
    "data-source-not-needed": " [guard: recovery-restore-over-quorum]",
  };
  for (const situation of refusedSituations) {
    it(`refuses ${situation.name}${claims[situation.refusedWith.join()] ?? ""}`, () => {
      const result = deriveRecovery(siteOf(situation), requestOf(situation), situation.facts);
      const violations = result.kind === "refused" ? result.violations : [];
      expect(violations.map(({ code }) => code)).to.deep.equal(situation.refusedWith);
      expectWording(
        violations.flatMap(({ message, smallestChange }) => [message, `  smallest change: ${smallestChange}`]),
      );
    });
  }

  it("returns no files if the recovery would change a host's variables [guard: recovery-with-failed-proof]", () => {
    const situation: SituationCase = {
      name: "replacement-with-other-variables",
      format: "ini",
      inventory: three,
      beside: { "host_vars/cp4.yml": "etcd_data_dir: /srv/other\n" },
      version: "v2.28.1",
      request: { replacements: [{ oldHost: "cp2", newHost: "cp4", address: "10.0.0.4" }] },
    };
    const result = deriveRecovery(siteOf(situation), requestOf(situation), undefined);
    expect(result.kind === "refused" && result.violations.map(({ code }) => code)).to.deep.equal(["proof-failed"]);
    expect(result).not.to.have.property("files");
  });

  it("keeps vaulted values, comments and quoted values in the inventory", () => {
    expectWording(recoveryOf("yaml-with-vault-and-comments").files["hosts.yml"]);
    expectWording(recoveryOf("replacement-under-a-new-name").files["hosts.ini"]);
  });

  it("explains its choices in notes", () => {
    expectWording([...new Set(provenSituations.flatMap(({ name }) => recoveryOf(name).proof.notes))].sort());
  });

  it("writes inventories that a plain INI reader reads the same", () => {
    for (const { name } of provenSituations.filter(({ format }) => format === "ini")) {
      const text = recoveryOf(name).files["hosts.ini"] ?? "";
      const sections: Readonly<Record<string, object>> = parseIni(text);
      const { groups } = parseIniInventory("hosts.ini", text);
      for (const group of groups.filter(({ children, variables }) => children.length + variables.length === 0))
        expect(Object.keys(sections[group.name] ?? {}), `${name}: ${group.name}`).to.deep.equal(
          group.hosts.map((host) => host.name),
        );
    }
  });
});

describe("the generated playbooks", () => {
  for (const { name, version } of provenSituations) {
    // Older releases accept Ansible 2.9, which rejects the keyword.
    const hasTimeout = treeOfTag(version).minor >= 20;
    it(`of ${name} have their scripts, and a timeout on every ${hasTimeout ? "play" : "script on a host"}`, () => {
      const { files } = recoveryOf(name);
      const text = ["preflight", "prepare", "finish", "verify"].map((file) => files[`${file}.yml`] ?? "").join("\n");
      const entries: readonly Record<string, unknown>[] = parse(text);
      expect(files["prepare.yml"]?.match(/^- .*/m)?.[0]).to.equal("- import_playbook: preflight.yml");
      for (const play of entries.filter((entry) => !("import_playbook" in entry))) {
        const title = String(play.name);
        expect(Number(play.timeout) > 0, title).to.equal(hasTimeout);
        expect(play.any_errors_fatal, title).to.equal(true);
        expect(play.hosts, title).to.not.be.empty;
        expect(play.tasks, title).to.not.be.empty;
        if (play.hosts !== "localhost")
          expect(JSON.stringify(play), title).not.to.match(/"command":"(?!timeout )[^"]*sh -s/);
      }
      const scripts = text.match(/(?<=quorate_scripts: \[).*(?=\])/g)?.flatMap((list) => list.split(", ")) ?? [];
      for (const path of ["common", ...scripts].map((script) => `scripts/${script}.sh`))
        expect(files[path], path).to.equal(readFileSync(join(templates, path), "utf8"));
    });
  }

  it("set the variables that the tests of the scripts assume", () => {
    const written = parse(recoveryOf("only-etcd1-broken").files["settings.yml"] ?? "");
    expect(written.quorate_settings).to.have.all.keys(Object.keys(settings));
    expect(written.quorate_plan).to.include.keys(Object.keys(oneLost.plan));
  });
});

describe("deriveRecovery: the command in the tacoplay recovery guide", () => {
  const command = (name: string): string => recoveryOf(name).command;

  it("matches the guide exactly, without a snapshot", () => {
    expect(command("tacoplay-survivor-named")).to.equal(
      "ansible-playbook -b -i inventory/sample/hosts.ini -e @inventory/sample/extra-vars.yml recover-k8s-control-plane.yml --limit etcd,kube_control_plane -e etcd_retries=10 --skip-tags=external-provisioner",
    );
  });

  it("matches the guide exactly, with a snapshot", () => {
    expect(command("tacoplay-snapshot")).to.equal(
      "ansible-playbook -b -i inventory/sample/hosts.ini -e @inventory/sample/extra-vars.yml recover-k8s-control-plane.yml --limit etcd,kube_control_plane -e etcd_snapshot=/home/sample/k8s_backup/etcd-snapshot.db -e etcd_retries=10 --skip-tags=external-provisioner",
    );
  });
});
