// Static pods as sites have them, on a real kubeadm node: short image names, linked and single-file mounts, and programs that are not
// named after their pod. An idle program stands in for haproxy and kube-vip.

import { expect } from "chai";
import { AdoptedCluster } from "./adopted-cluster";
import { runScript } from "./causes/run-script";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";

const adminConf = "/etc/kubernetes/admin.conf";
const authorization = "/etc/kubernetes/authorization.yaml";

function addPod(name: string, image: string, path: string, mount: object = {}): string {
  const containers = [
    { name: "main", image, imagePullPolicy: "Never", volumeMounts: [{ name: "v", mountPath: "/mnt", ...mount }] },
  ];
  const spec = { hostNetwork: true, containers, volumes: [{ name: "v", hostPath: { path } }] };
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name, namespace: "kube-system" }, spec };
  return `echo '${JSON.stringify(pod)}' > $manifests/${name}.yaml`;
}

const site = `ctr -n k8s.io images tag registry.local/app:1 a.test/haproxy:2.8 docker.io/library/haproxy:2.8 docker.io/library/haproxy:latest
  ln -s /etc/ssl/certs /etc/linked-certs
  ${addPod("haproxy", "haproxy:2.8", "/etc/linked-certs/")}
  printf '%s\\n' 'apiVersion: apiserver.config.k8s.io/v1' 'kind: AuthorizationConfiguration' authorizers: \\
    '- {type: Node, name: node}' '- {type: RBAC, name: rbac}' > ${authorization}
  kubectl create clusterrolebinding alice --clusterrole view --user alice
  stop_control_plane
  sed -i -e 's#--authorization-mode=.*#--authorization-config=${authorization}#' \\
    -e 's#^    volumeMounts:#&\\n    - {name: authorization, mountPath: ${authorization}, readOnly: true}#' \\
    -e 's#^  volumes:#&\\n  - {name: authorization, hostPath: {path: ${authorization}, type: File}}#' $manifests/kube-apiserver.yaml
  systemctl start kubelet`;

/** Only alice's requests go to the webhook, which is down. */
const denyAlice = `kubectl --kubeconfig $pki/hook config set-cluster hook --server https://127.0.0.1:9
  kubectl --kubeconfig $pki/hook config set-context hook --cluster hook
  kubectl --kubeconfig $pki/hook config use-context hook
  sed '/^authorizers:/a - ${JSON.stringify({
    type: "Webhook",
    name: "hook",
    webhook: {
      timeout: "1s",
      failurePolicy: "Deny",
      subjectAccessReviewVersion: "v1",
      matchConditionSubjectAccessReviewVersion: "v1",
      connectionInfo: { type: "KubeConfigFile", kubeConfigFile: "/etc/kubernetes/pki/hook" },
      matchConditions: [{ expression: 'request.user == "alice"' }],
    },
  }).replaceAll("\\", "\\\\")}' ${authorization} > /root/denying.yaml
  cat /root/denying.yaml > ${authorization}`;

const expireAdmin = `awk '/client-key-data/ { print $2 }' ${adminConf} | base64 -d > /root/key
  echo extendedKeyUsage=clientAuth > /root/extensions
  openssl req -new -key /root/key -subj /O=kubeadm:cluster-admins/CN=kubernetes-admin -out /root/request
  expired /root/request $pki/ca /root/certificate
  sed -i "s#client-certificate-data: .*#client-certificate-data: $(base64 -w 0 /root/certificate)#" ${adminConf}`;

describe("static pods with short image names and single-file mounts", function () {
  this.timeout(10 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  const shell = (text: string) => runScript(lab.hosts[0], text);
  const expectInSync = () => cluster.expect(0, "preview", "--expect-no-changes");

  /** Waits for the pod's container, and returns its ID. */
  async function containerOf(pod: string): Promise<string> {
    const list = `crictl ps -q --label io.kubernetes.pod.name=${pod}-cp-0`;
    return (await shell(`wait_for 120 sh -c '${list} | grep .'; ${list}`)).trim();
  }

  async function expectSameFile(pod: string, inside: string, onHost: string): Promise<void> {
    const pid = `$(crictl inspect -o go-template --template '{{.info.pid}}' ${await containerOf(pod)})`;
    await shell(`test /proc/${pid}/root${inside} -ef ${onHost}`);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    await shell(site);
    await lab.waitHealthy();
    await containerOf("haproxy");
    cluster = await AdoptedCluster.of(lab);
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  it("are in sync, whether crictl, the kubelet, containerd's API or ctr reports them", async () => {
    expect(cluster.files().join()).to.contain("haproxy.yaml");
    await expectInSync();
    const expectOnlyKubeletDown = async () => {
      const { output } = await cluster.run("preview");
      expect(output).to.match(/kubelet is stopped/);
      expect(output).not.to.match(/still running|current manifest|not checked|still has/);
    };
    try {
      await shell("mv /usr/bin/crictl /root/");
      await expectInSync();
      await shell("systemctl stop kubelet");
      await expectOnlyKubeletDown();
      await shell("mv /usr/bin/curl /root/");
      await expectOnlyKubeletDown();
    } finally {
      await shell(
        "for program in /root/crictl /root/curl; do mv $program /usr/bin/ || true; done; systemctl start kubelet",
      );
    }
    await cluster.expectWorking();
  });

  it("get the declared authorization configuration back after an edit in place, with consent", async () => {
    const isAllowed = async () =>
      (await shell("kubectl get pods --as alice >&2 && echo yes || echo no")).trim() === "yes";
    await shell(denyAlice);
    await waitUntil("alice is denied", async () => !(await isAllowed()), { deadlineMs: 120_000 });
    const [risk] = /revert-file-\w+/.exec(await cluster.expect(3, "up", "--yes"));
    expect(await isAllowed()).to.equal(false);
    expect(await cluster.expect(0, "up", "--yes", "--accept", risk)).to.match(/restart kube-apiserver/i);
    expect(await isAllowed()).to.equal(true);
    await expectSameFile("kube-apiserver", authorization, authorization);
    await expectInSync();
  });

  it("get the renewed admin.conf, although the stack does not declare them", async () => {
    await shell(`${expireAdmin}
      ${addPod("kube-vip", "haproxy", adminConf)}
      ${addPod("kube-vip-2", "haproxy", "/etc/kubernetes")}
      ${addPod("by-sub-path", "haproxy", "/etc/kubernetes", { subPath: "admin.conf" })}`);
    for (const pod of ["kube-vip", "by-sub-path"]) await expectSameFile(pod, "/mnt", adminConf);
    const spared = async () => [await containerOf("kube-vip-2"), await containerOf("kube-apiserver")];
    const before = await spared();
    expect(await cluster.expect(0, "up", "--yes")).to.match(/renew .*admin\.conf/i);
    for (const pod of ["kube-vip", "by-sub-path"]) await expectSameFile(pod, "/mnt", adminConf);
    expect(await spared()).to.deep.equal(before);
  });

  it("are restarted by their container's ID after another program has replaced what they mount", async () => {
    await shell("rm $manifests/by-sub-path.yaml; sed -i '' /etc/kubernetes/scheduler.conf");
    const spared = await containerOf("kube-vip-2");
    await shell(`sed -i '1i # replaced' ${adminConf}; mv $pki/etcd /root/etcd-pki; cp -a /root/etcd-pki $pki/etcd`);
    const { exitCode, output } = await cluster.run("preview", "--expect-no-changes");
    expect(exitCode, output).not.to.equal(0);
    expect(output).to.contain(`kube-vip still has the former ${adminConf} mounted`);
    expect(output).not.to.contain("former /etc/kubernetes/scheduler.conf");
    await cluster.expect(0, "up", "--yes");
    await expectSameFile("kube-vip", "/mnt", adminConf);
    await expectSameFile("etcd", "/etc/kubernetes/pki/etcd", "/etc/kubernetes/pki/etcd");
    expect(await containerOf("kube-vip-2")).to.equal(spared);
    await expectInSync();
  });
});
