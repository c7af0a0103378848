# The variables with which prepare.yml calls the download role.
download_defaults: {}
downloads:
  etcd: { url: /opt/mirror/etcd.tar.gz, dest: /tmp/etcd.tar.gz }
# A host named bastion is the route to the others, with their key.
bastion_login: "{{ hostvars.bastion.ansible_user }}@{{ hostvars.bastion.ansible_host }}"
bastion_command: "ssh {{ ansible_ssh_extra_args }} -i {{ ansible_ssh_private_key_file }} -W %h:%p {{ bastion_login }}"
ansible_ssh_common_args: "{{ '-o ProxyCommand=' ~ bastion_command | quote if 'bastion' in groups.all else '' }}"
