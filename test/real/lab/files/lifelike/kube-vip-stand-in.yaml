apiVersion: v1
kind: Pod
metadata:
  name: kube-vip-stand-in
  namespace: kube-system
spec:
  hostNetwork: true
  containers:
  - name: lease-holder
    image: lab/workload:1
    args: [hold-lease, /etc/kubernetes/admin.conf]
    volumeMounts:
    - name: kubeconfig
      mountPath: /etc/kubernetes/admin.conf
  volumes:
  - name: kubeconfig
    hostPath:
      path: /etc/kubernetes/admin.conf
      type: File
