# What has to hold once the playbook has ended. It changes nothing and can be run at any time, with the same inventory.
- name: Every etcd member answers, with a quorum behind it
  hosts: [m2, m3, m1]
  gather_facts: false
  become: true
  vars: &quorate
    quorate_certs: "{{ etcd_cert_dir | default('/etc/ssl/etcd/ssl') }}"
    quorate_etcdctl: "{{ bin_dir | default('/usr/local/bin') }}/etcdctl"
    quorate_environment:
      ETCDCTL_API: "3"
      ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
      ETCDCTL_CACERT: "{{ quorate_certs }}/ca.pem"
      ETCDCTL_CERT: "{{ quorate_certs }}/admin-{{ inventory_hostname }}.pem"
      ETCDCTL_KEY: "{{ quorate_certs }}/admin-{{ inventory_hostname }}-key.pem"
  tasks:
    - name: Ask its own member
      command: "{{ quorate_etcdctl }} endpoint health"
      environment: "{{ quorate_environment }}"
      register: quorate_health
      until: quorate_health.rc == 0
      retries: 30
      delay: 2
      changed_when: false

- name: etcd has exactly the members that were proven, all of them started voters
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: List the members
      shell: |
        "$ETCDCTL" member list | awk -F', *' '{ print $3 " " $2 ($6 == "true" ? " learner" : "") }' | sort
      environment: "{{ quorate_environment | combine({'ETCDCTL': quorate_etcdctl, 'LC_ALL': 'C'}) }}"
      register: quorate_members
      changed_when: false
    - name: Compare them
      assert:
        that:
          - quorate_members.stdout_lines == quorate_wanted
        fail_msg: "etcd has the members {{ quorate_members.stdout_lines }}, proven were {{ quorate_wanted }}"
      vars:
        quorate_wanted:
          - "etcd2 started"
          - "etcd3 started"
          - "m1 started"

- name: Every API server answers
  hosts: [m2, m3, m1]
  gather_facts: false
  become: true
  tasks:
    - name: Is there one
      stat: {path: "{{ kube_manifest_dir | default('/etc/kubernetes/manifests') }}/kube-apiserver.yaml"}
      register: quorate_manifest
    - name: Ask it
      uri:
        url: "https://{{ quorate_address }}:{{ kube_apiserver_port | default(6443) }}/livez"
        # It is asked on its own host whether it lives, and told nothing.
        validate_certs: false
        # Where anonymous requests are refused, the refusal is its answer.
        status_code: [200, 401, 403]
      vars:
        quorate_bound: "{{ kube_apiserver_bind_address | default('0.0.0.0') }}"
        quorate_address: "{{ '127.0.0.1' if quorate_bound in ['0.0.0.0', '::'] else quorate_bound }}"
      register: quorate_livez
      until: quorate_livez is succeeded
      retries: 30
      delay: 5
      when: quorate_manifest.stat.exists
