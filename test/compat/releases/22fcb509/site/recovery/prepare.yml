# Steps that kubespray's recovery playbook omits. Run this first, with the same inventory and variables.
# Nothing is deleted: data directories and certificates are moved aside. Every play is safe to run again.
- name: Check that Ansible sees the expected inventory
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
    - name: Check the groups and their host order
      assert:
        that:
          - groups[item.group] == item.hosts
        fail_msg: "group {{ item.group }} is {{ groups[item.group] }}, expected {{ item.hosts }}"
      loop:
        - {group: etcd, hosts: [m2, m3, m1] }
        - {group: kube_control_plane, hosts: [m2, m3, m1] }
        - {group: broken_etcd, hosts: [m1] }
        - {group: broken_kube_control_plane, hosts: [m1] }
    - name: Check the etcd member names
      assert:
        that:
          - hostvars[item.host].etcd_member_name == item.name
        fail_msg: "etcd_member_name of {{ item.host }} is {{ hostvars[item.host].etcd_member_name | default('not set') }}, expected {{ item.name }}"
      loop:
        - {host: m2, name: etcd2 }
        - {host: m3, name: etcd3 }
        - {host: m1, name: m1 }

- name: "Check that etcdctl is version 3.6"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: Get the etcdctl version
      command: "{{ quorate_bin }}/etcdctl version"
      environment: {ETCDCTL_API: "3"}
      register: quorate_version
      changed_when: false
    - name: Compare it with the expected version
      assert:
        that:
          - "'etcdctl version: 3.6.' in quorate_version.stdout"
        fail_msg: "found {{ quorate_version.stdout }}, expected etcdctl version: 3.6.x; regenerate the recovery inventory with --observe, or with etcd_version set in the inventory variables"

- name: "Save an etcd snapshot and the certificates from m2 to the controller (preserved/)"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: Create the directory for backups and markers
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Save a snapshot
      command: "{{ quorate_bin }}/etcdctl snapshot save {{ quorate_kept }}/etcd-snapshot.db"
      environment: "{{ quorate_etcdctl }}"
      args:
        creates: "{{ quorate_kept }}/etcd-snapshot.db"
    - name: Verify the snapshot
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
    - name: Fetch the snapshot to the controller
      fetch: {src: "{{ quorate_kept }}/etcd-snapshot.db", dest: preserved/etcd-snapshot.db, flat: true}
    - name: Archive the certificates and configuration
      shell: >-
        tar -czf {{ quorate_kept }}/pki.tar.gz -C /
        $(cd / && ls -d etc/ssl/etcd etc/etcd.env etc/kubernetes 2>/dev/null)
      args:
        creates: "{{ quorate_kept }}/pki.tar.gz"
    - name: Fetch the archive to the controller
      fetch: {src: "{{ quorate_kept }}/pki.tar.gz", dest: "preserved/pki-{{ inventory_hostname }}.tar.gz", flat: true}

- name: "Stop etcd on m1 and move the data directory aside"
  hosts: [m1]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: Create the directory for backups and markers
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Stop etcd and move its data directory aside
      shell: |
        set -eu
        # Wait for any run that is still active after a dropped connection.
        exec 9>"$KEPT.lock"
        flock -w 120 9
        if [ -e "$KEPT/archived" ]; then exit 0; fi
        if systemctl cat etcd.service >/dev/null 2>&1; then
          systemctl stop etcd.service
          systemctl disable etcd.service || true
          if systemctl is-active --quiet etcd.service; then echo "could not stop etcd" >&2; exit 1; fi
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

- name: "Remove member etcd1 via m2, unless the member is healthy"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: Create the directory for backups and markers
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Remove the member
      shell: |
        set -eu
        members=$("$BIN/etcdctl" member list)
        found=$(echo "$members" | awk -F', ' -v id="$MEMBER_ID" -v name="$MEMBER_NAME" \
          '(id != "" && $1 == id) || (id == "" && $3 == name) { print $1 "=" $5 }')
        # etcdctl exits with an error if a flag repeats an environment variable, so set the variable.
        is_healthy() { ETCDCTL_ENDPOINTS=$1 "$BIN/etcdctl" endpoint health; }
        # A failed check counts only if the same check passes for the local member.
        [ -z "$found" ] || is_healthy "$ETCDCTL_ENDPOINTS"
        for entry in $found; do
          id=${entry%%=*}
          # Never remove a healthy member, even if its name matches.
          for url in $(echo "${entry#*=}" | tr , ' '); do
            if is_healthy "$url" >/dev/null 2>&1; then
              echo "refusing to remove member $id ($MEMBER_NAME): it is healthy at $url" >&2
              exit 1
            fi
          done
          "$BIN/etcdctl" member remove "$id"
        done
      environment: "{{ quorate_etcdctl | combine(quorate_member) }}"
      vars:
        quorate_member:
          BIN: "{{ quorate_bin }}"
          MEMBER_ID: ""
          MEMBER_NAME: etcd1

- name: "Ensure that the etcd CA certificate and key are on m2"
  hosts: [m2]
  gather_facts: false
  become: true
  vars: *quorate
  tasks:
    - name: Create the directory for backups and markers
      file: {path: "{{ quorate_kept }}", state: directory, mode: "0700"}
    - name: Check for the etcd CA
      stat: {path: "{{ quorate_certs }}/{{ item }}"}
      loop: [ca.pem, ca-key.pem]
      register: quorate_ca
    - name: Create the certificate directory
      file: {path: "{{ quorate_certs }}", state: directory, mode: "0700"}
      when: quorate_ca.results | rejectattr('stat.exists') | list | length > 0
    - name: Read the CA from the other etcd hosts
      shell: "cd {{ quorate_certs }} && [ -s ca.pem ] && [ -s ca-key.pem ] && tar -cf - ca.pem ca-key.pem | base64 -w0"
      delegate_to: "{{ item }}"
      loop: [m3, m1]
      register: quorate_ca_copies
      ignore_errors: true
      ignore_unreachable: true
      changed_when: false
      no_log: true
      when: quorate_ca.results | rejectattr('stat.exists') | list | length > 0
    - name: Install the CA
      shell: base64 -d | tar -xf - -C "$CERTS" --skip-old-files
      args:
        stdin: "{{ (quorate_ca_copies.results | selectattr('rc', 'defined') | selectattr('rc', 'equalto', 0) | list | first).stdout }}"
      environment:
        CERTS: "{{ quorate_certs }}"
      no_log: true
      when: quorate_ca_copies.results | default([]) | selectattr('rc', 'defined') | selectattr('rc', 'equalto', 0) | list | length > 0
    - name: Require the CA, because kubespray would otherwise create a new CA that existing members do not trust
      stat: {path: "{{ quorate_certs }}/{{ item }}"}
      loop: [ca.pem, ca-key.pem]
      register: quorate_ca
      failed_when: not quorate_ca.stat.exists
