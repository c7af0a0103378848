# Reproduces what kubespray's recovery assumes and does, so that tests find a wrong inventory or preparation without a kubespray checkout.
# It keeps the dangerous behaviour of the original: it trusts host order and names, counts lines of output, deletes data before it
# removes a member, names members by position, and installs etcd only after its restore.
# Source of the behaviour: kubespray v2.31.0, as it runs in ../upstream.
- name: Check the inventory
  hosts: all
  gather_facts: false
  tasks:
    - name: An odd number of etcd hosts
      assert:
        that: groups['etcd'] | length is not divisibleby 2
        fail_msg: "group etcd has {{ groups['etcd'] | length }} hosts"
      run_once: true

- name: Recover etcd
  hosts: etcd[0]
  gather_facts: false
  roles: [kubespray_defaults]
  vars_files: [vars.yml]
  tasks:
    - name: Ask every host of group etcd for its health
      command: "{{ bin_dir }}/etcdctl endpoint health"
      environment: "{{ etcdctl_environment }}"
      register: endpoint_health
      ignore_errors: true
      changed_when: false
      when: groups['broken_etcd'] | length > 0

    - name: Count the lines
      set_fact:
        has_quorum: >-
          {{ endpoint_health.stdout_lines | select('match', '.*is healthy.*') | list | length
             >= endpoint_health.stderr_lines | select('match', '.*is unhealthy.*') | list | length }}
      when: groups['broken_etcd'] | length > 0

    - name: Restore one member
      include_tasks: restore.yml
      when:
        - groups['broken_etcd'] | length > 0
        - not has_quorum

    - name: Delete the data of broken hosts
      file: { path: "{{ etcd_data_dir }}", state: absent }
      delegate_to: "{{ item }}"
      loop: "{{ groups['broken_etcd'] }}"
      ignore_errors: true
      ignore_unreachable: true
      when:
        - groups['broken_etcd'] | length > 0
        - has_quorum

    - name: Delete the certificates of broken hosts
      shell: "rm {{ etcd_cert_dir }}/*{{ item }}*"
      loop: "{{ groups['broken_etcd'] }}"
      register: deleted_certificates
      failed_when: deleted_certificates.rc != 0 and 'No such file or directory' not in deleted_certificates.stderr

    - name: List the members
      command: "{{ bin_dir }}/etcdctl member list"
      environment: "{{ etcdctl_environment }}"
      register: member_list
      changed_when: false
      when:
        - groups['broken_etcd'] | length > 0
        - has_quorum

    - name: Remove members that have the name of a broken host
      command: "{{ bin_dir }}/etcdctl member remove {{ item[1].replace(' ', '').split(',')[0] }}"
      environment: "{{ etcdctl_environment }}"
      with_nested:
        - "{{ groups['broken_etcd'] }}"
        - "{{ member_list.stdout_lines | default([]) }}"
      when:
        - groups['broken_etcd'] | length > 0
        - has_quorum
        - hostvars[item[0]]['etcd_member_name'] == item[1].replace(' ', '').split(',')[2]

- name: Recover the control plane
  hosts: kube_control_plane[0]
  gather_facts: false
  roles: [kubespray_defaults]
  tasks:
    - name: Delete the broken Nodes through the endpoint in admin.conf
      command: "kubectl delete node {{ item }}"
      loop: "{{ groups['broken_kube_control_plane'] }}"

    - name: Require cached facts of the hosts outside the limit
      assert:
        that: hostvars[item].ansible_default_ipv4 is defined
      loop: "{{ groups['kube_node'] | default([]) | difference(groups['etcd'] + groups['kube_control_plane']) }}"

- name: Rebuild etcd
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  roles: [kubespray_defaults]
  vars_files: [vars.yml]
  tasks:
    - name: Certificates
      include_tasks: certificates.yml

    - name: Install etcd, without restarting it
      shell: |
        set -eu
        [ -e {{ bin_dir }}/etcd ] || tar -xzf /opt/mirror/etcd.tar.gz -C /usr/local
        cp /opt/mirror/etcd.env /etc
        cp /opt/mirror/etcd.service /etc/systemd/system
        systemctl daemon-reload

    - name: Check the cluster health
      shell: "{{ cluster_health_command }}"
      environment: "{{ etcdctl_environment }}"
      register: cluster_health
      run_once: true
      failed_when: false
      changed_when: false

    - name: Write the configuration
      include_tasks: configuration.yml
      vars:
        initial_cluster: "{{ peers_of_inventory }}"

    # Hosts that are not members yet fail here, and the failure is ignored.
    - name: Start etcd
      systemd_service: { name: etcd, state: started, enabled: true }
      ignore_errors: "{{ cluster_health.rc == 0 }}"

    - name: Wait for a healthy cluster
      shell: "{{ cluster_health_command }}"
      environment: "{{ etcdctl_environment }}"
      register: cluster_health
      run_once: true
      until: cluster_health.rc == 0
      retries: "{{ etcd_retries }}"
      delay: "{{ retry_stagger | random + 3 }}"
      changed_when: false

    - name: Check whether the host is a member
      shell: "{{ bin_dir }}/etcdctl member list | grep -w -q {{ main_access_ip }}"
      environment: "{{ etcdctl_environment }}"
      register: member_in_cluster
      ignore_errors: true
      changed_when: false

    - name: Join the others, one at a time
      include_tasks: join.yml
      loop: "{{ groups['etcd'] }}"
      when:
        - inventory_hostname == item
        - member_in_cluster.rc != 0
        - cluster_health.rc == 0

    - name: Wait until every member answers
      shell: "{{ cluster_health_command }}"
      environment: "{{ etcdctl_environment }}"
      register: cluster_health
      run_once: true
      until: cluster_health.rc == 0
      retries: "{{ etcd_retries }}"
      delay: "{{ retry_stagger | random + 3 }}"
      changed_when: false

# kubespray runs kubeadm only on a host without the kubelet's configuration.
- name: Rebuild the control plane
  hosts: kube_control_plane
  gather_facts: false
  roles: [kubespray_defaults]
  any_errors_fatal: true
  tasks:
    - name: Initialize the first host
      command: "kubeadm init {{ main_ip }}"
      args: { creates: /var/lib/kubelet/config.yaml }
      when: inventory_hostname == groups['kube_control_plane'][0]

    - name: Create a token through the endpoint in admin.conf
      command: kubectl get --raw /readyz
      when: inventory_hostname == groups['kube_control_plane'][0]

    - name: Join the other hosts
      command: kubeadm join
      args: { creates: /var/lib/kubelet/config.yaml }
