{{/* What all pods have. These templates take (list $ COMPONENT). */}}

{{/* The checksum covers what a pod reads only at its start, so that a change of it replaces the pod. */}}
{{- define "valkey.podMetadata" -}}
{{- $root := first . -}}
{{- $own := get $root.Values (last .) -}}
{{- $read := list (include "valkey.domain" .) $root.Values.auth $root.Values.sentinel.replicas -}}
{{- if has (last .) (list "server" "sentinel") -}}
{{- $read = append $read (include (printf "valkey.%s.conf" (last .)) $root) -}}
{{- end -}}
{{- $annotations := merge (dict "checksum/config" (toJson $read | sha256sum)) ($own.podAnnotations | default dict) -}}
{{- /* A backup may need the mesh to reach the fleet, and only a native sidecar lets its job end. */ -}}
{{- if and (eq (last .) "backup") (semverCompare ">=1.29.0-0" $root.Capabilities.KubeVersion.Version) -}}
{{- $native := dict "sidecar.istio.io/nativeSidecar" "true" -}}
{{- $_ := set $native "config.alpha.linkerd.io/proxy-enable-native-sidecar" "true" -}}
{{- $_ := set $native "config.beta.linkerd.io/proxy-enable-native-sidecar" "true" -}}
{{- $annotations = merge $annotations ($root.Values.commonAnnotations | default dict) $native -}}
{{- end -}}
{{ include "valkey.metadata" (list $root (last .) $own.podLabels $annotations) }}
{{- end }}

{{- define "valkey.podBasics" -}}
{{- $all := (first .).Values -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson $all.podSecurityContext }}
{{- with $all.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "valkey.pod" -}}
{{- $root := first . -}}
{{- $all := $root.Values -}}
{{- $own := get $all (last .) -}}
serviceAccountName: {{ $own.existingServiceAccount | default (include "valkey.serviceAccount" $root) | quote }}
{{ include "valkey.podBasics" . }}
{{ include "valkey.placement" . }}
volumes:
  - {name: config, configMap: {name: {{ include "valkey.name" $root }}}}
  - {name: secret, secret: {secretName: {{ include "valkey.secret" $root | quote }}}}
  - {name: run, emptyDir: {medium: Memory}}
  {{- /* With items, a missing key stops the pod with a clear event. */}}
  {{- with ($all.tls).existingSecret }}
  - name: tls
    secret:
      secretName: {{ quote . }}
      items: [{key: ca.crt, path: ca.crt}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
  {{- end }}
  {{- if and (eq (last .) "server") $all.auth.usersSecret }}
  - {name: users, secret: {secretName: {{ quote $all.auth.usersSecret }}, items: [{key: users.conf, path: users.conf}]}}
  {{- end }}
  {{- if eq (last .) "backup" }}
  - name: backups
    persistentVolumeClaim: {claimName: {{ required "backups need backup.existingClaim" $own.existingClaim | quote }}}
  {{- end }}
  {{- if eq (last .) "archive" }}
  - {name: spool, emptyDir: {}}
  {{- if hasPrefix "/" $own.to }}
  - name: archive
    persistentVolumeClaim: {claimName: {{ required "a folder needs archive.existingClaim" $own.existingClaim | quote }}}
  {{- end }}
  {{- end }}
  {{- range $own.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The chart's term is appended to the list of its kind, as merge would keep only one of the two lists. */}}
{{- define "valkey.affinity" -}}
{{- $all := (first .).Values -}}
{{- $siblings := dict "matchLabels" (include "valkey.selector" . | fromYaml) -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $siblings -}}
{{- $kind := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- if ne $all.antiAffinity "required" -}}
{{- $kind = "preferredDuringSchedulingIgnoredDuringExecution" -}}
{{- $term = dict "weight" 100 "podAffinityTerm" $term -}}
{{- end -}}
{{- $affinity := deepCopy ((get $all (last .)).affinity | default dict) -}}
{{- $apart := $affinity.podAntiAffinity | default dict -}}
{{- $_ := set $apart $kind (append (get $apart $kind | default list) $term) -}}
{{ set $affinity "podAntiAffinity" $apart | toJson }}
{{- end }}

{{- define "valkey.placement" -}}
{{- $all := (first .).Values -}}
{{- $own := get $all (last .) -}}
affinity: {{ include "valkey.affinity" . }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" "topologySpreadConstraints" }}
{{- with get $own $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- $spread := $all.zoneSpread | default "preferred" }}
{{- if and (ne $spread "none") (not $own.topologySpreadConstraints) }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: {{ eq $spread "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
    labelSelector:
      matchLabels: {{- include "valkey.selector" . | nindent 8 }}
{{- end }}
{{- end }}

{{/* A node under pressure first evicts the pods that use more than they request. The default is not in values.yaml,
     where it would be merged with a user's limits. */}}
{{- define "valkey.containerBasics" -}}
{{- $all := (first .).Values -}}
{{- $modest := dict "requests" (dict "cpu" "50m" "memory" "64Mi") -}}
image: {{ printf "%s:%s" $all.image.repository $all.image.tag | quote }}
imagePullPolicy: {{ $all.image.pullPolicy }}
resources: {{ (get $all (last .)).resources | default $modest | toJson }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "valkey.container" -}}
{{- $all := (first .).Values -}}
{{- $own := get $all (last .) -}}
name: {{ last . }}
{{ include "valkey.containerBasics" . }}
volumeMounts:
  - {name: config, mountPath: /config, readOnly: true}
  - {name: secret, mountPath: /secret, readOnly: true}
  - {name: run, mountPath: /run/valkey}
  {{- if $own.storage }}
  - {name: data, mountPath: /data}
  {{- end }}
  {{- if ($all.tls).existingSecret }}
  - {name: tls, mountPath: /tls, readOnly: true}
  {{- end }}
  {{- if and (eq (last .) "server") $all.auth.usersSecret }}
  - {name: users, mountPath: /users, readOnly: true}
  {{- end }}
  {{- if eq (last .) "backup" }}
  - {name: backups, mountPath: /backups}
  {{- end }}
  {{- if eq (last .) "archive" }}
  - {name: spool, mountPath: /spool}
  {{- if hasPrefix "/" $own.to }}
  - {name: archive, mountPath: /archive}
  {{- end }}
  {{- end }}
  {{- range $own.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
