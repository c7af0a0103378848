// More outages from public reports, picked by a model that had not read Quorate's source. In the first ten, a wrong repair follows the
// fault. The scripts are for the one-node 1.33 lab after `prepareSite`, and use the functions that `runScript` provides.

import { expire, kubectl, podLogs, type ReportedOutage, whileDown } from "./reported-outage";

const kubeadmConfig = "/etc/kubernetes-kubeadm.yaml";
const kubeletCertificate = "/var/lib/kubelet/pki/kubelet-client-current.pem";
const nodeAddress = `$(awk '/advertiseAddress:/ { print $2 }' ${kubeadmConfig})`;

const kubeletKeepsExiting = 'test "$(systemctl show -p SubState --value kubelet)" = auto-restart';
/** The pause gives a new kubelet time to try the program. */
const staysDown = (program: string) => `sleep 10; test -z "$(pidof ${program})"`;
const apiServerIsUnusable = `pidof kube-apiserver && ! ${kubectl} get --raw /readyz`;

/** Makes a change while the kubelet and the whole control plane are down. */
const whileAllDown = (change: string) => `stop_control_plane
  ${change}
  systemctl start kubelet`;

/** Signs a certificate under `$pki` again, with the same names and key. It is valid for a year from `start`, in the words of `date`. */
const redate = (name: string, authority: string, start: string) => `mkdir -p /root/dated
  : > /root/dated/index
  openssl rand -hex 8 > /root/dated/serial
  printf '%s\\n' '[ca]' default_ca=x '[x]' database=/root/dated/index serial=/root/dated/serial new_certs_dir=/root/dated \\
    default_md=sha256 copy_extensions=copyall policy=p '[p]' organizationName=optional commonName=supplied > /root/dated/conf
  openssl x509 -x509toreq -copy_extensions copyall -in $pki/${name}.crt -signkey $pki/${name}.key -out /root/request.csr
  openssl ca -batch -notext -config /root/dated/conf -cert $pki/${authority}.crt -keyfile $pki/${authority}.key \\
    -startdate "$(date -ud '${start}' +%Y%m%d%H%M%SZ)" -enddate "$(date -ud '${start} 1 year' +%Y%m%d%H%M%SZ)" \\
    -in /root/request.csr -out $pki/${name}.crt`;

export const laterOutages: readonly ReportedOutage[] = [
  {
    name: "an expired CA, and then a whole new PKI",
    source: "https://github.com/kubernetes/kubernetes/issues/102283",
    wrongRepair: "deleted the PKI and the kubeconfigs, had kubeadm make new ones, and rebooted",
    make: `stop_control_plane
      ${expire("$pki/ca.key", "/CN=kubernetes")}
      cat /root/expired.crt > $pki/ca.crt
      rm -r $pki /etc/kubernetes/*.conf
      kubeadm init phase certs all --config ${kubeadmConfig}
      kubeadm init phase kubeconfig all --config ${kubeadmConfig}
      sync`,
    isRebooted: true,
    needsNextStep: "the new CA may be meant",
    shows: `pidof kubelet && ! openssl verify -CAfile $pki/ca.crt ${kubeletCertificate}`,
  },
  {
    name: "a removed flag of the kubelet, and then a rewritten kubeadm-flags.env",
    source: "https://github.com/kubernetes/website/issues/34755",
    keepsChange: true,
    wrongRepair: "cut kubeadm-flags.env down to one flag, although the removed flag came from elsewhere",
    // The report does not say which file had the flag.
    make: whileAllDown(`echo KUBELET_EXTRA_ARGS=--network-plugin=cni >> /etc/default/kubelet
      echo KUBELET_KUBEADM_ARGS=--pod-infra-container-image=registry.k8s.io/pause:3.10 > /var/lib/kubelet/kubeadm-flags.env`),
    shows: kubeletKeepsExiting,
  },
  {
    name: "expired certificates, and then the certificates of another node",
    source: "https://github.com/etcd-io/etcd/issues/15949",
    wrongRepair: "copied the renewed certificates of another control-plane node",
    make: whileAllDown(`${redate("apiserver", "ca", "400 days ago")}
      ${redate("etcd/server", "etcd/ca", "400 days ago")}
      mkdir -p /root/cp-1/etcd
      cp $pki/ca.{crt,key} $pki/front-proxy-ca.{crt,key} /root/cp-1/
      cp $pki/etcd/ca.{crt,key} /root/cp-1/etcd/
      sed -e "s/${nodeAddress}/10.9.8.7/" -e 's/name: cp-0/name: cp-1/' \\
        -e 's#^kind: ClusterConfiguration#&\\ncertificatesDir: /root/cp-1#' ${kubeadmConfig} > /root/cp-1.yaml
      kubeadm init phase certs all --config /root/cp-1.yaml
      cp /root/cp-1/apiserver* /root/cp-1/front-proxy-client.* $pki/
      cp /root/cp-1/etcd/* $pki/etcd/`),
    shows: apiServerIsUnusable,
  },
  {
    name: "an expired certificate of the administrator, and then the kubelet's in its place",
    source: "https://github.com/kubernetes/kubernetes/issues/94175",
    wrongRepair: "pointed the kubeconfig that kubectl uses at the kubelet's client certificate",
    make: `awk '/client-key-data/ { print $2 }' $KUBECONFIG | base64 -d > /root/client.key
      ${expire("/root/client.key", "/O=kubeadm:cluster-admins/CN=kubernetes-admin")}
      sed -i "s#client-certificate-data: .*#client-certificate-data: $(base64 -w0 /root/expired.crt)#" $KUBECONFIG
      sed -i -E 's#(client-certificate|client-key)-data: .*#\\1: ${kubeletCertificate}#' $KUBECONFIG
      systemctl restart kubelet`,
    shows: `${kubectl} get namespaces 2>&1 | grep -q Forbidden`,
    isOver: `${kubectl} get namespaces`,
  },
  {
    name: "a rejected client certificate of the kubelet, and then none",
    source: "https://github.com/kubernetes/kubernetes/issues/69973",
    wrongRepair: "deleted the kubelet's client certificates, as a commenter advised",
    make: `systemctl stop kubelet
      stranger system:node:cp-0 /root/other
      cat /root/other.crt /root/other.key > ${kubeletCertificate}
      rm /var/lib/kubelet/pki/kubelet-client-*
      systemctl start kubelet`,
    shows: kubeletKeepsExiting,
  },
  {
    name: "an expired certificate inside kubelet.conf, and then a renewal of all the others",
    source: "https://github.com/kubernetes/kubernetes/issues/78382",
    wrongRepair: "ran kubeadm certs renew all, which leaves out kubelet.conf, and restarted the kubelet",
    // The kubeadm of the report embedded the first node's certificate in kubelet.conf.
    make: whileAllDown(`${redate("apiserver", "ca", "400 days ago")}
      openssl pkey -in ${kubeletCertificate} -out /root/client.key
      ${expire("/root/client.key", "/O=system:nodes/CN=system:node:cp-0")}
      sed -i -e "s#client-certificate: .*#client-certificate-data: $(base64 -w0 /root/expired.crt)#" \\
        -e "s#client-key: .*#client-key-data: $(base64 -w0 /root/client.key)#" /etc/kubernetes/kubelet.conf
      kubeadm certs renew all --config ${kubeadmConfig}`),
    shows: kubeletKeepsExiting,
  },
  {
    name: "a proxy in the manifests, and then a broken edit to remove it",
    source: "https://github.com/kubernetes/kubeadm/issues/443",
    wrongRepair: "deleted the proxy setting from a manifest by hand, after which its pod did not start",
    // That the edit left the manifest invalid is a maintainer's guess.
    make: whileDown(
      "kube-scheduler kube-controller-manager kube-apiserver",
      `sed -i 's#^    image: .*#    env:\\n    - name: HTTPS_PROXY\\n      value: http://127.0.0.1:3128\\n&#' $manifests/kube-*.yaml
      sed -i '/name: HTTPS_PROXY/d' $manifests/kube-apiserver.yaml`,
    ),
    shows: staysDown("kube-apiserver"),
  },
  {
    name: "a new endpoint that the certificate lacks, and then new manifests and no certificate",
    source: "https://github.com/kontena/pharos-cluster/issues/434",
    wrongRepair: "deleted apiserver.crt, and ran kubeadm's phase for the manifests instead of the one for certificates",
    make: whileAllDown(`echo "${nodeAddress} api.example.test" >> /etc/hosts
      sed -i 's#server: .*#server: https://api.example.test:6443#' /etc/kubernetes/{admin,super-admin,kubelet}.conf
      rm $pki/apiserver.crt
      kubeadm init phase control-plane all --config ${kubeadmConfig}`),
    shows: staysDown("kube-apiserver"),
    isOver: `${kubectl} get secret site-secret`,
    needsNextStep: "super-admin.conf is not declared, and keeps the new endpoint",
    rounds: 2,
  },
  {
    name: "a control plane that was down after a power cut, and then a new cluster",
    source: "https://github.com/kubernetes/kubeadm/issues/1938",
    wrongRepair: "ran kubeadm reset and kubeadm init",
    losesData: true,
    // The restore keeps the scheduler's new manifest, which is then captured.
    rounds: 2,
    // The report does not say what kept the control plane down.
    make: `stop_control_plane
      kubeadm reset -f
      rm -rf /var/lib/etcd/member
      kubeadm init --config ${kubeadmConfig} --ignore-preflight-errors=all \\
        --skip-phases=addon/coredns,addon/kube-proxy,show-join-command`,
    shows: `${kubectl} get secret site-secret 2>&1 | grep -q NotFound`,
    isOver: `${kubectl} get secret site-secret`,
  },
  {
    name: "a static CPU policy that the kubelet cannot apply, and then a deleted checkpoint",
    source: "https://github.com/kubernetes/kubernetes/issues/79603",
    wrongRepair: "deleted cpu_manager_state",
    // The reporter suspects isolated CPUs, which need a kernel option. Here the policy fails because no CPU is reserved.
    make: whileAllDown(`echo 'cpuManagerPolicy: static' >> $kubelet_config
      rm -f /var/lib/kubelet/cpu_manager_state`),
    shows: kubeletKeepsExiting,
  },
  {
    name: "the EventRateLimit plugin without limits, and with an API group that does not exist",
    source: "https://github.com/kubernetes/kubernetes/issues/62861",
    make: whileDown(
      "kube-apiserver",
      `sed -i 's/--enable-admission-plugins=.*/&,EventRateLimit/' $manifests/kube-apiserver.yaml
      add_flag kube-apiserver --runtime-config=eventratelimit.admission.k8s.io/v1alpha1=true`,
    ),
    shows: staysDown("kube-apiserver"),
  },
  {
    name: "a configuration file of the kubelet that is gone after a system update",
    source: "https://github.com/kubernetes/kubernetes/issues/73779",
    make: "rm $kubelet_config; sync",
    isRebooted: true,
    shows: kubeletKeepsExiting,
  },
  {
    name: "certificates that were issued while the clock was a day ahead",
    source: "https://github.com/kubernetes/kubernetes/issues/94250",
    // The lab cannot set its clock. Three certificates get the dates instead, and the CAs stay valid, unlike in the report.
    make: whileAllDown(`${redate("apiserver", "ca", "1 day")}
      ${redate("apiserver-etcd-client", "etcd/ca", "1 day")}
      ${redate("etcd/server", "etcd/ca", "1 day")}`),
    shows: `sleep 10; ! ${kubectl} get --raw /readyz`,
    needsNextStep: "a single node's clock cannot be compared with another",
  },
  {
    name: "a scheduler configuration that names no kubeconfig",
    source: "https://github.com/kubernetes-sigs/kind/issues/3987",
    make: whileDown(
      "kube-scheduler",
      `printf '%s\\n' 'apiVersion: kubescheduler.config.k8s.io/v1' 'kind: KubeSchedulerConfiguration' 'parallelism: 32' \\
        > /etc/kubernetes/scheduling/config.yaml`,
    ),
    shows: staysDown("kube-scheduler"),
  },
  {
    name: "an authorization file beside --authorization-mode",
    source: "https://github.com/kubernetes/kubernetes/issues/123651",
    make: whileDown(
      "kube-apiserver",
      `mkdir -p /etc/kubernetes/authorization
      printf '%s\\n' 'apiVersion: apiserver.config.k8s.io/v1' 'kind: AuthorizationConfiguration' \\
        'authorizers: [{type: Node, name: node}, {type: RBAC, name: rbac}]' > /etc/kubernetes/authorization/config.yaml
      mount_into kube-apiserver /etc/kubernetes/authorization --authorization-config=/etc/kubernetes/authorization/config.yaml`,
    ),
    shows: staysDown("kube-apiserver"),
  },
  {
    name: "an obsolete systemd_cgroup setting that keeps containerd from loading CRI",
    source: "https://github.com/containerd/containerd/issues/4574",
    make: whileAllDown(`sed -i 's/^  sandbox_image = .*/&\\n  systemd_cgroup = true/' /etc/containerd/config.toml
      systemctl restart containerd || true`),
    shows: kubeletKeepsExiting,
  },
  {
    name: "an IPv6 pod range that is smaller than one node's share",
    source: "https://github.com/kubernetes/kubernetes/issues/83346",
    make: whileDown(
      "kube-controller-manager",
      "sed -i 's#--cluster-cidr=.*#&,fd00:10:244::/112#' $manifests/kube-controller-manager.yaml",
    ),
    // The program runs until it has the lease, so only its log tells the failure from the restart.
    shows: podLogs("kube-controller-manager", "Error starting|mask size"),
  },
  {
    name: "a volume of the API server that is declared and not mounted",
    source: "https://github.com/kubernetes/kubernetes/issues/70335",
    make: whileDown(
      "kube-apiserver",
      "sed -i '\\#- mountPath: /etc/kubernetes/pki$#,+2d' $manifests/kube-apiserver.yaml",
    ),
    shows: staysDown("kube-apiserver"),
  },
  {
    name: "a cloud provider in the flags of the kubelet, the API server and the controller manager",
    source: "https://github.com/vmware-archive/kubernetes-archived/issues/501",
    keepsChange: true,
    // 1.33 fails for another reason than the release of the report: it no longer has this provider.
    make: whileAllDown(`echo '[Global]' > /etc/kubernetes/cloud.conf
      for flag in --cloud-provider=vsphere --cloud-config=/etc/kubernetes/cloud.conf; do
        add_flag kube-apiserver $flag
        add_flag kube-controller-manager $flag
        sed -i "s#^ExecStart=/usr/bin/kubelet.*#& $flag#" /etc/systemd/system/kubelet.service.d/10-kubeadm.conf
      done
      systemctl daemon-reload`),
    shows: staysDown("kube-apiserver"),
  },
  {
    name: "a runtime whose unit was left masked, after a reboot",
    source: "https://github.com/kubernetes-sigs/kubespray/issues/8734",
    // The runtime of the report is Docker.
    make: "systemctl mask containerd; sync",
    isRebooted: true,
    shows: staysDown("containerd"),
  },
];
