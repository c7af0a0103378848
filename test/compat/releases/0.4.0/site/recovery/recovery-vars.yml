# Passed last with -e, so that it wins over the site's own extra variables.
etcd_retries: 10
inventory_dir: "/tmp/site/kubespray"
