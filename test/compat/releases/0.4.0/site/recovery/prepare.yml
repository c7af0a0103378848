# Prepares what kubespray's recovery playbook assumes. Run this first, with the same inventory and variables.
# Files and etcd's data are moved aside, not deleted. The preflight decides what is left to do, so this playbook is safe to run again.
- import_playbook: preflight.yml

- name: Start or resume the recovery
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Give a new recovery its identity
      command: sh -s
      args: {stdin: "{{ quorate_input }}"}
      changed_when: false
      vars:
        quorate_scripts: [start]
        quorate_with: {DIRECTORY: "{{ playbook_dir }}"}

- name: "Save an etcd snapshot and the certificates from m2 to the controller (preserved/)"
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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

- name: "Gather the facts that --limit needs from 1 worker"
  hosts: [w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Gather the network facts
      setup: {gather_subset: "!all,network"}
      when: quorate_is_reachable | bool
    # Only in recover.sh's own fact cache, so that no later run mistakes these for real facts.
    - name: Use the inventory's address for an unreachable worker
      set_fact:
        cacheable: true
        ansible_default_ipv4: {address: "{{ quorate_known_address }}"}
      when: not quorate_is_reachable | bool and lookup('env', 'QUORATE_OWN_FACT_CACHE') == '1'
    - name: Compute the addresses as kubespray does
      set_fact:
        cacheable: true
        main_ip: "{{ quorate_ip }}"
        main_access_ip: "{{ (access_ip if quorate_is_ipv4 | bool else access_ip6) | default(quorate_ip) }}"
      vars:
        quorate_is_ipv4: "{{ ipv4_stack | default(true) }}"
        quorate_ip: >-
          {{ (ip | default(ansible_default_ipv4.address) if quorate_is_ipv4 | bool else ip6 | default(ansible_default_ipv6.address)) | default(quorate_known_address) }}

- name: Read the keys from the backup, if they are needed
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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

- name: "Ensure that the etcd CA certificate and key are on m2"
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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
    - name: Issue the workers' etcd certificates that no copy had
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [issue-worker-certificates]
        quorate_with: {DAYS: "{{ certificates_duration | default(36500) }}"}
      when: >-
        kube_network_plugin | default('calico') in ['flannel', 'canal', 'cilium'] or cilium_deploy_additionally | default(false) | bool
        or (kube_network_plugin | default('calico') == 'calico' and calico_datastore | default('kdd') == 'etcd')

- name: Read the keys from the backup, if they are needed
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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

- name: "Ensure that the Kubernetes CAs and keys are on m2"
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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

- name: "Stop etcd on m1 and move its data directory aside"
  hosts: [m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Stop etcd and move its data directory aside
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [stop-etcd]
      when: inventory_hostname in quorate_decided.stop.split()

- name: "Stop the kubelet and the control plane on m1, and move kubeadm's files aside"
  hosts: [m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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

- name: "Remove member etcd1 via m2, unless the member is healthy"
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Remove the members that are down
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [remove-members]
        quorate_with: {MEMBER_IDS: "{{ quorate_decided.remove }}"}
      when: quorate_decided.remove != ''

- name: "On m2, move aside only the etcd certificates of m1"
  hosts: [m2]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Move aside only the certificates of the broken hosts
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [move-certificates]
        quorate_with: {OF: m1}

- name: "Save the labels and taints of the hosts that join again or are replaced, and delete their Node objects"
  hosts: [m2, m3, m1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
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

- name: "Point kubeconfigs and ConfigMaps that name a lost host to m2"
  hosts: [m2, m3]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Update the endpoint and wait for the API server
      command: timeout -k 10 900 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [repoint-endpoint]
        quorate_with:
          LOST_ADDRESSES: "{{ quorate_decided.lost }}"
          ENDPOINT_ADDRESS: "{{ quorate_decided.endpoint }}"
          RESTORES: "{{ 'yes' if 'yes' in [quorate_plan.RESTORES, quorate_plan.RESTORE_FIRST] else 'no' }}"

- name: End the preparation
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Record that the hosts are prepared
      file: {path: "{{ playbook_dir }}/prepared", state: touch, mode: "0600"}
