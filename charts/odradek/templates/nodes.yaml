{{- $pools := include "odradek.pools" . | fromJson }}
{{- $fullname := include "odradek.name" . }}
{{- $tokenSecret := include "odradek.tokenSecret" . }}
{{- range $name, $pool := $pools }}
{{- $labels := include "odradek.selector" $ | fromYaml | merge (dict "odradek/pool" $name) }}
{{- $first := dict "root" $ "pools" $pools "pool" $pool "node" (first $pool.nodes) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $fullname }}-{{ $name }}
  labels: {{- include "odradek.labels" $ | nindent 4 }}
spec:
  serviceName: {{ $fullname }}-headless
  replicas: {{ $pool.replicas }}
  podManagementPolicy: Parallel
  updateStrategy: { type: {{ $.Values.updateStrategy }} }
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml $labels | nindent 8 }}
        odradek/broker: {{ $pool.hasBrokers | quote }}
        odradek/node-of: {{ $.Release.Name }}
        {{- with $pool.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        # Hashes only the first node's configuration, so that adding a node restarts no other.
        odradek/configuration: {{ include "odradek.properties" $first | sha256sum }}
        {{- with $pool.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- with and $pool.hasBrokers (include "odradek.serviceAccount" $) }}
      serviceAccountName: {{ . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add $.Values.stopDelaySeconds $.Values.terminationGracePeriodSeconds }}
      securityContext: {{- toYaml $.Values.podSecurityContext | nindent 8 }}
      {{- with $.Values.image.pullSecrets }}
      imagePullSecrets: {{- range . }}{{ dict "name" . | list | toYaml | nindent 8 }}{{ end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range $key := list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ $pool.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- toYaml $labels | nindent 14 }}
        {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" "affinity" }}
      {{- with index $pool $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      containers:
        - name: odradek
          image: {{ include "odradek.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: HOST_IP
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            {{- with include "odradek.extraEnv" $ | fromJsonArray }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: clients, containerPort: 9092 }
            - { name: controllers, containerPort: 9093 }
            - { name: nodes, containerPort: 9094 }
            - { name: outside, containerPort: 9095 }
            - { name: metrics, containerPort: 9404 }
          # Allows an hour, because the first controller waits for the others.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3600
          # Fails only if the node hangs, not during log recovery.
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            preStop: { sleep: { seconds: {{ $.Values.stopDelaySeconds }} } }
          resources: {{- toYaml $pool.resources | nindent 12 }}
          securityContext: {{- include "odradek.confined" $ | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/kafka/data }
            - { name: config, mountPath: /mnt/shared/config/server.properties, subPathExpr: $(POD).properties }
            - { name: tmp, mountPath: /tmp }
            {{- if $.Values.tls.secret }}
            - { name: tls, mountPath: /etc/odradek/tls }
            {{- end }}
            {{- if $tokenSecret }}
            - { name: metrics-token, mountPath: /etc/odradek/metrics }
            {{- end }}
            {{- range $index, $secret := $.Values.extraSecrets }}
            - { name: secret-{{ $index }}, mountPath: /etc/odradek/secrets/{{ $secret }} }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ $fullname }} } }
        - { name: tmp, emptyDir: {} }
        {{- with $.Values.tls.secret }}
        - { name: tls, secret: { secretName: {{ . }} } }
        {{- end }}
        {{- with $tokenSecret }}
        - { name: metrics-token, secret: { secretName: {{ quote . }}, items: [{ key: token, path: token }] } }
        {{- end }}
        {{- range $index, $secret := $.Values.extraSecrets }}
        - { name: secret-{{ $index }}, secret: { secretName: {{ quote $secret }} } }
        {{- end }}
  # This template is immutable, so claims.yaml defines the PVCs, which can grow. It only recreates a
  # deleted PVC.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "odradek.claim" (dict "storage" $pool.storage "size" (include "odradek.firstSize" $first)) | nindent 8 }}
{{- end }}

{{- define "odradek.confined" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: { drop: [ALL] }
{{- end }}
