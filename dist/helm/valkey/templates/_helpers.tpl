{{/* With --reuse-values, an upgrade lacks the values that its former chart lacked. So (.Values.tls).x allows for that. */}}

{{/* Short enough for "-sentinel" and the hash that a StatefulSet puts into a label. */}}
{{- define "valkey.name" -}}
{{- $name := ternary .Release.Name (printf "%s-valkey" .Release.Name) (contains "valkey" .Release.Name) -}}
{{- if gt (len $name) 43 }}{{ fail (printf "the name %s has more than 43 characters: shorten the release's" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "valkey.secret" -}}
{{- .Values.auth.existingSecret | default (include "valkey.name" .) -}}
{{- end }}

{{- define "valkey.serviceAccount" -}}
{{- (.Values.serviceAccount).existing | default (include "valkey.name" .) -}}
{{- end }}

{{/* The labels of all pods of the release. */}}
{{- define "valkey.release" -}}
app.kubernetes.io/name: valkey
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* An object's labels and annotations. It takes (list $ COMPONENT LABELS ANNOTATIONS); the selector's labels win. */}}
{{- define "valkey.metadata" -}}
{{- $root := first . -}}
{{- $fixed := include "valkey.selector" (slice . 0 2) | fromYaml -}}
{{- $_ := set $fixed "app.kubernetes.io/managed-by" $root.Release.Service -}}
labels: {{ merge $fixed (index . 2 | default dict) ($root.Values.commonLabels | default dict) | toJson }}
{{- with merge dict (index . 3 | default dict) ($root.Values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The templates below take (list $ COMPONENT). That of a pod is server, sentinel, front, archive or backup. */}}

{{- define "valkey.selector" -}}
{{ include "valkey.release" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "valkey.commonMetadata" -}}
{{ include "valkey.metadata" (concat . (list dict dict)) }}
{{- end }}

{{/* The domain of a StatefulSet's pods. They know each other by name, as their addresses change. */}}
{{- define "valkey.domain" -}}
{{- $root := first . -}}
{{ include "valkey.name" $root }}-{{ last . }}.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}
{{- end }}

{{- define "valkey.hosts" -}}
{{- $hosts := list -}}
{{- range until (int (get (first .).Values (last .)).replicas) -}}
{{- $hosts = append $hosts (printf "%s-%s-%d.%s" (include "valkey.name" (first $)) (last $) . (include "valkey.domain" $)) -}}
{{- end -}}
{{- join " " $hosts -}}
{{- end }}
