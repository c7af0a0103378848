// Applies the settings from fleet.yaml to a stack that is listed there. Works with both the embedded engine and the Pulumi CLI.

import { existsSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { isRecoveryError } from "../src/core/errors";
import { type Cluster, clusterVariable, fleetFileName, overlay } from "../src/fleet/declaration";
import { readFleet } from "../src/fleet/read-fleet";
import { noteSource, stackSettings } from "./stack-config";

/**
 * Applies the fleet's settings. Values in the stack config file take precedence. Returns false if the stack is not in a fleet.
 * @throws RunError that lists every error in fleet.yaml.
 */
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
  const fromEnv = JSON.parse(process.env[clusterVariable] || "{}") as Cluster;
  if (fromEnv.name === stack) return fromEnv;
  if (!existsSync(file)) return undefined;
  try {
    return readFleet(file).find(({ name }) => name === stack);
  } catch (error) {
    throw isRecoveryError(error) ? new pulumi.RunError([error.message, ...error.problems].join("\n  * ")) : error;
  }
}
