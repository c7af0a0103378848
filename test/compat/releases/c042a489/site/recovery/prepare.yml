# Work that kubespray's recovery playbook leaves out. Run it before the playbook, with the same inventory and variables.
# Nothing is deleted: data directories and certificates are moved aside. Every play can be run again.
- name: Check that Ansible sees the inventory that was proven
  hosts: localhost
  connection: local
  gather_facts: false
  become: false
  vars: &quorate
    quorate_kept: /var/lib/quorate/66d42e0c6811
    quorate_bin: "{{ bin_dir | default('/usr/local/bin') }}"
    quorate_data: "{{ etcd_data_dir | default('/var/lib/etcd') }}"
    quorate_certs: "{{ etcd_cert_dir | default('/etc/ssl/etcd/ssl') }}"
    quorate_etcdctl:
      ETCDCTL_API: "3"
      ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
      ETCDCTL_CACERT: "{{ quorate_certs }}/ca.pem"
      ETCDCTL_CERT: "{{ quorate_certs }}/admin-{{ inventory_hostname }}.pem"
      ETCDCTL_KEY: "{{ quorate_certs }}/admin-{{ inventory_hostname }}-key.pem"
  tasks:
    - name: Groups and their order
      assert:
        that:
          - groups[item.group] == item.hosts
        fail_msg: "group {{ item.group }} is {{ groups[item.group] }}, proven was {{ item.hosts }}"
      loop:
        - {group: etcd, hosts: [m2, m3, m1] }
        - {group: kube_control_plane, hosts: [m2, m3, m1] }
        - {group: broken_etcd, hosts: [m1] }
        - {group: broken_kube_control_plane, hosts: [m1] }
    - name: Names of the etcd members
      assert:
        that:
          - hostvars[item.host].etcd_member_name == item.name
        fail_msg: "{{ item.host }} is named {{ hostvars[item.host].etcd_member_name | default('nothing') }}, proven was {{ item.name }}"
      loop:
        - {host: m2, name: etcd2 }
        - {host: m3, name: etcd3 }
        - {host: m1, name: m1 }

- name: "Check that etcdctl is of version 3.6"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: Ask for its version
      command: "{{ quorate_bin }}/etcdctl version"
      environment: {ETCDCTL_API: "3"}
      register: quorate_version
      changed_when: false
    - name: Compare it
      assert:
        that:
          - "'etcdctl version: 3.6.' in quorate_version.stdout"
        fail_msg: "{{ quorate_version.stdout }} is installed, and this inventory was proven for etcdctl version: 3.6.; derive it anew with --observe, or with etcd_version in the inventory's variables"

- name: "Save an etcd snapshot and the certificates of m2 and bring both to the controller (preserved/)"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: A folder for what is kept
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Save a snapshot
      command: "{{ quorate_bin }}/etcdctl snapshot save {{ quorate_kept }}/etcd-snapshot.db"
      environment: "{{ quorate_etcdctl }}"
      args:
        creates: "{{ quorate_kept }}/etcd-snapshot.db"
    - name: Is the snapshot whole
      shell: |
        set -eu
        tool=$BIN/etcdutl
        [ -x "$tool" ] || tool=$BIN/etcdctl
        "$tool" snapshot status "$KEPT/etcd-snapshot.db"
      environment:
        ETCDCTL_API: "3"
        BIN: "{{ quorate_bin }}"
        KEPT: "{{ quorate_kept }}"
      changed_when: false
    - name: Keep the snapshot on the controller
      fetch: {src: "{{ quorate_kept }}/etcd-snapshot.db", dest: preserved/etcd-snapshot.db, flat: true}
    - name: Pack certificates and configuration
      shell: >-
        tar -czf {{ quorate_kept }}/pki.tar.gz -C /
        $(cd / && ls -d etc/ssl/etcd etc/etcd.env etc/kubernetes 2>/dev/null)
      args:
        creates: "{{ quorate_kept }}/pki.tar.gz"
    - name: Keep them on the controller
      fetch: {src: "{{ quorate_kept }}/pki.tar.gz", dest: "preserved/pki-{{ inventory_hostname }}.tar.gz", flat: true}

- name: "Stop etcd on m1 and move the data directory aside"
  hosts: [m1]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: A folder for what is kept
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Stop etcd and move its data directory aside
      shell: |
        set -eu
        # What a cut connection left running ends first.
        exec 9>"$KEPT.lock"
        flock -w 120 9
        if [ -e "$KEPT/archived" ]; then exit 0; fi
        if systemctl cat etcd.service >/dev/null 2>&1; then
          systemctl stop etcd.service
          systemctl disable etcd.service || true
          if systemctl is-active --quiet etcd.service; then echo "etcd does not stop" >&2; exit 1; fi
        fi
        if [ -e "$DATA" ]; then
          if [ -e "$DATA.$ID" ]; then echo "$DATA and $DATA.$ID both exist" >&2; exit 1; fi
          mv "$DATA" "$DATA.$ID"
        fi
        touch "$KEPT/archived"
      args:
        creates: "{{ quorate_kept }}/archived"
      environment:
        DATA: "{{ quorate_data }}"
        KEPT: "{{ quorate_kept }}"
        ID: quorate-66d42e0c6811

- name: "Remove the member etcd1 through m2, unless it answers"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: A folder for what is kept
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Remove the member
      shell: |
        set -eu
        found=$("$BIN/etcdctl" member list | awk -F', *' -v id="$MEMBER_ID" -v name="$MEMBER_NAME" \
          '(id != "" && $1 == id) || (id == "" && $3 == name) { print $1 "=" $5 }')
        for entry in $found; do
          id=${entry%%=*}
          url=${entry#*=}
          # A member that answers is not the broken one, whatever its name is.
          if [ -n "$url" ] && "$BIN/etcdctl" --endpoints="$url" endpoint health >/dev/null 2>&1; then
            echo "member $id ($MEMBER_NAME) at $url answers: it is not the broken one" >&2
            exit 1
          fi
          "$BIN/etcdctl" member remove "$id"
        done
      environment: "{{ quorate_etcdctl | combine(quorate_member) }}"
      vars:
        quorate_member:
          BIN: "{{ quorate_bin }}"
          MEMBER_ID: ""
          MEMBER_NAME: etcd1

- name: "Have the etcd certificate authority and its key on m2"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: A folder for what is kept
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Is the etcd certificate authority in place
      stat: {path: "{{ quorate_certs }}/{{ item }}"}
      loop: [ca.pem, ca-key.pem]
      register: quorate_ca
    - name: A folder for it
      file: {path: "{{ quorate_certs }}", state: directory, mode: "0700"}
      when: quorate_ca.results | rejectattr('stat.exists') | list | length > 0
    - name: Read it from the other etcd hosts
      shell: "cd {{ quorate_certs }} && [ -s ca.pem ] && [ -s ca-key.pem ] && tar -cf - ca.pem ca-key.pem | base64 -w0"
      delegate_to: "{{ item }}"
      loop: [m3, m1]
      register: quorate_ca_copies
      ignore_errors: true
      ignore_unreachable: true
      changed_when: false
      no_log: true
      when: quorate_ca.results | rejectattr('stat.exists') | list | length > 0
    - name: Put it in place
      shell: base64 -d | tar -xf - -C "$CERTS" --skip-old-files
      args:
        stdin: "{{ (quorate_ca_copies.results | selectattr('rc', 'defined') | selectattr('rc', 'equalto', 0) | list | first).stdout }}"
      environment:
        CERTS: "{{ quorate_certs }}"
      no_log: true
      when: quorate_ca_copies.results | default([]) | selectattr('rc', 'defined') | selectattr('rc', 'equalto', 0) | list | length > 0
    - name: Without it kubespray would make a new one, and no member would trust another
      stat: {path: "{{ quorate_certs }}/{{ item }}"}
      loop: [ca.pem, ca-key.pem]
      register: quorate_ca
      failed_when: not quorate_ca.stat.exists
