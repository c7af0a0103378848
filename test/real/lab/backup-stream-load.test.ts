// Streams three kubeadm nodes to S3 under load. Kills the stream, its member and the store, then destroys all members and restores them.
// The cases share a cluster and run in order.

import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import { expect } from "chai";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { journalReach } from "../../../src/backup/journal/reach";
import type { ObjectStore } from "../../../src/backup/object-store";
import { openStore } from "../../../src/backup/repository/open-store";
import { createPrng } from "../../../src/core/prng";
import { testSeed } from "../../matrix";
import { printedIds } from "../../printed-ids";
import { expectRandomTimes, expectSmallLoss } from "../etcd/journal-checks";
import { useS3 } from "../etcd/s3-server";
import { StreamProcess, untilReached } from "../etcd/stream-site";
import { contentInEtcd, contentOf, type EtcdGateway, WriteLoad } from "../etcd/write-load";
import { declareStackedEtcd, kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups } from "./restore-project";

async function agentFor(host: LabHost): Promise<Agent> {
  const files = ["ca.crt", "healthcheck-client.crt", "healthcheck-client.key"];
  const [ca, cert, key] = await Promise.all(files.map((name) => host.run(`cat /etc/kubernetes/pki/etcd/${name}`)));
  return new Agent({ ca, cert, key, keepAlive: true, maxSockets: 64 });
}

function gatewayOf({ address }: LabHost, agent: Agent): EtcdGateway {
  return (path, body) =>
    new Promise<string>((resolve, reject) => {
      const options = { method: "POST", agent, signal: AbortSignal.timeout(10_000) };
      request(`https://${address}:2379/v3/${path}`, options, (response) =>
        text(response).then(response.statusCode === 200 ? resolve : (answer) => reject(new Error(answer)), reject),
      )
        .on("error", reject)
        .end(JSON.stringify(body));
    }).then((answer) => JSON.parse(answer));
}

describe(`backup stream on three kubeadm nodes under load (QUORATE_TEST_SEED=${testSeed})`, function () {
  this.timeout(10 * 60_000);
  const s3 = useS3("minio");
  const prng = createPrng(testSeed);
  let lab: KubeadmLab;
  let project: Project;
  let agent: Agent;
  let store: ObjectStore;
  let keyFile: string;
  let identity: string;
  let stream: StreamProcess;
  let load: WriteLoad;
  let destroyedAtMs: number;
  const startStream = () =>
    new StreamProcess(project.start(["backup", "stream", "--stack", project.stack, "--json"]).child);
  const otherGateway = () => gatewayOf(lab.hosts.find(({ name }) => name !== stream.followed) as LabHost, agent);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    project = await kubeadmProject(lab);
    declareStackedEtcd(project, lab);
    const bucket = await s3().newBucket();
    store = openStore(bucket, {});
    keyFile = await declareBackups(project, bucket);
    identity = readFileSync(keyFile, "utf8").trim();
    agent = await agentFor(lab.hosts[0] as LabHost);
    stream = startStream();
    await stream.until("backup");
  });
  after(async () => {
    agent?.destroy();
    await Promise.all([load?.stop(), stream?.stop("SIGKILL")]);
    project?.remove();
    await lab?.close();
  });

  it("misses no write when the stream, its member and the store are killed", async () => {
    const gateway = otherGateway();
    load = new WriteLoad(gateway, prng.fork("faults"), 50, "/faults/");
    const someWrites = () => load.untilMore(prng.integer(1, 150));
    await someWrites();
    await stream.stop("SIGKILL");
    await someWrites();
    stream = startStream();
    await stream.until("following");
    await someWrites();
    let seen = stream.lines.length;
    await lab.hosts.find(({ name }) => name === stream.followed)?.run("pkill -KILL -x etcd");
    await stream.until("member-lost", seen);
    await stream.until("following", seen);
    await someWrites();
    seen = stream.lines.length;
    await s3().kill();
    await stream.until("store-failed", seen).finally(() => s3().start());
    await stream.until("store-recovered", seen);
    await load.stop();
    await untilReached(store);
    const point = await openPoint(store, { kind: "latest" }, [identity]);
    const [content, { revision }] = [contentOf(point.keys, "/registry/"), point.keys];
    const written = contentOf(point.keys, load.prefix);
    point.close();
    expect(written).to.deep.equal(await contentInEtcd(gateway, revision, load.prefix));
    expect(content).to.deep.equal(await contentInEtcd(gateway, revision, "/registry/"));
    expect((await journalReach(store)).gaps.filter(({ reason }) => reason !== "interrupted")).to.deep.equal([]);
    await lab.waitHealthy();
  });

  it("loses at most 5 seconds of 200 writes a second, and restores the rest", async () => {
    load = new WriteLoad(otherGateway(), prng.fork("load"), 200, "/load/");
    await load.untilMore(prng.integer(3000, 6000));
    destroyedAtMs = Date.now();
    await Promise.all([stream.stop("SIGKILL"), load.stop(), ...lab.hosts.map((host) => host.powerOff())]);
    await Promise.all(lab.hosts.map((host) => host.erase("/var/lib/etcd").then(() => host.powerOn())));
    const point = await openPoint(store, { kind: "latest" }, [identity]);
    const { revision } = point.keys;
    point.close();
    expectSmallLoss(`kubeadm ${lab.version}`, load, revision, destroyedAtMs);
    // The first member starts alone and empty, and its API server fills it. A restore discards those writes only with consent.
    const namespaces = () => contentInEtcd(gatewayOf(lab.hosts[0] as LabHost, agent), 0, "/registry/namespaces/");
    await waitUntil("etcd is filled again", async () => "/registry/namespaces/kube-system" in (await namespaces()));
    const restore = ["restore", "--stack", project.stack, "--identity", keyFile, "--yes"];
    const refusal = expectExit(await project.run(...restore), 3);
    const [risk] = printedIds(refusal, "discard-data");
    expectExit(await project.run(...restore, "--accept", risk), 0);
    await lab.waitHealthy();
    expect(await contentInEtcd(otherGateway(), 0, load.prefix)).to.deep.equal(load.contentAt(revision));
  });

  it("restores 100 random times to the recorded truth, key by key", async () => {
    await Promise.all(lab.hosts.map((host) => host.powerOff()));
    await expectRandomTimes(`kubeadm ${lab.version}`, load, { store, identity }, prng);
  });
});
