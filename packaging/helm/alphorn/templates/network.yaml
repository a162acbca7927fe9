{{- $name := include "alphorn.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "alphorn.labels" . | nindent 4 }}
spec:
  # A registration or a confirmation by password has to stay on one node.
  sessionAffinity: ClientIP
  selector: {{- include "alphorn.selector" . | nindent 4 }}
  ports:
    - { name: http, port: 8008, targetPort: http }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "alphorn.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # The log servers must find each other before any pod is ready.
  publishNotReadyAddresses: true
  selector: {{- include "alphorn.selector" . | nindent 4 }}
  ports:
    - { name: log, port: 4222 }
    - { name: routes, port: 6222 }
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "alphorn.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "alphorn.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 8008 }]
    - ports: [{ port: 4222 }, { port: 6222 }, { port: 8222 }]
      from:
        - podSelector:
            matchLabels: {{- include "alphorn.release" . | nindent 14 }}
{{- end }}
{{- if .Values.ingress.enabled }}
{{- if not .Values.trustedProxies }}
{{- fail "an ingress needs trustedProxies, or all people share the rate limits of one address" }}
{{- end }}
{{- $host := (urlParse .Values.publicBaseUrl).hostname }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "alphorn.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecretName }}
  tls: [{ hosts: [{{ $host | quote }}], secretName: {{ . }} }]
  {{- end }}
  rules:
    - host: {{ $host | quote }}
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: {{ $name }}, port: { name: http } } } }
{{- end }}
{{- if .Values.metrics.podMonitor }}
{{- if not .Values.metrics.allowedNetworks }}
{{- fail "a PodMonitor needs metrics.allowedNetworks" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (include "alphorn.labels" . | fromYaml) .Values.metrics.podMonitorLabels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "alphorn.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: 15s
      # The alert rules expect a job whose name begins with "alphorn". The address of a pod changes, but not its name.
      relabelings:
        - { targetLabel: job, replacement: alphorn-{{ .Release.Namespace }}-{{ .Release.Name }} }
        - { targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
