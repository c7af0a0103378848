// Runs doctor's checks on the nodes of a lab, in this process.

import { findCauses } from "../../../../src/causes";
import { controlPlaneOfNodes } from "../../../../src/cli/options/nodes";
import { discoverControlPlane } from "../../../../src/control-plane/converge/discover";
import { observeAll } from "../../../../src/control-plane/converge/round";
import { findFaults } from "../../../../src/control-plane/doctor/findings";
import { allWorded } from "../../../../src/core/advice";
import type { Finding } from "../../../../src/core/finding";
import { openNodes, withNodes } from "../../../../src/runs/open/nodes";
import type { EtcdLab } from "../lab";

const log = { log: async () => undefined };

async function findingsOn(hosts: readonly string[], sshConfig: string): Promise<readonly Finding[]> {
  const named = controlPlaneOfNodes(
    hosts.map((host) => `${host}=root@${host}`),
    [],
    sshConfig,
  );
  const { controlPlane, observations } = await discoverControlPlane(
    named,
    (asked, wish) => withNodes(openNodes, asked, log, ({ nodes }) => observeAll(asked, nodes, wish)),
    { withClues: true },
  );
  return findCauses(observations, findFaults(controlPlane, observations), controlPlane.manifestDirectory);
}

/** The finding that doctor must report for an injected fault. */
export interface ExpectedCause {
  readonly code?: string;
  readonly says: RegExp;
}

/** Returns doctor's findings of severity "fault", with their next steps as text. */
export async function faultsOn({
  hosts,
  sshConfig,
}: Pick<EtcdLab, "hosts" | "sshConfig">): Promise<readonly Finding[]> {
  const names = hosts.map(({ name }) => name);
  return allWorded(await findingsOn(names, sshConfig)).filter(({ severity }) => severity === "fault");
}

export function matchesCause({ code, says }: ExpectedCause, found: Finding): boolean {
  return (code === undefined || found.code === code) && says.test(found.cause);
}

/** Checks that the expected cause is the first finding. @throws Error with the findings otherwise. */
export function isFirst(expected: ExpectedCause, found: readonly Finding[], where?: string): boolean {
  const [first] = found;
  return (
    (first !== undefined && (where === undefined || first.where === where) && matchesCause(expected, first)) ||
    fail(found)
  );
}

/** @throws Error with the findings, if there are any. */
export function isNothing(found: readonly Finding[]): boolean {
  return found.length === 0 || fail(found);
}

export function fail(found: readonly Finding[]): never {
  throw new Error(
    `doctor reports: ${found.map(({ where, code, cause }) => `${where}: ${code}: ${cause}`).join("; ") || "nothing"}`,
  );
}
