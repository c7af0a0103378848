// What real controllers and admission checks do with the objects that `quorate undelete` brings back.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { waitUntil } from "../lab/lab";
import { useUndeleteSite } from "./undelete-site";

const fixture = (name: string): string => readFileSync(join(__dirname, "../../undelete", name), "utf8");

describe("undelete with real controllers and admission", function () {
  this.timeout(6 * 60_000);
  const { kubectl, field, fromSnapshot } = useUndeleteSite();
  const create = (apiVersion: string, kind: string, path: string, rest: object = {}) => {
    const [name, namespace] = path.split("/").reverse();
    return kubectl("create -f -", JSON.stringify({ apiVersion, kind, metadata: { name, namespace }, ...rest }));
  };
  const setStatus = (object: string, status: object) =>
    kubectl(`patch ${object} --subresource status --type merge -p '${JSON.stringify({ status })}'`);
  const printedCommands = (output: string) =>
    [...output.matchAll(/`kubectl ([^`]+)`/g)].map(([, command = ""]) => command);

  it("runs each unfinished rollout at its former revisions", async () => {
    const pods = async () => {
      const each = `{range .items[*]}{.metadata.labels.app}={.spec.containers[0].image}/{.metadata.ownerReferences[0].kind} {end}`;
      const all = (await kubectl(`-n apps get pods -o jsonpath='${each}'`)).trim().split(" ");
      return all
        .filter((pod) => !pod.endsWith("/"))
        .map((pod) => pod.replace(/app:|\/.*/g, ""))
        .sort()
        .join(" ");
    };
    const untilPods = (expected: string) =>
      waitUntil(expected, async () => (await pods()) === expected).catch(async () =>
        expect(await pods()).to.equal(expected),
      );
    await kubectl("create namespace apps");
    for (const name of ["a", "b"]) await create("v1", "Node", name);
    await kubectl("-n apps create -f -", fixture("rollouts.yaml"));
    await untilPods("agent=1 agent=1 canary=1 canary=1 canary=1 halted=1 halted=1 paused=1 paused=1 stuck=1 stuck=1");
    for (const pod of (await kubectl("-n apps get pods -l app=agent -o name")).trim().split("\n"))
      await setStatus(`-n apps ${pod}`, { conditions: [{ type: "Ready", status: "True" }] });
    await kubectl("-n apps rollout pause deploy/paused");
    await kubectl("-n apps set image deploy,sts,ds --all app=app:2");
    const running =
      "agent=1 agent=2 canary=1 canary=1 canary=2 halted=1 halted=2 paused=1 paused=1 stuck=1 stuck=1 stuck=2";
    await untilPods(running);
    const revisions = () => field("-n apps sts", ".items[*].status.currentRevision");
    const before = await revisions();
    await kubectl("delete namespace apps");
    const output = await fromSnapshot(2, "-n", "apps");
    expect(output).to.contain("DaemonSet apps/agent was in a rollout").and.not.to.contain("STALE");
    await untilPods(running);
    expect(await revisions()).to.equal(before);
    await kubectl("-n apps delete pod canary-0");
    await untilPods(running);
    expect(await kubectl("-n apps rollout undo deploy/stuck")).to.contain("rolled back");
  });

  it("keeps the status of a finished Job and of a custom resource, and does not run the Job", async () => {
    await kubectl("create namespace batch");
    await kubectl("create -f -", fixture("widgets.yaml"));
    await waitUntil("widgets are served", () =>
      create("example.com/v1", "Widget", "batch/blue", { spec: { size: 1 } }),
    );
    await setStatus("-n batch widget/blue", { phase: "Done" });
    await kubectl("-n batch create job once --image app:1");
    const pod = await waitUntil("a pod", async () => (await kubectl("-n batch get pods -o name")) || undefined);
    await setStatus(`-n batch ${pod.trim()}`, { phase: "Succeeded" });
    await kubectl("-n batch wait --for=condition=Complete job/once");
    const status = () => field("-n batch job/once widget/blue", ".items[*].status");
    const before = await status();
    await kubectl("delete namespace batch");
    expect(await fromSnapshot(0, "-n", "batch", "--preview-only")).to.contain("--keep-status widget.example.com");
    await fromSnapshot(0, "-n", "batch", "--keep-status", "job", "--keep-status", "widgets");
    expect([await status(), await field("-n batch job/once", ".spec.suspend")]).to.deep.equal([before, "false"]);
    expect(await kubectl("-n batch get pods -o name")).to.equal("");
  });

  it("creates a claim before the newer LimitRange and quota that would reject it, and names them if they exist", async () => {
    await kubectl("create namespace limited");
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "5Gi" } } };
    await create("v1", "PersistentVolumeClaim", "limited/data", { spec });
    const limits = [{ type: "PersistentVolumeClaim", max: { storage: "1Gi" } }];
    await create("v1", "LimitRange", "limited/small", { spec: { limits } });
    await kubectl("-n limited create quota small --hard requests.storage=1Gi");
    await kubectl("delete namespace limited");
    await fromSnapshot(0, "-n", "limited");
    await kubectl("-n limited get limitrange/small quota/small");
    await kubectl("-n limited delete pvc data");
    const [, revision = ""] =
      /--deletion (\d+): PersistentVolumeClaim/.exec(await fromSnapshot(3, "-n", "limited")) ?? [];
    const output = await fromSnapshot(1, "-n", "limited", "--deletion", revision);
    expect(output).to.contain("maximum storage usage").and.to.contain("kubectl -n limited edit limitrange");
  });

  it("names a blocking finalizer and a webhook that is down, and finishes after the printed commands", async () => {
    await kubectl("create namespace guarded");
    await kubectl("-n guarded create secret generic db --from-literal=password=hunter2");
    await kubectl(`-n guarded patch secret db -p '{"metadata":{"finalizers":["example.com/hold"]}}'`);
    await kubectl("-n guarded create service clusterip hook --tcp 443");
    const webhook = {
      name: "check.example.com",
      clientConfig: { service: { namespace: "guarded", name: "hook" } },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["secrets"] }],
      ...{ failurePolicy: "Fail", sideEffects: "None", admissionReviewVersions: ["v1"] },
    };
    await create("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "hook", { webhooks: [webhook] });
    await kubectl("delete namespace guarded --wait=false");
    await waitUntil(
      "the Secret is held",
      async () => (await field("-n guarded secret/db", ".metadata.deletionTimestamp")) !== "",
    );
    const refusal = await fromSnapshot(3, "-n", "guarded");
    expect(refusal).to.contain("example.com/hold of Secret guarded/db");
    await kubectl(/skip its clean-up with: kubectl (.*)/.exec(refusal)?.[1] ?? "");
    await kubectl("wait --for=delete namespace/guarded --timeout=120s");
    const failure = await fromSnapshot(1, "-n", "guarded");
    expect(failure).to.contain('failed calling webhook "check.example.com"').and.not.to.contain("hunter2");
    const [relax = "", enforce = ""] = printedCommands(failure);
    await kubectl(relax);
    await fromSnapshot(0, "-n", "guarded");
    await kubectl("-n guarded get secret/db svc/hook");
    await kubectl(enforce);
    expect(await field("validatingwebhookconfiguration/hook", ".webhooks[0].failurePolicy")).to.equal("Fail");
  });
});
