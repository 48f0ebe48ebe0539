{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.metadata" (list . "metrics" .Values.serviceMonitor.labels dict) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "valkey.release" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials: {name: {{ include "valkey.secret" . | quote }}, key: http-token}
{{- end }}
