// A scratch directory with a small kubeadm PKI. The real probe section and the real renewal script run on it.

import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { expect } from "chai";
import { describeWithCredentials } from "../../src/certificates/probe/credentials";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../src/control-plane/declaration";
import { declareCredentials } from "../../src/control-plane/discover/credentials";
import { probeSections } from "../../src/control-plane/probe/script";
import type { DeclaredFiles } from "../../src/nodes/files/declaration";
import { type ObservedNode, seen, valueIn } from "../../src/nodes/observation";
import { parseCertificates } from "../../src/nodes/probe/diagnostics/certificates";
import { observeNode } from "../../src/simulator";
import { useScratchNode } from "../control-plane/text/scratch-node";
import { etcdDeclaration, kubeadmWorld } from "../simulator/worlds";

export const pki = "/etc/kubernetes/pki";
export const encryptionPath = `${pki}/encryption.yaml`;

const tools = String.raw`
set -e
K=/etc/kubernetes P=/etc/kubernetes/pki L=/var/lib/kubelet/pki
key() { openssl ecparam -genkey -noout -name prime256v1 -out "$1"; }
ca() { key $1.key; openssl req -x509 -days 900 -key $1.key -subj "$2" -out $1.crt; }
leaf() {
  key $1.key
  printf '%b' "$4" > extensions
  openssl req -new -key $1.key -subj "$3" | openssl x509 -req -days 300 -set_serial 1 -CA $2.crt -CAkey $2.key -extfile extensions -out $1.crt
}
kubeconfig() {
  printf '%s\n' 'apiVersion: v1' clusters: '- cluster:' "    certificate-authority-data: $(base64 -w 0 $P/ca.crt)" \
    '    server: https://api.example:6443' '  name: kubernetes' contexts: '- context:' '    cluster: kubernetes' '    user: a:b' \
    '  name: a:b@kubernetes' 'current-context: a:b@kubernetes' 'kind: Config' 'preferences: {}' users: '- name: a:b' '  user:' "    $1" "    $2"
}
embedded() {
  leaf user $P/ca "$2" extendedKeyUsage=clientAuth
  kubeconfig "client-certificate-data: $(base64 -w 0 user.crt)" "client-key-data: $(base64 -w 0 user.key)" > $K/$1.conf
}
encryption() {
  printf '%s\n' 'apiVersion: apiserver.config.k8s.io/v1' 'kind: EncryptionConfiguration' resources: '- resources: [secrets]' '  providers:'
  for name; do echo "  - aescbc: {keys: [{name: $name, secret: $(printf %032d 0 | sed s/0000/$name/ | base64)}]}"; done
  echo '  - identity: {}'
} > ${encryptionPath}
store() { printf '\0k8s:enc:aescbc:v1:%s:\377' "$@" >> /var/lib/etcd/member/snap/db; }
server='extendedKeyUsage=serverAuth\nsubjectAltName=DNS:api.example,DNS:kubernetes.default.svc,IP:10.0.0.11,IP:10.96.0.1'
`;

const setUp = `
mkdir -p $P $L $K/manifests /var/lib/etcd/member/snap
echo --encryption-provider-config=${encryptionPath} > $K/manifests/kube-apiserver.yaml
echo $P/sa.pub >> $K/manifests/kube-apiserver.yaml
ca $P/ca /CN=kubernetes
key $P/sa.key
openssl pkey -in $P/sa.key -pubout -out $P/sa.pub
leaf $P/apiserver $P/ca /CN=kube-apiserver $server
embedded scheduler /CN=system:kube-scheduler
leaf user $P/ca /O=system:nodes/CN=system:node:cp-0 extendedKeyUsage=clientAuth
cat user.crt user.key > $L/kubelet-client-1.pem
ln -s kubelet-client-1.pem $L/kubelet-client-current.pem
kubeconfig "client-certificate: $L/kubelet-client-current.pem" "client-key: $L/kubelet-client-current.pem" > $K/kubelet.conf
ca other /CN=other
leaf $L/kubelet other /CN=cp-0@1700000000 $server
encryption key1
store key0 key1`;

export function usePkiNode() {
  const scratch = useScratchNode();
  let healthy: { archive: Buffer; root: string; files: DeclaredFiles } | undefined;
  let simulated: ObservedNode;

  function run(script: string, input?: Buffer): string {
    const root = scratch.path(".");
    const moved = script
      .replace(/\/etc\/(kubernetes|ssl\/etcd|etcd)|\/var\/lib\/(kubelet|etcd)/g, `${root}$&`)
      .replace("(data|etc|", `(${root.slice(1)}|`);
    const { status, stdout, stderr } = scratch.run(moved, input && { input });
    expect(status, stderr).to.equal(0);
    return stdout.replaceAll(root, "");
  }

  function declare(files = healthy?.files, more: object = {}, count = 1): ControlPlaneDeclaration {
    const base = etcdDeclaration({}, count);
    const nodes = Object.entries(base.nodes).map(([name, node]) => [name, { ...node, files }]);
    return controlPlaneSchema.parse({ ...base, nodes: Object.fromEntries(nodes), ...more });
  }

  function probe(controlPlane = declare(), withFileSearch = false): string {
    const sections = probeSections(controlPlane, "cp-0", { withFileSearch }, 60);
    return run(sections.find(({ name }) => name === "clues-certificates")?.text ?? "false");
  }

  function observe(controlPlane = declare(), withFileSearch = false): ObservedNode {
    // The tests set the times of the files themselves.
    const stdout = probe(controlPlane, withFileSearch).replace(/^encryption-way .*\n/gm, "");
    const files = Object.keys(controlPlane.nodes["cp-0"].files ?? {}).map((path) => {
      if (!statSync(scratch.path(path), { throwIfNoEntry: false })?.isFile()) return { path, state: "missing" };
      return { path, state: "present", sha256: createHash("sha256").update(scratch.read(path)).digest("hex") };
    });
    return {
      ...simulated,
      host: seen({ ...valueIn(simulated.host), timeSeconds: Math.floor(Date.now() / 1000) }),
      containers: seen({ ...valueIn(simulated.containers), containers: [] }),
      certificates: seen(describeWithCredentials(parseCertificates(stdout), stdout)),
      files: seen({ files, readers: [], records: [] }),
    };
  }

  beforeEach(() => {
    if (healthy !== undefined) {
      run(
        `tar -x && sed -i 's#${healthy.root}#${scratch.path(".")}#' etc/*/kubelet.conf etc/*/manifests/*`,
        healthy.archive,
      );
      return;
    }
    const text = JSON.stringify(observeNode(kubeadmWorld(1), "cp-0", declare()));
    simulated = JSON.parse(text.replaceAll('"--tls-cert-file', `"--encryption-provider-config=${encryptionPath}",$&`));
    run(`${tools}${setUp}\ntar -cf healthy.tar etc var other.*`);
    const files = declareCredentials(observe(declare(), true));
    healthy = { archive: readFileSync(scratch.path("healthy.tar")), root: scratch.path("."), files };
  });

  return { ...scratch, run, declare, probe, observe, change: (script: string) => run(tools + script) };
}
