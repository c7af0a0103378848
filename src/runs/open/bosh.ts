// Opens the connections that a BOSH repair needs: to the director, to the instances, and to the etcd members that run on instances.
// Instances and etcd members are reached as with `bosh ssh`.

import { join } from "node:path";
import { systemClock } from "../../adapters/system-clock";
import { removeExpiredCopies } from "../../backup/snapshot/expiry";
import { openQuorum } from "../../bosh/converge/quorum";
import { openNodesByShells } from "../../bosh/director/bosh-nodes";
import { etcdMembersViaShells, nodesOf } from "../../bosh/director/etcd-members";
import { openInstances } from "../../bosh/director/instance-access";
import {
  gatewayFromVariables,
  leftoverShellUsers,
  removeLeftoverShellUsers,
  type ShellOptions,
} from "../../bosh/director/instance-shell";
import { isHolderAlive } from "../../bosh/director/pause-holder";
import { ShellRecords } from "../../bosh/director/shell-records";
import type { BoshClients } from "../../bosh/director-access";
import type { DirectorInput } from "../../bosh/director-declaration";
import { discoverControlPlane } from "../../control-plane/converge/discover";
import { observeSkippingHashes } from "../../control-plane/converge/round";
import { controlPlaneSchema } from "../../control-plane/declaration";
import type { Clock } from "../../core/clock";
import { inputError } from "../../core/errors";
import { localStateDirectory } from "../../core/state-directory";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { describeProtection } from "../../etcd/local-copy";
import type { OpenDirector } from "./director";

export interface BoshAccessInput {
  readonly director: DirectorInput;
  readonly deployment: string;
  /** The etcd of each instance group. Members are named by instance UUID. */
  readonly etcds: Readonly<Record<string, EtcdDeclaration>>;
  /** A directory on the operator's machine. Default: a subdirectory of quorate's state directory. */
  readonly snapshotDirectory: string | undefined;
}

export interface OpenedBosh {
  readonly reach: BoshClients;
  readonly clock: Clock;
  /** Returns one message for each temporary ssh user that a killed run left on an instance. Changes nothing. */
  leftUsers(): readonly string[];
  /** Removes the users that `leftUsers` reports, and returns one message for each. */
  removeLeftUsers(): Promise<readonly string[]>;
}

/** Opens access to a deployment. @throws RecoveryError if the director's identity cannot be read. */
export type OpenBosh = (input: BoshAccessInput, notify?: (note: string) => void) => Promise<OpenedBosh>;

/** Returns the store that tracks temporary ssh users on instances until they are removed. */
export function shellRecords(): ShellRecords {
  return new ShellRecords(join(localStateDirectory(), "bosh-shells"));
}

/** Returns a function that opens deployments, using `openDirector` to connect to their director. */
export function openBoshFrom(openDirector: OpenDirector, clock: Clock = systemClock()): OpenBosh {
  return async ({ director: access, deployment, etcds, snapshotDirectory }, notify) => {
    const director = openDirector(access);
    const { uuid } = await director.observeDirector();
    const shells: ShellOptions = {
      director,
      directorUuid: uuid,
      records: shellRecords(),
      gateway: gatewayFromVariables(process.env),
    };
    const snapshots = snapshotDirectory ?? join(localStateDirectory(), "snapshots", deployment);
    const quorum = openQuorum({
      etcds,
      discover: discoverEtcdViaShells(shells),
      open: etcdMembersViaShells(shells, snapshots, (file) => {
        notify?.(`etcd's snapshot is saved in ${file}; ${describeProtection(undefined)}`);
        removeExpiredCopies(snapshots, Date.now());
      }),
    });
    return {
      reach: { director, instances: openInstances(shells), quorum, isHolderAlive },
      clock,
      leftUsers: () => leftoverShellUsers(shells),
      removeLeftUsers: () => removeLeftoverShellUsers(shells),
    };
  };
}

/** Returns a function that derives a group's etcd declaration from its instances, as `quorate init` does. */
function discoverEtcdViaShells(shells: ShellOptions) {
  return async (deployment: string, group: string, ids: readonly string[]): Promise<EtcdDeclaration> => {
    const nodes = controlPlaneSchema.parse({ nodes: nodesOf(deployment, group, ids) });
    const { controlPlane, etcd } = await discoverControlPlane(nodes, async (declared, wish) => {
      const access = openNodesByShells(declared, async () => shells);
      return observeSkippingHashes(declared, access, wish).finally(() => access.close());
    });
    if (etcd.kind === "seen" && controlPlane.etcd !== undefined) return controlPlane.etcd;
    throw inputError(etcd.kind === "unclear" ? etcd.reason : "etcd was not found on the instances");
  };
}
