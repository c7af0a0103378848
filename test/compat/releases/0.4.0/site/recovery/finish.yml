# Runs after kubespray's playbook.
- name: Finish the first etcd host
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Read the labels and taints of the deleted Nodes
      command: find {{ quorate_kept }} -maxdepth 1 -name "node-*.txt" -exec cat {} +
      register: quorate_saved
      changed_when: false

- name: Give the new Nodes the labels and taints of the old ones
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Add the labels and taints
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [label-nodes]
        quorate_with:
          SAVED: "{{ hostvars[groups['etcd'][0]].quorate_saved.stdout }}"
          REBUILT: "{{ quorate_plan.BROKEN_CONTROL_PLANE }}"
      register: quorate_labels
