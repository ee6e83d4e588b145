# Three members of a service under Kubernetes: docs/service.md. The image is yours. Its program takes its name and
# the members' URLs as arguments, and reads the secret from /etc/shop/secret.
apiVersion: v1
kind: Service
metadata:
  name: shop-members
spec:
  clusterIP: None
  # A new member becomes ready only after it has reached the others, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector: {app: shop}
  ports: [{name: members, port: 7411}]
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: {app: shop}
  ports: [{name: clients, port: 8080}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop-members
  replicas: 3
  # Otherwise the second member would wait for the first, which waits for it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      # The time for load balancers, the jobs' time to stop, and the close.
      terminationGracePeriodSeconds: 45
      containers:
        - name: shop
          image: registry.example.com/shop:1
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          args:
            - $(POD)
            - tls://shop-0.shop-members:7411
            - tls://shop-1.shop-members:7411
            - tls://shop-2.shop-members:7411
          # The probes' port opens once the log has been read. That may take ten minutes here.
          startupProbe:
            httpGet: {path: /livez, port: 7480}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: 7480}
          readinessProbe:
            httpGet: {path: /readyz, port: 7480}
            periodSeconds: 2
          volumeMounts:
            - {name: data, mountPath: /var/lib/shop}
            - {name: secret, mountPath: /etc/shop, readOnly: true}
      volumes:
        - name: secret
          secret: {secretName: shop-members, defaultMode: 0400}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
