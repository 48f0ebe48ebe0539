{{- /* The archivers listen on no port. The network policy admits them to the fleet by the release's labels. */ -}}
{{- if (.Values.archive).to }}
{{- $it := list . "archive" }}
{{- $own := .Values.archive }}
{{- if not (or .Values.strict .Values.exactlyOnce) }}{{ fail "archive.to needs strict or exactlyOnce" }}{{ end }}
{{- if and (hasPrefix "s3://" $own.to) (not $own.existingSecret) (not $own.instanceCredentials) }}
{{- fail "an archive in S3 needs archive.existingSecret or archive.instanceCredentials" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "valkey.name" . }}-archive
  {{- include "valkey.commonMetadata" $it | nindent 2 }}
spec:
  replicas: {{ $own.replicas | default 2 | int }}
  # An extra pod may find neither a node nor the volume free.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  # A pod that refuses its settings must not replace the one that still works.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "valkey.selector" $it | nindent 6 }}
  template:
    metadata:
      {{- include "valkey.podMetadata" $it | nindent 6 }}
    spec:
      {{- include "valkey.pod" $it | nindent 6 }}
      # The last upload takes ten seconds at most.
      terminationGracePeriodSeconds: 20
      containers:
        - {{ include "valkey.container" $it | indent 10 | trim }}
          {{- $command := list "sh" "/config/archive.sh" "run" }}
          {{- with $own.keep }}{{ $command = concat $command (list "--keep" .) }}{{ end }}
          {{- with $own.recipient }}{{ $command = concat $command (list "--recipient" .) }}{{ end }}
          command: {{ concat $command ($own.options | default list) | toJson }}
          env:
            - {name: ARCHIVE, value: {{ quote $own.to }}}
            - {name: INSTANCE_CREDENTIALS, value: {{ $own.instanceCredentials | default false | quote }}}
            - {name: VALKEY_ARCHIVE_SHORTEN, value: "yes"}
            - {name: TMPDIR, value: /spool}
          {{- with $own.existingSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
{{- end }}
