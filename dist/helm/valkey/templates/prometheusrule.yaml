{{- /* alerts.yaml is a copy of dist/monitoring's. Each series is limited to this release, so that two do not mix. */ -}}
{{- if (.Values.prometheusRule).enabled }}
{{- $own := printf `${0}{namespace="%s",job=~"%s-(server|sentinel|front)"}` .Release.Namespace (include "valkey.name" .) }}
{{- $spec := .Files.Get "alerts.yaml" | fromYaml }}
{{- range $spec.groups }}
{{- range .rules }}
{{- $_ := set . "expr" (regexReplaceAll `\b(redis_\w+|up)\b` .expr $own | replace "}{" ",") }}
{{- $_ = set .labels "namespace" $.Release.Namespace }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.metadata" (list . "metrics" .Values.prometheusRule.labels dict) | nindent 2 }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
