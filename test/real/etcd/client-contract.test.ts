// Quorate's etcd client and etcdctl must give the same answers. The cases of one version share a cluster and run in order.

import { copyFileSync } from "node:fs";
import { expect } from "chai";
import { answered, type EtcdAnswer } from "../../../src/etcd/observation";
import { type ClientSettings, TlsCluster } from "./tls-cluster";
import { useEtcd } from "./use-etcd";

type Observed = Awaited<ReturnType<ReturnType<TlsCluster["client"]>["observe"]>>;

/** Leaves out the text of failures, and the numbers that the queries themselves or an election change. */
function comparable({ answers, loggedMembers }: Observed, omitted: readonly string[] = []): object {
  const volatile = ["message", "raftIndex", "raftTerm", "dbSizeBytes", "dbSizeInUseBytes"];
  return JSON.parse(
    JSON.stringify({ answers, loggedMembers }, (key, value) => {
      if (omitted.includes(key)) return undefined;
      return volatile.includes(key) ? value !== 0 : value;
    }),
  );
}

/** Returns "seen" or the failure for status, members, alarms, read, key count and hash. */
function outcomes({ answers }: Observed): string {
  const all = Object.values<EtcdAnswer<unknown> | { kind: "not-requested" }>(answers);
  return all.map((answer) => (answer.kind === "failed" ? answer.failure : answer.kind)).join(" ");
}

/** etcdctl 3.4 prints why it could not connect only for `endpoint` commands. The others just time out. The planner reads the status. */
function withCauseOfStatus(observed: Observed): Observed {
  const { status } = observed.answers;
  const answers = Object.entries(observed.answers).map(([name, answer]) => {
    const hasNoCause = status.kind === "failed" && answer.kind === "failed" && answer.failure === "no-answer";
    return [name, hasNoCause ? status : answer];
  });
  return { ...observed, answers: Object.fromEntries(answers) };
}

const all = (outcome: string) => Array(6).fill(outcome).join(" ");

for (const minor of ["3.3", "3.4", "3.5", "3.6", "3.7"] as const) {
  describe(`the etcd client and etcdctl, on etcd ${minor}`, function () {
    this.timeout(120_000);
    const etcd = useEtcd(minor);
    let lab: TlsCluster;
    const etcdctl = (...args: string[]) => {
      const { exitCode, stdout, stderr } = lab.cluster.etcdctl(["cp-0"], ...args);
      expect(exitCode, stderr).to.equal(0);
      return stdout;
    };
    const serving = () => lab.cluster.untilServing(["cp-0", "cp-1"]);
    const restart = async (name: string, identity?: string, extra?: string[]) => {
      await lab.cluster.stop(name);
      lab.start(name, identity, extra);
      await serving();
    };

    /** Observes a member both ways, and returns the client's observation. */
    async function agreed(name: string, expected: string, given: ClientSettings = {}): Promise<Observed> {
      // Both skip the earlier hash if the first one was slow, so it is compared only under a generous timeout.
      const isHealthy = expected === all("seen");
      const settings = isHealthy ? { ...given, timeoutSeconds: 120 } : given;
      const omitted = isHealthy ? [] : ["earlier"];
      const [own, tool] = await Promise.all([
        lab.client(name, settings).observe(),
        lab.client(name, { ...settings, usesEtcdctl: true }).observe(),
      ]);
      expect(outcomes(own), JSON.stringify(own.answers)).to.equal(expected);
      expect(comparable(own, omitted), JSON.stringify(tool.answers)).to.deep.equal(
        comparable(minor === "3.4" ? withCauseOfStatus(tool) : tool, omitted),
      );
      expect([own.isDirect, tool.isDirect]).to.deep.equal([!expected.includes("denied"), false]);
      return own;
    }

    before(async () => {
      lab = await TlsCluster.open(etcd());
      await serving();
      for (let key = 0; key < 12; key += 1) etcdctl("put", `key${key % 7}`, String(key));
      await serving();
    });
    after(() => lab?.close());

    it("agree on a healthy member, by address and by name", async () => {
      const { answers } = await agreed("cp-0", all("seen"));
      expect(answered(answers.keyCount)).to.equal(7);
      expect(answers.hash).to.nested.include({ "value.revision": 13, "value.earlier.revision": 10 });
      await agreed("cp-1", all("seen"), { host: "localhost" });
    });

    it("agree on the earlier hash after a compaction", async () => {
      etcdctl("compaction", "--physical", "5");
      const { answers } = await agreed("cp-0", all("seen"));
      expect(answers.hash).to.nested.include({ "value.compactRevision": 5, "value.earlier.revision": 6 });
    });

    it("agree on a wrong CA", () => agreed("cp-0", all("certificate"), { ca: "other-ca" }));

    // etcdctl's error is not stable here: with TLS 1.3, it sometimes sees only that the server has closed the connection.
    for (const identity of ["expired", "foreign"])
      it(`the client reports a rejected client certificate: ${identity}`, async () => {
        expect(outcomes(await lab.client("cp-0", { identity }).observe())).to.equal(all("certificate"));
      });

    it("the client keeps its connection until a step replaces the certificates", async () => {
      const install = (from: string) => {
        for (const type of ["crt", "key"]) copyFileSync(lab.file(`${from}.${type}`), lab.file(`replaced.${type}`));
      };
      install("root");
      const { observe, member } = lab.client("cp-0", { identity: "replaced" });
      await observe();
      install("expired");
      member.afterStep({ kind: "renewCertificates", node: "cp-1" });
      expect(outcomes(await observe())).to.equal(all("seen"));
      member.afterStep({ kind: "renewCertificates", node: "cp-0" });
      expect(outcomes(await observe())).to.equal(all("certificate"));
    });

    it("the client falls back to etcdctl if openssl fails for a reason of its own", async () => {
      const observed = await lab.client("cp-0", { identity: "missing" }).observe();
      expect([observed.isDirect, outcomes(observed)]).to.deep.equal([false, all("other")]);
    });

    it("agree on a server certificate that has expired or has another name", async () => {
      await restart("cp-1", "expired");
      await agreed("cp-1", all("certificate"));
      await restart("cp-1", "misnamed");
      await Promise.all([
        agreed("cp-1", all("certificate")),
        agreed("cp-1", all("certificate"), { host: "localhost" }),
      ]);
      await restart("cp-1");
    });

    it("agree on a stopped member, and on the member that has no leader without it", async () => {
      const { observe, member } = lab.client("cp-1");
      await observe();
      await lab.cluster.stop("cp-1");
      const hasLeader = () =>
        lab.cluster.etcdctl(["cp-0"], "endpoint", "status", "-w", "json").stdout.includes('"leader"');
      await lab.cluster.until("cp-0 has no leader", () => !hasLeader());
      const [stopped] = await Promise.all([
        agreed("cp-1", all("refused")),
        agreed("cp-0", `seen ${minor < "3.5" ? "seen" : "no-answer"} no-answer no-answer seen seen`),
      ]);
      expect(stopped.loggedMembers).to.have.length(2);
      expect(outcomes(await observe())).to.equal(all("refused"));
      const channelsBefore = lab.channelCount;
      for (let poll = 0; poll < 20; poll += 1)
        expect(await member.votes(5)).to.nested.include({ "status.failure": "refused" });
      expect(lab.channelCount - channelsBefore, "channels opened while the member was down").to.be.at.most(3);
      await restart("cp-1");
      expect(outcomes(await observe())).to.equal(all("seen"));
    });

    it("agree on a frozen member", async () => {
      lab.cluster.signal("cp-1", "SIGSTOP");
      await agreed("cp-1", all("no-answer")).finally(() => lab.cluster.signal("cp-1", "SIGCONT"));
      await serving();
    });

    if (minor !== "3.3")
      it("agree on a learner", async () => {
        const add = ["member", "add", "cp-2", "--learner", `--peer-urls=${lab.cluster.member("cp-2").peerUrl}`];
        await lab.cluster.until("the learner is added", () => lab.cluster.etcdctl(["cp-0"], ...add).exitCode === 0);
        lab.start("cp-2");
        const read = () => lab.cluster.etcdctl(["cp-2"], "get", "key0", "--consistency=s").stdout;
        await lab.cluster.until("the learner has the data", () => read().includes("7"));
        const { answers } = await agreed("cp-2", "seen learner learner learner seen learner");
        expect(answered(answers.status)?.isLearner).to.equal(true);
        await agreed("cp-0", all("seen"));
        await lab.cluster.stop("cp-2");
      });

    it("agree on a NOSPACE alarm", async () => {
      await restart("cp-0", "root", ["--quota-backend-bytes=1"]);
      await lab.cluster.until("the alarm is raised", () => {
        lab.cluster.etcdctl(["cp-0"], "put", "key0", "more");
        return etcdctl("alarm", "list").includes("NOSPACE");
      });
      const { answers } = await agreed("cp-0", all("seen"));
      expect(answered(answers.alarms)?.map(({ alarm }) => alarm)).to.include("NOSPACE");
    });

    it("agree when authentication is enabled", async () => {
      etcdctl("user", "add", "root:secret");
      etcdctl("role", "add", "root");
      etcdctl("user", "grant-role", "root", "root");
      etcdctl("auth", "enable");
      await agreed("cp-0", all("seen"));
      const own = await lab.client("cp-0", { identity: "guest" }).observe();
      const tool = await lab.client("cp-0", { identity: "guest", usesEtcdctl: true }).observe();
      expect([own.isDirect, own.answers.read]).to.deep.equal([false, { ...tool.answers.read, failure: "denied" }]);
      expect(comparable(own)).to.deep.equal(comparable(tool));
    });
  });
}
