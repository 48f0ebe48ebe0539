apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "valkey.name" . }}
  labels: {{- include "valkey.labels" (list . "config") | nindent 4 }}
data:
  server.conf: |
    {{- include "valkey.server.conf" . | nindent 4 }}
  sentinel.conf: |
    {{- include "valkey.sentinel.conf" . | nindent 4 }}
  fleet.sh: |
    {{- include "valkey.fleet.sh" . | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
