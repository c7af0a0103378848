// Builds the etcdctl command prefix that every etcd request uses.

import { defaultProbeTimeoutSeconds, scaleLimit } from "../core/probe-timeout";
import type { EtcdClient } from "./settings";

/** The longest timeout for one call. A step makes several calls in turn, and all of them must fit in the step's timeout of 240 s. */
const callSecondsMax = 30;

/** Returns the command that runs etcdctl against one endpoint. Its timeouts scale with the probe timeout, `timeoutSeconds`. */
export function etcdctlCommand(
  client: EtcdClient,
  endpoint = client.endpoint,
  timeoutSeconds = defaultProbeTimeoutSeconds,
): readonly string[] {
  const limit = (seconds: number) => Math.min(scaleLimit(seconds, timeoutSeconds), callSecondsMax);
  // With the default probe timeout, keep etcdctl's own command timeout of 5 s.
  const timeouts =
    timeoutSeconds > defaultProbeTimeoutSeconds
      ? [`--dial-timeout=${limit(3)}s`, `--command-timeout=${limit(5)}s`]
      : ["--dial-timeout=3s"];
  return [...client.command, ...etcdClientFlags({ ...client, endpoint }, timeouts)];
}

/** Returns the etcdctl flags for the endpoint, the timeouts and TLS. */
export function etcdClientFlags(client: EtcdClient, timeouts: readonly string[]): readonly string[] {
  const files = { cacert: client.ca, cert: client.certificate, key: client.key };
  const tlsFlags = Object.entries(files)
    .filter(([, path]) => path !== undefined)
    .map(([flag, path]) => `--${flag}=${path}`);
  return [`--endpoints=${client.endpoint}`, ...timeouts, ...tlsFlags];
}
