// Parses the diagnostics for certificates, public keys and kubeconfigs.

import { isTruncated, pemOfBlocks } from "../../../certificates/pem";
import { recordsOf, valuesOf } from "../../../core/probe-output";
import type { NodeDiagnostics } from "../../diagnostics";

export function parseCertificates(stdout: string): NonNullable<NodeDiagnostics["certificates"]> {
  const records = recordsOf(stdout);
  // A truncated file does not list every key, so it counts as unknown.
  const publicKeys = valuesOf(records, "public")
    .filter(([, blocks = ""]) => !isTruncated(blocks))
    .map(([path = "", blocks = ""]) => ({ path, pem: pemOfBlocks(blocks, "PUBLIC KEY") }));
  return {
    publicKeys,
    certificates: valuesOf(records, "certificate").map(([path = "", blocks = ""]) => ({
      path,
      pem: pemOfBlocks(blocks),
      ...(isTruncated(blocks) ? { isTruncated: true } : {}),
    })),
    keys: valuesOf(records, "key").map(([path = "", block = ""]) => ({
      path,
      publicKey: pemOfBlocks(block, "PUBLIC KEY"),
    })),
    hasKeys: valuesOf(records, "openssl").length > 0,
    kubeconfigs: valuesOf(records, "kubeconfig").map(([path = "", ...values]) => {
      // Every value ends with a dash, so that an empty value still counts as a field.
      const [server = "", certificatePath = "", ca = "", client = ""] = values.map((value) => value.slice(0, -1));
      // Discard a truncated CA bundle, because it does not list every trusted CA.
      const authority = isTruncated(ca) ? "" : pemOfBlocks(ca);
      return { path, server, certificatePath, authority, certificate: pemOfBlocks(client) };
    }),
  };
}
