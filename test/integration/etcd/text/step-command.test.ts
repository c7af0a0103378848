import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { readTemplate, templateNames } from "../../../../src/core/template";
import { parseYamlText } from "../../../../src/core/yaml-text";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { resolveMembers } from "../../../../src/etcd/settings";
import { type EtcdStep, etcdStepKind } from "../../../../src/etcd/steps";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import { declare, id, type RunnerKind } from "../../../etcd/plan/builders";

const sha256 = "a".repeat(64);
const path = "/var/lib/etcd-snapshots/x.db";

function oneOfEach(runner: RunnerKind): Readonly<Record<EtcdStep["kind"], EtcdStep>> {
  const [at] = resolveMembers(declare(3, runner));
  if (at === undefined) throw new Error("no member");
  const base = { node: "cp-0", reason: "it's broken; $(reboot)", subject: "cp-0", at };
  const place =
    runner === "static-pod"
      ? {
          fileName: "etcd.yaml",
          manifestDirectory: "/etc/kubernetes/manifests",
          pausedDirectory: "/var/lib/quorate/archive/paused",
        }
      : undefined;
  const initialCluster = [
    { name: "cp-0", peerUrl: "https://cp-0.lab:2380" },
    { name: "cp-1", peerUrl: "https://cp-1.lab:2380" },
  ];
  const manifest = runner === "static-pod" ? { apiVersion: "v1", kind: "Pod" } : undefined;
  const pausedDirectory = "/var/lib/quorate/archive/paused";
  return {
    etcdSaveSnapshot: { kind: "etcdSaveSnapshot", ...base, path, databaseBytes: 8_000_000_000, fileTool: "etcdutl" },
    etcdCollectSnapshot: { kind: "etcdCollectSnapshot", ...base, path, sha256, localFile: "/keep/a.db" },
    etcdDeliverSnapshot: {
      kind: "etcdDeliverSnapshot",
      ...base,
      path,
      sha256,
      localFile: "kept.db",
      fileTool: "etcdutl",
    },
    etcdQuarantineData: { kind: "etcdQuarantineData", ...base, memberId: id(0xabc) },
    etcdStopMember: { kind: "etcdStopMember", ...base, place, timeoutSeconds: 60 },
    etcdRemoveMember: { kind: "etcdRemoveMember", ...base, memberId: id(0xabc), memberName: "cp-1" },
    etcdArchiveData: { kind: "etcdArchiveData", ...base },
    etcdMakeMemberDirectory: { kind: "etcdMakeMemberDirectory", ...base },
    etcdAddMember: {
      kind: "etcdAddMember",
      ...base,
      memberName: "cp-1",
      peerUrl: "https://cp-1.lab:2380",
      isLearner: true,
    },
    etcdStartMember: { kind: "etcdStartMember", ...base, initialCluster, token: "etcd-cluster", manifest, place },
    etcdPromoteMember: {
      kind: "etcdPromoteMember",
      ...base,
      memberId: id(0xabc),
      promotedClientUrl: "https://cp-1.lab:2379",
    },
    etcdMoveLeader: { kind: "etcdMoveLeader", ...base, toMemberId: id(0xabc) },
    etcdUpdatePeerUrl: { kind: "etcdUpdatePeerUrl", ...base, memberId: id(0xabc), peerUrl: "https://cp-1.lab:2380" },
    etcdCompact: { kind: "etcdCompact", ...base, revision: 1200, databaseBytes: 10_000_000 },
    etcdDefragment: { kind: "etcdDefragment", ...base, databaseBytes: 10_000_000, sizeMaxBytes: 1_932_735_283 },
    etcdDisarmAlarms: { kind: "etcdDisarmAlarms", ...base },
    etcdRestoreSnapshot: {
      kind: "etcdRestoreSnapshot",
      ...base,
      path,
      sha256,
      databaseBytes: 10_000_000,
      token: "quorate-night-one",
      initialCluster: initialCluster.slice(0, 1),
      fileTool: "etcdutl",
      canBumpRevision: true,
    },
    etcdPauseMember: { kind: "etcdPauseMember", ...base, place },
    etcdResumeService: { kind: "etcdResumeService", ...base },
    etcdStopWriters: {
      kind: "etcdStopWriters",
      ...base,
      writers: [
        { kind: "static-pod", pod: "kube-apiserver" },
        { kind: "service", manager: "monit", name: "kube-apiserver" },
        { kind: "service", manager: "systemd", name: "kube-apiserver.service" },
      ],
      manifestDirectory: "/etc/kubernetes/manifests",
      pausedDirectory,
    },
    etcdWaitForMember: { kind: "etcdWaitForMember", ...base, isVoter: true, timeoutSeconds: 300 },
  };
}

describe("renderEtcdStep", () => {
  for (const runner of etcdRunnerNames)
    for (const [kind, step] of Object.entries(oneOfEach(runner))) {
      it(`marks each effect of ${kind} in order, in a script that dash and bash can parse (${runner})`, () => {
        const text = renderEtcdStep(step);
        expect([...text.matchAll(/^# effect: (\w+)$/gm)].map((match) => match[1])).to.deep.equal(
          etcdStepKind(step).effects,
        );
        for (const shell of ["dash", "bash"]) execFileSync(shell, ["-n"], { input: text });
        expect(text)
          .to.match(/^# cp-0: /)
          .and.to.contain("# why: it's broken; $(reboot)\n");
      });
    }

  // A missing function in `$(...)` does not stop a script, so a guard that calls it would let everything pass.
  it("defines every function whose output a step uses", () => {
    const namesIn = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name]) => name);
    const definition = /^ *(\w+_\w+)\(\)/gm;
    const known = namesIn(templateNames("").map(readTemplate).join("\n"), definition);
    for (const runner of etcdRunnerNames) {
      const steps = oneOfEach(runner);
      for (const step of [...Object.values(steps), { ...steps.etcdSaveSnapshot, isOfFiles: true }]) {
        const text = renderEtcdStep(step);
        const used = namesIn(text, /\$\((\w+)/g).filter((name) => known.includes(name));
        expect(namesIn(text, definition), `${step.kind} (${runner})`).to.include.members(used);
      }
    }
  });

  it("passes --learner only when adding a learner", () => {
    const step = oneOfEach("systemd").etcdAddMember;
    expect(renderEtcdStep(step)).to.contain("member add cp-1 --learner --peer-urls=https://cp-1.lab:2380");
    expect(renderEtcdStep({ ...step, isLearner: false } as EtcdStep)).to.contain("member add cp-1 --peer-urls=");
  });

  it("bumps the revision of a restore only if the version supports it", () => {
    const step = oneOfEach("systemd").etcdRestoreSnapshot;
    expect(renderEtcdStep(step))
      .to.contain("etcd_file snapshot restore")
      .and.to.contain("--bump-revision=1000000000 --mark-compacted");
    expect(renderEtcdStep({ ...step, canBumpRevision: false } as EtcdStep)).to.not.contain("bump");
  });

  it("prints a placeholder if the member ID is not known yet", () => {
    const step = { ...oneOfEach("systemd").etcdPromoteMember, memberId: undefined } as EtcdStep;
    expect(renderEtcdStep(step)).to.contain("member promote ID_FROM_MEMBER_ADD");
  });

  it("never deletes data, only its own staged or superseded files", () => {
    for (const runner of etcdRunnerNames)
      for (const step of Object.values(oneOfEach(runner)))
        for (const line of renderEtcdStep(step)
          .split("\n")
          .filter((text) => /(?<!-)\brm\b/.test(text)))
          expect(line, step.kind).to.match(
            /\.part|"\$partial"|quorate-staged|\$staged|\.quorate-restore|50-quorate-paused|paused\/etcd\.yaml|drop_parts|^ +find "\$old" -maxdepth 0 -type d -mtime \+7 |"\$old\.verified"|\[ "\$n" -le 20 \] \|\| \[ "\$old" = \S+ \] \|\| rm|"\$2\.verified"/,
          );
  });

  it("removes ETCD_FORCE_NEW_CLUSTER in every syntax that systemd accepts", () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-environment-"));
    try {
      const environmentFile = join(directory, "etcd.env");
      const forced = [
        "ETCD_FORCE_NEW_CLUSTER = true",
        "\tETCD_FORCE_NEW_CLUSTER=true",
        "export\tETCD_FORCE_NEW_CLUSTER=1",
      ];
      writeFileSync(environmentFile, ["ETCD_NAME=cp-0", ...forced].join("\n"));
      const { etcdStartMember: step } = oneOfEach("systemd");
      const at = { ...step.at, runner: { kind: "systemd" as const, unit: "quorate-test.service", environmentFile } };
      execFileSync("sh", ["-c", `systemctl() { :; }\n${renderEtcdStep({ ...step, at } as EtcdStep)}`]);
      expect(readFileSync(environmentFile, "utf8"))
        .to.match(/^ETCD_NAME=cp-0\nETCD_INITIAL_CLUSTER=/)
        .and.to.not.contain("FORCE");
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  for (const [what, before, after] of [
    [
      "continues after a comment",
      "initial-cluster:\n# all of them\n\n  cp-0=http://old:2380\nname: cp-0\n",
      "# all of them\nname: cp-0\n",
    ],
    [
      "ends the file after a comment",
      "name: cp-0\ninitial-cluster:\n# all of them\n  cp-0=http://old:2380",
      "name: cp-0\n# all of them\n",
    ],
    ["comes before the last comment", "name: cp-0\ninitial-cluster-state: new\n# end", "name: cp-0\n# end\n"],
    ["comes before a comment", "initial-cluster-state: new\n# who\nname: cp-0\n# end", "# who\nname: cp-0\n# end\n"],
  ] as const)
    it(`replaces only the setting in etcd's configuration file if its value ${what}`, () => {
      const directory = mkdtempSync(join(tmpdir(), "quorate-configuration-"));
      try {
        const configurationFile = join(directory, "etcd.yml");
        writeFileSync(configurationFile, before);
        const membershipPlace = { kind: "configuration-file" as const, path: configurationFile };
        const step = { ...oneOfEach("systemd").etcdStartMember, membershipPlace } as EtcdStep;
        execFileSync("sh", ["-c", `systemctl() { :; }\n${renderEtcdStep(step)}`]);
        const text = readFileSync(configurationFile, "utf8");
        expect(text.slice(0, after.length)).to.equal(after);
        expect(parseYamlText(text)).to.include({ name: "cp-0", "initial-cluster-state": "existing" });
      } finally {
        rmSync(directory, { recursive: true });
      }
    });
});
