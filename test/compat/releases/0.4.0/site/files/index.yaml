nodes:
  cp-0:
    /etc/site.yaml:
      kind: configuration
