// Outages that follow a changed setting, for the causes that recognise a kind of error instead of one message.

import { apply, asPrinted, dropIns, following, type Outage, setKubelet } from "./outage";

const restartKubelet = "systemctl restart kubelet";
const apiServer = "$manifests/kube-apiserver.yaml";
/** The kubelet would wait 30 s for the old API server to exit. */
const replaceApiServer = "kill_programs kube-apiserver";

export const settingOutages: readonly Outage[] = [
  {
    name: "a serving certificate of the kubelet that was never approved",
    make: `${setKubelet("serverTLSBootstrap", "true")}; ${restartKubelet}`,
    code: "kubelet-unreachable",
    says: /no serving certificate/,
    fix: ([list]) => `kubectl certificate approve $(${list} | awk '/kubelet-serving/ { print $1 }')`,
  },
  {
    name: "an eviction threshold that the node cannot meet",
    make: `keep $kubelet_config
      sed -i '/^evictionHard:/,/^[^ ]/{/^evictionHard:/d;/^ /d}' $kubelet_config
      echo 'evictionHard: {pid.available: "99.9999%"}' >> $kubelet_config; ${restartKubelet}`,
    code: "node-under-pressure",
    says: /PIDPressure/,
    fix: following(/evictionHard.*pid\.available/, "put_back $kubelet_config", "restart kubelet"),
  },
  {
    name: "an OIDC provider that is down",
    make: `keep ${apiServer}
      sed -i 's#^    - kube-apiserver$#&\\n    - --oidc-issuer-url=https://127.0.0.1:5556\\n    - --oidc-client-id=lab#' ${apiServer}
      ${replaceApiServer}`,
    code: "outside-service-unavailable",
    says: /OIDC provider/,
    fix: following(/remove --oidc-issuer-url=/, `put_back ${apiServer}; ${replaceApiServer}`),
  },
  {
    name: "a conversion webhook that is down",
    make: `${apply(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gadgets.example.test}
spec:
  group: example.test
  scope: Cluster
  names: {plural: gadgets, kind: Gadget}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}`)}
kubectl wait --for condition=established crd/gadgets.example.test
echo '{"apiVersion":"example.test/v1","kind":"Gadget","metadata":{"name":"a"}}' | kubectl create --raw /apis/example.test/v1/gadgets -f -
kubectl patch crd gadgets.example.test --type merge -p \\
  '{"spec":{"conversion":{"strategy":"Webhook","webhook":{"conversionReviewVersions":["v1"],"clientConfig":{"url":"https://127.0.0.1:9443/"}}}}}'
kubectl get --request-timeout=3s --raw /apis/example.test/v2/gadgets || true`,
    code: "conversion-webhook-unavailable",
    says: /Kind=Gadget/,
    fix: ([show]) =>
      `${show} | grep 9443\nkubectl patch crd gadgets.example.test --type merge -p '{"spec":{"conversion":{"strategy":"None","webhook":null}}}'`,
  },
  {
    name: "a file in the place of the kubelet's directory",
    make: `systemctl stop kubelet; rm -rf /var/lib/kubelet/device-plugins; touch /var/lib/kubelet/device-plugins; ${restartKubelet}`,
    code: "path-unusable",
    says: /device-plugins/,
    fix: following(/move it aside/, "mv /var/lib/kubelet/device-plugins /root/", "restart kubelet"),
  },
  {
    name: "a missing environment file of the kubelet's unit",
    make: `printf '[Service]\\nEnvironmentFile=/etc/site.env\\n' > ${dropIns}/90-site.conf
      systemctl daemon-reload; ${restartKubelet} || true`,
    code: "unit-setup-fails",
    says: /EnvironmentFile/,
    fix: following(/restore that file/, "touch /etc/site.env", "restart kubelet"),
  },
  {
    name: "a controller that does not exist",
    make: "keep $manifests/kube-controller-manager.yaml; sed -i 's/--controllers=.*/&,nosuch/' $manifests/kube-controller-manager.yaml",
    code: "setting-rejected",
    says: /--controllers/,
    fix: following(/correct --controllers/, "put_back $manifests/kube-controller-manager.yaml"),
  },
  {
    name: "controllers without their service accounts",
    make: `keep $manifests/kube-controller-manager.yaml
      restarting kube-controller-manager sed -i /--use-service-account-credentials/d $manifests/kube-controller-manager.yaml
      kubectl create deployment app --image=registry.local/app:1`,
    code: "permission-denied",
    says: /kube-controller-manager/,
    fix: following(/--use-service-account-credentials=true/, "put_back $manifests/kube-controller-manager.yaml"),
  },
  {
    name: "an API that the API server needs and does not serve",
    make: `keep $manifests/kube-apiserver.yaml
      sed -i 's#- --secure-port=.*#&\\n    - --runtime-config=scheduling.k8s.io/v1=false#' $manifests/kube-apiserver.yaml`,
    code: "api-disabled",
    says: /priorityclasses/,
    fix: following(/remove scheduling.k8s.io\/v1=false/, "put_back $manifests/kube-apiserver.yaml"),
  },
  {
    name: "a loopback interface that is down",
    make: "ip link set lo down",
    code: "loopback-down",
    says: /loopback/,
    fix: asPrinted,
  },
  {
    name: "the cluster's CA in the place of etcd's",
    make: `sed -i 's#pki/etcd/ca.crt#pki/ca.crt#' ${apiServer}; ${replaceApiServer}`,
    code: "certificate-flag-wrong",
    says: /--etcd-cafile/,
    fix: (_commands, nextStep) =>
      `sed -i 's#--etcd-cafile=.*#${/--etcd-cafile=\S+/.exec(nextStep)?.[0]}#' ${apiServer}; ${replaceApiServer}`,
  },
  {
    name: "an API server without its client certificate for etcd",
    make: `keep ${apiServer}; sed -i '/--etcd-certfile\\|--etcd-keyfile/d' ${apiServer}; ${replaceApiServer}`,
    code: "etcd-client-settings",
    says: /--etcd-certfile and --etcd-keyfile/,
    fix: following(/set --etcd-certfile/, `put_back ${apiServer}; ${replaceApiServer}`),
  },
];
