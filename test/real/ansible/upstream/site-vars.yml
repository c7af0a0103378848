# The lab site's variables, on top of kubespray's sample group_vars.
kube_version: 1.34.3
etcd_version: 3.5.21
kube_encrypt_secret_data: true
# Nothing is downloaded.
skip_downloads: true
deploy_container_engine: false
local_release_dir: /opt/releases
etcd_download_url: file:///opt/releases/etcd-3.5.21-linux-amd64.tar.gz
nginx_image_repo: registry.local/nginx
nginx_image_tag: "1"
kube_network_plugin: none
kube_proxy_remove: true
dns_mode: none
resolvconf_mode: none
ping_access_ip: false
# The hosts share one kernel, so no global sysctl, module, swap or clock is changed.
kube_proxy_mode: iptables
enable_nodelocaldns: false
kubelet_fail_swap_on: false
kubelet_swap_behavior: NoSwap
kubelet_protect_kernel_defaults: false
sysctl_minimum_values: {}
sysctl_file_path: /etc/sysctl.d/90-kubespray.conf
override_system_hostname: false
# The kubelet settings of the kubeadm lab.
containerd_use_systemd_cgroup: false
kubelet_config_extra_args_cgroupfs: { enforceNodeAllocatable: [], imageGCHighThresholdPercent: 100 }
eviction_hard: { memory.available: 1Mi }
kubelet_shutdown_grace_period: 0s
kubelet_shutdown_grace_period_critical_pods: 0s
kubeadm_ignore_preflight_errors: [all]
