{{/* Rejects what the schema cannot: conflicting values, and changes to immutable ones. */}}
{{- define "odradek.check" -}}
{{- $values := .Values }}
{{- $pools := include "odradek.pools" . | fromJson }}
{{- $ids := dict }}
{{- $withBrokers := list }}
{{- $controllers := 0 }}
{{- range $name, $pool := $pools }}
{{- $set := printf "%s-%s" (include "odradek.name" $) $name }}
{{- if gt (len $set) 52 }}
{{- fail (printf "The name %s has %d characters, but Kubernetes allows 52: set a shorter fullnameOverride or pool name" $set (len $set)) }}
{{- end }}
{{- if $pool.hasBrokers }}{{ $withBrokers = append $withBrokers $name }}{{ end }}
{{- range $pool.nodes }}
{{- if .isController }}{{ $controllers = add $controllers 1 }}{{ end }}
{{- $id := toString .id }}
{{- if hasKey $ids $id }}
{{- fail (printf "Pools %s and %s both have a node with id %s: raise pools.%s.firstId, and leave a gap for scaling up" (get $ids $id) $name $id $name) }}
{{- end }}
{{- $_ := set $ids $id $name }}
{{- end }}
{{- end }}
{{- if not $withBrokers }}{{ fail "No pool has brokers: add broker to the roles of a pool" }}{{ end }}
{{- if eq (int $controllers) 0 }}{{ fail "No pool has controllers: add controller to the roles of a pool" }}{{ end }}
{{- if and (gt (len $withBrokers) 1) (eq $values.updateStrategy "RollingUpdate") }}
{{- fail (printf "Pools %s have brokers, and a change would restart one of each at the same time: set updateStrategy=OnDelete, and delete one pod at a time" (join " and " $withBrokers)) }}
{{- end }}
{{- $environmentKeys := include "odradek.environmentKeys" . | fromJsonArray }}
{{- range $key := list "cluster.id" "node.id" "broker.id" "broker.rack" "process.roles" "log.dir" "log.dirs" "listeners"
  "advertised.listeners" "listener.security.protocol.map" "inter.broker.listener.name" "controller.listener.names"
  "controller.quorum.voters" "controller.quorum.bootstrap.servers" "odradek.metrics.listener" }}
{{- if hasKey $values.config $key }}
{{- fail (printf "config has %s, which the chart sets itself: remove it, and use the corresponding value of values.yaml" $key) }}
{{- end }}
{{- if has $key $environmentKeys }}
{{- fail (printf "secretConfig or extraEnv sets %s, which the chart sets itself: remove it, and use the corresponding value of values.yaml" $key) }}
{{- end }}
{{- end }}
{{- include "odradek.checkSecrets" . }}
{{- if and $values.users.secret (not $values.tls.secret) }}
{{- fail "users.secret needs tls.secret: without mTLS, any client could impersonate a node and bypass authentication" }}
{{- end }}
{{- with $values.console }}
{{- if and (.ingress).enabled (not (and .enabled .publicUrl)) }}
{{- fail "console.ingress needs console.enabled and console.publicUrl, such as https://kafka.example.org" }}
{{- end }}
{{- if and .enabled .publicUrl (not $values.users.secret) }}
{{- fail "console.publicUrl needs users.secret: without a sign-in, everyone who reaches the URL could change the cluster" }}
{{- end }}
{{- end }}
{{- with $values.outside }}
{{- if and (has .type (list "LoadBalancer" "ClusterIP")) (not (contains "{id}" .host)) }}
{{- fail (printf "outside.type=%s needs outside.host with {id} in it, such as kafka-{id}.example.org: each broker needs its own address" .type) }}
{{- end }}
{{- if and .type (not (include "odradek.authenticates" (list $ "outside"))) }}
{{- fail (printf "outside.type=%s needs users.secret, or tls.secret and ssl.client.auth=required in config: otherwise everyone who reaches a broker's address has full access" .type) }}
{{- end }}
{{- end }}
{{- include "odradek.checkFixed" . }}
{{- include "odradek.checkRunning" . }}
{{- end }}

{{/* What must not change while the cluster has its volumes. */}}
{{- define "odradek.fixed" -}}
{{- $fixed := dict "clusterId" (include "odradek.clusterId" .) "tls.secret" (empty .Values.tls.secret | ternary "not set" "set") }}
{{- range $name, $pool := include "odradek.pools" . | fromJson }}
{{- $_ := set $fixed (printf "firstId of pool %s" $name) (toString $pool.firstId) }}
{{- $_ := set $fixed (printf "storage.class of pool %s" $name) $pool.storage.class }}
{{- end }}
{{- toJson $fixed }}
{{- end }}

{{/* Compares that with what the release had before, where Helm can ask the cluster for it. */}}
{{- define "odradek.checkFixed" -}}
{{- $now := include "odradek.fixed" . | fromJson }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace (include "odradek.name" .) }}
{{- range $what, $value := dig "metadata" "annotations" "odradek/fixed" "{}" $before | fromJson }}
{{- if ne $value (get $now $what | default $value) }}
{{- fail (printf "%s was %q and cannot change while the cluster runs (docs/deploy/kubernetes.md#what-cannot-change)" $what $value) }}
{{- end }}
{{- end }}
{{- end }}
