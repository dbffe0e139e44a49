{{- $name := .Release.Name }}
{{- $before := include "quorate.before" . | fromYaml }}
{{- $nodes := int .Values.nodes }}
{{- $nodesBefore := $before.nodes | default $nodes | int }}

{{- $settings := include "quorate.settings" . }}
{{- if and .Values.settings (ne (sha256sum $settings) ($before.settings | default "")) }}
# Only the node knows its keys and their ranges. It is asked before any pod changes.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check-settings
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        {{- include "quorate.labels" . | nindent 8 }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.jobResources" . | nindent 10 }}
          command: [sh, -c, 'exec quorate server --show-config "$@" >/dev/null', check]
          args: {{ $settings }}
          env:
            - {name: ID, value: "1"}
            - {name: QUORATE_CLUSTER_NODES, value: "1@{{ include "quorate.host" (list . 1) }}:7500"}
            {{- include "quorate.environment" . | nindent 12 }}
          volumeMounts: [{name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
{{- end }}

{{- /* An upgrade deletes the Job of the one before, so it takes over that Job's unfinished work. */}}
{{- $grows := gt $nodes $nodesBefore }}
{{- range (lookup "batch/v1" "Job" .Release.Namespace "").items }}
{{- if and (regexMatch (printf "^%s-grow-[0-9]+$" $name) .metadata.name) (not (dig "status" "succeeded" 0 .)) }}
{{- $grows = true }}
{{- end }}
{{- end }}

{{- if lt $nodes $nodesBefore }}
---
# The pods of the removed nodes must run until their replicas have moved. If this Job fails, the upgrade changes nothing.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-shrink
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    {{- include "quorate.resize" . | nindent 4 }}
{{- else if $grows }}
---
# This is no hook: under --wait, a hook would run only when the new pods are ready, and they wait for this Job.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-grow-{{ .Release.Revision }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  template:
    {{- include "quorate.resize" . | nindent 4 }}
{{- end }}
