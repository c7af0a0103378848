# Pass this playbook to ansible-playbook before kubespray's. Ansible then loads action_plugins/command.py, which keeps kubespray's
# `kubeadm reset` away from etcd's data.
- name: Guard kubeadm reset
  hosts: [cp2]
  gather_facts: false
  become: false
  any_errors_fatal: true
  tasks:
    - name: Check that Ansible has loaded action_plugins/command.py
      command: quorate-reset-is-guarded
      tags: always
