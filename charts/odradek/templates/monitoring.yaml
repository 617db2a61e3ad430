{{- $name := include "odradek.name" . }}
{{- $labels := merge (dict) .Values.monitoring.labels (include "odradek.labels" . | fromYaml) }}
{{- if .Values.monitoring.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "odradek.selector" . | nindent 6 }}
      odradek/metrics: "true"
  endpoints:
    {{- range $path := list "/metrics" (.Values.monitoring.clientMetrics | default false | ternary "/client_metrics" "") | compact }}
    - port: metrics
      path: {{ $path }}
      {{- with include "odradek.tokenSecret" $ }}
      authorization: { type: Bearer, credentials: { name: {{ quote . }}, key: token } }
      {{- end }}
      # Dashboards and alerts identify a node by these labels.
      relabelings:
        - { targetLabel: cluster, replacement: {{ $name }} }
        - { targetLabel: broker, sourceLabels: [__meta_kubernetes_pod_name] }
    {{- end }}
{{- end }}
{{- if .Values.monitoring.rules }}
{{- $brokers := 0 }}
{{- range include "odradek.pools" . | fromJson }}
{{- if .hasBrokers }}{{ $brokers = add $brokers (len .nodes) }}{{ end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  groups:
    {{- range $path, $_ := .Files.Glob "files/rules/*.yml" }}
    {{- $groups := ($.Files.Get $path | replace "count) < 3" (printf "count) < %d" $brokers) | fromYaml).groups }}
    {{- /* One Prometheus can serve several releases, also of one name. Only the ServiceMonitor's labels are known. */}}
    {{- if $.Values.monitoring.serviceMonitor }}
    {{- $own := printf `label_replace(label_replace(vector(1), "namespace", %q, "", ""), "cluster", %q, "", "")` $.Release.Namespace $name }}
    {{- range $groups }}
    {{- range .rules }}
    {{- $expr := regexReplaceAll `\b(by|on) \(cluster\b` .expr "${1} (namespace, cluster" }}
    {{- $_ := set . "expr" (printf "(%s) and on (namespace, cluster) %s" $expr $own) }}
    {{- end }}
    {{- end }}
    {{- end }}
    {{- $groups | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
{{- if .Values.monitoring.dashboards }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboards
  labels:
    {{- include "odradek.labels" . | nindent 4 }}
    grafana_dashboard: "1"
data:
  {{- (.Files.Glob "files/dashboards/*.json").AsConfig | nindent 2 }}
{{- end }}
