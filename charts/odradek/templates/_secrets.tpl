{{/* The metrics token, and the variables and Secrets that the values add to the nodes. */}}

{{/*
The name of the Secret with the metrics token; empty if the chart sets no token. Metrics name topics, groups and
users, so they are protected wherever authentication or ACLs hide these names.
*/}}
{{- define "odradek.tokenSecret" -}}
{{- $values := .Values }}
{{- $given := include "odradek.givenKeys" . | fromJsonArray }}
{{- $isSecured := or (include "odradek.authenticates" (list . "clients")) (has "authorizer.class.name" $given) }}
{{- if $values.monitoring.tokenSecret }}{{ $values.monitoring.tokenSecret }}
{{- else if and $isSecured (not $values.monitoring.allowUnauthenticated) (not (has "odradek.metrics.token.file" $given)) }}
{{- include "odradek.name" . }}-metrics
{{- end }}
{{- end }}

{{/* Not empty if the clients of a listener need a password or a certificate. Takes the root and its name. */}}
{{- define "odradek.authenticates" -}}
{{- $values := (first .).Values }}
{{- $config := $values.config | default dict }}
{{- $auth := get $config (printf "listener.name.%s.ssl.client.auth" (last .)) | default (get $config "ssl.client.auth") }}
{{- if or $values.users.secret (and $values.tls.secret (eq (toString $auth) "required")) }}true{{ end }}
{{- end }}

{{/* The keys that secretConfig and extraEnv set, as a JSON list. */}}
{{- define "odradek.environmentKeys" -}}
{{- $keys := keys (.Values.secretConfig | default dict) | sortAlpha }}
{{- range .Values.extraEnv }}
{{- if hasPrefix "KAFKA_" .name }}
{{- $keys = append $keys (regexReplaceAll "^KAFKA_(CFG_)?" .name "" | lower | replace "___" "-" | replace "_" "." | replace ".." "_") }}
{{- else if eq .name "CLUSTER_ID" }}{{ $keys = append $keys "cluster.id" }}
{{- end }}
{{- end }}
{{- toJson $keys }}
{{- end }}

{{/* The keys that config (unless the value is empty), secretConfig and extraEnv set, as a JSON list. */}}
{{- define "odradek.givenKeys" -}}
{{- $keys := include "odradek.environmentKeys" . | fromJsonArray }}
{{- range $key, $value := .Values.config }}
{{- if toString $value }}{{ $keys = append $keys $key }}{{ end }}
{{- end }}
{{- toJson $keys }}
{{- end }}

{{/* The container's variables for secretConfig and extraEnv, as a JSON list. */}}
{{- define "odradek.extraEnv" -}}
{{- $env := list }}
{{- range $key, $source := .Values.secretConfig }}
{{- $name := $key | upper | replace "_" "__" | replace "-" "___" | replace "." "_" | printf "KAFKA_%s" }}
{{- $env = append $env (dict "name" $name "valueFrom" (dict "secretKeyRef" (dict "name" $source.secret "key" $source.key))) }}
{{- end }}
{{- concat $env (.Values.extraEnv | default list) | toJson }}
{{- end }}

{{/*
The variables that ${env:…} may read: the chart's own and those that the values refer to. Otherwise a user who may
alter broker configurations could refer to a variable that holds a secret.
*/}}
{{- define "odradek.readableVariables" -}}
{{- $names := list "POD" "ZONE" "HOST_IP" }}
{{- range regexFindAll "\\$\\{env:[^}]+" (pick .Values "config" "extraEnv" "outside" "pools" "rack" | toJson) -1 }}
{{- $names = append $names (trimPrefix "${env:" .) }}
{{- end }}
{{- uniq $names | join "|" }}
{{- end }}

{{/* Rejects combinations of these values in which one would silently override another. */}}
{{- define "odradek.checkSecrets" -}}
{{- $values := .Values }}
{{- $keys := include "odradek.environmentKeys" . | fromJsonArray }}
{{- range $keys }}
{{- if or (hasKey $values.config .) (lt (len (without $keys .)) (sub (len $keys) 1)) }}
{{- fail (printf "%s is set more than once in config, secretConfig and extraEnv: keep one" .) }}
{{- end }}
{{- end }}
{{- range $values.extraEnv }}
{{- if has .name (list "POD" "ZONE" "HOST_IP") }}
{{- fail (printf "extraEnv has %s, which the chart sets itself: choose another name" .name) }}
{{- end }}
{{- end }}
{{- if $values.monitoring.tokenSecret }}
{{- if $values.monitoring.allowUnauthenticated }}
{{- fail "monitoring.tokenSecret and monitoring.allowUnauthenticated are mutually exclusive: keep one" }}
{{- end }}
{{- if has "odradek.metrics.token.file" (include "odradek.givenKeys" . | fromJsonArray) }}
{{- fail "monitoring.tokenSecret and odradek.metrics.token.file are mutually exclusive: keep one" }}
{{- end }}
{{- end }}
{{- end }}
