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
      initContainers:
        # A rollback to the first revision starts this job again, and `cluster init` fails if the log exists. The image of
        # the node has no shell, so this container chooses its program: Alphorn, or a script that only prints the version.
        - name: choose-program
          image: {{ .Values.logServer.image }}
          command:
            - sh
            - -ec
            - |
              rm -f /job/alphorn
              for pod in 1 2 3; do
                url=http://{{ include "alphorn.name" . }}-$pod.{{ include "alphorn.domain" . }}:8008/readable
                if timeout 10 wget -q -O /dev/null "$url"; then
                  echo "The log exists: pod $pod serves it."
                  echo '#!/usr/bin/alphorn --version' >/job/alphorn
                  exec chmod +x /job/alphorn
                fi
              done
              ln -s /usr/bin/alphorn /job/alphorn
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 64Mi } }
          {{- include "alphorn.container" . | nindent 10 }}
          volumeMounts:
            - { name: job, mountPath: /job }
      containers:
        # It stores the server's new signing key with the log, and never changes a log that exists.
        - name: create-log
          image: {{ include "alphorn.image" . }}
          command: [/job/alphorn]
          args: [cluster, init]
          env:
            {{- include "alphorn.environment" . | nindent 12 }}
            - { name: ALPHORN_CLUSTER__NATS, value: '[{{ include "alphorn.logServers" . }}]' }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { memory: 256Mi } }
          {{- include "alphorn.container" . | nindent 10 }}
          volumeMounts:
            - { name: job, mountPath: /job, readOnly: true }
            - { name: data, mountPath: /var/lib/alphorn }
            - { name: authority, mountPath: /etc/alphorn-log, readOnly: true }
      volumes:
        - { name: job, emptyDir: {} }
        - { name: data, emptyDir: { medium: Memory } }
        - name: authority
          secret: { secretName: {{ include "alphorn.secret" . }}, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}
