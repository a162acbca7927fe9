{{- /* No hook: with --wait, Helm would run it only when the pods are ready, which they are not without the log. */}}
{{- if ternary .Release.IsInstall .Values.createLog (kindIs "invalid" .Values.createLog) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "alphorn.name" . }}-create-log
  labels: {{- include "alphorn.labels" . | nindent 4 }}
spec:
  backoffLimit: 20
  template:
    metadata:
      labels: {{- include "alphorn.release" . | nindent 8 }}
    spec:
      {{- include "alphorn.pod" . | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        # It stores the server's new signing key with the log, and never changes a log that exists.
        - name: create-log
          image: {{ include "alphorn.image" . }}
          args: [cluster, init]
          env:
            {{- include "alphorn.environment" . | nindent 12 }}
            - { name: ALPHORN_CLUSTER__NATS, value: '[{{ include "alphorn.logServers" . }}]' }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { memory: 256Mi } }
          {{- include "alphorn.container" . | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/alphorn }
            - { name: authority, mountPath: /etc/alphorn-log, readOnly: true }
      volumes:
        - { name: data, emptyDir: { medium: Memory } }
        - name: authority
          secret: { secretName: {{ include "alphorn.secret" . }}, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}
