{{- range $component, $port := dict "server" 6379 "sentinel" 26379 }}
{{- $it := list $ $component }}
{{- $own := get $.Values $component }}
{{- $grace := int ($own.terminationGracePeriodSeconds | default 120) }}
{{- $name := printf "%s-%s" (include "valkey.name" $) $component }}
{{- include "valkey.checkStorage" $it }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "valkey.commonMetadata" $it | nindent 2 }}
spec:
  clusterIP: None
  # A pod becomes ready only after the others have found it.
  publishNotReadyAddresses: true
  selector: {{- include "valkey.selector" $it | nindent 4 }}
  ports:
    - {name: {{ $component }}, port: {{ $port }}}
    - {name: http, port: 8379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "valkey.commonMetadata" $it | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int $own.replicas }}
  # No pod is ready alone, so none can wait for the one before. An update takes one pod at a time, but also while
  # another is down. So the upgrade check comes first, and the stop hooks wait for a healthy fleet.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  # This is only a margin: evictions ignore it, and so do updates before Kubernetes 1.34.
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "valkey.selector" $it | nindent 6 }}
  template:
    metadata:
      {{- include "valkey.podMetadata" $it | nindent 6 }}
    spec:
      {{- include "valkey.pod" $it | nindent 6 }}
      terminationGracePeriodSeconds: {{ $grace }}
      containers:
        - {{ include "valkey.container" $it | indent 10 | trim }}
          command: [sh, /config/{{ $component }}.sh]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_DOMAIN, value: {{ include "valkey.domain" $it }}}
            {{- if and (eq $component "sentinel") (include "valkey.recoveryTime" $) }}
            - {name: NEEDS_RECOVERY_TIME, value: "yes"}
            {{- end }}
          ports:
            - {name: {{ $component }}, containerPort: {{ $port }}}
            - {name: http, containerPort: 8379}
          # A new server waits for the sentinels before it listens.
          startupProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 300
          # Failing over is the sentinels' job, so only a process that stays stuck is killed.
          livenessProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            {{- if eq $component "server" }}
            exec:
              command: [sh, /config/ready.sh]
            {{- else }}
            httpGet: {path: /ready, port: http}
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                {{- $hook := eq $component "server" | ternary "hand-over" "leave" }}
                command: [sh, /config/{{ $hook }}.sh, {{ div $grace 2 | quote }}]
  # Nothing here can change in an upgrade, so it gets none of the labels from the values.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $own.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote $own.storage.size }}}
{{- end }}
