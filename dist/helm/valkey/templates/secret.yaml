{{- if not .Values.auth.existingSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.commonMetadata" (list . "config") | nindent 2 }}
data:
  password: {{ required "set auth.password or auth.existingSecret" .Values.auth.password | b64enc | quote }}
  {{- if or .Values.auth.httpToken .Values.serviceMonitor.enabled }}
  http-token: {{ required "the ServiceMonitor needs auth.httpToken" .Values.auth.httpToken | b64enc | quote }}
  {{- end }}
{{- end }}
