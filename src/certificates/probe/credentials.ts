// Parses what templates/certificates/parts/credentials.hbs prints about declared keys and kubeconfigs.

import { type JsonObject, objectAt, objectsAt, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { recordsOf, valuesOf } from "../../core/probe-output";
import { keyDigestsOf, parseEncryptionKeys } from "../encryption-keys";
import { encryptionKeyNames, keyIdsIn, otherResourcesIn, parseObject } from "../key-material";
import type { CertificatesObservation, KeyMaterial, ObservedKubeconfig } from "../observation";
import { commonNameOf, pemOfBlocks, readCertificates } from "../pem";
import { checkKey, isRenamedCa } from "../rules";
import { type CertificateFiles, describeCertificates } from "./certificates";

/** Describes the certificates section. `files` is its parsed form. */
export function describeWithCredentials(files: CertificateFiles, stdout: string): CertificatesObservation {
  const records = recordsOf(stdout);
  if (valuesOf(records, "credentials").length === 0) return describeCertificates(files);
  const byPath = (key: string) => new Map(valuesOf(records, key).map(([path = "", value = ""]) => [path, value]));
  const sums = byPath("encryption");
  const embeddedKeys = byPath("embedded-key");
  const outlines = [...byPath("outline")].map(([path, text]) => ({
    path,
    text: text.replaceAll("~", " ").replaceAll("^", "\n"),
  }));
  const encryption = [...sums].flatMap(([path, sum]): readonly KeyMaterial[] => {
    const outline = outlines.find((candidate) => candidate.path === path);
    // A file that was not read to its end may be valid.
    const keyNames = outline === undefined ? [] : encryptionKeyNames(outline.text);
    if (keyNames === undefined) return [];
    const tokens = valuesOf(records, "encryption-key").filter(([file]) => file === path);
    const keys = parseEncryptionKeys(tokens.map((values) => values.slice(1)));
    const digests = keys && { keyDigests: keyDigestsOf(keys) };
    // An entry whose times could not be read may have been swapped at any time.
    const swaps = valuesOf(records, "encryption-way")
      .filter(([file]) => file === path)
      .map(([, ...times]) => Math.min(Number.MAX_SAFE_INTEGER, ...times.map(Number).filter((time) => time > 0)));
    const details = knownFields({
      otherResources: outline && otherResourcesIn(outline.text),
      swappedAtSeconds: swaps.length === 0 ? undefined : Math.max(...swaps),
    });
    return [{ path, contains: "encryption", ids: [`sha256:${sum}`], keyNames, ...digests, ...details }];
  });
  const [storedKeys] = valuesOf(records, "stored-keys");
  return {
    ...describeCertificates(files, valuesOf(records, "managed").flat()),
    credentials: {
      present: valuesOf(records, "present").flat(),
      materials: [...materialsOf(files), ...encryption],
      kubeconfigs: outlines
        .filter(({ path }) => !sums.has(path))
        .map(({ path, text }) => describeKubeconfig(path, parseObject(text), files, embeddedKeys.get(path))),
      ...knownFields({ storedKeys: storedKeys?.toSorted() }),
    },
  };
}

function materialsOf({ certificates, kubeconfigs, keys, publicKeys = [] }: CertificateFiles): readonly KeyMaterial[] {
  const issued = [...certificates.map(({ pem }) => pem), ...kubeconfigs.map(({ certificate }) => certificate)]
    .flatMap((pem) => readCertificates(pem).slice(0, 1))
    .filter(({ ca }) => !ca);
  const all: readonly KeyMaterial[] = [
    ...certificates.map(({ path, pem }): KeyMaterial => {
      const inFile = readCertificates(pem);
      const [first] = inFile;
      return {
        path,
        contains: "certificate",
        ids: keyIdsIn("certificate", pem),
        ...knownFields({ commonName: first && commonNameOf(first) }),
        ...(first?.ca === true && isRenamedCa(inFile, issued) && { isRenamed: true }),
      };
    }),
    ...keys.map(({ path, publicKey }): KeyMaterial => {
      return { path, contains: "private-key", ids: keyIdsIn("private-key", publicKey), publicKey };
    }),
    ...publicKeys.map(({ path, pem }): KeyMaterial => {
      return { path, contains: "public-key", ids: keyIdsIn("public-key", pem) };
    }),
  ];
  return all.filter(({ ids }) => ids.length > 0);
}

function describeKubeconfig(
  path: string,
  config: JsonObject | undefined,
  files: CertificateFiles,
  embeddedKey: string | undefined,
): ObservedKubeconfig {
  if (config === undefined) return { path, defect: "syntax" };
  if ((config.kind ?? "Config") !== "Config" || (config.apiVersion ?? "v1") !== "v1") return { path, defect: "syntax" };
  const entry = (kind: string, name: unknown) => {
    const found = objectsAt(config, `${kind}s`).find((item) => name !== undefined && item.name === name);
    return found && objectAt(found, kind);
  };
  const context = entry("context", config["current-context"]);
  const cluster = entry("cluster", context?.cluster);
  const user = entry("user", context?.user);
  if (cluster?.server === undefined || user === undefined) return { path, defect: "context" };
  const read = files.kubeconfigs.find((kubeconfig) => kubeconfig.path === path);
  // The probe reads the first value of each field of a YAML file, which need not be the value in use.
  const isFirst = cluster === objectsAt(config, "clusters")[0]?.cluster && user === objectsAt(config, "users")[0]?.user;
  if (read === undefined || !isFirst) return { path, isUnchecked: true };
  const hasEmbeddedCa = cluster["certificate-authority-data"] !== undefined;
  const caFile = files.certificates.find((file) => file.path === cluster["certificate-authority"]);
  const isInsecure = cluster["insecure-skip-tls-verify"] === true;
  const authority = (hasEmbeddedCa ? read.authority : caFile?.pem) ?? "";
  const base = { path, server: read.server, authority: isInsecure ? "" : authority };
  if (user["client-certificate-data"] === undefined)
    return {
      ...base,
      ...knownFields({ certificatePath: textAt(user, "client-certificate"), keyPath: textAt(user, "client-key") }),
    };
  const [certificate] = readCertificates(read.certificate);
  const keyFile = files.keys.find((key) => key.path === user["client-key"]);
  const publicKey =
    user["client-key-data"] === undefined ? (keyFile?.publicKey ?? "") : pemOfBlocks(embeddedKey ?? "", "PUBLIC KEY");
  const isUsable = certificate !== undefined && !(files.hasKeys && checkKey(certificate, { path, publicKey }));
  return isUsable ? base : { ...base, defect: "credentials" };
}
