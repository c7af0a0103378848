// The schema for a control plane's declared certificate settings.

import { z } from "zod";
import { plainName } from "./pem";

/** kubeadm's certificates are valid for a year. A month leaves enough time to schedule the renewal. */
export const defaultRenewBeforeDays = 30;

const hostName = z
  .string()
  .regex(/^[A-Za-z0-9*]([A-Za-z0-9.:*-]{0,251}[A-Za-z0-9])?$|^::1$/, "must be a host name or an IP address");

export const certificatesDeclarationSchema = z
  .strictObject({
    renewBeforeDays: z
      .number()
      .int()
      .min(1)
      .max(3650)
      .default(defaultRenewBeforeDays)
      .describe("Renew certificates that expire within this many days."),
    names: z
      .array(hostName)
      .default([])
      .describe(
        "Extra names and IP addresses (SANs) that the API server certificates must include, such as a load balancer's.",
      ),
    nodeNames: z
      .record(z.string(), z.array(hostName))
      .default({})
      .describe(
        "Extra names and IP addresses (SANs) by node name. The node's API server and etcd certificates must include them.",
      ),
    faulty: z
      .array(z.string())
      .max(0, "must be empty: the preview uses this field to show the certificates that need renewal")
      .default([])
      .meta({ description: "Certificates that need renewal. Always declared empty.", previewOnly: true }),
  })
  .meta({ id: "Certificates", description: "Settings for keeping certificates and kubeconfigs valid." });

export type CertificatesDeclaration = Readonly<z.infer<typeof certificatesDeclarationSchema>>;

/** The probe lists these paths without quotes. */
export const plainPath = z
  .string()
  .regex(/^(\/[A-Za-z0-9._+-]+)+$/, "must be an absolute path of letters, digits and . _ + -");

/** What a declared certificate or kubeconfig is issued from. */
export const issuedSchema = z.object({
  subject: z.string().describe("The certificate's subject, such as /O=system:nodes/CN=system:node:cp-0."),
  names: z
    .array(z.string().regex(plainName, "must be DNS:NAME or IP:ADDRESS"))
    .optional()
    .describe("The certificate's SANs, such as DNS:cp-0 and IP:10.0.0.10. It may have more. Default: none."),
  usages: z
    .array(z.enum(["serverAuth", "clientAuth"]))
    .optional()
    .describe("The extended key usages. Default: any."),
  authority: plainPath.optional().describe("The certificate of the signing CA. Default: a CA that is not on the node."),
  keyPath: plainPath.optional().describe("The private key. Default: NAME.key for NAME.crt, NAME-key.pem for NAME.pem."),
  kubeconfig: z.boolean().optional().describe("The file is a kubeconfig. Default: false."),
  server: z
    .string()
    .regex(/^https:\/\/[A-Za-z0-9.:[\]_-]+$/, "must be https://HOST or https://HOST:PORT")
    .optional()
    .describe("A kubeconfig's server. Default: the node's own API server, at its declared address and port."),
  certificatePath: plainPath
    .optional()
    .describe("The certificate that a kubeconfig refers to. Default: it embeds one."),
  selfSigned: z.boolean().optional().describe("The kubelet creates this certificate itself. Default: false."),
});

export type IssuedEntry = Readonly<z.infer<typeof issuedSchema>> & {
  readonly owner?: string | undefined;
  readonly mode?: string | undefined;
  readonly keyOwner?: string | undefined;
  readonly keyMode?: string | undefined;
};
