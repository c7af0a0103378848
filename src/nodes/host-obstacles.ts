// Finds the properties of a host that would make a step's script fail, whatever the state of the cluster.

import type { EtcdObstacle } from "../etcd/observation";
import type { HostObservation } from "./observation";

/** Program -> its package. templates/nodes/probe/host.hbs looks for these programs. */
const stepPrograms = { flock: "util-linux", find: "findutils" };
const archivePrograms = { tar: "tar", gzip: "gzip" };

/** Returns why etcd's steps cannot run on the host. */
export function stepObstacles(host: HostObservation | undefined): readonly EtcdObstacle[] {
  return [programObstacle(host, stepPrograms), lockObstacle(host)].filter((obstacle) => obstacle !== undefined);
}

/** Returns why the host's files can be neither collected nor put back. */
export function archiveObstacle(host: HostObservation | undefined): EtcdObstacle | undefined {
  return programObstacle(host, archivePrograms);
}

function programObstacle(
  host: HostObservation | undefined,
  packages: Readonly<Record<string, string>>,
): EtcdObstacle | undefined {
  const missing = Object.keys(packages).filter((program) => host?.missingPrograms?.includes(program));
  if (missing.length === 0) return undefined;
  return {
    detail: `${missing.join(" and ")} ${missing.length === 1 ? "is" : "are"} not installed`,
    nextStep: `install ${missing.map((program) => packages[program]).join(" and ")} on the node`,
  };
}

function lockObstacle(host: HostObservation | undefined): EtcdObstacle | undefined {
  const directory = host?.unsafeLockDirectory;
  if (directory === undefined) return undefined;
  return {
    detail: `the lock directory ${directory} has another owner, or a mode other than 0700`,
    nextStep: `move ${directory} away; the next step creates it again`,
  };
}
