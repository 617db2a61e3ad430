{{/*
Compares the values with what runs, where Helm can ask the cluster. After an upgrade that failed Helm knows
the values from before it, and would delete the nodes that it had added.
*/}}
{{- define "odradek.checkRunning" -}}
{{- $namespace := .Release.Namespace }}
{{- $pools := dict }}
{{- range $name, $pool := include "odradek.pools" . | fromJson }}
{{- $_ := set $pools (printf "%s-%s" (include "odradek.name" $) $name) $pool }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if and (eq (get $labels "app.kubernetes.io/name") "odradek") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) }}
{{- $before := int .spec.replicas }}
{{- $after := dig .metadata.name "replicas" 0 $pools | int }}
{{- if and (lt $after $before) (not $.Values.allowShrink) }}
{{- fail (printf "%s has %d nodes, and these values leave %d (replicas): the others would be deleted. If the last upgrade failed or timed out, pass its values again, such as replicas=%d. To remove nodes, decommission them first, then set allowShrink=true (docs/deploy/kubernetes.md#shrink)" .metadata.name $before $after $before) }}
{{- end }}
{{- if and (gt $after $before) (gt $before 0) $.Values.allowShrink }}
{{- fail (printf "allowShrink=true, but %s grows from %d to %d nodes: first set allowShrink=false in a separate upgrade, because a failure of this one could remove the new nodes" .metadata.name $before $after) }}
{{- end }}
{{- end }}
{{- end }}
{{- $configured := (lookup "v1" "ConfigMap" $namespace (include "odradek.name" .)).data | default dict }}
{{- range $pools }}
{{- range .nodes }}
{{- $before := get $configured (printf "%s.properties" .pod) | toString }}
{{- if and (regexMatch "(?m)^process.roles=.*controller" $before) (not .isController) (not $.Values.allowShrink) }}
{{- fail (printf "%s is a controller, and these values make it a broker only (controllers, roles). If the last upgrade failed or timed out, pass its values again. Otherwise remove it from the quorum first, then set allowShrink=true (docs/deploy/kubernetes.md#shrink)" .pod) }}
{{- end }}
{{- end }}
{{- end }}
{{- $claims := dict }}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}{{ $_ := set $claims .metadata.name . }}{{ end }}
{{- range $pools }}
{{- $size := .storage.size }}
{{- range .nodes }}
{{- $claim := printf "data-%s" .pod }}
{{- with get $claims $claim }}
{{- $requested := .spec.resources.requests.storage }}
{{- $capacity := dig "status" "capacity" "storage" $requested . }}
{{- $bytes := include "odradek.bytes" $size | float64 }}
{{- /* Kubernetes takes back a growth that has not succeeded, down to what the volume has. */}}
{{- if and (lt $bytes (include "odradek.bytes" $requested | float64)) (le $bytes (include "odradek.bytes" $capacity | float64)) }}
{{- fail (printf "The PersistentVolumeClaim %s has %s, and a volume cannot shrink to storage.size=%s: set storage.size=%s" $claim $requested $size $requested) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A quantity of Kubernetes, such as 10Gi, as a number. */}}
{{- define "odradek.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 }}
{{- $unit := regexFind "[A-Za-z]*$" . }}
{{- mulf (trimSuffix $unit . | float64) (get $units $unit | default 1 | float64) | printf "%.0f" }}
{{- end }}
