{{- define "alphorn.name" -}}
{{ ternary .Release.Name (printf "%s-alphorn" .Release.Name) (contains "alphorn" .Release.Name) | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "alphorn.release" -}}
app.kubernetes.io/name: alphorn
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "alphorn.selector" -}}
{{ include "alphorn.release" . }}
app.kubernetes.io/component: node
{{- end }}

{{- define "alphorn.labels" -}}
{{ include "alphorn.release" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The domain below which each pod has its name. */}}
{{- define "alphorn.domain" -}}
{{ include "alphorn.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "alphorn.secret" -}}
{{ .Values.existingSecret | default (include "alphorn.name" .) }}
{{- end }}

{{- define "alphorn.image" -}}
{{ required "image.repository is required" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "alphorn.logServers" -}}
{{ range $number := list 1 2 3 }}"tls://{{ include "alphorn.name" $ }}-{{ $number }}.{{ include "alphorn.domain" $ }}:4222",{{ end }}
{{- end }}

{{- define "alphorn.pod" -}}
automountServiceAccountToken: false
# Kubernetes would add variables such as ALPHORN_PORT, which look like settings.
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "alphorn.container" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The settings of the nodes and of the job. */}}
{{- define "alphorn.environment" -}}
- { name: ALPHORN_SERVER_NAME, value: {{ required "serverName is required" .Values.serverName | quote }} }
# The volume belongs to root, and the server needs a directory of its own.
- { name: ALPHORN_DATA_DIR, value: /var/lib/alphorn/data }
- { name: ALPHORN_CLUSTER__CA_FILE, value: /etc/alphorn-log/ca.crt }
- { name: ALPHORN_CLUSTER__USER, value: alphorn }
- name: ALPHORN_CLUSTER__PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "alphorn.secret" . }}, key: node-password } }
- name: ALPHORN_CLUSTER__SECRET
  valueFrom: { secretKeyRef: { name: {{ include "alphorn.secret" . }}, key: cluster-secret } }
{{- end }}
