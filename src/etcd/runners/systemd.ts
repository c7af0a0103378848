// kubespray: etcd is a systemd unit with an environment file.

import { dirname } from "node:path";
import { z } from "zod";
import { quoteEnvironment, quoteYaml } from "../../core/quote";
import { absolutePath } from "../declared-fields";
import { variableOf } from "../launch";
import { initialClusterText } from "../membership";
import type { EtcdRunnerKind } from "./runner-kind";

export const systemdSchema = z
  .strictObject({
    kind: z.literal("systemd"),
    unit: z
      .string()
      .regex(/^[A-Za-z0-9][A-Za-z0-9@._:-]*$/, "must be a unit name")
      .default("etcd.service")
      .describe("The name of the unit."),
    environmentFile: absolutePath
      .default("/etc/etcd.env")
      .describe(
        "The environment file that the unit reads. If it points to an etcd configuration file, that file is used instead.",
      ),
  })
  .meta({ id: "EtcdBySystemd", description: "etcd as a systemd unit, as installed by kubespray." });

const keys = "/etc/ssl/etcd/ssl";

// Source: kubespray roles/etcd, roles/etcd_defaults and roles/kubernetes/control-plane (kube_cert_dir, its compatibility link,
// etcd_cert_dir, etcd.env).
export const systemd: EtcdRunnerKind<z.infer<typeof systemdSchema>> = {
  defaults: {
    dataDirectory: "/var/lib/etcd",
    owner: "etcd:etcd",
    command: "/usr/local/bin/etcdctl",
    ca: `${keys}/ca.pem`,
    certificate: (node) => `${keys}/admin-${node}.pem`,
    key: (node) => `${keys}/admin-${node}-key.pem`,
    certificates: (node) => [
      { role: "ca", path: `${keys}/ca.pem` },
      { role: "server", path: `${keys}/member-${node}.pem` },
      { role: "client", path: `${keys}/admin-${node}.pem` },
    ],
    writers: [{ kind: "static-pod", pod: "kube-apiserver" }],
  },
  pki: {
    paths: [
      "/etc/kubernetes",
      "/etc/ssl/etcd",
      "/etc/etcd.env",
      "/etc/systemd/system/etcd.service",
      "/usr/local/bin/etcdctl.sh",
      "/var/lib/kubelet/pki",
    ],
    excluded: ["/etc/kubernetes/tmp"],
  },
  isPod: false,
  canPause: true,
  // The drop-in that keeps the unit from starting is stored in /run, so a reboot removes it.
  keepsPause: false,
  joinsByMemberDirectory: false,
  growsFromFirst: false,
  mayBeContained: true,
  stoppedState: "stopped",
  isMember: ({ unit }, service) => bare(service) === bare(unit),
  isStartedBy: () => false,
  membershipPlace: ({ configurationFile, inlineMembership, obstacle }) => {
    if (obstacle !== undefined) return { kind: "nowhere" };
    if (inlineMembership !== undefined) return { kind: "inline", ...inlineMembership };
    return configurationFile === undefined ? undefined : { kind: "configuration-file", path: configurationFile };
  },
  renewal:
    "renew the certificates with the cluster's CA (kubespray: cluster.yml --tags etcd-secrets), or correct the node's clock",
  issuing: "in the same way as for the other members",
  installing:
    "install etcd, its unit, its environment file and its certificates as on the other members, and enable the unit without starting it (kubespray adds a member itself: cluster.yml --limit=etcd,kube_control_plane -e ignore_assert_errors=yes)",
  // The file with the initial cluster is checked when the unit is read.
  writtenPaths: ({ unit }) => ({
    pause: [pauseFileOf(unit).directory],
    retirement: [dirname(disableFileOf(unit))],
  }),
  flag: "isSystemd",
  variables: ({ unit: declared, environmentFile }) => {
    const unit = fullUnitName(declared);
    const { directory: pauseDirectory, path: pauseFile } = pauseFileOf(unit);
    const disableFile = disableFileOf(unit);
    return { unit, pauseDirectory, pauseFile, disableDirectory: dirname(disableFile), disableFile, environmentFile };
  },
  membershipVariables: ({ initialCluster, token, membershipPlace: place }) => {
    const membership = [
      ["initial-cluster", initialClusterText(initialCluster)],
      ["initial-cluster-state", "existing"],
      ["initial-cluster-token", token],
    ] as const;
    return {
      isFile: place?.kind === "configuration-file",
      isEnvironment: place === undefined,
      inlinePlaces:
        place?.kind === "inline" ? [{ path: place.path, edits: inlineEdits(membership, place.addsState) }] : [],
      isNowhere: place?.kind === "nowhere",
      configurationFile: place?.kind === "configuration-file" ? place.path : "",
      settings: membership.map(([flag, value]) => quoteYaml(flag, value)).join("\n"),
      environment: membership.map(([flag, value]) => quoteEnvironment(variableOf(flag), value)).join("\n"),
    };
  },
};

/** Returns sed commands that replace the value of each flag or variable, and keep its quotes and the rest of the file. */
function inlineEdits(membership: readonly (readonly [string, string])[], addsState: boolean): readonly string[] {
  const edits = membership.map(([flag, value]) => {
    // A value that needs no quoting in an environment file has no special character for sed either.
    const plain = quoteEnvironment(flag, value).slice(flag.length + 1);
    const setting = `(^|[[:space:]"'=])(--?${flag}(=|[[:blank:]]+)|${variableOf(flag)}=)["']?`;
    return `s#(${setting})[^[:space:]"']+#\\1${plain}#g`;
  });
  const state = "s#(^|[[:space:]])(--?initial-cluster[=[:blank:]])#\\1--initial-cluster-state=existing \\2#";
  return ["/^[[:space:]]*[#;]/b", ...edits, ...(addsState ? [`/-initial-cluster-state/!${state}`] : [])];
}

/** Returns the drop-in that keeps a unit from starting until the next reboot. */
export function pauseFileOf(unit: string): { readonly directory: string; readonly path: string } {
  const directory = `/run/systemd/system/${fullUnitName(unit)}.d`;
  return { directory, path: `${directory}/50-quorate-paused.conf` };
}

/** Returns the drop-in that keeps a retired member's unit from starting. It survives a reboot. */
export function disableFileOf(unit: string): string {
  return `/etc/systemd/system/${fullUnitName(unit)}.d/50-quorate-retired.conf`;
}

export function fullUnitName(unit: string): string {
  return unit.includes(".") ? unit : `${unit}.service`;
}

function bare(service: string): string {
  return service.replace(/\.service$/, "");
}
