// Tests the lifelike lab itself, and shows that each check of its witness can fail. Quorate has no part in this.

import { expect } from "chai";
import { type LifelikeLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { type Check, Witness } from "./witness/witness";

const allChecks: readonly Check[] = ["api", "service", "newPod", "adminConf", "writes", "denied", "pods"];

/** Makes one check, and soon gives up. */
const just = (check: Check) => ({ except: allChecks.filter((other) => other !== check), patienceMs: 10_000 });

async function failureOf(verdict: Promise<unknown>): Promise<string> {
  return verdict.then(
    () => expect.fail("the witness has no complaint"),
    (error: Error) => error.message,
  );
}

describe("openKubeadmLab (lifelike)", function () {
  this.timeout(300_000);
  let lab: LifelikeLab;
  let witness: Witness;

  const onNode = (command: string) => (lab.hosts[0] ?? expect.fail("the lab has no host")).run(command);
  const complaintOf = (check: Check) => waitUntil("a complaint", () => failureOf(witness.expectSatisfied(just(check))));

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, lifelike: true }));
  });
  after(() => lab?.close());

  it("routes a request from the control-plane node to a pod on the worker", async () => {
    const address = await lab.kubectl("get pods -n shop -o jsonpath={.items[0].status.podIP}");
    expect(await onNode(`curl -sSf http://${address}:8080/`)).to.match(/^web-/);
  });

  it("has short image names, RHEL's links, an audit log and encryption at rest", async () => {
    expect(await onNode("grep -h image: /etc/kubernetes/manifests/haproxy.yaml")).to.contain("image: haproxy:2.6");
    expect(await onNode("realpath /etc/ssl/certs")).to.equal("/etc/pki/tls/certs");
    await lab.kubectl("create secret generic sample --from-literal=a=b");
    for (const host of lab.hosts)
      expect(await lab.etcdctl("get /registry/secrets/default/sample", host)).to.contain("k8s:enc:aescbc:v1:key1");
    await waitUntil("the audit log has the write", () =>
      onNode(`grep '"name":"sample"' /var/log/kubernetes/audit/audit.log`),
    );
  });

  it("denies a cluster administrator through the mounted authorization configuration", async () => {
    expect(await failureOf(lab.kubectl("get secrets --as contractor"))).to.contain("the contract has ended");
  });

  describe("its witness", () => {
    beforeEach(async () => {
      witness = await Witness.start(lab);
    });
    afterEach(() => witness?.stop());

    it("is satisfied with the new lab", () => witness.expectSatisfied());

    it("notices that the virtual address does not answer, although the API server does", async () => {
      const rule = `INPUT -s ${lab.subnet}.1 -d ${lab.virtualAddress} -p tcp -j REJECT --reject-with tcp-reset`;
      await onNode(`iptables -I ${rule}`);
      expect(await complaintOf("api")).to.match(/api: .*ECONNREFUSED/);
      await onNode(`iptables -D ${rule}`);
      await witness.expectSatisfied(just("api"));
    });

    it("notices that the Service's name does not resolve, and remembers the outage", async () => {
      const rule = "FORWARD -p udp --dport 53 -j REJECT";
      await lab.worker.run(`iptables -I ${rule}`);
      expect(await complaintOf("service")).to.match(/service: .*lookup web\.shop/);
      await lab.worker.run(`iptables -D ${rule}`);
      const { failing, harms } = await witness.look({ ...just("service"), patienceMs: 60_000 });
      expect(failing).to.deep.equal([]);
      expect(harms[0]?.text).to.match(/^outage at /);
    });

    it("notices that no pod starts, and blames only the action that caused it", async () => {
      const options = { except: just("newPod").except, patienceMs: 60_000 };
      const cordon = witness.expectNothingWorse(() => lab.kubectl("cordon worker-0"), options);
      expect(await failureOf(cordon)).to.match(/^something got worse:\n {2}newPod: /);
      await witness.expectNothingWorse(async () => undefined, just("newPod"));
      await lab.kubectl("uncordon worker-0");
    });

    it("notices that the pod with admin.conf has stopped working", async () => {
      const pid = await onNode("pidof workload");
      await onNode(`kill -STOP ${pid}`);
      expect(await complaintOf("adminConf")).to.contain("adminConf: the lease stand-in-cp-0");
      await onNode(`kill -CONT ${pid}`);
    });

    it("notices a lost write, unless a restore to an earlier time may lose it", async () => {
      const deleteAll = () => lab.kubectl("delete secrets -l witness --wait=false");
      expect(await failureOf(witness.expectNothingWorse(deleteAll, just("writes")))).to.match(
        /writes: .* lacks witness-/,
      );
      witness.mayLoseWritesSince(Date.now());
      expect(await complaintOf("writes")).to.contain(" lacks ");
      expect(witness.mayLoseWritesSince(0)).to.be.above(0);
      await witness.expectSatisfied(just("writes"));
    });

    it("notices that a denied request is allowed, and remembers it", async () => {
      await lab.kubectl("create clusterrolebinding intern --clusterrole cluster-admin --user intern");
      expect(await complaintOf("denied")).to.contain("answers intern with status 200");
      await lab.kubectl("delete clusterrolebinding intern");
      expect(await complaintOf("denied")).to.contain("denied: intern read Secrets");
    });

    it("notices a restarted container and a replaced pod", async () => {
      await lab.worker.run("kill $(pidof kube-proxy)");
      expect(await complaintOf("pods")).to.match(/pods: kube-proxy-.* no longer runs/);
      const pod = await lab.kubectl("get pods -n shop -o jsonpath={.items[0].metadata.name}");
      await lab.kubectl(`delete pod -n shop ${pod}`);
      expect(await complaintOf("pods")).to.contain(`pods: ${pod}_shop_web-`);
    });
  });

  it("satisfies a new witness after a reset", async () => {
    await lab.reset();
    witness = await Witness.start(lab);
    await witness.expectSatisfied().finally(() => witness.stop());
  });
});
