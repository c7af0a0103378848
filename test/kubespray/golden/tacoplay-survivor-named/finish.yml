# Runs after kubespray's playbook, which writes etcd's settings but does not always restart etcd.
- name: Load kubespray's settings into the restored member
  hosts: [taco-w1]
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Restart etcd if it runs with temporary settings
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [load-etcd-settings]
