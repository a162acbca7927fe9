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
              refuse() { echo "The cluster cannot spare a pod: $1."; exit 1; }
              # Some builds of BusyBox crash with the timeout option of wget.
              get() { timeout 10 wget -q -O - "$1"; }
              # By default, Kubernetes' DNS returns the old address of a replaced pod for 30 seconds.
              deadline=$(($(date +%s) + 35))
              for pod in 1 2 3; do
                url=http://{{ include "alphorn.name" . }}-$pod.{{ include "alphorn.domain" . }}
                until get "$url:8222/healthz" >/dev/null; do
                  [ "$(date +%s)" -lt "$deadline" ] || refuse "$url:8222/healthz fails"
                  sleep 1
                done
                # A log server with a new disk is healthy, but stays empty until its old name is removed.
                get "$url:8222/jsz" | grep -q '"streams": *[1-9]' || refuse "pod $pod has no replica of the log"
                get "$url:8008/ready" >/dev/null || refuse "$url:8008/ready fails"
              done
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 64Mi } }
          {{- include "alphorn.container" . | nindent 10 }}
{{- end }}
