{{/* The configuration of one node. Takes the `root`, all `pools`, the node's own `pool`, and the `node`. */}}
{{- define "odradek.properties" -}}
{{- $values := .root.Values }}
{{- $node := .node }}
{{- $hasBrokers := .pool.hasBrokers }}
{{- $controllers := list }}
{{- range .pools }}
{{- range .nodes }}
{{- if .isController }}{{ $controllers = append $controllers (printf "%s:9093" .host) }}{{ end }}
{{- end }}
{{- end }}
{{- $listeners := list }}
{{- $advertised := list }}
{{- $protocols := list }}
{{- $logins := list }}
{{- range include "odradek.listeners" . | fromJsonArray }}
{{- $protocols = append $protocols (printf "%s:%s" .name .protocol) }}
{{- if eq .name "CONTROLLERS" | ternary $node.isController $hasBrokers }}
{{- $listeners = append $listeners (printf "%s://:%v" .name .port) }}
{{- $advertised = append $advertised (printf "%s://%s" .name .advertised) }}
{{- if eq .protocol "SASL_SSL" }}{{ $logins = append $logins (lower .name) }}{{ end }}
{{- end }}
{{- end -}}

cluster.id={{ include "odradek.clusterId" .root }}
node.id={{ $node.id }}
process.roles={{ list ($hasBrokers | ternary "broker" "") ($node.isController | ternary "controller" "") | compact | join "," }}
log.dirs=/var/lib/kafka/data

# The first of these begins the quorum of a new cluster, and the others join it. So does whoever comes
# back with an empty volume.
controller.quorum.bootstrap.servers={{ join "," $controllers }}
{{- if $node.isController }}
controller.quorum.auto.join.enable=true
odradek.format.quorum.enable=true
{{- end }}

listeners={{ join "," $listeners }}
advertised.listeners={{ join "," $advertised }}
listener.security.protocol.map={{ join "," $protocols }}
inter.broker.listener.name=NODES
controller.listener.names=CONTROLLERS
# The kubelet probes this port. A secured node has a token for its metrics.
odradek.metrics.listener=:9404
{{- include "odradek.security" .root }}
{{- range $logins }}
listener.name.{{ . }}.sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.{{ . }}.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
{{- end }}

{{- if $hasBrokers }}

broker.rack={{ .pool.rack | default "${env:ZONE}" }}
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
{{- if ($values.tieredStorage).bucket }}
remote.log.storage.system.enable=true
{{- range $name, $key := dict "bucket" "storage.s3.bucket.name" "region" "storage.s3.region" "endpoint" "storage.s3.endpoint.url" "keyPrefix" "key.prefix" }}
{{- with get $values.tieredStorage $name }}
rsm.config.{{ $key }}={{ include "odradek.text" . }}
{{- end }}
{{- end }}
{{- end }}
{{- if ($values.backup).enabled }}
{{- if not (and ($values.tieredStorage).bucket (hasKey ($values.secretConfig | default dict) "odradek.backup.secret")) }}
{{- fail "backup.enabled needs tieredStorage.bucket, and odradek.backup.secret in secretConfig" }}
{{- end }}
odradek.backup.enable=true
odradek.backup.interval.ms={{ mul (dig "intervalMinutes" 60 $values.backup) 60000 }}
odradek.backup.retention.ms={{ mul (dig "retentionDays" 7 $values.backup) 86400000 }}
{{- end }}
{{- if ($values.schemaRegistry).enabled }}
odradek.schema.registry.listener=:8081
odradek.schema.registry.security.listener=CLIENTS
{{- end }}
{{- if ($values.console).enabled }}
odradek.console.listener={{ empty $values.users.secret | ternary "127.0.0.1" "" }}:9480
odradek.console.read.only={{ $values.console.readOnly | default false }}
{{- $name := include "odradek.name" .root }}
{{- $namespace := .root.Release.Namespace }}
{{- $hosts := $values.console.hosts | default list }}
{{- if $values.users.secret }}
{{- $service := printf "%s-console.%s" $name $namespace }}
{{- $hosts = concat $hosts (list (print $name "-console") $service (print $service ".svc") (print $service ".svc.cluster.local")) }}
{{- end }}
odradek.console.allowed.hosts={{ join "," $hosts }}
{{- with $values.console.publicUrl }}
odradek.console.public.url={{ . }}
{{- end }}
{{- with $values.console.trustedProxies }}
odradek.console.trusted.proxies={{ join "," . }}
{{- end }}
odradek.cluster.name={{ include "odradek.text" ($values.console.clusterName | default (print $namespace "/" $name)) }}
{{- end }}
{{- end }}
{{- $hasExtraEnv := or $values.secretConfig $values.extraEnv }}
{{- if or $hasBrokers $hasExtraEnv }}
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- end }}
{{- if $hasExtraEnv }}
config.providers.env.param.allowlist.pattern={{ include "odradek.readableVariables" .root }}
{{- end }}
{{- range $key, $value := $values.config }}
{{ $key }}={{ include "odradek.text" $value }}
{{- end }}
{{- end }}

{{/* What a node may listen on. Takes what "odradek.properties" takes. */}}
{{- define "odradek.listeners" -}}
{{- $values := .root.Values }}
{{- $host := .node.host }}
{{- $between := empty $values.tls.secret | ternary "PLAINTEXT" "SSL" }}
{{- $clients := empty $values.users.secret | ternary $between "SASL_SSL" }}
{{- $listeners := list
  (dict "name" "CLIENTS" "port" 9092 "protocol" $clients "advertised" (printf "%s:9092" $host))
  (dict "name" "NODES" "port" 9094 "protocol" $between "advertised" (printf "%s:9094" $host))
  (dict "name" "CONTROLLERS" "port" 9093 "protocol" $between "advertised" (printf "%s:9093" $host)) }}
{{- with $values.outside }}
{{- if .type }}
{{- $name := .host | replace "{id}" (toString $.node.id) | default "${env:HOST_IP}" }}
{{- $port := eq .type "NodePort" | ternary (add .nodePort $.node.id) .port }}
{{- $listeners = append $listeners (dict
  "name" "OUTSIDE" "port" 9095 "protocol" $clients "advertised" (printf "%s:%v" $name $port)) }}
{{- end }}
{{- end }}
{{- toJson $listeners }}
{{- end }}

{{- define "odradek.security" }}
{{- if .Values.tls.secret }}

{{ include "odradek.certificate" . }}
listener.name.nodes.ssl.client.auth=required
listener.name.controllers.ssl.client.auth=required
{{- end }}
{{- if .Values.users.secret }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
{{- $nodes := .Values.tls.subject | default (printf "CN=%s" (include "odradek.name" .)) }}
super.users=User:{{ prepend .Values.users.admins $nodes | join ";User:" }}
{{- end }}
{{- if include "odradek.tokenSecret" . }}
odradek.metrics.token.file=/etc/odradek/metrics/token
{{- end }}
{{- end }}

{{/* By which a node proves who it is, to others and to clients. */}}
{{- define "odradek.certificate" -}}
ssl.keystore.type=PEM
ssl.keystore.location=/etc/odradek/tls/tls-combined.pem
ssl.truststore.type=PEM
ssl.truststore.location=/etc/odradek/tls/ca.crt
{{- end }}

{{/* The cluster id. It is stored in the values so that all templates of one run get the same. */}}
{{- define "odradek.clusterId" -}}
{{- if not .Values.clusterId }}
{{- $_ := set .Values "clusterId" (include "odradek.findClusterId" .) }}
{{- end }}
{{- .Values.clusterId }}
{{- end }}

{{/*
The id of the running release, else the one on its claims, else a random one: 128 bits in base64, as in Kafka.
It is derived from the names instead where a random id would change or not match the volumes: `helm template`
cannot look anything up, and claims without the annotation may hold a cluster of an older chart.
*/}}
{{- define "odradek.findClusterId" -}}
{{- $config := lookup "v1" "ConfigMap" .Release.Namespace (include "odradek.name" .) }}
{{- $id := dig "metadata" "annotations" "odradek/fixed" "{}" $config | fromJson | dig "clusterId" "" }}
{{- $claims := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
{{- $isNew := not (empty $claims) }}
{{- $own := list }}
{{- range include "odradek.pools" . | fromJson }}
{{- range .nodes }}{{ $own = append $own (printf "data-%s" .pod) }}{{ end }}
{{- end }}
{{- range $claims.items }}
{{- if has .metadata.name $own }}
{{- $isNew = false }}
{{- $id = $id | default (dig "metadata" "annotations" "odradek/cluster-id" "" .) }}
{{- end }}
{{- end }}
{{- $seed := $isNew | ternary (randAlphaNum 32) (printf "%s/%s" .Release.Namespace .Release.Name) }}
{{- $id | default (printf "%sA" (sha256sum $seed | trunc 21)) }}
{{- end }}

{{/* A value as a properties file has it. Helm takes every number for a fraction. */}}
{{- define "odradek.text" -}}
{{- if kindIs "float64" . }}{{ eq (floor .) . | ternary (int64 .) . }}
{{- else }}{{ toString . | replace "\\" "\\\\" | replace "\n" "\\n" }}{{ end }}
{{- end }}
