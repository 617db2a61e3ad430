{{- if and (.Values.console).enabled .Values.users.secret }}
{{- $console := .Values.console }}
{{- $name := printf "%s-console" (include "odradek.name" .) }}
# A session exists on one broker only, for up to 12 hours.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "odradek.labels" . | nindent 4 }}
  {{- with ($console.service).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    {{- include "odradek.selector" . | nindent 4 }}
    odradek/broker: "true"
  sessionAffinity: ClientIP
  sessionAffinityConfig: { clientIP: { timeoutSeconds: 43200 } }
  ports:
    - { name: https, port: 9480, appProtocol: https }
{{- if ($console.ingress).enabled }}
{{- $url := urlParse ($console.publicUrl | default "") }}
{{- $annotations := dict
  "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS"
  "nginx.ingress.kubernetes.io/affinity" "cookie"
  "nginx.ingress.kubernetes.io/affinity-mode" "persistent"
  "nginx.ingress.kubernetes.io/proxy-body-size" "3m" }}
---
# Ingress controllers connect to pods directly, so the Service's affinity does not apply to them.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "odradek.labels" . | nindent 4 }}
  annotations: {{- mergeOverwrite $annotations ($console.ingress.annotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- with $console.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $url.hostname }}]
      {{- with $console.ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $url.hostname }}
      http:
        paths:
          - path: {{ trimSuffix "/" $url.path | default "/" | quote }}
            pathType: Prefix
            backend: { service: { name: {{ $name }}, port: { name: https } } }
{{- end }}
{{- end }}
