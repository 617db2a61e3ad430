{{- $name := include "odradek.tokenSecret" . }}
{{- if and $name (not .Values.monitoring.tokenSecret) }}
{{- /* An upgrade keeps the existing token. `helm template` cannot look it up. */}}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "token" "" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "odradek.labels" . | nindent 4 }}
  annotations:
    # Otherwise Helm would delete this Secret as soon as monitoring.tokenSecret names it.
    helm.sh/resource-policy: keep
data:
  token: {{ $existing | default (randAlphaNum 40 | b64enc) | quote }}
{{- end }}
