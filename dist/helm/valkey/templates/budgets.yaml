{{- range $component := list "server" "sentinel" "front" }}
{{- if and $.Values.disruptionBudget (get $.Values $component).replicas }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "valkey.name" $ }}-{{ $component }}
  {{- include "valkey.commonMetadata" (list $ $component) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "valkey.selector" (list $ $component) | nindent 6 }}
{{- end }}
{{- end }}
