// The checks of `quorate capture --update` with the current hosts. test/real/lab/recovered-elsewhere.test.ts runs the whole command.

import { expect } from "chai";
import { prepareCapture } from "../../../src/cli/capture/prepare";
import { updateHosts } from "../../../src/cli/capture/update/hosts";
import { declareNodes } from "../../../src/cli/options/nodes";
import {
  describeHostChanges,
  newClusterConsent,
  refuseReplacement,
} from "../../../src/control-plane/capture/recovered";
import { withPodDigests } from "../../../src/control-plane/plan/changes/applied-pods";
import { withKubeSystem } from "../../../src/etcd/world/kube-system";
import { observeUndeclaredNodes } from "../../../src/runs/open/observer";
import { advance, createWorldFile, injectFault, observeNode, openWorldFile } from "../../../src/simulator";
import { declareKubeadmFiles, withKubeadmFiles } from "../../../src/simulator/kubeadm-files";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";
import { expectWording } from "../../wording";
import { InProcessProject } from "../in-process";
import { TestContext } from "../test-context";

describe("quorate capture --update with the current hosts", function () {
  this.timeout(120_000);
  const sa = "/etc/kubernetes/pki/sa.key";

  function recovered(change = (_declared, _history) => {}) {
    const live = declareKubeadmFiles(etcdDeclaration());
    for (const node of Object.values(live.nodes))
      node.files[sa] ??= { kind: "key", contains: "private-key", fingerprint: "ab" };
    const start = withKubeadmFiles(kubeadmWorld(3));
    const world = advance({ ...start, etcd: withKubeSystem(start.etcd) }, 120);
    const observations = Object.keys(live.nodes).map((name) => observeNode(world, name, live));
    const declared = structuredClone(live);
    const lastKubeSystem = observations[0].etcd.value.kubeSystem.uid;
    const history = { backups: [], lastRevision: 2, lastClusterId: "abc", lastKubeSystem };
    Object.assign(history, {
      lastDeclared: structuredClone(live.nodes),
      lastApplied: withPodDigests(undefined, live.nodes),
    });
    change(declared, history);
    return { declared, history, live, observations };
  }

  function refusal(change) {
    try {
      refuseReplacement(recovered(change), "prod");
    } catch (error) {
      return error.problems;
    }
    return [];
  }

  it("accepts a new cluster ID only with the same identity [guard: update-hosts-of-other-cluster]", () => {
    expect([refusal(), newClusterConsent(recovered())?.replace(/-\w+$/, "")]).to.deep.equal([[], "adopt-cluster"]);
    const found = [
      refusal((declared) => Object.values(declared.nodes).map(({ files }) => (files[sa].fingerprint = "00"))),
      refusal((_, history) => (history.lastAuthorities = { "/etc/kubernetes/pki/ca.crt": ["00"] })),
      refusal((_, history) => (history.lastKubeSystem = "11111111-2222-3333-4444-555555555555")),
      refusal((_, history) => (history.lastKubeSystem = undefined)),
      refusal((declared) => Object.values(declared.nodes).map((node) => (node.files = {}))),
    ];
    expect(found.map((problems) => problems.length)).to.deep.equal([1, 1, 1, 1, 1]);
    expectWording(found.flat());
  });

  it("keeps an edit that `up` has not applied [guard: update-hosts-over-edit]", () => {
    const path = "/var/lib/kubelet/config.yaml";
    const edited = refusal(({ nodes }) => (nodes["cp-1"].files[path].content += "maxPods: 5\n"));
    expect(edited).to.include(`cp-1: ${path}`);
    const pod = refusal(({ nodes }) =>
      nodes["cp-1"].staticPods["kube-scheduler"].spec.containers[0].command.push("--v=3"),
    );
    expect(pod).to.include("cp-1: kube-scheduler");
  });

  it("lists the hosts that change, and the files that it no longer declares", () => {
    const changes = describeHostChanges(
      recovered(({ nodes, etcd }) => {
        etcd.members["cp-0"].name = "etcd1";
        nodes["cp-0"].files["/etc/own.conf"] = { kind: "configuration", content: "" };
      }),
    );
    expect(changes).to.deep.equal([
      "cp-0: 10.0.0.11, member etcd1 -> 10.0.0.11, member cp-0",
      "/etc/own.conf: no longer declared",
    ]);
  });

  it("captures no cluster with a broken node [guard: update-hosts-of-broken-cluster]", async () => {
    const project = new InProcessProject("prod");
    try {
      const world = `${project.folder}/world.json`;
      createWorldFile(world, advance(kubeadmWorld(3), 120));
      const accesses = Object.keys(etcdDeclaration().nodes).map((name) => [name, { kind: "simulated", world }]);
      const observe = () => observeUndeclaredNodes(declareNodes(Object.fromEntries(accesses), []));
      const options = { node: [], service: [], cwd: project.folder, stack: "prod", etcd: true, yes: true };
      (await prepareCapture({ ...options, seen: await observe() }))();
      await project.initStack("prod");
      await openWorldFile(world).change((before) => ({
        world: advance(injectFault(before, misspeltScheduler("cp-1")), 120),
      }));
      const context = Object.assign(new TestContext(), { env: { ...process.env, ...project.environment } });
      expect(await updateHosts(context, options, await observe()).catch(String)).to.contain("cp-1 is not healthy");
    } finally {
      project.remove();
    }
  });
});
