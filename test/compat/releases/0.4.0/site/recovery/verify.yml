# Checks that the cluster works for its clients, and writes the result to verify.txt. It changes nothing on the hosts, and can be run at
# any time in kubespray's directory, with the same inventory and variables.
- name: Check that etcd has exactly the expected members, and that all vote
  hosts: [m2, m3, m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Check the local member
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [verify-etcd]
        quorate_with: {MEMBER_COUNT: "{{ groups['etcd'] | length }}"}
      register: quorate_cluster
      changed_when: false
    # guard: verify-one-cluster
    - name: Compare the cluster IDs
      assert:
        that: quorate_cluster.stdout == hostvars[groups['etcd'][0]].quorate_cluster.stdout
        fail_msg: "quorate: {{ inventory_hostname }} and {{ groups['etcd'][0] }} belong to different etcd clusters"
        quiet: true

- name: Check that every API server responds
  hosts: [m2, m3, m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Check the control plane
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [verify-control-plane]
      changed_when: false

- name: Find the Nodes that must be Ready
  hosts: [m2, m3, m1, w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Check whether the worker runs a kubelet
      command: systemctl is-active kubelet.service
      timeout: "{{ quorate_connect_seconds | default(45) }}"
      ignore_errors: true
      ignore_unreachable: true
      changed_when: false
      failed_when: false
      when: inventory_hostname in quorate_plan.WORKERS.split()
      register: quorate_kubelet
    - name: Note the Node
      set_fact:
        quorate_expected:
          node: "{{ quorate_node_name }}"
          state: "{{ 'active' if quorate_kubelet is skipped else quorate_kubelet.stdout | default('unknown') }}"

- name: Check that the cluster is live
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Check the leases and the Nodes
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [verify-cluster]
        quorate_nodes: "{{ groups['all'] | map('extract', hostvars) | selectattr('quorate_expected', 'defined') | map(attribute='quorate_expected') | list }}"
        quorate_with:
          NODES: "{{ quorate_nodes | selectattr('state', 'match', 'activ(e|ating)') | map(attribute='node') | join(' ') }}"
          OTHER_NODES: "{{ quorate_nodes | rejectattr('state', 'match', 'activ(e|ating)') | map(attribute='node') | join(' ') }}"
      register: quorate_result
      changed_when: false

- name: Report the result
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Write verify.txt
      copy:
        content: "{{ hostvars[quorate_plan.CONTROL_PLANE_HOSTS.split()[0]].quorate_result.stdout }}\n{{ hostvars[quorate_plan.CONTROL_PLANE_HOSTS.split()[0]].quorate_labels.stdout | default('') }}"
        dest: "{{ playbook_dir }}/verify.txt"
        mode: "0600"
      changed_when: false
