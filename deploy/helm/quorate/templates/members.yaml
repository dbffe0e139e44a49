{{- $before := include "quorate.before" . | fromYaml }}
{{- $members := list }}
{{- range until (int .Values.nodes) }}
{{- $members = append $members (printf "%d@%s:7500" (add1 .) (include "quorate.host" (list $ (add1 .)))) }}
{{- end }}
# A pod reads this when it starts, so a change restarts nothing. The next upgrade finds here what it changes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
data:
  nodes: {{ quote .Values.nodes }}
  members: {{ join "," $members | quote }}
  # Only these nodes may found a cluster. A founder that was removed returns as a node that joins.
  founders: {{ .Values.founders | default (min ($before.founders | default .Values.nodes) .Values.nodes) | quote }}
  tls: {{ .Values.tls.source }}
  storage: {{ include "quorate.storage" . | quote }}
  settings: {{ include "quorate.settings" . | sha256sum | quote }}
  {{- range .Values.stopped }}
  stopped-{{ . }}: "true"
  {{- end }}
