# Monitors one cluster of a fleet from a management cluster. See pulumi-operator.md for the namespace and the two Secrets.
apiVersion: v1
kind: ServiceAccount
metadata: { name: quorate, namespace: quorate }
---
# Lets the pod check that its caller is the operator. Quorate itself needs no permissions in this cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: quorate-auth-delegator }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator" }
subjects:
  - { kind: ServiceAccount, name: quorate, namespace: quorate }
---
# Repeat the rest for each cluster, with the cluster's name in place of "prod".
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: prod-snapshots, namespace: quorate }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
---
apiVersion: pulumi.com/v1
kind: Stack
metadata: { name: prod, namespace: quorate }
spec:
  stack: prod # as in stacks/fleet.yaml
  projectRepo: https://git.example.org/ops/site.git
  branch: main
  serviceAccountName: quorate

  # Check every five minutes, repair nothing, and fail on drift.
  preview: true
  continueResyncOnCommitMatch: true
  resyncFrequencySeconds: 300
  updateTemplate:
    spec: { expectNoChanges: true }

  workspaceTemplate:
    spec:
      image: pulumi/pulumi:3.280.0-nonroot
      envFrom:
        - secretRef: { name: quorate-state }
      env:
        - { name: XDG_STATE_HOME, value: /data } # snapshots go to /data/quorate/snapshots
      resources:
        requests: { cpu: 100m, memory: 512Mi }
      podTemplate:
        spec:
          # The pod runs as user 1000. This group lets it read the key and write to the volume.
          securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
          initContainers:
            - name: bootstrap # the operator's two init containers, listed to set the order
            - name: fetch
            # `pulumi install` fails unless the plugin's directory already exists in node_modules.
            - name: packages
              image: pulumi/pulumi:3.280.0-nonroot
              command: [npm, ci, --ignore-scripts]
              workingDir: /share/workspace
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
              volumeMounts:
                - { name: share, mountPath: /share }
          containers:
            - name: pulumi
              volumeMounts:
                - { name: ssh, mountPath: /home/pulumi/.ssh, readOnly: true }
                - { name: snapshots, mountPath: /data }
          volumes:
            - name: ssh
              secret: { secretName: quorate-ssh, defaultMode: 288 } # 0440
            - name: snapshots
              persistentVolumeClaim: { claimName: prod-snapshots }
