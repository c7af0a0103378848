// How the API checks decide: which results are failures, and which hop of a request's path is reported.

import { expect } from "chai";
import { nowSeconds, observed, pod } from "../builders";
import { type ApiChanges, api, failed, leaseOfAge, logLine, webhookError } from "../nodes/api-builders";
import {
  exitedContainer,
  find,
  healthy,
  kubeconfig,
  type NodeEvidence,
  servers,
  withContainers,
  withDiagnostics,
} from "./builders";

const codes = (changes: ApiChanges, errors: Parameters<typeof api>[1] = [], more: NodeEvidence = {}) =>
  find({ ...more, change: { api: api(changes, errors) } }).map(({ code, kind }) => code ?? kind);
const refused = { outcome: "not-connected", message: "Couldn't connect to server" } as const;
const justStarted = (name: string) =>
  exitedContainer(name, "", {
    state: "running",
    ready: true,
    startedAtSeconds: nowSeconds - 10,
    createdAtSeconds: nowSeconds - 10,
  });

const deniedTo = (user: string) =>
  [25, 2].map((age) =>
    logLine("kube-controller-manager", `pods is forbidden: User \\"${user}\\" cannot create resource`, age),
  );

describe("the API checks", () => {
  const harmless: Readonly<Record<string, Parameters<typeof codes>>> = {
    "every check passes": [{}],
    "the autoscaler may not read a custom metric": [
      {},
      deniedTo("system:serviceaccount:kube-system:horizontal-pod-autoscaler"),
    ],
    "the administrator may not use the proxy to the kubelet": [
      {
        "kubelet-api": failed(
          403,
          'nodes "cp-0" is forbidden: User "kubernetes-admin" cannot get resource "nodes/proxy"',
        ),
      },
    ],
    "a webhook that may fail is down": [
      {},
      [25, 2].map((age) => logLine("kube-apiserver", `Failed calling webhook, failing open: ${webhookError}`, age)),
    ],
    "the kubelet has a long lease": [{ "kubelet-lease": { lease: { ...leaseOfAge(60).lease, durationSeconds: 240 } } }],
    "a touched kubeconfig meets a webhook's certificate error": [
      { "kube-controller-manager-lease": { kubeconfigChangedAtSeconds: nowSeconds - 20 } },
      [
        logLine(
          "kube-controller-manager",
          'sync "shop/web" failed with failed calling webhook "a.test": x509: certificate has expired',
        ),
      ],
    ],
    "a policy denies the dry run": [
      { admission: failed(400, 'admission webhook "labels.test" denied the request: no owner') },
    ],
    "pod security forbids the dry run": [
      { admission: failed(403, 'pods "x" is forbidden: violates PodSecurity "restricted:latest"') },
    ],
    "the leader is another node whose clock is behind": [{ "kube-scheduler-lease": leaseOfAge(70, "cp-1_9f") }],
    "a new scheduler has renewed its lease": [
      { "kube-scheduler-lease": leaseOfAge(2) },
      [],
      { containers: [justStarted("kube-scheduler")] },
    ],
    "another node renewed the lease before this scheduler started": [
      { "kube-scheduler-lease": leaseOfAge(12, "cp-1_9f") },
      [],
      { containers: [justStarted("kube-scheduler")] },
    ],
    "the scheduler elects no leader": [
      { "kube-scheduler-lease": failed(404, 'leases.coordination.k8s.io "kube-scheduler" not found') },
      [],
      { pods: [...servers.slice(0, 2), pod("kube-scheduler", ["kube-scheduler", "--leader-elect=false"])] },
    ],
    "a kubeconfig was renewed before it expired": [
      { "kube-scheduler-lease": { kubeconfigChangedAtSeconds: nowSeconds - 20 } },
    ],
    "a client was forbidden while the API server started": [
      {},
      [logLine("kube-scheduler", 'pods is forbidden: User "system:kube-scheduler" cannot list')],
    ],
    "the API server logs a webhook that may fail": [{}, [logLine("kube-apiserver", webhookError)]],
  };
  for (const [title, args] of Object.entries(harmless))
    it(`find nothing if ${title}`, () => expect(codes(...args)).to.deep.equal([]));

  const unverified: Readonly<Record<string, readonly [string, ApiChanges]>> = {
    "the old lease has not been taken over": ["kube-scheduler", { "kube-scheduler-lease": leaseOfAge(600) }],
    "only the previous process renewed the lease": ["kube-scheduler", { "kube-scheduler-lease": leaseOfAge(12) }],
    "the kubelet's lease is stale": ["kube-apiserver", { "kubelet-lease": leaseOfAge(600) }],
    "the Node is not ready": [
      "kube-apiserver",
      { node: { ready: { status: "False", message: "NetworkReady=false" } } },
    ],
    "the Node does not exist": ["kube-apiserver", { node: failed(404, 'nodes "cp-0" not found') }],
  };
  for (const [title, [started, changes]] of Object.entries(unverified))
    it(`give neither the all-clear nor a cause after a start, if ${title} [guard: all-clear-before-evidence]`, () => {
      expect(codes(changes, [], { containers: [justStarted(started)] })).to.deep.equal(["observation-pending"]);
    });

  it("give no all-clear if a new controller manager is still denied after its first seconds", () => {
    const started = { ...justStarted("kube-controller-manager"), startedAtSeconds: nowSeconds - 30 };
    const denied = deniedTo("system:kube-controller-manager");
    expect(codes({}, denied, { containers: [started] })).to.deep.equal(["observation-pending"]);
    expect(codes({}, denied.slice(0, 1), { containers: [started] })).to.deep.equal([]);
  });

  it("report a slow response as a timeout, after every cause", () => {
    expect(codes({ secrets: { outcome: "timed-out" } })).to.deep.equal(["observation-timeout"]);
    expect(
      codes({ secrets: failed(504, "Timeout: request did not complete"), write: failed(500, webhookError) }),
    ).to.deep.equal(["webhook-unavailable", "observation-timeout"]);
  });

  it("fold all symptoms of a stopped load balancer under one finding, and blame no kubeconfig", () => {
    const endpoint = "https://10.0.0.10:8443";
    const kubeconfigs = [
      ...["admin", "kubelet"].map((name) => kubeconfig(`/etc/kubernetes/${name}.conf`, endpoint)),
      ...["scheduler", "controller-manager"].map((name) =>
        kubeconfig(`/etc/kubernetes/${name}.conf`, "https://10.0.0.10:6443"),
      ),
    ];
    const down = { ...refused, server: endpoint };
    const found = find({
      clues: { certificates: { ...healthy.certificates, kubeconfigs } },
      change: { api: api({ endpoint: down, "kubelet-lease": down, node: down }) },
    });
    expect(found.map(({ code }) => code)).to.deep.equal(["endpoint-unreachable"]);
    expect(found[0]?.nextStep.toString()).to.contain("systemctl enable --now haproxy");
  });

  it("name the webhook, not the network error that it quotes or the leases that expire because of it", () => {
    const stale = leaseOfAge(300);
    expect(
      codes({
        write: failed(500, webhookError),
        "kubelet-lease": stale,
        "kube-scheduler-lease": stale,
        node: { ready: { status: "Unknown", message: "Kubelet stopped posting node status." } },
      }),
    ).to.deep.equal(["webhook-unavailable"]);
  });

  it("name a webhook that fails the requests of other clients, but none of the checks", () => {
    const lines = [25, 2].map((age) => logLine("kube-apiserver", `failing closed: ${webhookError}`, age));
    expect(codes({}, lines)).to.deep.equal(["webhook-unavailable"]);
    expect(find({ change: { api: api({}, lines) } })[0]?.nextStep.toString()).to.match(
      /^if you have just fixed the webhook/,
    );
  });

  it("name a scheduler that has lost its permissions but keeps its lease", () => {
    const denied = failed(403, 'nodes is forbidden: User "system:kube-scheduler" cannot list resource "nodes"');
    expect(codes({ "kube-scheduler-list": denied })).to.deep.equal(["permission-denied"]);
  });

  it("do not excuse a rejection by the kubelet with a recent start", () => {
    const codesFor = (status, message) =>
      codes({ "kubelet-api": failed(status, message) }, [], { containers: [justStarted("kube-apiserver")] });
    expect(codesFor(403, "Forbidden (user=kube-apiserver-kubelet-client, verb=get)")).to.deep.equal([
      "kubelet-unreachable",
    ]);
    expect(codesFor(503, "connection refused")).to.deep.equal(["observation-pending"]);
  });

  it("do not take the kubelet's 401 for a rejected administrator, or the reverse", () => {
    const rejected = failed(401, "Unauthorized");
    expect(codes({ "kubelet-api": rejected })).to.deep.equal(["kubelet-unreachable"]);
    expect(codes({ "kubelet-api": rejected, secrets: rejected })).to.deep.equal(["credentials-rejected"]);
  });

  it("name the conversion webhook that makes intact objects look corrupt", () => {
    const text =
      "cacher (things): StorageError: corrupt object, object not decodable: conversion webhook for a.test/v1 failed";
    expect(
      codes(
        {},
        [25, 2].map((age) => logLine("kube-apiserver", text, age)),
      ),
    ).to.deep.equal(["conversion-webhook-unavailable"]);
  });

  it("name controllers whose work is denied while their manager holds its lease", () => {
    const nextStepFor = (user: string) => find({ change: { api: api({}, deniedTo(user)) } })[0]?.nextStep;
    expect(nextStepFor("system:kube-controller-manager")).to.contain("--use-service-account-credentials=true");
    expect(nextStepFor("system:serviceaccount:kube-system:replicaset-controller")).to.contain("restart one API server");
  });

  it("name controllers without service accounts also between their retries", () => {
    const lines = deniedTo("system:kube-controller-manager").map((line) => ({
      ...line,
      atSeconds: line.atSeconds - 300,
    }));
    expect(codes({}, lines)).to.deep.equal(["permission-denied"]);
  });

  it("do not trust a leader lease that claims to last for a day", () => {
    const lease = { ...leaseOfAge(600).lease, durationSeconds: 86_400 };
    expect(codes({ "kube-scheduler-lease": { lease } })).to.deep.equal(["request-fails"]);
  });

  it("report a fault of the whole cluster once", () => {
    const changes = { write: failed(500, webhookError) };
    const peer = withContainers(observed("cp-1", servers, { clues: withDiagnostics(), api: api(changes) }), []);
    expect(codes(changes, [], { peers: [peer] })).to.deep.equal(["webhook-unavailable"]);
  });

  it("name missing encryption keys, although the server only answers that its storage is initializing", () => {
    const line = logLine("kube-apiserver", "cacher (secrets): unexpected ListAndWatch error: no matching prefix found");
    expect(codes({ secrets: failed(429, "storage is (re)initializing") }, [line])).to.deep.equal([
      "encryption-key-missing",
    ]);
  });

  it("find undecryptable Secrets beyond those that the check reads", () => {
    const text = "cacher (secrets): unexpected ListAndWatch error: unable to transform key: no matching prefix found";
    expect(
      codes(
        {},
        [3, 2, 1].map((age) => logLine("kube-apiserver", text, age)),
      ),
    ).to.deep.equal(["encryption-key-missing"]);
  });

  it("ignore the API server's routine errors while only the endpoint fails", () => {
    const line = logLine("kube-apiserver", "etcdserver: request timed out");
    expect(codes({ endpoint: refused }, [line])).to.deep.equal(["endpoint-unreachable"]);
  });

  it("do not blame permissions for an error that a client logged once, at its start", () => {
    const line = logLine(
      "kube-scheduler",
      'configmaps "a" is forbidden: User "system:kube-scheduler" cannot get resource',
    );
    expect(codes({ "kube-scheduler-lease": leaseOfAge(300) }, [line])).to.deep.equal(["request-fails"]);
  });

  it("name a firewall that drops by default, unless a rule lets the traffic through", () => {
    const found = (defaultRules: string[], rules = ["-A INPUT -p tcp --dport 22 -j ACCEPT"]) =>
      codes({ readyz: refused }, [], { clues: { network: { ...healthy.network, rules, defaultRules } } });
    const policy = ":INPUT DROP [0:0]";
    expect(found([policy])).to.deep.equal(["port-dropped"]);
    expect(found([policy, "-A INPUT -i lo -j ACCEPT"])).not.to.include("port-dropped");
    expect(found([policy], ["-A INPUT -p tcp -m multiport --dports 22,6000:7000 -j ACCEPT"])).not.to.include(
      "port-dropped",
    );
  });

  it("report two clients with old credentials as one finding", () => {
    const renewed = { kubeconfigChangedAtSeconds: nowSeconds - 20, ...leaseOfAge(300) };
    expect(codes({ "kube-scheduler-lease": renewed, "kube-controller-manager-lease": renewed })).to.deep.equal([
      "credentials-not-loaded",
    ]);
  });

  it("quote the log of a component whose lease expires for an unknown reason", () => {
    const [first] = find({
      change: {
        api: api(
          { "kube-scheduler-lease": leaseOfAge(300) },
          [20, 2].map((age) => logLine("kube-scheduler", "a new kind of error", age)),
        ),
      },
    });
    expect(first?.code).to.equal("request-fails");
    expect(first?.cause).to.contain("a new kind of error");
  });
});
