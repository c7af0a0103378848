// The schema for a control plane's declared certificate settings.

import { z } from "zod";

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
    acceptAuthorities: z
      .array(z.string().min(1))
      .optional()
      .describe(
        "The key IDs of CAs that replace the cluster's CAs on purpose. The refusal `certificates-ca-replaced` prints them. Default: none.",
      ),
    faulty: z
      .array(z.string())
      .max(0, "must be empty: the preview uses this field to show the certificates that need renewal")
      .default([])
      .meta({ description: "Certificates that need renewal. Always declared empty.", previewOnly: true }),
  })
  .meta({ id: "Certificates", description: "Settings for keeping certificates and kubeconfigs valid." });

export type CertificatesDeclaration = Readonly<z.infer<typeof certificatesDeclarationSchema>>;
