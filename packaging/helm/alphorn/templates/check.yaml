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
              # Some builds of BusyBox crash with the timeout option of wget.
              get() { timeout 10 wget -q -O - "$1"; }
              fail() { echo "$1"; exit 1; }
              check_all() {
                for pod in 1 2 3; do
                  url=http://{{ include "alphorn.name" . }}-$pod.{{ include "alphorn.domain" . }}
                  get "$url:8222/healthz" >/dev/null || fail "$url:8222/healthz fails"
                  # A log server with a new disk is healthy, but stays empty until its old name is removed.
                  get "$url:8222/jsz" | grep -q '"streams": *[1-9]' || fail "pod $pod has no replica of the log"
                  get "$url:8008/ready" >/dev/null || fail "$url:8008/ready fails"
                done
              }

              # By default, Kubernetes' DNS returns the old address of a replaced pod for 30 seconds. Another pod may fail
              # meanwhile, so all of them must pass twice in a row.
              deadline=$(($(date +%s) + 35))
              until problem=$(check_all && check_all); do
                [ "$(date +%s)" -lt "$deadline" ] || fail "The cluster cannot spare a pod: $problem."
                sleep 1
              done
          resources: { requests: { cpu: 10m, memory: 16Mi }, limits: { memory: 64Mi } }
          {{- include "alphorn.container" . | nindent 10 }}
{{- end }}
