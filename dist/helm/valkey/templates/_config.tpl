{{/* What follows from the values. The scripts add the pod's name, the secrets and the state on its volume. */}}

{{- define "valkey.tls.conf" }}
{{- if (.Values.tls).existingSecret }}
tls-auth-clients {{ if .Values.tls.requireClientCertificates }}yes{{ else }}optional{{ end }}
{{- end }}
{{- end }}

{{- define "valkey.server.conf" -}}
port 6379
http-port 8379
http-bind * -::*
dir /data
{{- include "valkey.tls.conf" . }}
appendonly yes
shutdown-on-sigterm failover
{{- if .Values.strict }}
min-sync-replicas 1
{{- else }}
# A cut-off primary stops taking writes before the sentinels find it down.
min-replicas-to-write 1
min-replicas-max-lag {{ max 2 (sub (div .Values.sentinel.downAfterMilliseconds 1000) 2) }}
{{- end }}
{{- if .Values.replicateAcl }}
replicate-acl yes
{{- end }}
{{- range .Values.modules }}
loadmodule {{ . }}
{{- end }}
{{ .Values.server.config }}
{{- end }}

{{- define "valkey.sentinel.conf" -}}
port 26379
http-port 8379
http-bind * -::*
dir /data
{{- include "valkey.tls.conf" . }}
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel down-after-milliseconds {{ .Values.primaryName }} {{ int .Values.sentinel.downAfterMilliseconds }}
sentinel failover-timeout {{ .Values.primaryName }} {{ int .Values.sentinel.failoverTimeoutMilliseconds }}
{{ .Values.sentinel.config }}
{{- end }}

{{- define "valkey.fleet.sh" -}}
name={{ .Values.primaryName }}
quorum={{ add1 (div .Values.sentinel.replicas 2) }}
down_after_ms={{ int .Values.sentinel.downAfterMilliseconds }}
servers='{{ include "valkey.hosts" (list . "server") }}'
sentinels='{{ include "valkey.hosts" (list . "sentinel") }}'
{{- end }}
