// Detects an API server that rejects the kubelet's probes, which carry no credentials.

import { objectsAt, valueAt } from "../../core/json";
import { containersIn, probeKinds } from "../../nodes/pod";
import type { Cause } from "../cause";

export const probeUnauthorized: Cause = {
  code: "probe-unauthorized",
  explanation: {
    meaning: "The kubelet keeps restarting a working API server, because its probes get 401 Unauthorized.",
    cause:
      "`--anonymous-auth=false` was set, often to follow a security benchmark. The kubelet's probes are anonymous.",
    act: "Remove the flag. To limit anonymous access, allow only `/livez`, `/readyz` and `/healthz` under `anonymous.conditions` in the file of `--authentication-config` (Kubernetes 1.32 or later).",
  },
  find: (node) => {
    const pod = node.pod("kube-apiserver");
    if (pod === undefined || !/^(false|f|0)$/i.test(pod.flag("anonymous-auth") ?? "")) return [];
    const container = containersIn(pod.pod).find(({ name }) => name === pod.name);
    // The pod counts as healthy between two restarts, so the manifest decides. A probe may have a token or go to a sidecar.
    const rejected = probeKinds.filter((kind) => {
      const get = valueAt(container, kind, "httpGet");
      const port = valueAt(get, "port");
      const isOwnPort = typeof port === "string" || port === Number(pod.flag("secure-port") ?? 6443);
      const hasToken = objectsAt(get, "httpHeaders").some(({ name }) => /^authorization$/i.test(String(name)));
      return isOwnPort && valueAt(get, "scheme") === "HTTPS" && !hasToken;
    });
    if (rejected.length === 0) return [];
    return [
      {
        about: pod.name,
        cause: `kube-apiserver answers the kubelet's probes with 401 because of --anonymous-auth=false, so it never becomes ready`,
        evidence: `${pod.fileName}: ${rejected.join(", ")} without credentials`,
        nextStep: `remove --anonymous-auth=false from ${pod.fileName}; to limit anonymous access, allow only /livez, /readyz and /healthz with --authentication-config`,
      },
    ];
  },
};
