# The files of the simulated nodes. For a real cluster, `quorate init` writes this directory, with the keys' fingerprints too.
common:
  /etc/crictl.yaml: { kind: configuration }
nodes:
  cp-0: {}
  cp-1: {}
  cp-2: {}
