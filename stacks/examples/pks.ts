// A PKS/TKGI cluster: the resurrector must be on, and every instance must run.
// The director and its credentials come from the BOSH_* variables or ~/.bosh/config.

import * as pulumi from "@pulumi/pulumi";
import * as quorate from "quorate";

// The name in `bosh deployments`: service-instance_<UUID>.
const deployment = new pulumi.Config().require("deployment");

const resurrector = new quorate.BoshResurrection("resurrector", { enabled: true, deployments: [deployment] });

// Quorate finds the masters' etcd. It counts the votes and takes a snapshot before it replaces a master's VM.
// To repair etcd itself, add a ControlPlane that depends on this resource, as `quorate init` does.
const cluster = new quorate.BoshDeployment(
  "cluster",
  { deployment, quorumGroups: { master: {} } },
  { dependsOn: resurrector },
);

export const instances = cluster.status;
