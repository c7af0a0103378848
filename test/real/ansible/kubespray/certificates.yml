# Reissues all certificates on the first host, with the existing CA or a new one.
- name: Ensure that a CA exists
  shell: |
    set -eu
    mkdir -p "$CERTS"
    cd "$CERTS"
    if [ ! -e ca-key.pem ]; then
      openssl req -x509 -new -nodes -newkey rsa:2048 -keyout ca-key.pem -out ca.pem -days 365 -subj /CN=etcd-ca
    fi
  environment: { CERTS: "{{ etcd_cert_dir }}" }
  run_once: true
  delegate_to: "{{ groups['etcd'][0] }}"

- name: Sign the host's certificates
  shell: |
    set -eu
    cd "$CERTS"
    for role in member admin; do
      openssl req -new -nodes -newkey rsa:2048 -keyout "$role-$NAME-key.pem.new" -out "$role-$NAME.csr" -subj "/CN=etcd-$role-$NAME"
      printf 'subjectAltName=DNS:localhost,DNS:%s,IP:%s,IP:127.0.0.1\nextendedKeyUsage=clientAuth,serverAuth\n' "$NAME" "$ADDRESS" > "$role-$NAME.ext"
      openssl x509 -req -in "$role-$NAME.csr" -CA ca.pem -CAkey ca-key.pem -set_serial "0x$(openssl rand -hex 8)" -days 365 \
        -out "$role-$NAME.pem.new" -extfile "$role-$NAME.ext"
      mv "$role-$NAME-key.pem.new" "$role-$NAME-key.pem"
      mv "$role-$NAME.pem.new" "$role-$NAME.pem"
      rm "$role-$NAME.csr" "$role-$NAME.ext"
    done
  environment:
    CERTS: "{{ etcd_cert_dir }}"
    NAME: "{{ inventory_hostname }}"
    ADDRESS: "{{ main_ip }}"
  delegate_to: "{{ groups['etcd'][0] }}"

- name: Pack the host's certificates
  shell: "cd {{ etcd_cert_dir }} && tar -cf - ca.pem ca-key.pem *-{{ inventory_hostname }}.pem *-{{ inventory_hostname }}-key.pem | base64 -w0"
  register: packed_certificates
  changed_when: false
  delegate_to: "{{ groups['etcd'][0] }}"

- name: Copy them to the host
  shell: "mkdir -p {{ etcd_cert_dir }} && base64 -d | tar -xf - -C {{ etcd_cert_dir }}"
  args:
    stdin: "{{ packed_certificates.stdout }}"
  # Ansible would copy the input to the host's journal. kubespray's tasks keep keys out of it too.
  no_log: true
