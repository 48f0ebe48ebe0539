{{- /* The alerts that only the values can tell: they know what should exist, even if it never has. */ -}}
{{- define "valkey.releaseAlerts" -}}
name: valkey-release
rules:
  {{- range $component := list "server" "sentinel" "front" }}
  {{- with int (get $.Values $component).replicas }}
  {{- $job := printf "%s-%s" (include "valkey.name" $) $component }}
  - alert: ValkeyPodsMissing
    expr: (sum(up{job="{{ $job }}"}) or vector(0)) < {{ . }}
    for: 5m
    labels: {severity: critical, job: {{ $job }}}
    annotations:
      summary: "{{ `{{ $value }}` }} of the {{ . }} pods of {{ $job }} answer scrapes"
  {{- end }}
  {{- end }}
  {{- if (.Values.archive).to }}
  - alert: ValkeyArchiveMissing
    expr: absent(redis_archive_age_seconds)
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "No archiver has reached the servers of {{ include "valkey.name" . }}"
      description: "See the logs of the Deployment {{ include "valkey.name" . }}-archive."
  {{- end }}
  {{- if (.Values.backup).enabled }}
  - alert: ValkeyBackupMissing
    expr: >-
      group by (job, master_name) (last_over_time(redis_sentinel_master_status[1h]))
      unless on (job, master_name) redis_sentinel_last_backup_age_seconds
    for: 26h
    labels: {severity: warning}
    annotations:
      summary: "The sentinels know of no backup of {{ `{{ $labels.master_name }}` }}"
      description: "See the jobs of the CronJob {{ include "valkey.name" . }}-backup."
  {{- end }}
{{- end }}

{{- /* alerts.yaml is a copy of dist/monitoring's. Each series is limited to this release, so that two do not mix. */ -}}
{{- if (.Values.prometheusRule).enabled }}
{{- $jobs := printf "%s-(server|sentinel%s)" (include "valkey.name" .) (empty .Values.front.replicas | ternary "" "|front") }}
{{- $own := printf `${1}${2}{namespace="%s",job=~"%s"}` .Release.Namespace $jobs }}
{{- $spec := .Files.Get "alerts.yaml" | fromYaml }}
{{- $_ := set $spec "groups" (append $spec.groups (include "valkey.releaseAlerts" . | fromYaml)) }}
{{- range $spec.groups }}
{{- range .rules }}
{{- $_ := set . "expr" (regexReplaceAll `(^|[ (])(redis_\w+|up)\b` .expr $own | replace "}{" ",") }}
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
