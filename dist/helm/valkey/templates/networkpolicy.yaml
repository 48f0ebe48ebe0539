{{- if (.Values.networkPolicy).enabled }}
{{- $namespace := list (dict "podSelector" dict) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.commonMetadata" (list . "config") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "valkey.release" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "valkey.release" . | nindent 14 }}
    - from: {{ .Values.networkPolicy.clients | default $namespace | toJson }}
      ports: [{port: 6379}, {port: 26379}]
    - from: {{ .Values.networkPolicy.metrics | default $namespace | toJson }}
      ports: [{port: 8379}]
{{- end }}
