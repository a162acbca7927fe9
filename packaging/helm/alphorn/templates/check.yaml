{{- /* An update ignores the disruption budget: it would delete the last pod although the first one is down. */}}
{{- if not .Values.createLog }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "alphorn.name" . }}-check
  labels: {{- include "alphorn.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {{- include "alphorn.release" . | nindent 8 }}
    spec:
      {{- include "alphorn.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          image: {{ .Values.logServer.image }}
          command:
            - sh
            - -c
            - |
              for pod in 1 2 3; do
                for probe in 8222/healthz 8008/ready; do
                  url=http://{{ include "alphorn.name" . }}-$pod.{{ include "alphorn.domain" . }}:$probe
                  wget -q -T 10 -t 1 -O /dev/null "$url" || { echo "The cluster cannot spare a pod: $url fails."; exit 1; }
                done
              done
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 64Mi } }
          {{- include "alphorn.container" . | nindent 10 }}
{{- end }}
