# Example: recovery of a kubespray cluster. Copy this file to Pulumi.<stack>.yaml. Paths are relative to this directory.
config:
  quorate:topology: kubespray
  # Your inventory (INI or YAML), with group_vars and host_vars next to it. It is never modified.
  quorate:inventory: demo/kubespray/hosts.ini
  # Output directory for the recovery inventory, preparation, command, check and PROOF.md.
  quorate:output: kubespray-recovery
  # The kubespray tag that installed the cluster. Or set quorate:kubesprayDirectory to the checkout that recover.sh should run in.
  quorate:kubesprayVersion: v2.31.0
  # List the broken hosts here, or set observe: true to detect them from their etcd votes and static pods.
  # If you do both, quorate compares your list with the detected hosts.
  quorate:observe: false
  quorate:brokenEtcd: [m1]
  quorate:brokenControlPlane: [m1]
  # If quorum is lost, set one of these as the restore source. quorate never chooses a source for you.
  # quorate:snapshot: /backup/etcd-snapshot.db
  # quorate:sourceSurvivor: m3
  # If all control-plane nodes are lost, provide their certificates: a tar.gz of /etc/kubernetes and /etc/ssl/etcd.
  # quorate:pkiBackup: /backup/pki-m1.tar.gz
  # Or take the data and the certificates from `quorate backup create`. Also copy quorate:backupPolicy from the control plane's stack.
  # quorate:backup: latest
  # quorate:identity: /media/backup-key.txt
  # If false, the recovery is only written and verified. If true, `up` also runs the preparation, the playbook and the check.
  quorate:run: false
  # quorate:ansible: /opt/ansible-2.18/bin/ansible-playbook
  # Or create a virtual environment for Ansible, from a package index or (offline) from a directory of wheels:
  # quorate:virtualenv: { folder: ansible, wheels: /media/wheels }
  # Run cluster.yml on all hosts afterwards. Until then, nginx-proxy and calico on the workers still point to the old hosts.
  quorate:followUp: false
