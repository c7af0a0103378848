# Prepares what kubespray's recovery playbook assumes. Run this first, with the same inventory and variables.
# Files and etcd's data are moved aside, not deleted. The preflight decides what is left to do, so this playbook is safe to run again.
- import_playbook: preflight.yml

- name: Start or resume the recovery
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Give a new recovery its identity
      command: sh -s
      args: {stdin: "{{ quorate_input }}"}
      changed_when: false
      vars:
        quorate_scripts: [start]
        quorate_with: {DIRECTORY: "{{ playbook_dir }}"}

- name: "Save an etcd snapshot and the certificates from taco-w1 to the controller (preserved/)"
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Save the copies on the host
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [preserve]
        quorate_with: {WITH_SNAPSHOT: "yes"}
    - import_tasks: fetch-snapshot.yml
    - name: Fetch the archive to the controller
      fetch: {src: "{{ quorate_kept }}/pki.tar.gz", dest: "preserved/pki-{{ inventory_hostname }}.tar.gz", flat: true}

- name: "Install etcd's programs on taco-w1, if they are missing"
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - when: quorate_decided.restore != '' and ' etcd-tools yes' not in quorate_facts
      block:
        - name: Gather the facts that kubespray's defaults need
          setup: {gather_subset: "!all"}
        - name: Load kubespray's defaults
          include_role:
            name: "{{ (quorate_plan.KUBESPRAY_ROLES ~ '/' ~ quorate_plan.DEFAULTS_ROLE) | realpath }}"
            public: true
        - name: Download etcd with kubespray's role
          include_role:
            name: "{{ (quorate_plan.KUBESPRAY_ROLES ~ '/download') | realpath }}"
            tasks_from: download_file
            public: true
          vars:
            download: "{{ download_defaults | combine(downloads.etcd) }}"
        - name: Install etcd's programs
          command: timeout -k 10 900 sh -s
          args: {stdin: "{{ quorate_input }}"}
          vars:
            quorate_scripts: [install-etcd]
            quorate_with: {RELEASE: "{{ downloads.etcd.dest }}"}

- name: Read the keys from the backup, if they are needed
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Read the keys from the backup
      command: sh -s
      args: {stdin: "{{ quorate_input }}"}
      changed_when: false
      vars:
        quorate_scripts: [read-keys]
        quorate_with: {SET: etcd, ARCHIVE: "{{ quorate_plan.PKI_BACKUP }}"}
      when: quorate_decided.etcd == '(backup)'
      register: quorate_keys
      no_log: true

- name: "Ensure that the etcd CA certificate and key are on taco-w1"
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - when: quorate_source != inventory_hostname
      vars:
        quorate_set: etcd
        quorate_source: "{{ quorate_decided[quorate_set] }}"
      block:
        - name: Read the keys from another host
          command: timeout -k 10 900 sh -s
          args: {stdin: "{{ quorate_input }}"}
          vars:
            quorate_scripts: [read-keys]
            quorate_with: {SET: etcd }
          delegate_to: "{{ inventory_hostname if quorate_source == '(backup)' else quorate_source }}"
          when: quorate_source != '(backup)'
          register: quorate_keys
          changed_when: false
          no_log: true
        - name: Install the keys
          command: timeout -k 10 900 sh -s
          args: {stdin: "{{ quorate_input }}"}
          vars:
            quorate_scripts: [place-keys]
            quorate_with:
              SET: etcd
              KEYS: "{{ hostvars['localhost' if quorate_source == '(backup)' else inventory_hostname].quorate_keys.stdout }}"
          no_log: true

- name: Read the keys from the backup, if they are needed
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Read the keys from the backup
      command: sh -s
      args: {stdin: "{{ quorate_input }}"}
      changed_when: false
      vars:
        quorate_scripts: [read-keys]
        quorate_with: {SET: kubernetes, ARCHIVE: "{{ quorate_plan.PKI_BACKUP }}"}
      when: quorate_decided.kubernetes == '(backup)'
      register: quorate_keys
      no_log: true

- name: "Ensure that the Kubernetes CAs and keys are on taco-m1"
  hosts: [taco-m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - when: quorate_source != inventory_hostname
      vars:
        quorate_set: kubernetes
        quorate_source: "{{ quorate_decided[quorate_set] }}"
      block:
        - name: Read the keys from another host
          command: timeout -k 10 900 sh -s
          args: {stdin: "{{ quorate_input }}"}
          vars:
            quorate_scripts: [read-keys]
            quorate_with: {SET: kubernetes }
          delegate_to: "{{ inventory_hostname if quorate_source == '(backup)' else quorate_source }}"
          when: quorate_source != '(backup)'
          register: quorate_keys
          changed_when: false
          no_log: true
        - name: Install the keys
          command: timeout -k 10 900 sh -s
          args: {stdin: "{{ quorate_input }}"}
          vars:
            quorate_scripts: [place-keys]
            quorate_with:
              SET: kubernetes
              KEYS: "{{ hostvars['localhost' if quorate_source == '(backup)' else inventory_hostname].quorate_keys.stdout }}"
          no_log: true

- name: "Restore the data into a new directory on taco-w1, with a new cluster token and a bumped revision"
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - import_tasks: upload-snapshot.yml
      when: quorate_decided.restore == 'snapshot'
    - name: Restore into a new directory
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [stage-restore]
        quorate_with: {FROM: "{{ quorate_decided.restore }}", MEMBER_NAME: "{{ etcd_member_name }}"}
      when: quorate_decided.restore in ['snapshot', 'member']

- name: "Stop etcd on taco-m1 and move its data directory aside; Stop etcd on taco-m2 and move its data directory aside; Stop etcd on taco-m3 and move its data directory aside; Stop etcd on taco-w2 and move its data directory aside"
  hosts: [taco-m1, taco-m2, taco-m3, taco-w2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Stop etcd and move its data directory aside
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [stop-etcd]
      when: inventory_hostname in quorate_decided.stop.split()

- name: "Stop the kubelet and the control plane on taco-m1, taco-m2, taco-m3, and move kubeadm's files aside"
  hosts: [taco-m1, taco-m2, taco-m3]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Stop the kubelet and move kubeadm's files aside
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [reset-control-plane]
        quorate_with:
          PROGRESS: "{{ quorate_decided.progress }}"
          NODE_NAME: "{{ quorate_node }}"
          KEEPS_KEYS: "{{ 'yes' if inventory_hostname == quorate_plan.CONTROL_PLANE_HOSTS.split()[0] else 'no' }}"
      when: quorate_is_reachable | bool

- name: "On taco-w1, move the old data aside and start the restored single-member cluster (etcd4)"
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Start the restored member
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [start-restored]
        quorate_with: {MEMBER_NAME: "{{ etcd_member_name }}"}
      when: quorate_decided.restore != ''
    - name: Remove the members that are down
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [remove-members]
        quorate_with: {MEMBER_IDS: "{{ quorate_decided.remove }}"}
      when: quorate_decided.remove != ''

- name: "On taco-w1, move aside only the etcd certificates of taco-m1, taco-m2, taco-m3"
  hosts: [taco-w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Move aside only the certificates of the broken hosts
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [move-certificates]
        quorate_with: {OF: "taco-m1 taco-m2 taco-m3"}

- name: "Save the labels and taints of the hosts that join again or are replaced, and delete their Node objects"
  hosts: [taco-w1, taco-m1, taco-m2, taco-m3, taco-w2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: kubespray/roles/kubespray-defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Check whether the host has joined the cluster
      stat: {path: "{{ quorate_kube }}/kubelet.conf", get_checksum: false}
      register: quorate_kubelet
    - name: Delete the stale Nodes
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [delete-nodes]
        quorate_with:
          NODES: >-
            {% for pair in quorate_plan.SUCCESSORS.split() %}{% set nodes = pair.split('=') | map('extract', hostvars, 'quorate_node') | list %}
            {{ nodes | join('=') if nodes[0] != nodes[1] else '' }} {% endfor %}
            {% for host in ansible_play_hosts if not hostvars[host].quorate_kubelet.stat.exists %}{{ hostvars[host].quorate_node }}={{ hostvars[host].quorate_node }} {% endfor %}
      when: inventory_hostname == groups['etcd'][0]

- name: End the preparation
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  vars_files: [settings.yml]
  tasks:
    - name: Record that the hosts are prepared
      file: {path: "{{ playbook_dir }}/prepared", state: touch, mode: "0600"}
