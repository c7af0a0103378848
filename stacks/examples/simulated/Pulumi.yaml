name: simulated
description: A simulated kubeadm control plane
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --require=../../../dist/typescript.js
main: index.ts
# The state is stored in .pulumi/ in this directory, so no login is needed.
backend:
  url: file://.
plugins:
  providers:
    - name: quorate
      path: ../../../dist/provider
