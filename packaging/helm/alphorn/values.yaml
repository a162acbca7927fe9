# The part of user ids after the colon. Required; it can never be changed.
serverName: ""
# The URL at which people reach the server, such as https://chat.example.org. Required.
publicBaseUrl: ""
# The networks of the ingress controller. Without them, all people share the rate limits of one address.
trustedProxies: []

# Further settings in TOML: see docs/reference/configuration.md. The chart's own settings override them.
config: ""
# Further environment variables, for example with secrets: ALPHORN_EMAIL__PASSWORD.
extraEnv: []
# Further volumes, for files that the settings refer to.
extraVolumes: []
extraVolumeMounts: []

image:
  # Required: the repository to which you have pushed the image.
  repository: ""
  # By default, the version of the chart.
  tag: ""
imagePullSecrets: []
resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 2Gi }
storage:
  # A class of local disks with volumeBindingMode WaitForFirstConsumer. Never restore a snapshot of these volumes.
  className: ""
  size: 100Gi

logServer:
  # NATS 2.14.4 or later, in an image with a shell.
  image: docker.io/library/nats:2.15.1-alpine
  resources:
    requests: { cpu: 500m, memory: 2Gi }
    limits: { memory: 2Gi }
  # Slightly less than the limit of memory.
  goMemoryLimit: 1800MiB
  # The log, and all uploaded files. The log server uses 90 % of it.
  sizeGi: 100

# A secret with the keys cluster-secret, node-password, operator-password, route-password, ca.crt, tls.crt and tls.key.
# By default, the chart generates one and reads it back at each upgrade, which needs `helm install` and `helm upgrade`.
existingSecret: ""
# Whether a job creates the log. By default, it runs only with `helm install`. While it is true, nothing checks the
# cluster before an upgrade.
createLog: null

# No two pods run in the same domain of this label. With three zones, use topology.kubernetes.io/zone.
topologyKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
priorityClassName: ""
clusterDomain: cluster.local

ingress:
  enabled: false
  className: ""
  annotations: {}
  # The secret with the certificate for the host of publicBaseUrl.
  tlsSecretName: ""

# Lets only the pods of this release reach the log servers.
networkPolicy: true

metrics:
  # The networks of Prometheus.
  allowedNetworks: []
  # Creates a PodMonitor for the Prometheus operator.
  podMonitor: false
  podMonitorLabels: {}
