// Runs step conditions in a real shell. If a condition fails, the step does nothing and reports what changed.

import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { outcomeOf } from "../../../../src/adapters/script-run";
import { renderStepScript } from "../../../../src/control-plane/text/step-script";
import { etcdDeclarationSchema } from "../../../../src/etcd/declaration";
import { parseWalHead } from "../../../../src/etcd/probe/wal-identity";
import { resolveMember } from "../../../../src/etcd/settings";
import type { StepCondition } from "../../../../src/etcd/step-condition";
import { schedulerStep } from "../../../builders";
import { expectWording } from "../../../wording";

const boundary = "0123456789abcdef";

// A WAL segment header for member 12c (a two-byte varint) of cluster 63.
const metadata = Buffer.from([0x08, 0xac, 0x02, 0x10, 0x63]);
const record = Buffer.concat([Buffer.from([0x08, 0x01, 0x10, 0x00, 0x1a, metadata.length]), metadata]);
const walHead = Buffer.concat([Buffer.from([record.length, 0, 0, 0, 0, 0, 0, 0]), record]).toString("base64");

function identityOf(head: string) {
  const identity = parseWalHead(head);
  if (identity === undefined) throw new Error("the sample names no member");
  return identity;
}

/** Returns a command that prints numbers as `etcdctl -w fields` does. */
function printFields(fields: Readonly<Record<string, number>>): string {
  return `printf '"%s" : %s\\n' ${Object.entries(fields).flat().join(" ")}`;
}

describe("the condition of a step", () => {
  let root: string;
  const data = () => join(root, "etcd");

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-condition-"));
    mkdirSync(join(root, "kubernetes/manifests"), { recursive: true });
    mkdirSync(join(data(), "member/wal"), { recursive: true });
    mkdirSync(join(data(), "member/snap"), { recursive: true });
    writeFileSync(join(data(), "member/wal/0.wal"), Buffer.from(walHead, "base64"));
    writeFileSync(join(data(), "member/snap/db"), "database");
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  /** Runs a step with the condition. Returns the outcome and whether the step took effect. */
  function run(condition: StepCondition) {
    const step = { ...schedulerStep(root), condition };
    const script = renderStepScript(step, { user: "al", host: "here" }, boundary);
    const env = { ...process.env, QUORATE_LOCK_FOLDER: join(root, "locks") };
    const { stdout, stderr, status } = spawnSync("sh", ["-s"], { input: script, encoding: "utf8", env });
    const ended = { stdout: Buffer.from(stdout), stderr, exitCode: status ?? undefined, isTimedOut: false };
    const outcome = outcomeOf(step, ended, stdout, boundary, 60);
    return { outcome, isDone: existsSync(join(step.manifestDirectory, step.fileName)) };
  }
  /** `value` is a path or URL that the message must contain. */
  const expectChanged = (condition: StepCondition, value = "") => {
    const { outcome, isDone } = run(condition);
    expect(outcome.kind, JSON.stringify(outcome)).to.equal("changed");
    const message = outcome.kind === "changed" ? outcome.message : undefined;
    expect(message).to.contain(value);
    expectWording(message);
    expect(isDone).to.equal(false);
  };
  const expectDone = (condition: StepCondition) =>
    expect(run(condition)).to.deep.equal({ outcome: { kind: "done" }, isDone: true });

  it("passes if the data belongs to the planned member", () => {
    const identity = identityOf(walHead);
    expectDone({ data: { kind: "present", directory: data(), identity } });
  });

  it("fails if the data is gone or belongs to another member [guard: etcd-data-is-gone, etcd-data-of-another-member]", () => {
    const identity = identityOf(walHead);
    const other = { memberId: identity.clusterId, clusterId: identity.memberId };
    expectChanged({ data: { kind: "present", directory: data(), identity: other } }, data());
    rmSync(join(data(), "member/wal/0.wal"));
    expectChanged({ data: { kind: "present", directory: data() } }, data());
  });

  it("lets a member join only without data, and a BOSH job only if its member directory exists [guard: etcd-join-with-data, etcd-join-without-member-directory]", () => {
    expectChanged({ data: { kind: "blank", directory: data(), isJoining: false } }, data());
    rmSync(join(data(), "member"), { recursive: true });
    expectChanged({ data: { kind: "blank", directory: data(), isJoining: true } }, data());
    expectDone({ data: { kind: "blank", directory: data(), isJoining: false } });
  });

  it("fails if a paused manifest is back in place [guard: etcd-manifest-is-back]", () => {
    const manifest = join(root, "etcd.yaml");
    writeFileSync(manifest, "");
    expectChanged({ data: { kind: "paused", manifest } }, manifest);
    rmSync(manifest);
    expectDone({ data: { kind: "paused", manifest } });
  });

  it("fails if a leaderless member has a leader again [guard: etcd-leader-is-back, etcd-leader-check-cannot-run, etcd-leader-check-timed-out]", () => {
    const tool = join(root, "etcdctl");
    const members = { "cp-0": { name: "cp-0", peerUrl: "http://cp-0:2380", clientUrl: "http://cp-0:2379" } };
    const declared = { runner: { kind: "systemd" }, members, client: { command: [tool] } };
    const leaderless = resolveMember(etcdDeclarationSchema.parse(declared), "cp-0") ?? expect.fail("no member");
    const answer = (Leader: number) => {
      writeFileSync(tool, `#!/bin/sh\n${printFields({ DBSize: 20480, Leader, RaftTerm: 4 })}\n`);
      chmodSync(tool, 0o755);
    };
    answer(881);
    expectChanged({ leaderless });
    rmSync(tool);
    expectChanged({ leaderless });
    writeFileSync(tool, "#!/bin/sh\necho 'Error: context deadline exceeded' >&2; exit 1\n", { mode: 0o755 });
    expectChanged({ leaderless }, "timed out");
    answer(0);
    expectDone({ leaderless });
  });

  it("passes if enough voters respond individually, and otherwise names the failing voters [guard: etcd-too-few-voters, etcd-voter-is-behind]", () => {
    const tool = join(root, "etcdctl");
    // cp-4 was bootstrapped again and has another cluster ID. cp-5 has the same cluster ID but no data.
    const header = (clusterId: number, revision: number) =>
      printFields({ ClusterID: clusterId, MemberID: 7, Revision: revision, RaftTerm: 2 });
    writeFileSync(
      tool,
      `#!/bin/sh
case "$*" in
*cp-1*) ${header(99, 1000)} ;;
*cp-2*) echo "Error: etcdserver: permission denied" >&2; exit 1 ;;
*cp-6*) echo "OCI runtime exec failed: permission denied" >&2; exit 1 ;;
*cp-4*) ${header(98, 1000)} ;;
*cp-5*) ${header(99, 1)} ;;
*learner*--consistency=s*) ${header(99, 990)} ;;
*guarded*) echo "Error: etcdserver: rpc not supported for learner" >&2; exit 1 ;;
*foreign*--consistency=s*) ${header(98, 1000)} ;;
*) exit 1 ;; esac\n`,
    );
    chmodSync(tool, 0o755);
    const members = { "cp-0": { name: "cp-0", peerUrl: "http://cp-0:2380", clientUrl: "http://cp-0:2379" } };
    const declared = { runner: { kind: "systemd" }, members, client: { command: [tool] } };
    const at = resolveMember(etcdDeclarationSchema.parse(declared), "cp-0") ?? expect.fail("no member");
    const voters = (clientUrls: readonly string[], learnerUrls: readonly string[] = []) => ({
      voters: {
        at,
        clientUrls: [...clientUrls, ...learnerUrls],
        learnerUrls,
        clusterId: identityOf(walHead).clusterId,
        revision: 1000,
        needed: 2,
      },
    });
    for (const silent of ["http://cp-3:2379", "http://cp-4:2379", "http://cp-5:2379", "http://cp-6:2379"])
      expectChanged(voters(["http://cp-1:2379", silent]), silent);
    expectChanged(voters(["http://cp-1:2379"], ["http://foreign:2379"]), "http://foreign:2379");
    expectChanged(voters(["http://cp-1:2379", "http://learner:2379"]), "http://learner:2379");
    expectDone(voters(["http://cp-1:2379", "http://cp-2:2379", "http://cp-3:2379"]));
    rmSync(join(root, "kubernetes/manifests/kube-scheduler.yaml"));
    expectDone(voters(["http://cp-1:2379"], ["http://learner:2379"]));
    // A learner rejects authentication requests.
    rmSync(join(root, "kubernetes/manifests/kube-scheduler.yaml"));
    expectDone(voters(["http://cp-1:2379"], ["http://guarded:2379"]));
  });

  it("does not count a voter whose address is answered by another member, as behind a load balancer [guard: etcd-voter-is-silent-or-foreign]", () => {
    const tool = join(root, "etcdctl");
    const respondAs = (memberId: number) => printFields({ ClusterID: 99, MemberID: memberId, Revision: 5 });
    const routeSecondTo = (memberId: number) =>
      writeFileSync(tool, `#!/bin/sh\ncase "$*" in *cp-2*) ${respondAs(memberId)} ;; *) ${respondAs(300)} ;; esac\n`, {
        mode: 0o755,
      });
    const members = { "cp-0": { name: "cp-0", peerUrl: "http://cp-0:2380", clientUrl: "http://cp-0:2379" } };
    const declared = { runner: { kind: "systemd" }, members, client: { command: [tool] } };
    const at = resolveMember(etcdDeclarationSchema.parse(declared), "cp-0") ?? expect.fail("no member");
    const { memberId, clusterId } = identityOf(walHead);
    const memberIds = { "http://cp-1:2379": memberId, "http://cp-2:2379": clusterId };
    const voters = {
      at,
      clientUrls: Object.keys(memberIds),
      learnerUrls: [],
      memberIds,
      clusterId,
      revision: 5,
      needed: 2,
    };
    routeSecondTo(300);
    expect(run({ voters })).to.nested.include({ "outcome.kind": "changed", isDone: false });
    routeSecondTo(99);
    expectDone({ voters });
  });
});
