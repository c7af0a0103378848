# The variables with which prepare.yml calls the download role.
download_defaults: {}
downloads:
  etcd: { url: /opt/mirror/etcd.tar.gz, dest: /tmp/etcd.tar.gz }
