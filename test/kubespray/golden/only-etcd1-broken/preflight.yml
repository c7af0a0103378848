# Checks on the live hosts that the recovery is safe and can finish. It changes nothing on them, and writes its result to preflight.txt.
- import_playbook: guard-reset.yml

- name: Check that Ansible sees the expected inventory
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    # guard: inventory-groups
    - name: Check the groups and their host order
      assert:
        that:
          - groups[item.group] == item.hosts
        fail_msg: "quorate: group {{ item.group }} is {{ groups[item.group] }}, expected {{ item.hosts }}"
        quiet: true
      loop:
        - {group: etcd, hosts: [cp2, cp3, cp1] }
        - {group: kube_control_plane, hosts: [cp2, cp3, cp1] }
        - {group: broken_etcd, hosts: [] }
        - {group: broken_kube_control_plane, hosts: [] }
    # guard: inventory-member-names
    - name: Check the etcd member names
      assert:
        that:
          - hostvars[item.host].etcd_member_name == item.name
        fail_msg: "quorate: etcd_member_name of {{ item.host }} is {{ hostvars[item.host].etcd_member_name | default('not set') }}, expected {{ item.name }}"
        quiet: true
      loop:
        - {host: cp2, name: etcd2 }
        - {host: cp3, name: etcd3 }
        - {host: cp1, name: cp1 }

- name: Inspect the hosts
  hosts: [cp2, cp3, cp1, w1]
  become: true
  # Only the role's defaults are wanted, such as the route through the bastion.
  roles: [{role: roles/kubespray_defaults, when: false}]
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    # A task of its own, because kubespray's ansible.cfg makes ssh try 100 times.
    - name: Connect
      command: "true"
      timeout: "{{ quorate_connect_seconds | default(45) }}"
      ignore_errors: true
      ignore_unreachable: true
      changed_when: false
      # The machine at its address is its successor.
      when: inventory_hostname not in quorate_plan.SUCCEEDED_HOSTS.split()
      register: quorate_connection
    - name: Read the address from the inventory
      set_fact:
        quorate_known_address: "{{ quorate_address or ansible_host | default(inventory_hostname) }}"
        quorate_is_reachable: "{{ quorate_connection.rc | default(1) == 0 }}"
        quorate_node: "{{ quorate_node_name }}"
    - name: Collect the facts
      command: timeout -k 5 180 sh -s
      args: {stdin: "{{ quorate_input }}"}
      vars:
        quorate_scripts: [inspect]
        quorate_etcd: "{{ (quorate_plan.ETCD_HOSTS ~ ' ' ~ quorate_plan.REPLACED_ETCD).split() }}"
        quorate_with:
          ROLES: >-
            {{ 'etcd' if inventory_hostname in quorate_etcd else '' }}
            {{ 'control-plane' if inventory_hostname in (quorate_plan.CONTROL_PLANE_HOSTS ~ ' ' ~ quorate_plan.REPLACED_CONTROL_PLANE).split() else '' }}
          ETCD_ADDRESSES: "{{ quorate_etcd | map('extract', hostvars, 'quorate_known_address') | join(' ') }}"
      when: quorate_is_reachable | bool
      register: quorate_inspection
      ignore_errors: true
      ignore_unreachable: true
      changed_when: false
    - name: Add the site's variables to the facts
      set_fact:
        quorate_facts: |
          {{ inventory_hostname }} address {{ quorate_known_address }}
          {{ inventory_hostname }} api-address {{ main_ip | default(ip) | default('') }}
          {% set result = quorate_inspection if quorate_is_reachable | bool else quorate_connection %}
          {% if result.rc | default(1) == 0 %}
          {{ result.stdout }}
          {% else %}
          {{ inventory_hostname }} error {{ (result.stderr | default('') or result.msg | default('no answer')).split() | join(' ') | truncate(240) }}
          {% endif %}
          {% if loadbalancer_apiserver is defined %}
          {{ inventory_hostname }} has-balancer yes
          {% elif inventory_hostname in quorate_plan.CONTROL_PLANE_HOSTS.split() %}
          {{ inventory_hostname }} declared-endpoint {{ kube_apiserver_endpoint | default('') | urlsplit('hostname') | default('', true) }}
          {% endif %}
          {% if quorate_accept_sudo_log | default(false) | bool %}
          {{ inventory_hostname }} accepts-sudo-log yes
          {% endif %}
          {% if etcd_events_cluster_enabled | default(false) | bool %}
          {{ inventory_hostname }} events-enabled yes
          {% endif %}
          {% if kube_encrypt_secret_data | default(false) | bool %}
          {{ inventory_hostname }} encryption-enabled yes
          {% endif %}
          {% if kube_encrypt_token is defined or (credentials_dir | default(inventory_dir ~ '/credentials') ~ '/kube_encrypt_token.creds') is file %}
          {{ inventory_hostname }} encryption-token yes
          {% endif %}
          {% if etcd_deployment_type | default('host') == 'host' and (quorate_plan.KUBESPRAY_ROLES ~ '/download') | realpath is directory %}
          {{ inventory_hostname }} can-install-etcd yes
          {% endif %}

- name: Compare the hosts with the plan
  hosts: localhost
  vars: {ansible_become: false, ansible_connection: local}
  gather_facts: false
  any_errors_fatal: true
  timeout: 1200
  vars_files: [settings.yml]
  tasks:
    - name: Inspect the certificate backup
      command: sh -s
      args: {stdin: "{{ quorate_input }}"}
      changed_when: false
      vars:
        quorate_scripts: [inspect]
        quorate_with: {HOST: (backup), ROLES: "", ARCHIVE: "{{ quorate_plan.PKI_BACKUP }}"}
      when: quorate_plan.PKI_BACKUP != ''
      register: quorate_backup
    - name: Assess the facts
      command: sh -s
      args: {stdin: "{{ quorate_input }}"}
      changed_when: false
      vars:
        quorate_scripts: [assess-hosts, assess-etcd, assess-control-plane]
        quorate_with: "{{ quorate_plan | combine(quorate_state) }}"
        quorate_state:
          DIRECTORY: "{{ playbook_dir }}"
          DIRECTORY_WORD: "{{ playbook_dir | quote }}"
          FACTS: |
            {% for host in groups['all'] %}
            {{ hostvars[host].quorate_facts | default('') }}
            {% endfor %}
            {{ quorate_backup.stdout | default('') }}
      register: quorate_assessment
      failed_when: quorate_assessment.rc not in [0, 3]
    - name: Separate the report from the decisions
      set_fact:
        quorate_report: "{{ quorate_assessment.stdout_lines | reject('match', 'decision ') | list }}"
        quorate_decisions: "{{ dict(quorate_assessment.stdout | regex_findall('(?m)^decision ([a-z]+) (.*)$')) }}"
    - name: Write preflight.txt
      copy: {content: "{{ quorate_report | join('\n') }}\n", dest: "{{ playbook_dir }}/preflight.txt", mode: "0600"}
      changed_when: false
    # guard: preflight-failed
    - name: Stop if the preflight found a problem
      fail: {msg: "{{ quorate_report }}"}
      when: quorate_assessment.rc != 0
