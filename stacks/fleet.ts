// Many clusters from one declaration: a stack that fleet.yaml names has its settings from there, whichever engine runs it.

import { existsSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { isRecoveryError } from "../src/core/errors";
import { readUserText } from "../src/core/user-file";
import { type Cluster, clusterVariable, fleetFileName, overlay, parseFleet } from "../src/fleet/declaration";
import { noteSource, stackSettings } from "./stack-config";

/** Fills in the fleet's settings where the stack's own file has none; false: it is of no fleet. @throws RunError that lists every mistake in fleet.yaml. */
export function configureFromFleet(stacks: string): boolean {
  const cluster = findCluster(join(stacks, fleetFileName), pulumi.getStack());
  if (cluster === undefined) return false;
  noteSource(fleetFileName);
  const settings = overlay(cluster.settings, stackSettings());
  for (const key of Object.keys(cluster.settings)) {
    const value = settings[key];
    pulumi.runtime.setConfig(`quorate:${key}`, typeof value === "string" ? value : JSON.stringify(value));
  }
  return true;
}

function findCluster(file: string, stack: string): Cluster | undefined {
  const handed = JSON.parse(process.env[clusterVariable] || "{}") as Cluster;
  if (handed.name === stack) return handed;
  if (!existsSync(file)) return undefined;
  try {
    return parseFleet(file, readUserText(file)).find(({ name }) => name === stack);
  } catch (error) {
    throw isRecoveryError(error) ? new pulumi.RunError([error.message, ...error.problems].join("\n  * ")) : error;
  }
}
