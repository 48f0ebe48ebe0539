{{- range $component := list "server" "sentinel" "front" }}
{{- if and $.Values.disruptionBudget (get $.Values $component).replicas }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "valkey.name" $ }}-{{ $component }}
  labels: {{- include "valkey.labels" (list $ $component) | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "valkey.selector" (list $ $component) | nindent 6 }}
{{- end }}
{{- end }}
