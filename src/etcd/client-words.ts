// The words in front of everything that is asked of etcd.

import { defaultProbeTimeoutSeconds, scaleLimit } from "../core/probe-timeout";
import type { EtcdClient } from "./settings";

/** A step asks up to seven voters in turn, and is ended as a whole after 240 s. */
const callSecondsMax = 30;

/** The words that run etcdctl against one endpoint. `timeoutSeconds`: the probe timeout that its limits scale with. */
export function etcdClientWords(
  client: EtcdClient,
  endpoint = client.endpoint,
  timeoutSeconds = defaultProbeTimeoutSeconds,
): readonly string[] {
  const limit = (seconds: number) => Math.min(scaleLimit(seconds, timeoutSeconds), callSecondsMax);
  // etcdctl's own default is 5 s.
  const timeouts =
    timeoutSeconds > defaultProbeTimeoutSeconds
      ? [`--dial-timeout=${limit(3)}s`, `--command-timeout=${limit(5)}s`]
      : ["--dial-timeout=3s"];
  return [...client.command, ...etcdClientFlags({ ...client, endpoint }, timeouts)];
}

/** The flags by which etcdctl finds an endpoint and is let in. */
export function etcdClientFlags(client: EtcdClient, timeouts: readonly string[]): readonly string[] {
  const files = { cacert: client.ca, cert: client.certificate, key: client.key };
  const given = Object.entries(files).flatMap(([flag, path]) => (path === undefined ? [] : [`--${flag}=${path}`]));
  return [`--endpoints=${client.endpoint}`, ...timeouts, ...given];
}
