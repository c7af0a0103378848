apiVersion: v1
kind: Pod
metadata:
  name: keepalived
  namespace: kube-system
spec:
  hostNetwork: true
  containers:
  - name: keepalived
    image: lab/keepalived:2.2
    securityContext:
      capabilities:
        add: [NET_ADMIN, NET_BROADCAST, NET_RAW]
    volumeMounts:
    - name: config
      mountPath: /usr/local/etc/keepalived/keepalived.conf
    - name: check
      mountPath: /etc/keepalived/check_apiserver.sh
  volumes:
  - name: config
    hostPath:
      path: /etc/keepalived/keepalived.conf
  - name: check
    hostPath:
      path: /etc/keepalived/check_apiserver.sh
