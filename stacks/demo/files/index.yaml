# The files of the simulated nodes. For a real cluster, `quorate init` writes this directory, with the keys' fingerprints too.
common:
  /etc/containerd/config.toml: { kind: configuration, services: [containerd] }
nodes:
  cp-0: {}
  cp-1: {}
  cp-2: {}
