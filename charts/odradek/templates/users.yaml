{{- if .Values.users.secret }}
{{- $name := include "odradek.name" . }}
{{- $brokers := list }}
{{- range include "odradek.pools" . | fromJson }}
{{- if .hasBrokers }}{{ range .nodes }}{{ $brokers = append $brokers (printf "%s:9094" .host) }}{{ end }}{{ end }}
{{- end }}
# Sets the users' passwords. It authenticates as a node, since no user may exist yet. It is not a hook:
# Helm runs none after an installation that timed out. A Job cannot change, so each revision has its own.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-users-{{ .Release.Revision }}
  labels: {{- include "odradek.labels" . | nindent 4 }}
  annotations:
    # Argo CD always renders revision 1; these annotations make it recreate the Job.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  backoffLimit: 30
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: { odradek/node-of: {{ .Release.Name }}, odradek/users: {{ .Release.Name }} }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      restartPolicy: OnFailure
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- range . }}{{ dict "name" . | list | toYaml | nindent 8 }}{{ end }}
      {{- end }}
      containers:
        - name: users
          image: {{ include "odradek.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - sh
            - -ec
            - |
              cd /etc/odradek/users
              export ODRADEK_BOOTSTRAP_SERVER={{ join "," $brokers }}
              login='--command-config /etc/odradek/client/node.properties'
              until odradek cluster cluster-id $login; do sleep 1; done
              for user in *; do
                odradek configs $login --alter --user "$user" \
                  --add-config "SCRAM-SHA-512=[password-file=$user]"
              done
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          securityContext: {{- include "odradek.confined" . | nindent 12 }}
          volumeMounts:
            - { name: users, mountPath: /etc/odradek/users }
            - { name: tls, mountPath: /etc/odradek/tls }
            - { name: client, mountPath: /etc/odradek/client }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: users, secret: { secretName: {{ .Values.users.secret }} } }
        - { name: tls, secret: { secretName: {{ .Values.tls.secret }} } }
        - { name: client, configMap: { name: {{ $name }}-client } }
        - { name: tmp, emptyDir: {} }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-client
  labels: {{- include "odradek.labels" . | nindent 4 }}
data:
  node.properties: |
    security.protocol=SSL
    {{- include "odradek.certificate" . | nindent 4 }}
{{- end }}
