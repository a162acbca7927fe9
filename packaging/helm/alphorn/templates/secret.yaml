{{- if not .Values.existingSecret }}
{{- $name := include "alphorn.name" . }}
{{- $stored := (lookup "v1" "Secret" .Release.Namespace $name).data }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "alphorn.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and are useless without this secret.
    helm.sh/resource-policy: keep
# With another cluster-secret, the nodes would refuse the log.
immutable: true
data:
{{- if $stored }}
  {{- toYaml $stored | nindent 2 }}
{{- else }}
  {{- $authority := genCA "Alphorn log servers" 3650 }}
  {{- $hosts := printf "*.%s" (include "alphorn.domain" .) }}
  {{- $server := genSignedCert "Alphorn log server" nil (list $hosts) 3650 $authority }}
  {{- range list "cluster-secret" "node-password" "operator-password" "route-password" }}
  {{- /* NATS would read a password that begins with a digit as a number. */}}
  {{ . }}: {{ printf "x%s" (randAlphaNum 47) | b64enc }}
  {{- end }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $server.Cert }}
  tls.key: {{ b64enc $server.Key }}
{{- end }}
{{- end }}
