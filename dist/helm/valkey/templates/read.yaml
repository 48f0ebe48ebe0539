{{- if (.Values.readService).enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "valkey.name" . }}-read
  {{- include "valkey.metadata" (list . "read" dict .Values.readService.annotations) | nindent 2 }}
spec:
  type: {{ .Values.readService.type | default "ClusterIP" }}
  selector: {{- include "valkey.selector" (list . "server") | nindent 4 }}
  ports:
    - {name: server, port: 6379, targetPort: server}
{{- end }}
