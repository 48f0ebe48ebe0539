{{- if (.Values.backup).enabled }}
{{- $it := list . "backup" }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "valkey.name" . }}-backup
  {{- include "valkey.commonMetadata" $it | nindent 2 }}
spec:
  schedule: {{ required "backups need backup.schedule" .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job whose pod never starts would hold all later ones back.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          {{- include "valkey.podMetadata" $it | nindent 10 }}
        spec:
          {{- include "valkey.pod" $it | nindent 10 }}
          restartPolicy: Never
          containers:
            - {{ include "valkey.container" $it | indent 14 | trim }}
              {{- $keep := required "backups need backup.keep" .Values.backup.keep | int | quote }}
              {{- /* A copy of the release that shares the storage must not displace the original's files. */}}
              {{- $folder := printf "/backups/%s.%s" .Release.Name .Release.Namespace }}
              command: [sh, /config/cli.sh, backup, {{ $folder }}, --keep, {{ $keep }}, --yes]
{{- end }}
