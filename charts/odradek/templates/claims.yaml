{{- /* The volumes, by the names under which the pods look for them. They outlive the release. */}}
{{- range $name, $pool := include "odradek.pools" . | fromJson }}
{{- range $pool.nodes }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ .pod }}
  labels:
    {{- include "odradek.selector" $ | nindent 4 }}
    odradek/pool: {{ $name }}
  annotations:
    helm.sh/resource-policy: keep
    odradek/cluster-id: {{ include "odradek.clusterId" $ | quote }}
spec: {{- include "odradek.claim" (dict "storage" $pool.storage "size" $pool.storage.size) | nindent 2 }}
{{- end }}
{{- end }}

{{- define "odradek.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .storage.class }}
storageClassName: {{ . }}
{{- end }}
resources: { requests: { storage: {{ .size }} } }
{{- end }}

{{- /* The size that a pool was made with, where Helm can ask the cluster for it. */}}
{{- define "odradek.firstSize" -}}
{{- $name := .node.pod | trimSuffix "-0" }}
{{- $found := lookup "apps/v1" "StatefulSet" .root.Release.Namespace $name }}
{{- if $found }}{{ (first $found.spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- else }}{{ .pool.storage.size }}{{ end }}
{{- end }}
