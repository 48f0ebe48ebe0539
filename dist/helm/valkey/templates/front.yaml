{{- /*
A service could select the primary by readiness, but then replicas are never ready, which stops updates and evictions.
The front port follows the sentinels instead, and needs no access to the Kubernetes API.
*/ -}}
{{- if .Values.front.replicas }}
{{- $it := list . "front" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "valkey.name" . }}
  {{- include "valkey.metadata" (list . "front" dict .Values.front.serviceAnnotations) | nindent 2 }}
spec:
  type: {{ .Values.front.serviceType }}
  selector: {{- include "valkey.selector" $it | nindent 4 }}
  ports:
    - {name: primary, port: 6379, targetPort: primary}
---
# The metrics have a service of their own, because the one above may be reachable from outside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "valkey.name" . }}-front
  {{- include "valkey.commonMetadata" $it | nindent 2 }}
spec:
  clusterIP: None
  selector: {{- include "valkey.selector" $it | nindent 4 }}
  ports:
    - {name: http, port: 8379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "valkey.name" . }}-front
  {{- include "valkey.commonMetadata" $it | nindent 2 }}
spec:
  replicas: {{ int .Values.front.replicas }}
  {{- $apart := (include "valkey.affinity" $it | fromJson).podAntiAffinity }}
  {{- if and $apart.requiredDuringSchedulingIgnoredDuringExecution (gt (int .Values.front.replicas) 1) }}
  # By default a new pod must be ready before an old one stops, and there may be no node left for it.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}
  {{- end }}
  selector:
    matchLabels: {{- include "valkey.selector" $it | nindent 6 }}
  template:
    metadata:
      {{- include "valkey.podMetadata" $it | nindent 6 }}
    spec:
      {{- include "valkey.pod" $it | nindent 6 }}
      # This covers the stop hook, the drain, and the second that its last replies get.
      terminationGracePeriodSeconds: {{ add (int .Values.front.drainSeconds) 20 }}
      containers:
        - {{ include "valkey.container" $it | indent 10 | trim }}
          command: [sh, /config/front.sh, {{ int .Values.front.drainSeconds | quote }}]
          ports:
            - {name: primary, containerPort: 6379}
            - {name: http, containerPort: 8379}
          livenessProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 3
          # New connections still arrive until every node has dropped this pod from the service. The drain begins
          # after that, so that its clients reconnect to another pod.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
{{- end }}
