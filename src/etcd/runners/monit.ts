// PKS/TKGI and cfcr-etcd-release: etcd is a BOSH job under monit.

import { posix } from "node:path";
import { z } from "zod";
import { quoteSourced } from "../../core/quote";
import { absolutePath, name } from "../declared-fields";
import { initialClusterText } from "../membership";
import type { EtcdRunnerKind } from "./runner-kind";

export const monitSchema = z
  .strictObject({
    kind: z.literal("monit"),
    process: name.default("etcd").describe("The process name in monit."),
    monit: absolutePath.default("/var/vcap/bosh/bin/monit").describe("The path of the monit binary."),
    peersFile: absolutePath
      .default("/var/vcap/jobs/etcd/bin/utils.sh")
      .describe('The shell file whose etcd_peers="..." line sets the initial cluster of a joining member.'),
  })
  .meta({ id: "EtcdByMonit", description: "etcd as a monit process, as on PKS." });

/** Returns the job's script that starts etcd. */
export function jobScriptOf({ peersFile }: { readonly peersFile: string }): string {
  return `${posix.dirname(peersFile)}/etcd`;
}

const configuration = "/var/vcap/jobs/etcd/config";

// Source: cfcr-etcd-release jobs/etcd, kubo-release jobs/*/config.
export const monit: EtcdRunnerKind<z.infer<typeof monitSchema>> = {
  defaults: {
    dataDirectory: "/var/vcap/store/etcd",
    owner: "vcap:vcap",
    // Use the binary itself. The job's etcdctl wrapper passes all endpoints, but each query must go to a single endpoint.
    command: "/var/vcap/packages/etcd/bin/etcdctl",
    ca: `${configuration}/etcdctl-ca.crt`,
    certificate: () => `${configuration}/etcdctl.crt`,
    key: () => `${configuration}/etcdctl.key`,
    certificates: () => [
      { role: "ca", path: `${configuration}/etcd-ca.crt` },
      { role: "server", path: `${configuration}/etcd.crt` },
    ],
    writers: [{ kind: "service", manager: "monit", name: "kube-apiserver" }],
  },
  pki: {
    paths: ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"].map(
      (job) => `/var/vcap/jobs/${job}/config`,
    ),
    excluded: [],
  },
  isPod: false,
  canPause: true,
  keepsPause: true,
  // The BOSH job's start script checks for the directory <dataDirectory>/member. If the directory exists, etcd joins the existing cluster
  // (--initial-cluster-state=existing). If the directory is missing on the instance with index 0, etcd bootstraps a new cluster.
  joinsByMemberDirectory: true,
  growsFromFirst: false,
  mayBeContained: false,
  stoppedState: "not-monitored",
  isMember: ({ process }, service) => service === process,
  isStartedBy: (service) => /^monit(\.service)?$/.test(service),
  renewal:
    "rotate the certificates through the director (TKGI: `tkgi rotate-certificates`), or correct the node's clock",
  issuing: "in the same way as for the other members",
  installing:
    "let BOSH create it with the etcd job: raise the instance count and run `bosh deploy` (TKGI: change the plan and upgrade the cluster)",
  writtenPaths: ({ peersFile }) => ({ definition: [peersFile] }),
  flag: "isMonit",
  variables: ({ monit, process, peersFile }) => {
    // monit 5.2.5 prints `Process 'etcd'  not monitored`, 5.33 `etcd  Not monitored  Process`. A pending action follows " - ".
    const word = process.toLowerCase().replaceAll(".", "[.]");
    return {
      monit,
      process,
      peersFile,
      stoppedPattern: `(^| )'?${word}'? .*not monitored( *$| +[^- ])`,
      pendingPattern: `(^| )'?${word}'? .* - stop`,
    };
  },
  membershipVariables: ({ initialCluster }) => ({
    peers: quoteSourced("etcd_peers", initialClusterText(initialCluster)),
  }),
};
