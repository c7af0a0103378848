apiVersion: v1
kind: Config
clusters:
- name: webhook
  cluster:
    server: http://127.0.0.1:8444/
users:
- name: apiserver
  user: {}
contexts:
- name: webhook
  context:
    cluster: webhook
    user: apiserver
current-context: webhook
