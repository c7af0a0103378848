# Tasks that copy the saved snapshot to the controller. With become, `fetch` would hold eight times its size in memory on both sides.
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
    quorate_with: {ACTION: offer, LOGIN: "{{ quorate_login.stdout }}"}
- name: Fetch the snapshot to the controller
  fetch: {src: "{{ quorate_transfer }}/etcd-snapshot.db", dest: preserved/etcd-snapshot.db, flat: true}
  vars: {ansible_become: false}
- name: Remove the directory for the transfer
  command: timeout -k 10 900 sh -s
  args: {stdin: "{{ quorate_input }}"}
  vars:
    quorate_scripts: [transfer]
    quorate_with: {ACTION: close}
