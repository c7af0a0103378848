// What the lifelike lab adds to a kubeadm cluster: files on its machines, settings for kubeadm, and the objects of its workload.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments, stringify } from "yaml";
import type { LabHost } from "../host";

/** The parts of a lifelike cluster that other clusters lack. */
export interface Lifelike {
  /** The node that runs CoreDNS and the workload. It is not in `hosts`. */
  readonly worker: LabHost;
  /** The address that keepalived holds on one control-plane node. haproxy listens on its port 8443. */
  readonly virtualAddress: string;
}

/** The static pods that every control-plane node runs besides kubeadm's. */
export const lifelikePods = ["haproxy", "keepalived", "kube-vip-stand-in"] as const;

/** The API server's flags that name a file, which is mounted on its own. */
const flagFiles = { "authorization-config": "authorization.yaml", "audit-policy-file": "audit-policy.yaml" };
const mountedFiles = [...Object.values(flagFiles), "authorization-webhook.yaml"];
const auditDirectory = "/var/log/kubernetes/audit";

/** Additions to `apiServer` in kubeadm's ClusterConfiguration. */
export const lifelikeApiServer = {
  extraArgs: [
    ...Object.entries(flagFiles).map(([name, file]) => ({ name, value: `/etc/kubernetes/${file}` })),
    { name: "audit-log-path", value: `${auditDirectory}/audit.log` },
    { name: "audit-log-maxsize", value: "10" },
    { name: "audit-log-maxbackup", value: "1" },
  ],
  extraVolumes: [
    ...mountedFiles.map((file) => {
      const path = `/etc/kubernetes/${file}`;
      return { name: file.replace(".yaml", ""), hostPath: path, mountPath: path, readOnly: true, pathType: "File" };
    }),
    { name: "audit-log", hostPath: auditDirectory, mountPath: auditDirectory, pathType: "DirectoryOrCreate" },
  ],
};

/** The size of the connection table belongs to this machine's kernel, so kube-proxy must leave it alone. */
export const kubeProxyConfiguration = {
  apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
  kind: "KubeProxyConfiguration",
  mode: "iptables",
  conntrack: { maxPerCore: 0 },
};

/** An addition to haproxy's configuration: the authorization webhook, which denies every request that it is asked about. */
export const denyingWebhook = `
frontend authorization-webhook
  mode http
  bind 127.0.0.1:8444
  http-request return status 200 content-type application/json string '${JSON.stringify({
    apiVersion: "authorization.k8s.io/v1",
    kind: "SubjectAccessReview",
    status: { allowed: false, denied: true, reason: "the contract has ended" },
  })}'
`;

function fileText(name: string): string {
  return readFileSync(join(__dirname, "../files/lifelike", name), "utf8");
}

/** Gives a machine RHEL's links to its CA bundle, and routes to the pods of the other machines. */
export async function prepareLifelikeMachine(host: LabHost, machines: readonly LabHost[]): Promise<void> {
  const routes = machines.flatMap((other, index) =>
    other === host ? [] : [`ExecStart=ip route replace 10.244.${index}.0/24 via ${other.address}\n`],
  );
  await host.writeFile(
    "/etc/systemd/system/pod-routes.service",
    `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'
${routes.join("")}
[Install]
WantedBy=multi-user.target
`,
  );
  await host.run(`set -e
    systemctl enable --now pod-routes
    mkdir -p /etc/pki/tls/certs /etc/pki/ca-trust/extracted/pem
    cp /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
    ln -s /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/pki/tls/certs/ca-bundle.crt
    rm -r /etc/ssl/certs
    ln -s ../pki/tls/certs /etc/ssl/certs`);
}

/** Writes the static pods and the mounted files of a control-plane node, apart from haproxy's configuration. */
export async function prepareLifelikeNode(host: LabHost, isFirst: boolean, virtualAddress: string): Promise<void> {
  for (const pod of lifelikePods)
    await host.writeFile(`/etc/kubernetes/manifests/${pod}.yaml`, fileText(`${pod}.yaml`), "600");
  for (const file of mountedFiles) await host.writeFile(`/etc/kubernetes/${file}`, fileText(file));
  const check = "#!/bin/sh\nexec curl -sfk --max-time 2 -o /dev/null https://localhost:8443/healthz\n";
  await host.writeFile("/etc/keepalived/check_apiserver.sh", check, "755");
  await host.writeFile(
    "/etc/keepalived/keepalived.conf",
    `global_defs {
  script_user root
}
vrrp_script check_apiserver {
  script "/etc/keepalived/check_apiserver.sh"
  interval 3
  weight -2
  fall 10
  rise 2
}
vrrp_instance api {
  state ${isFirst ? "MASTER" : "BACKUP"}
  interface eth0
  virtual_router_id 51
  priority ${isFirst ? 101 : 100}
  authentication {
    auth_type PASS
    auth_pass ${vrrpPassword}
  }
  virtual_ipaddress {
    ${virtualAddress}
  }
  track_script {
    check_apiserver
  }
}
`,
  );
}

/** The credential in keepalived.conf, which a project must not hold in plain text. */
const vrrpPassword = "Vr7pQ2xk";

/** Installs kube-proxy, CoreDNS and the workload. `kubeadmConfig` is the path of the first node's configuration. */
export async function deployWorkload(first: LabHost, worker: LabHost, kubeadmConfig: string): Promise<void> {
  await first.run(`kubeadm init phase addon kube-proxy --config ${kubeadmConfig}`);
  const printed = await first.run(`kubeadm init phase addon coredns --print-manifest --config ${kubeadmConfig}`);
  const coredns = parseAllDocuments(printed).flatMap((document) => document.toJS() ?? []);
  for (const { kind, data, spec } of coredns) {
    // The lab has no upstream resolver.
    if (kind === "ConfigMap") data.Corefile = data.Corefile.replace(/^ *forward [^}]*}\n/m, "");
    if (kind !== "Deployment") continue;
    // On the worker, names resolve whatever happens to the control-plane nodes.
    spec.replicas = 1;
    spec.template.spec.nodeSelector = { "kubernetes.io/hostname": worker.name };
  }
  const input = [...coredns.map((object) => stringify(object)), fileText("shop.yaml")].join("---\n");
  await first.run("kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f -", { input });
}
