// Builds the command lines of the scratch etcd and API server. A backup contributes only file contents and two checked values, because
// its other flags could make the API server write files or run plugins on this machine.

import { createPublicKey, generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { withoutKms } from "../../../objects/encryption";
import {
  type ArchivedFiles,
  apiServerFile,
  apiServerFlag,
  encryptionConfigIn,
  encryptionKeysIn,
  etcdPrefixIn,
} from "../../repository/file-archive";
import { privateKeyIn } from "../certificates";
import { scratchPorts } from "./api";

const clientUrl = `http://127.0.0.1:${scratchPorts.etcd}`;
const peerUrl = "http://127.0.0.1:2380";
const gibibyte = 1024 ** 3;

/** The flags that `snapshot restore` and etcd share. */
export const memberFlags: readonly string[] = [
  "--name=scratch",
  "--data-dir=etcd",
  `--initial-cluster=scratch=${peerUrl}`,
  `--initial-advertise-peer-urls=${peerUrl}`,
];

export function etcdFlags(snapshotBytes: number): readonly string[] {
  return [
    ...memberFlags,
    `--listen-peer-urls=${peerUrl}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--quota-backend-bytes=${snapshotBytes + 2 * gibibyte}`,
  ];
}

/** Writes the files that the API server needs into `directory`, its working directory, and returns its flags. */
export function prepareApiServer(directory: string, files: ArchivedFiles, token: string): readonly string[] {
  const fileFlag = (flag: string, content: Buffer | string): string => {
    const path = join(directory, flag.slice(2));
    writeFileSync(path, content, { mode: 0o600 });
    return `${flag}=${path}`;
  };
  const archived = (flag: string): Buffer | undefined => apiServerFile(files, flag)?.content;
  const serving = ["--tls-cert-file", "--tls-private-key-file"];
  const copied = [...(serving.every(archived) ? serving : []), "--client-ca-file"].filter(archived);
  // The content check reports a missing key. A new one lets the other checks run.
  const tokenKey =
    privateKeyIn(archived("--service-account-signing-key-file")) ??
    generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
  const encryption = encryptionKeysIn(files).length > 0 ? encryptionConfigIn(files)?.content : undefined;
  const givenRange = apiServerFlag(files, "--service-cluster-ip-range") ?? "";
  const range = /^[0-9a-f.:/,]+$/i.test(givenRange) ? givenRange : "10.96.0.0/12";
  return [
    ...copied.map((flag) => fileFlag(flag, archived(flag) ?? "")),
    ...(encryption === undefined ? [] : [fileFlag("--encryption-provider-config", withoutKms(encryption.toString()))]),
    fileFlag("--service-account-signing-key-file", tokenKey.export({ type: "pkcs8", format: "pem" })),
    fileFlag("--service-account-key-file", createPublicKey(tokenKey).export({ type: "spki", format: "pem" })),
    fileFlag("--token-auth-file", `${token},quorate,quorate,system:masters\n`),
    "--service-account-issuer=https://kubernetes.default.svc",
    "--authorization-mode=RBAC",
    "--cert-dir=certificates",
    `--etcd-servers=${clientUrl}`,
    `--etcd-prefix=${etcdPrefixIn([files])}`,
    `--service-cluster-ip-range=${range}`,
    "--bind-address=127.0.0.1",
    `--secure-port=${scratchPorts.apiServer}`,
    // Never contacted. It must not be a loopback address, and must have the family of the first service range.
    `--advertise-address=${/^[^,]*:/.test(range) ? "2001:db8::1" : "192.0.2.1"}`,
    "--endpoint-reconciler-type=none",
    // Lists must come from etcd, and the cache would hold every object in memory.
    "--watch-cache=false",
    "--etcd-compaction-interval=0",
  ];
}
