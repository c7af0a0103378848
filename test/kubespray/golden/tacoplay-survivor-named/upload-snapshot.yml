# Tasks that copy the snapshot to the host. It goes straight to the disk whose space the preflight has checked.
- name: Find the login user
  command: id -u
  vars: {ansible_become: false}
  register: quorate_login
  changed_when: false
- name: Create a directory for the transfer
  command: timeout -k 10 900 sh -s
  args: {stdin: "{{ quorate_input }}"}
  vars:
    quorate_scripts: [transfer]
    quorate_with: {ACTION: open, LOGIN: "{{ quorate_login.stdout }}"}
- name: Upload the snapshot
  copy: {src: "{{ quorate_plan.SNAPSHOT }}", dest: "{{ quorate_transfer }}/restore.db", mode: "0600", decrypt: false}
  vars: {ansible_become: false, ansible_remote_tmp: "{{ quorate_transfer }}"}
- name: Remove the directory for the transfer
  command: timeout -k 10 900 sh -s
  args: {stdin: "{{ quorate_input }}"}
  vars:
    quorate_scripts: [transfer]
    quorate_with: {ACTION: close}
