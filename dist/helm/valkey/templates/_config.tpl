{{/* What follows from the values. The scripts add the pod's name, the secrets and the state on its volume. */}}

{{/* The recovery time in milliseconds, or nothing. A test holds what exactlyOnce gives to configs/exactly-once. */}}
{{- define "valkey.recoveryTime" -}}
{{- if .Values.sentinel.recoverWithinMilliseconds }}{{ int .Values.sentinel.recoverWithinMilliseconds }}
{{- else if .Values.exactlyOnce }}1500{{ end -}}
{{- end }}

{{- define "valkey.checkExactlyOnce" -}}
{{- $needed := `appendonly|min-sync-replicas|sentinel\s+recover-within-milliseconds\s+\S+` -}}
{{- $lines := print .Values.server.config "\n" .Values.sentinel.config -}}
{{- with regexFind (printf `(?im)^\s*(%s)\s+["']?(no|0)["']?\s*$` $needed) $lines -}}
{{- fail (printf "exactlyOnce needs what the line %q switches off: remove it" (trim .)) -}}
{{- end -}}
{{- if not .Values.front.replicas -}}
{{- fail "exactlyOnce needs front ports: raise front.replicas, or set strict and sentinel.recoverWithinMilliseconds instead" -}}
{{- end -}}
{{- end }}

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
{{- if or .Values.strict .Values.exactlyOnce }}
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
{{- with include "valkey.recoveryTime" . }}
sentinel recover-within-milliseconds {{ $.Values.primaryName }} {{ . }}
{{- end }}
{{ .Values.sentinel.config }}
{{- end }}

{{- define "valkey.fleet.sh" -}}
name={{ .Values.primaryName }}
quorum={{ add1 (div .Values.sentinel.replicas 2) }}
down_after_ms={{ int .Values.sentinel.downAfterMilliseconds }}
recovery_ms={{ include "valkey.recoveryTime" . }}
claim_bytes={{ include "valkey.bytes" (print .Values.server.storage.size) }}
servers='{{ include "valkey.hosts" (list . "server") }}'
sentinels='{{ include "valkey.hosts" (list . "sentinel") }}'
{{- end }}
