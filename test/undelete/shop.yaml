# The objects that the real tests of undelete delete and bring back. NAME stands for the namespace.
apiVersion: v1
kind: Namespace
metadata: {name: NAME, labels: {team: sales}}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: NAME}
stringData: {password: correct-horse-battery}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: NAME-data}
spec:
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  storageClassName: NAME
  hostPath: {path: /var/NAME-data, type: DirectoryOrCreate}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: NAME}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: NAME
  resources: {requests: {storage: 1Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: NAME}
spec:
  type: NodePort
  selector: {app: web}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: NAME}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      containers:
        - name: web
          image: registry.local/app:1
          envFrom: [{secretRef: {name: db}}]
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: example.com/v1
kind: Widget
metadata: {name: blue, namespace: NAME}
spec: {size: 9007199254740993, label: "größe 1234567890123456789"}
