{{- $before := include "quorate.before" . | fromYaml }}
{{- $members := list }}
{{- range until (int .Values.nodes) }}
{{- $members = append $members (printf "%d@%s:7500" (add1 .) (include "quorate.host" (list $ (add1 .)))) }}
{{- end }}
# A pod reads this when it starts, so a change restarts nothing. The next upgrade finds here what it changes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  # The volumes outlive the release, and the next install must fit them.
  annotations: {helm.sh/resource-policy: keep}
data:
  nodes: {{ quote .Values.nodes }}
  members: {{ join "," $members | quote }}
  # Only these nodes may found a cluster. A founder that was removed returns as a node that joins.
  founders: {{ .Values.founders | default (min ($before.founders | default .Values.nodes) .Values.nodes) | quote }}
  # After this time, in seconds since 1970, a node on an empty volume waits for the others.
  found-until: {{ include "quorate.foundUntil" . | quote }}
  tls: {{ .Values.tls.source }}
  storage: {{ include "quorate.storage" . | quote }}
  pod: {{ include "quorate.podDigest" . | quote }}
  {{- /* Each node has a key, because an install may not remove the keys of a kept ConfigMap. */}}
  {{- range until (int .Values.nodes) }}
  stopped-{{ add1 . }}: {{ has (add1 . | toString) (toStrings $.Values.stopped) | ternary "true" "" | quote }}
  {{- end }}
