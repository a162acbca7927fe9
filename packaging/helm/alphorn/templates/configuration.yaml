{{- $name := include "alphorn.name" . }}
# Settings can contain passwords.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-configuration
  labels: {{- include "alphorn.labels" . | nindent 4 }}
stringData:
  alphorn.toml: {{ .Values.config | quote }}
  # The settings of docs/install/own-nats.md.
  nats.conf: |
    server_name: $SERVER_NAME
    listen: "0.0.0.0:4222"
    http: "0.0.0.0:8222"
    max_payload: 8MB
    jetstream {
      store_dir: "/var/lib/nats"
      sync_interval: always
      max_file_store: {{ div (mul (int .Values.logServer.sizeGi) 1024 9) 10 }}MB
      max_memory_store: 64MB
    }
    accounts {
      ALPHORN { jetstream: enabled, users: [ { user: "alphorn", password: $NODE_PASSWORD } ] }
      SYS { users: [ { user: "operator", password: $OPERATOR_PASSWORD } ] }
    }
    system_account: SYS
    tls { cert_file: "/etc/alphorn-log/tls.crt", key_file: "/etc/alphorn-log/tls.key", ca_file: "/etc/alphorn-log/ca.crt" }
    cluster {
      name: "alphorn"
      listen: "0.0.0.0:6222"
      advertise: $ROUTE_ADDRESS
      no_advertise: true
      authorization { user: "routes", password: $ROUTE_PASSWORD }
      routes: [ $ROUTE_1, $ROUTE_2, $ROUTE_3 ]
      tls { cert_file: "/etc/alphorn-log/tls.crt", key_file: "/etc/alphorn-log/tls.key", ca_file: "/etc/alphorn-log/ca.crt" }
    }
  # A log server with an empty disk must not vote under its old name, so the name is created with the data.
  log-server.sh: |
    set -eu
    if [ ! -s /var/lib/nats/name ]; then
      echo "$POD_NAME-$(cut -c 1-8 /proc/sys/kernel/random/uuid)" >/var/lib/nats/name
      sync /var/lib/nats/name /var/lib/nats
    fi
    export SERVER_NAME="\"$(cat /var/lib/nats/name)\""
    export ROUTE_ADDRESS="\"$POD_NAME.{{ include "alphorn.domain" . }}:6222\""
    {{- range list 1 2 3 }}
    export ROUTE_{{ . }}="\"nats://routes:$ROUTE_PASSWORD@{{ $name }}-{{ . }}.{{ include "alphorn.domain" $ }}:6222\""
    {{- end }}
    exec nats-server --config /etc/alphorn/nats.conf
