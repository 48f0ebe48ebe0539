{{- if not (.Values.serviceAccount).existing }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.metadata" (list . "config" dict (.Values.serviceAccount).annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
