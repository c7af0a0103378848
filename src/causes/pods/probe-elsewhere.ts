// Detects a health probe that targets the wrong endpoint, which makes the kubelet keep restarting a working container.

import { isIP } from "node:net";
import { integerAt, type JsonObject, objectsAt, textAt } from "../../core/json";
import { includesHost } from "../../core/url";
import { containerFlag, containersIn, probeKinds } from "../../nodes/pod";
import type { Cause } from "../cause";
import type { PodFacts } from "../node-facts";

/** The default port of each server. Source: kubernetes pkg/cluster/ports, cmd/kube-apiserver. */
const usualPorts: Readonly<Record<string, number>> = {
  "kube-apiserver": 6443,
  "kube-controller-manager": 10257,
  "kube-scheduler": 10259,
};
/** Source: kubernetes staging/src/k8s.io/apiserver/pkg/server/healthz, cmd/kube-scheduler, etcd server/etcdserver/api/etcdhttp. */
const knownPaths = /^\/(healthz|livez|readyz|health)(\/|\?|$)/;

export const probeElsewhere: Cause = {
  code: "probe-elsewhere",
  explanation: {
    meaning:
      "The kubelet keeps restarting a running container, or marks it not ready, because its probe targets an endpoint that the program does not serve.",
    cause:
      "`livenessProbe`, `startupProbe` or `readinessProbe` has the wrong port, path, address or scheme. Or `--secure-port` was changed without updating the probes.",
    act: "Set the probe to the program's port and path.",
  },
  find: (node, peers) =>
    node.pods.flatMap((pod) => {
      // Check only etcd and the servers in `usualPorts`. The endpoints of other programs are unknown.
      if (usualPorts[pod.name] === undefined && pod.name !== "etcd") return [];
      // Skip a healthy pod unless it is reported as not ready. A pod that has just started counts as healthy, even if its probe is wrong.
      if (pod.isWell && pod.containers[0]?.ready !== false) return [];
      const ports = portsOf(pod);
      const fault = probesOf(pod).flatMap(({ kind, port, path, scheme, host }) => {
        if (ports.length > 0 && port !== undefined && !ports.includes(port))
          return [`its ${kind} uses port ${port}, but the server listens on ${ports.join(", ")}`];
        if (path !== undefined && !knownPaths.test(path))
          return [`its ${kind} requests ${path}, which is not a health endpoint`];
        const peer = peers
          .flatMap((other) => other.pod(pod.name) ?? [])
          .flatMap(probesOf)
          .find((probe) => probe.kind === kind);
        if (peer !== undefined && peer.scheme !== scheme)
          return [`its ${kind} uses ${scheme ?? "HTTP"}, but other nodes use ${peer.scheme ?? "HTTP"}`];
        if (usualPorts[pod.name] !== undefined && scheme !== "HTTPS")
          return [`its ${kind} uses plain HTTP, but the server only accepts HTTPS`];
        // An address that the server itself is given is reported as address-missing.
        const isInFlags = (address: string) =>
          ["advertise-address", "bind-address"].some((flag) => pod.flag(flag) === address);
        const own = node.clues.network?.addresses ?? [];
        if (host !== undefined && own.length > 0 && isIP(host) !== 0 && !includesHost(own, host) && !isInFlags(host))
          return [`its ${kind} uses ${host}, which is not an address of this node`];
        return [];
      })[0];
      if (fault === undefined) return [];
      return [
        {
          about: pod.name,
          cause: `${pod.name} is not becoming ready: ${fault}`,
          nextStep: `fix the probe in ${pod.fileName}`,
        },
      ];
    }),
};

/** Checks whether this flag makes etcd or a Kubernetes server listen at a port or address that its probes do not use. */
export function misleadsProbe(name: string, pod: JsonObject, flag: string | undefined): boolean {
  if (usualPorts[name] === undefined && name !== "etcd") return false;
  const server = { name, pod, flag: (own: string) => containerFlag(pod, `--${own}`) };
  const [ports, bound = "::"] = [portsOf(server), server.flag("bind-address")];
  return probesOf(server).some(({ port, host = "" }) => {
    if (flag === "--bind-address") return isIP(host) !== 0 && !includesHost(["0.0.0.0", "::", host], bound);
    const setsPort = flag === "--secure-port" || flag === "--listen-metrics-urls";
    return setsPort && ports.length > 0 && port !== undefined && !ports.includes(port);
  });
}

type Server = Pick<PodFacts, "name" | "pod" | "flag">;

/** Returns the HTTP probes of the server's container, ignoring sidecars. */
function probesOf({ name, pod }: Server) {
  const all = containersIn(pod);
  const own = all.find((container) => container.name === name) ?? all[0];
  return (own === undefined ? [] : [own]).flatMap((container) =>
    probeKinds.flatMap((kind) => {
      const get = objectsAt({ list: [container[kind] ?? null] }, "list").find((probe) => probe.httpGet !== undefined);
      if (get === undefined) return [];
      const named = textAt(get, "httpGet", "port");
      const port =
        integerAt(get, "httpGet", "port") ??
        integerAt(
          objectsAt(container, "ports").find(({ name }) => name === named),
          "containerPort",
        );
      return [
        {
          kind,
          port,
          path: textAt(get, "httpGet", "path"),
          scheme: textAt(get, "httpGet", "scheme"),
          host: textAt(get, "httpGet", "host"),
        },
      ];
    }),
  );
}

function portsOf(pod: Server): readonly number[] {
  const own = pod.flag("secure-port") ?? usualPorts[pod.name];
  const urls = ["listen-metrics-urls", "listen-client-urls"].flatMap((flag) => pod.flag(flag)?.split(",") ?? []);
  const ports = urls.flatMap((url) => /:(\d+)\/?$/.exec(url)?.[1] ?? []);
  return [...(own === undefined ? [] : [Number(own)]), ...ports.map(Number)];
}
