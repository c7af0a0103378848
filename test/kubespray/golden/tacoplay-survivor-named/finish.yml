# Runs after kubespray's playbook.
- name: Finish the first etcd host
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    # kubespray writes etcd's settings, but does not always restart etcd.
    - name: Restart etcd if it runs with temporary settings
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [load-etcd-settings]
    - name: Read the labels and taints of the deleted Nodes
      command: find {{ quorate_kept }} -maxdepth 1 -name "node-*.txt" -exec cat {} +
      register: quorate_saved
      changed_when: false

- name: Give the new Nodes the labels and taints of the old ones
  hosts: [taco-m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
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
