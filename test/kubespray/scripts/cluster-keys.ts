// Real keys for the scripts that run openssl.

import { execFileSync } from "node:child_process";
import { createPublicKey, X509Certificate } from "node:crypto";
import type { Texts } from "./fake-host";

/** Returns a new CA. */
export function createCa() {
  const command = "req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=ca -keyout -";
  const text = execFileSync("openssl", command.split(" "), { encoding: "utf8", stdio: "pipe" });
  const certificate = new X509Certificate(text).toString();
  return { certificate, key: text.replace(certificate, "") };
}

/** Returns the files that identify a cluster, in these two directories. */
export function clusterKeys(etcd = "certs", kubernetes = "kube/ssl"): Texts {
  const [etcdCa, ca] = [createCa(), createCa()];
  return {
    [`${etcd}/ca.pem`]: etcdCa.certificate,
    [`${etcd}/ca-key.pem`]: etcdCa.key,
    [`${kubernetes}/front-proxy-ca.crt`]: etcdCa.certificate,
    [`${kubernetes}/front-proxy-ca.key`]: etcdCa.key,
    [`${kubernetes}/ca.crt`]: ca.certificate,
    [`${kubernetes}/ca.key`]: ca.key,
    [`${kubernetes}/sa.key`]: ca.key,
    [`${kubernetes}/sa.pub`]: String(createPublicKey(ca.key).export({ type: "spki", format: "pem" })),
  };
}
