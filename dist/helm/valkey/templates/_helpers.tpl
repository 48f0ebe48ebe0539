{{/* Short enough for "-sentinel" and the hash that a StatefulSet puts into a label. */}}
{{- define "valkey.name" -}}
{{- $name := ternary .Release.Name (printf "%s-valkey" .Release.Name) (contains "valkey" .Release.Name) -}}
{{- if gt (len $name) 43 }}{{ fail (printf "the name %s has more than 43 characters: shorten the release's" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "valkey.secret" -}}
{{- .Values.auth.existingSecret | default (include "valkey.name" .) -}}
{{- end }}

{{/* The templates below take (list $ COMPONENT), which is server, sentinel or front. */}}

{{- define "valkey.selector" -}}
app.kubernetes.io/name: valkey
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "valkey.labels" -}}
{{ include "valkey.selector" . }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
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

{{/* The part of a pod's spec that all have. */}}
{{- define "valkey.pod" -}}
{{- $all := (first .).Values -}}
{{- $own := get $all (last .) -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson $all.podSecurityContext }}
nodeSelector: {{ toJson $own.nodeSelector }}
tolerations: {{ toJson $own.tolerations }}
{{- with $all.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
affinity:
  podAntiAffinity:
    {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "valkey.selector" . | fromYaml)) }}
    {{- if eq $all.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
    {{- end }}
{{- end }}

{{/* The part of a container that all have. */}}
{{- define "valkey.container" -}}
{{- $all := (first .).Values -}}
name: {{ last . }}
image: {{ printf "%s:%s" $all.image.repository $all.image.tag | quote }}
imagePullPolicy: {{ $all.image.pullPolicy }}
resources: {{ toJson (get $all (last .)).resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
