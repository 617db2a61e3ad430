{{/* Names, labels and pools, for all other templates. */}}

{{- define "odradek.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "odradek.labels" -}}
{{ include "odradek.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "odradek.selector" -}}
app.kubernetes.io/name: odradek
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "odradek.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/*
The pools as JSON, by name, each with all of its settings. Added are `hasBrokers` and `nodes`: of each
node its `pod`, `id`, `host` and whether it `isController`.
*/}}
{{- define "odradek.pools" -}}
{{- $pools := dict }}
{{- range $name, $own := .Values.pools | default (dict "node" dict) }}
{{- $pool := pick $.Values "replicas" "roles" "controllers" "firstId" "storage" "resources" "rack"
  "whenUnsatisfiable" "nodeSelector" "tolerations" "affinity" "podAnnotations" "podLabels" | deepCopy }}
{{- range $key, $value := $own }}
{{- if eq $key "storage" }}{{ $value = merge (deepCopy $value) $pool.storage }}{{ end }}
{{- $_ := set $pool $key $value }}
{{- end }}
{{- $hasBrokers := has "broker" $pool.roles }}
{{- $controllers := has "controller" $pool.roles | ternary $pool.controllers 0 | int }}
{{- if not $hasBrokers }}{{ $controllers = int $pool.replicas }}{{ end }}
{{- $nodes := list }}
{{- range $index := until (int $pool.replicas) }}
{{- $pod := printf "%s-%s-%d" (include "odradek.name" $) $name $index }}
{{- $nodes = append $nodes (dict
  "pod" $pod
  "id" (add $pool.firstId $index)
  "host" (printf "%s.%s-headless.%s.svc" $pod (include "odradek.name" $) $.Release.Namespace)
  "isController" (lt $index $controllers)) }}
{{- end }}
{{- $_ := set $pools $name (merge (dict "hasBrokers" $hasBrokers "nodes" $nodes) $pool) }}
{{- end }}
{{- toJson $pools }}
{{- end }}

{{/* The brokers' service account; empty for the namespace's default. */}}
{{- define "odradek.serviceAccount" -}}
{{- if (.Values.serviceAccount).name }}{{ .Values.serviceAccount.name }}
{{- else if (.Values.serviceAccount).create }}{{ include "odradek.name" . }}
{{- end }}
{{- end }}
