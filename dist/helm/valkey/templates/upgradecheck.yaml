{{- /*
A StatefulSet's update deletes a pod even while another is down, so this job stops the upgrade of such a fleet.
It runs wherever a sentinel could. Argo CD also runs it before the first installation, so it needs no other object.
*/ -}}
{{- if ne (toString .Values.upgradeCheck) "false" }}
{{- $like := list . "sentinel" }}
{{- $own := .Values.sentinel }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- /* A mesh's sidecar would keep the job running, and so fail every upgrade. */}}
{{- $labels := dict "sidecar.istio.io/inject" "false" "kuma.io/sidecar-injection" "disabled" }}
{{- $annotations := dict "linkerd.io/inject" "disabled" "consul.hashicorp.com/connect-inject" "false" }}
{{- $given := .Values.upgradeCheckPod | default dict }}
{{- $labels = merge dict ($given.labels | default dict) $labels ($own.podLabels | default dict) }}
{{- $annotations = merge dict ($given.annotations | default dict) $annotations ($own.podAnnotations | default dict) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "valkey.name" . }}-upgrade-check
  {{- include "valkey.metadata" (list . "upgrade-check" dict $hook) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "valkey.metadata" (list . "upgrade-check" $labels $annotations) | nindent 6 }}
    spec:
      {{- with (.Values.serviceAccount).existing }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- include "valkey.podBasics" $like | nindent 6 }}
      {{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with get $own $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- with ($own.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      restartPolicy: Never
      volumes:
        - {name: secret, secret: {secretName: {{ include "valkey.secret" . | quote }}, optional: true}}
        {{- with (.Values.tls).existingSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}, optional: true}}
        {{- end }}
      containers:
        - name: upgrade-check
          {{- include "valkey.containerBasics" $like | nindent 10 }}
          {{- if include "valkey.recoveryTime" . }}
          env:
            - {name: NEEDS_RECOVERY_TIME, value: "yes"}
          {{- end }}
          volumeMounts:
            - {name: secret, mountPath: /secret, readOnly: true}
            {{- if (.Values.tls).existingSecret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
          {{- /* Every fleet has the first three sentinels, while the upgrade may be about to add the others. */}}
          {{- $hosts := slice (include "valkey.hosts" $like | splitList " ") 0 3 }}
          command:
            - sh
            - -c
            - {{ .Files.Get "upgrade-check.sh" | quote }}
            - upgrade-check.sh
            - {{ printf "%s:26379" (join ":26379," $hosts) | quote }}
            - {{ quote .Values.primaryName }}
{{- end }}
