// Runs a real API server and controller manager on loopback, without nodes. Secrets are encrypted at rest.

import { type ChildProcess, spawn } from "node:child_process";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { once } from "node:events";
import { openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import type { Kubectl } from "../../undelete/shop";
import { freePort } from "../free-port";
import { Authority } from "../lab/certificates";
import { outputOf } from "../lab/run-process";
import { waitUntil } from "../lab/wait-until";

export interface LoopbackKubernetes {
  readonly kubeconfig: string;
  readonly encryptionConfig: string;
  readonly kubectl: Kubectl;
  close(): Promise<void>;
}

const controllers = [
  "namespace,garbagecollector,serviceaccount,serviceaccount-token,root-ca-cert-publisher,resourcequota",
  "deployment,replicaset,statefulset,daemonset,job,endpoint,endpointslice,persistentvolume-binder,pvc-protection,pv-protection",
].join(",");

/** `programs` is the directory of the Kubernetes programs. The files are written to `directory`. */
export async function startKubernetes(
  programs: string,
  etcdUrl: string,
  directory: string,
): Promise<LoopbackKubernetes> {
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  const authority = await Authority.create(join(directory, "ca"));
  const { certificate, key } = await authority.issue({ commonName: "admin", alternativeNames: ["IP:127.0.0.1"] });
  const [ca, certFile, keyFile] = [
    write("ca.crt", authority.own.certificate),
    write("a.crt", certificate),
    write("a.key", key),
  ];
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const tokenKey = write("token.key", String(privateKey.export({ type: "pkcs1", format: "pem" })));
  const port = await freePort();
  const user = { "client-certificate-data": btoa(certificate), "client-key-data": btoa(key) };
  const access = {
    clusters: [{ name: "lab", cluster: { server: `https://127.0.0.1:${port}`, "certificate-authority": ca } }],
    users: [{ name: "admin", user }],
    contexts: [{ name: "lab", context: { cluster: "lab", user: "admin" } }],
  };
  const kubeconfig = write(
    "admin.conf",
    stringify({ apiVersion: "v1", kind: "Config", ...access, "current-context": "lab" }),
  );
  const providers = [
    { aesgcm: { keys: [{ name: "one", secret: randomBytes(32).toString("base64") }] } },
    { identity: {} },
  ];
  const encryptionConfig = stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets", "widgets.example.com"], providers }],
  });
  const children: ChildProcess[] = [];
  const start = (program: string, flags: Readonly<Record<string, string | number>>) => {
    const log = openSync(join(directory, `${program}.log`), "a");
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    children.push(spawn(join(programs, program), args, { stdio: ["ignore", log, log] }));
  };
  const close = async () => {
    for (const child of children) if (child.kill("SIGKILL")) await once(child, "exit");
  };
  const kubectl: Kubectl = (command, input = "") =>
    outputOf(
      "sh",
      ["-c", `"$0" --kubeconfig "$1" --cache-dir "$1.cache" ${command}`, join(programs, "kubectl"), kubeconfig],
      { input },
    );
  try {
    start("kube-apiserver", {
      "etcd-servers": etcdUrl,
      "etcd-compaction-interval": 0,
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      "endpoint-reconciler-type": "none",
      "secure-port": port,
      "tls-cert-file": certFile,
      "tls-private-key-file": keyFile,
      "client-ca-file": ca,
      "service-account-issuer": "loopback",
      "service-account-key-file": tokenKey,
      "service-account-signing-key-file": tokenKey,
      "service-cluster-ip-range": "10.96.0.0/24",
      "encryption-provider-config": write("encryption.yaml", encryptionConfig),
    });
    await waitUntil("the API server is ready", () => kubectl("get --raw /readyz"), { deadlineMs: 240_000 });
    start("kube-controller-manager", {
      kubeconfig,
      controllers,
      "secure-port": 0,
      "root-ca-file": ca,
      "service-account-private-key-file": tokenKey,
    });
    await waitUntil("the controllers run", () => kubectl("get serviceaccount default"), { deadlineMs: 120_000 });
  } catch (error) {
    await close();
    throw error;
  }
  return { kubeconfig, encryptionConfig, kubectl, close };
}
