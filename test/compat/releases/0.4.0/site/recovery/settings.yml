# The plan of this recovery, and the variables that its playbooks share.
quorate_plan:
  ETCD_HOSTS: "m2 m3 m1"
  CONTROL_PLANE_HOSTS: "m2 m3 m1"
  WORKERS: w1
  BROKEN_ETCD: m1
  BROKEN_CONTROL_PLANE: m1
  REPLACED_HOSTS: ""
  SUCCESSORS: ""
  SUCCEEDED_HOSTS: ""
  REPLACED_ETCD: ""
  REPLACED_CONTROL_PLANE: ""
  MEMBER_NAMES: "m1=etcd1 m2=etcd2 m3=etcd3"
  STACKED: "no"
  RESTORE_FIRST: "no"
  RESTORES: "no"
  SNAPSHOT: ""
  PKI_BACKUP: ""
  FOLLOW_UP: "no"
  KUBESPRAY_ROLES: roles
  DEFAULTS_ROLE: kubespray_defaults
  EVENTS_ADVICE: "it holds only Events, so turn it off: set etcd_events_cluster_enabled to false, run `systemctl disable --now etcd-events` on the etcd hosts, and remove etcd-servers-overrides from the API server manifests and from the ConfigMap kubeadm-config"
  EARLIER_RECOVERIES: "0"

# prepare.yml writes the file `id` once the preflight has passed.
quorate_id: "{{ lookup('file', playbook_dir ~ '/id') if (playbook_dir ~ '/id') is file else 'none' }}"
quorate_kept: "/var/lib/quorate/{{ quorate_id }}"
quorate_transfer: "/var/lib/quorate-transfer-{{ quorate_id }}"
quorate_decided: "{{ hostvars['localhost'].quorate_decisions }}"
quorate_kube: "{{ kube_config_dir | default('/etc/kubernetes') }}"
quorate_bound: "{{ kube_apiserver_bind_address | default('::') }}"
quorate_address: "{{ etcd_access_address | default(main_access_ip) | default(access_ip) | default(ip) | default('') }}"
quorate_node_name: "{{ kube_override_hostname | default(inventory_hostname, true) }}"

quorate_settings:
  HOST: "{{ inventory_hostname }}"
  ID: "{{ quorate_id }}"
  KEPT: "{{ quorate_kept }}"
  TRANSFER: "{{ quorate_transfer }}"
  STACKED: "{{ quorate_plan.STACKED }}"
  WORKERS: "{{ quorate_plan.WORKERS }}"
  ADDRESS: "{{ quorate_address }}"
  BIND_ADDRESS: "{{ main_ip | default(ip) | default('') }}"
  IS_ADDRESS_SET: "{{ 'yes' if ip is defined or ip6 is defined else 'no' }}"
  BIN: "{{ bin_dir | default('/usr/local/bin') }}"
  DATA: "{{ etcd_data_dir | default('/var/lib/etcd') }}"
  ETCD_CERTS: "{{ etcd_cert_dir | default(etcd_config_dir | default('/etc/ssl/etcd') ~ '/ssl') }}"
  ETCD_ENV: /etc/etcd.env
  FSTAB: /etc/fstab
  UNITS: /etc/systemd/system
  KUBE: "{{ quorate_kube }}"
  KUBE_CERTS: "{{ kube_cert_dir | default(quorate_kube ~ '/ssl') }}"
  KUBELET: /var/lib/kubelet
  MANIFESTS: "{{ kube_manifest_dir | default(quorate_kube ~ '/manifests') }}"
  API_ADDRESS: "{{ '127.0.0.1' if quorate_bound in ['0.0.0.0', '::'] else quorate_bound }}"
  API_PORT: "{{ kube_apiserver_port | default(6443) }}"
  WAIT_SECONDS: "{{ quorate_wait_seconds | default(180) }}"

# The standard input for `sh -s`: the settings, the task's `quorate_with`, and its `quorate_scripts`. Nothing is copied to the host.
quorate_input: |
  {% for name, value in (quorate_settings | combine(quorate_with | default({}))).items() %}
  {{ name }}={{ value | string | quote }}
  {% endfor %}
  {
  {% for name in ['common'] + quorate_scripts %}
  {{ lookup('file', playbook_dir ~ '/scripts/' ~ name ~ '.sh') }}
  {% endfor %}
  } </dev/null
