{{- if .Values.exactlyOnce }}{{ include "valkey.checkExactlyOnce" . }}{{ end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.commonMetadata" (list . "config") | nindent 2 }}
data:
  server.conf: |
    {{- include "valkey.server.conf" . | nindent 4 }}
  sentinel.conf: |
    {{- include "valkey.sentinel.conf" . | nindent 4 }}
  fleet.sh: |
    {{- include "valkey.fleet.sh" . | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
