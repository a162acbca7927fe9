{{- $name := include "alphorn.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "alphorn.labels" . | nindent 4 }}
spec:
  replicas: 3
  # The index of a pod is the number of its node.
  ordinals: { start: 1 }
  serviceName: {{ $name }}-nodes
  # No pod becomes ready alone. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "alphorn.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "alphorn.selector" . | nindent 8 }}
      annotations:
        checksum/configuration: {{ include (print .Template.BasePath "/configuration.yaml") . | sha256sum }}
        kubectl.kubernetes.io/default-container: alphorn
    spec:
      {{- include "alphorn.pod" . | nindent 6 }}
      priorityClassName: {{ .Values.priorityClassName | quote }}
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ .Values.topologyKey }}
              labelSelector:
                matchLabels: {{- include "alphorn.selector" . | nindent 18 }}
      initContainers:
        # A sidecar, so it stops after the node.
        - name: log-server
          restartPolicy: Always
          image: {{ .Values.logServer.image }}
          command: [sh, /etc/alphorn/log-server.sh]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: GOMEMLIMIT, value: {{ .Values.logServer.goMemoryLimit | quote }} }
            {{- range list "node" "operator" "route" }}
            - name: {{ upper . }}_PASSWORD
              valueFrom: { secretKeyRef: { name: {{ include "alphorn.secret" $ }}, key: {{ . }}-password } }
            {{- end }}
          ports:
            - { name: log, containerPort: 4222 }
            - { name: routes, containerPort: 6222 }
            - { name: log-health, containerPort: 8222 }
          # The pod counts for updates and the disruption budget only after its replica has caught up. A log server with a
          # new disk is healthy, but has no replica until its old name is removed.
          startupProbe:
            exec:
              command:
                - sh
                - -c
                - |
                  get() { timeout 2 wget -q -O - "http://127.0.0.1:8222/$1"; }
                  get "jsz?streams=true" | grep -q '"name": *"ALPHORN_' || { echo "no replica of the log"; exit 1; }
                  get healthz
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 43200
          livenessProbe:
            httpGet: { path: "/healthz?js-enabled-only=true", port: log-health }
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson .Values.logServer.resources }}
          {{- include "alphorn.container" . | nindent 10 }}
          volumeMounts:
            - { name: log, mountPath: /var/lib/nats }
            - { name: exchange, mountPath: /exchange }
            - { name: configuration, mountPath: /etc/alphorn, readOnly: true }
            - { name: certificate, mountPath: /etc/alphorn-log, readOnly: true }
      containers:
        - name: alphorn
          image: {{ include "alphorn.image" . }}
          args: [serve]
          env:
            {{- include "alphorn.environment" . | nindent 12 }}
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: ALPHORN_CLUSTER__NODE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            # Its own log server comes first.
            - name: ALPHORN_CLUSTER__NATS
              value: '["tls://$(POD_NAME).{{ include "alphorn.domain" . }}:4222",{{ include "alphorn.logServers" . }}]'
            - { name: ALPHORN_CONFIG, value: /etc/alphorn/alphorn.toml }
            - { name: ALPHORN_LISTENERS, value: '[{ address = "0.0.0.0:8008", tls = false }]' }
            - { name: ALPHORN_PUBLIC_BASE_URL, value: {{ required "publicBaseUrl is required" .Values.publicBaseUrl | quote }} }
            - { name: ALPHORN_TRUSTED_PROXIES, value: {{ toJson .Values.trustedProxies | quote }} }
            {{- with .Values.metrics.allowedNetworks }}
            - { name: ALPHORN_METRICS__ALLOWED_NETWORKS, value: {{ toJson . | quote }} }
            {{- end }}
            # Media of calls would need an address for each pod that clients reach by UDP.
            - { name: ALPHORN_CALLS__ENABLED, value: "false" }
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: http, containerPort: 8008 }
          # After an upgrade or with an empty disk, the start can take hours.
          startupProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 43200
          # With /ready, the service would have no pods without a majority, although reading and alerts still work.
          readinessProbe:
            httpGet: { path: /readable, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: { path: /health, port: http }
            timeoutSeconds: 10
            failureThreshold: 3
          resources: {{ toJson .Values.resources }}
          {{- include "alphorn.container" . | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/alphorn }
            - { name: temporary, mountPath: /tmp }
            - { name: exchange, mountPath: /exchange }
            - { name: configuration, mountPath: /etc/alphorn, readOnly: true }
            - { name: authority, mountPath: /etc/alphorn-log, readOnly: true }
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: temporary, emptyDir: {} }
        # Files leave the pod through the sidecar, because `kubectl cp` needs tar, which the image of the node lacks.
        - { name: exchange, emptyDir: { medium: Memory, sizeLimit: 64Mi } }
        - { name: configuration, secret: { secretName: {{ $name }}-configuration } }
        - name: authority
          secret: { secretName: {{ include "alphorn.secret" . }}, items: [{ key: ca.crt, path: ca.crt }] }
        - name: certificate
          secret:
            secretName: {{ include "alphorn.secret" . }}
            items: [{ key: ca.crt, path: ca.crt }, { key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }]
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $volume, $size := dict "data" .Values.storage.size "log" (printf "%dGi" (int .Values.logServer.sizeGi)) }}
    - metadata: { name: {{ $volume }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ $size }} } }
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "alphorn.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "alphorn.selector" . | nindent 6 }}
