{{- /* A service for each broker, since a client has to reach the one that leads a partition. */}}
{{- $outside := .Values.outside }}
{{- if $outside.type }}
{{- range include "odradek.pools" . | fromJson }}
{{- if .hasBrokers }}
{{- range .nodes }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .pod }}-outside
  labels: {{- include "odradek.labels" $ | nindent 4 }}
  {{- if $outside.annotations }}
  annotations: {{- toYaml $outside.annotations | replace "{id}" (toString .id) | nindent 4 }}
  {{- end }}
spec:
  type: {{ $outside.type }}
  # External clients can reach a broker before it is ready: it may have the only replica of their data.
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ .pod }} }
  ports:
    - name: outside
      port: {{ $outside.port }}
      targetPort: outside
      {{- if eq $outside.type "NodePort" }}
      nodePort: {{ add $outside.nodePort .id }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
