// The schema for a declared node: how to connect to it, its static pods and its services. All validation errors for a node
// come from this schema.

import { z } from "zod";
import { parseInstanceName } from "../bosh/deployment";
import { directorField } from "../bosh/director-declaration";
import type { JsonObject } from "../core/json";
import { filesSchema } from "./files/declaration";
import { podValidationErrors } from "./kubelet-pod";
import { managerSchema } from "./managers";
import { objectName, ownerName, serviceName } from "./names";
import { privateKeySchema } from "./ssh-key";

/** kubeadm's manifest owner and mode. Source: kubernetes cmd/kubeadm/app/util/staticpod/utils.go (WriteStaticPodToDisk). */
export const kubeadmManifestOwner = "root:root";
export const kubeadmManifestMode = "0600";

const hostName = z
  .string()
  .max(253)
  .regex(
    /^[A-Za-z0-9_]([A-Za-z0-9_.:%-]*[A-Za-z0-9_])?$|^::1$/,
    "must be a host name, an IP address or a Host alias from the ssh config",
  );
const userName = z
  .string()
  .max(64)
  .regex(/^[A-Za-z_][A-Za-z0-9_.-]*\$?$/, "must be a user name");
const localPath = z
  .string()
  .max(4096)
  .regex(/^[^\n\r\0-][^\n\r\0]*$/, "must be a file path on one line that does not start with '-'");

const sudoPassword = z
  .string()
  .regex(/^[^\n\r\0]+$/, "must be one line, and not empty")
  .optional()
  .meta({
    description:
      "The password for sudo, sent only if sudo asks for it. In a stack config file, set `quorate:sudoPassword` instead. Default: QUORATE_SUDO_PASSWORD, or a prompt.",
    secret: true,
  });

const sshAccess = z
  .strictObject({
    kind: z.literal("ssh"),
    host: hostName.describe("Host name, IP address or Host alias from the ssh config."),
    port: z.number().int().min(1).max(65535).optional().describe("TCP port."),
    user: userName.optional().describe("Remote user."),
    identityFile: localPath.optional().describe("Private key on the operator's machine."),
    privateKey: privateKeySchema.optional().meta({
      description:
        "The text of a private key without a passphrase, instead of `identityFile`. It is not used for jump hosts. In a stack config file, set `quorate:privateKey` instead.",
      secret: true,
    }),
    jumpHost: z
      .string()
      .regex(/^[A-Za-z0-9_][A-Za-z0-9_.:@%,[\]-]*$/, "must be [user@]host[:port], or a comma-separated list of them")
      .optional()
      .describe("Passed to ssh as ProxyJump."),
    jumpIdentityFile: localPath.optional().describe("Private key for the jump hosts. Default: as the ssh config says."),
    configFile: localPath.optional().describe("ssh config file to use instead of the operator's default."),
    hostKey: z
      .string()
      .regex(
        /^(ssh-[a-z0-9-]+|ecdsa-sha2-[a-z0-9-]+|sk-[a-z0-9@.-]+) [A-Za-z0-9+/=]+$/,
        "must be one public key: '<type> <base64>'",
      )
      .optional()
      .describe(
        "The host's public key. If set, only this key is accepted. Otherwise the operator's known_hosts is used.",
      ),
    sudo: z.boolean().optional().describe("Run commands with sudo. Default: true unless the user is root."),
    sudoPassword,
  })
  .refine(({ identityFile, privateKey }) => identityFile === undefined || privateKey === undefined, {
    path: ["privateKey"],
    message: "cannot be combined with identityFile: choose one key",
  })
  .meta({
    id: "SshAccess",
    description: "Connect with OpenSSH. Settings that are not given come from the operator's ssh config.",
  });

const localAccess = z
  .strictObject({
    kind: z.literal("local"),
    sudo: z.boolean().optional().describe("Run commands with sudo. Default: true unless running as root."),
    sudoPassword,
  })
  .meta({ id: "LocalAccess", description: "The machine that quorate itself runs on." });

const simulatedAccess = z
  .strictObject({
    kind: z.literal("simulated"),
    world: localPath.describe("File that stores the simulated world, shared by all of its nodes."),
  })
  .meta({ id: "SimulatedAccess", description: "A simulated node." });

const boshAccess = z
  .strictObject({
    kind: z.literal("bosh"),
    director: directorField,
    deployment: z
      .string()
      .regex(/^[^/\s]+$/, "must be a deployment name without '/' or spaces")
      .describe("The deployment name, as shown by `bosh deployments`."),
    // IP addresses are rejected, because the director would apply a request with an IP address to every instance in the deployment.
    instance: z
      .string()
      .refine((name) => parseInstanceName(name) !== undefined, "must be group/uuid, as shown by `bosh instances`")
      .describe("group/uuid, as shown by `bosh instances`."),
  })
  .meta({
    id: "BoshAccess",
    description:
      "An instance in a BOSH deployment. Quorate connects the same way as `bosh ssh`, so no address is needed.",
  });

export const accessSchema = z
  .discriminatedUnion("kind", [sshAccess, localAccess, simulatedAccess, boshAccess])
  .meta({ id: "Access", description: "How to connect to a node." });
export type AccessDeclaration = Readonly<z.infer<typeof accessSchema>>;

export const serviceSchema = z
  .strictObject({
    manager: managerSchema.default("systemd").describe("The service manager that starts and monitors the service."),
    state: z.literal("running").default("running").meta({ previewOnly: true }),
  })
  .meta({ id: "Service", description: "A systemd unit or monit process that must be running." });
export type ServiceDeclaration = Readonly<z.infer<typeof serviceSchema>>;

export const podSchema = z
  .looseObject({
    apiVersion: z.literal("v1"),
    kind: z.literal("Pod"),
    metadata: z.looseObject({ name: objectName, namespace: objectName.optional() }),
    spec: z.looseObject({
      containers: z
        .array(z.looseObject({ name: objectName, image: z.string().min(1) }), "must list at least one container")
        .min(1, "must list at least one container"),
    }),
  })
  .superRefine((pod, context) => {
    for (const { path, message } of podValidationErrors(pod as unknown as JsonObject)) {
      context.addIssue({ code: "custom", path: [...path], message: `${message}: the kubelet rejects the Pod` });
    }
  })
  .transform((pod) => pod as unknown as JsonObject)
  .meta({ id: "Pod", description: "A Kubernetes Pod (v1) for the kubelet to run as a static pod." });

export const nodeSchema = z
  .strictObject({
    access: accessSchema.describe("How to connect to the node."),
    staticPods: z
      .record(objectName, podSchema)
      .default({})
      .describe("Static pods by name. Each is written to <name>.yaml."),
    services: z.record(serviceName, serviceSchema).default({}).describe("Services by name."),
    files: filesSchema.optional().describe("The other files that the control plane needs, by path. Default: none."),
    fileDrift: z
      .strictObject({})
      .optional()
      .meta({ description: "How each drifted file differs. Never declared.", previewOnly: true }),
    unverified: z
      .string()
      .optional()
      .describe(
        "Why the node's manifests are not known to work. While this is set, `up` does not replace the manifest of a running pod on the node. Default: verified.",
      ),
    manifestOwner: ownerName.default(kubeadmManifestOwner).describe("user:group of the manifests."),
    strayManifests: z
      .array(z.string())
      .max(0, "must be empty: the preview uses this field to show stray files")
      .default([])
      .meta({
        description: "Stray files in the manifest directory that the kubelet would also read. Always declared empty.",
        previewOnly: true,
      }),
  })
  .superRefine((node, context) => {
    for (const [name, pod] of Object.entries(node.staticPods)) {
      const declared = (pod.metadata as { name?: unknown }).name;
      if (declared === name) continue;
      context.addIssue({
        code: "custom",
        path: ["staticPods", name, "metadata", "name"],
        message: `must be "${name}", to match its key in staticPods`,
      });
    }
  })
  .meta({ id: "ControlPlaneNode", description: "One node of a control plane." });

export type NodeDeclaration = Readonly<z.infer<typeof nodeSchema>>;

export function isKubelet(service: string): boolean {
  return componentOfService(service) === "kubelet";
}

/** Returns the component name that findings use for a service. All container runtimes map to "runtime". */
export function componentOfService(service: string): string {
  const name = service.replace(/\.service$/, "");
  return /^(containerd|crio|docker|cri-dockerd?)$/.test(name) ? "runtime" : name;
}

export function manifestFileName(podName: string): string {
  return `${podName}.yaml`;
}

/** Returns the directory to which a run moves a manifest, so that the kubelet stops its pod. */
export function pausedDirectoryOf({ archiveDirectory }: { readonly archiveDirectory: string }): string {
  return `${archiveDirectory}/paused`;
}

/** The file name prefix of a manifest that is being written. The kubelet ignores files that start with a dot. */
export const stagedFilePrefix = ".quorate-staged.";

/** Manifest settings that apply to every node of a control plane. */
export interface ManifestSettings {
  readonly manifestDirectory: string;
  readonly archiveDirectory: string;
  /** Seconds to wait for a new container before the kubelet is restarted. */
  readonly containerStartTimeoutSeconds: number;
}
