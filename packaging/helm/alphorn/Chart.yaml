apiVersion: v2
name: alphorn
description: The Matrix homeserver Alphorn, as a cluster of three pods with local disks
type: application
version: 1.3.0
appVersion: "1.3.0"
# It needs sidecar containers, a first ordinal of 1, and the label with a pod's index.
kubeVersion: ">=1.29.0-0"
