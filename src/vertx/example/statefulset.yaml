# Three instances of the example application that form an embedded cluster. docs/operators/kubernetes.md has the commands that
# build the image and create the Secrets.
apiVersion: v1
kind: Service
metadata: {name: example}
spec:
  clusterIP: None
  # Members must find each other before they can become ready. Route user traffic through another Service.
  publishNotReadyAddresses: true
  selector: {app: example}
  ports:
  - {name: vxcd, port: 7400}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: example}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: example}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: example}
spec:
  serviceName: example
  replicas: 3
  # No pod becomes ready alone, so the default policy would never start the second.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: example}
  template:
    metadata:
      labels: {app: example}
    spec:
      # An hour for the preStop hook, and 30 s after SIGTERM: the application calls vertx.close(), which leaves the
      # cluster and then stops vxcd. A failed probe allows only the latter. The application's shutdown hook needs a
      # timeout, or a JVM that hangs uses the whole hour.
      terminationGracePeriodSeconds: 3630
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        # Gives the user access to the volume and the Secrets.
        fsGroup: 7400
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {app: example}
      containers:
      - name: example
        image: registry.example/example:1
        # The JVM must be process 1, so that it receives SIGTERM. The event bus listens on the pod's address.
        command: [java, -Xmx512m, -Dvxc.clusterHost=$(POD_IP), -jar, /app/example.jar, --http-port, "8080"]
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: DOMAIN, value: example.$(POD_NAMESPACE).svc.cluster.local}
        - {name: VERTX_CLUSTER_DISCOVER, value: "example-0.$(DOMAIN),example-1.$(DOMAIN),example-2.$(DOMAIN)"}
        - {name: VERTX_CLUSTER_EXPECT, value: "3"}
        # A pod keeps its name, but not its address.
        - {name: VERTX_CLUSTER_ADVERTISE, value: "$(POD_NAME).$(DOMAIN):7400"}
        - {name: VERTX_CLUSTER_HOST, value: 0.0.0.0}
        # A subdirectory, because the log and the program are stored beside it.
        - {name: VERTX_CLUSTER_DATA, value: /data/vxc}
        - {name: VERTX_CLUSTER_TLS, value: /secrets/node}
        - {name: VERTX_CLUSTER_CLIENT_TLS, value: /secrets/client}
        - {name: VERTX_CLUSTER_SECRET_FILE, value: /secrets/cluster/secret}
        ports:
        - {name: http, containerPort: 8080}
        - {name: vxcd, containerPort: 7400}
        # The StatefulSet controller stops a pod without checking the others. This runs vxc from io.bop:vxc-cli, which
        # waits while another member is down or catching up.
        lifecycle:
          preStop:
            exec:
              command: [java, -Xmx32m, -cp, /app/example.jar, io.bop.vxc.cli.Main,
                        member, await-stop, "--endpoints=127.0.0.1:7400", --wait=1h]
        # The HTTP port is closed while the application waits for the other members. A restart would delay the quorum,
        # so this probe never gives up.
        startupProbe:
          httpGet: {path: /livez, port: http}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 2147483647
        # Restarts an application whose event loop hangs for a minute.
        livenessProbe:
          httpGet: {path: /livez, port: http}
          periodSeconds: 10
          timeoutSeconds: 3
          failureThreshold: 6
          terminationGracePeriodSeconds: 30
        # ClusterHealthCheck, which fails until this pod's member has caught up.
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 5
          # Gives the other applications 10 s to reconnect. minReadySeconds would delay no eviction, and before
          # Kubernetes 1.34 no rollout.
          successThreshold: 3
          timeoutSeconds: 3
        # For the heap, the rest of the JVM, and vxcd, whose default is a quarter of the heap.
        resources:
          requests: {cpu: 500m, memory: 1Gi}
          limits: {memory: 1Gi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: node, mountPath: /secrets/node, readOnly: true}
        - {name: client, mountPath: /secrets/client, readOnly: true}
        - {name: cluster, mountPath: /secrets/cluster, readOnly: true}
        - {name: tmp, mountPath: /tmp}
      volumes:
      # 288 is mode 0440.
      - {name: node, secret: {secretName: example-node, defaultMode: 288}}
      - {name: client, secret: {secretName: example-client, defaultMode: 288}}
      - {name: cluster, secret: {secretName: example-cluster, defaultMode: 288}}
      - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 20Gi}
