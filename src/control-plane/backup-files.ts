// How the files in a backup differ from those on the nodes. This is an input of the planner, and has no secret.

import { posix } from "node:path";
import type { CertificatesObservation, KeyMaterial } from "../certificates/observation";
import { isCaCertificatePath } from "../certificates/rules";

/** Each list has sorted absolute paths. */
export interface FilePlan {
  readonly missing: readonly string[];
  readonly replaced: readonly string[];
  /** The files that differ from the backup and stay as they are. */
  readonly kept: readonly string[];
  /** The files of etcd's CAs, which can have any name. Default: CAs are recognized only by their usual names. */
  readonly etcdCas?: { readonly certificates: readonly string[]; readonly keys: readonly string[] };
}

/** The public parts of a node's files, as they would be after the restore. */
export interface FinalCertificates {
  readonly observation: CertificatesObservation;
  /** Every file -> the certificates in it, as PEM. */
  readonly pems: Readonly<Record<string, string>>;
  /** A private key's file -> its public key, as PEM. */
  readonly publicKeys: Readonly<Record<string, string>>;
  /** A certificate's file -> its key's file. */
  readonly pairs: Readonly<Record<string, string>>;
  /** The API server's certificates that would be replaced, or whose keys would. */
  readonly replacedOfApiServer: readonly string[];
  readonly servingPath?: string | undefined;
}

/** What the `deliverPki` step sends. */
export interface Delivery {
  readonly paths: readonly string[];
  readonly links: readonly string[];
  readonly localFile: string;
  readonly sha256: string;
}

/** The node in the backup whose shared files are used for a node that has no archive. */
export interface Lender {
  readonly node: string;
  /** The name of its Node object, if its certificates show it. */
  readonly kubeletName?: string | undefined;
  /** Its certificates, with the name and address of the borrowing node. They are the models for that node's own. */
  readonly certificates: CertificatesObservation;
}

export interface NodeFiles extends FilePlan {
  readonly node: string;
  readonly lender?: Lender;
  /** The pods and configuration files in which the backup differs from the declaration, without values. */
  readonly settings?: readonly string[];
  /** What could not be compared or delivered. Each entry is a clause. */
  readonly unchecked?: readonly string[];
  /** Identifies the node's current content of the `replaced` files. Set in a restore of files alone. */
  readonly replacedDigest?: string;
  /** Undefined if there is nothing to write. */
  readonly delivery?: Delivery | undefined;
  /** The files of CAs that would stay on the node, although the restored cluster has other CAs. */
  readonly otherCas?: readonly string[];
  /** The prefixes of the encrypted values that the node's API server could not read. */
  readonly lackingKeys?: readonly string[];
  /** The backup's encryption configuration. */
  readonly encryption?: Pick<KeyMaterial, "path" | "ids" | "keyNames" | "keyDigests"> & { readonly sha256: string };
  readonly certificates?: FinalCertificates;
  /** When the files that have the backup's content were written, if that was after the backup. */
  readonly writtenAtSeconds?: Readonly<Record<string, number>>;
}

export interface BackupFiles {
  /** The reachable nodes. */
  readonly nodes: readonly NodeFiles[];
  /** Node -> why its files could not be compared. */
  readonly unread?: Readonly<Record<string, string>>;
  readonly takenAtSeconds?: number | undefined;
}

function isCaKey({ etcdCas }: FilePlan, path: string): boolean {
  return /^(.*-)?ca(\.key|-key\.pem)$/.test(posix.basename(path)) || etcdCas?.keys.includes(path) === true;
}

export function isCaCertificate({ etcdCas }: FilePlan, path: string): boolean {
  return isCaCertificatePath(path) || etcdCas?.certificates.includes(path) === true;
}

/** Checks whether all control-plane nodes share the file: a CA's certificate or key, or the service account key pair. */
export function isAuthority(plan: FilePlan, path: string): boolean {
  return isCaKey(plan, path) || isCaCertificate(plan, path) || /\/sa\.(key|pub)$/.test(path);
}

/** Checks whether a CA is replaced. A node may have only the CA's certificate. */
export function replacesCa(plan: FilePlan): boolean {
  return plan.replaced.some((path) => isCaKey(plan, path) || isCaCertificate(plan, path));
}

/**
 * Checks whether a file is replaced that requires a stop first.
 * A running etcd keeps the CA that it started with. It would reject Quorate's new client certificate, and could not be stopped. A running
 * API server that loads the backup's encryption configuration may be unable to read the current data.
 */
export function replacesLoadedKey(own: NodeFiles): boolean {
  // guard: replace-keys-under-running-server
  if (own.replaced.some((path) => path === own.encryption?.path)) return true;
  return replacesCa(own);
}

/** Returns the CA keys that would stay although they differ. The restored cluster's workers and clients trust only the backup's CAs. */
export function keptCaKeys(plan: FilePlan): readonly string[] {
  return plan.kept.filter((path) => isCaKey(plan, path));
}

/** Checks whether a file of this kind would be written to the node. */
export function getsFile(files: readonly NodeFiles[], node: string, kind: "certificate" | "settings"): boolean {
  const kindOf = (path: string) => (/\.(pem|crt|cert|cer|key|pub)$/.test(path) ? "certificate" : "settings");
  return files.some(
    (own) => own.node === node && [...own.missing, ...own.replaced].some((path) => kindOf(path) === kind),
  );
}
