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
  labels: {{- include "valkey.labels" $it | nindent 4 }}
spec:
  type: {{ .Values.front.serviceType }}
  selector: {{- include "valkey.selector" $it | nindent 4 }}
  ports:
    - {name: primary, port: 6379, targetPort: primary}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "valkey.name" . }}-front
  labels: {{- include "valkey.labels" $it | nindent 4 }}
spec:
  replicas: {{ int .Values.front.replicas }}
  selector:
    matchLabels: {{- include "valkey.selector" $it | nindent 6 }}
  template:
    metadata:
      labels: {{- include "valkey.labels" $it | nindent 8 }}
      annotations: {{ toJson .Values.front.podAnnotations }}
    spec:
      {{- include "valkey.pod" $it | nindent 6 }}
      terminationGracePeriodSeconds: 30
      containers:
        - {{ include "valkey.container" $it | indent 10 | trim }}
          command: [sh, /config/front.sh]
          ports:
            - {name: primary, containerPort: 6379}
          readinessProbe:
            tcpSocket: {port: primary}
            periodSeconds: 2
          # New connections still arrive until every node has dropped this pod from the service.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: secret, mountPath: /secret, readOnly: true}
      volumes:
        - {name: config, configMap: {name: {{ include "valkey.name" . }}}}
        - {name: secret, secret: {secretName: {{ include "valkey.secret" . | quote }}}}
{{- end }}
