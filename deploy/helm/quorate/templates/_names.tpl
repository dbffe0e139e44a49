{{/* The labels of all objects. */}}
{{- define "quorate.labels" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels of the nodes' pods, which those of the Jobs lack. */}}
{{- define "quorate.nodeLabels" -}}
{{ include "quorate.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* The host of a node, of a list of the root and the id. */}}
{{- define "quorate.host" -}}
{{ (first .).Release.Name }}-{{ last . }}.{{ (first .).Release.Namespace }}.svc
{{- end }}

{{/* The names that lead to any node, with commas and without IP addresses. deploy/helm/secure has the same list. */}}
{{- define "quorate.sharedHosts" -}}
{{- $hosts := list }}
{{- range list .Release.Name (print .Release.Name "-console") }}
{{- $inNamespace := print . "." $.Release.Namespace }}
{{- $hosts = concat $hosts (list . $inNamespace (print $inNamespace ".svc") (print $inNamespace ".svc.cluster.local")) }}
{{- end }}
{{- range .Values.hosts }}
{{- if not (include "quorate.isAddress" .) }}
{{- $hosts = append $hosts . }}
{{- end }}
{{- end }}
{{- join "," $hosts }}
{{- end }}

{{/* Not empty if the text is an IP address. */}}
{{- define "quorate.isAddress" -}}
{{ regexFind `^([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$` . }}
{{- end }}

{{/* The source of the archive's credentials; empty without an archive. Values that --reuse-values has kept may lack it. */}}
{{- define "quorate.archiveCredentials" -}}
{{ if (.Values.archive).url }}{{ .Values.archive.credentials | default "file" }}{{ end }}
{{- end }}

{{/* Not empty if the nodes have a ServiceAccount of their own. */}}
{{- define "quorate.hasAccount" -}}
{{ regexFind "web-identity|container" (include "quorate.archiveCredentials" .) }}
{{- end }}

{{- define "quorate.adminSecret" -}}
{{ .Values.adminSecret | default (print .Release.Name "-admin") }}
{{- end }}

{{/* A Secret whose key ca.crt has the authority. */}}
{{- define "quorate.authoritySecret" -}}
{{ .Release.Name }}-{{ eq .Values.tls.source "cert-manager" | ternary "tls-1" "tls" }}
{{- end }}

{{/* The data of the ConfigMap before this command, as YAML. It is empty for a new cluster, and under `helm template`. */}}
{{- define "quorate.before" -}}
{{- $exists := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- range until 9 }}
{{- if not $exists }}
{{- $exists = lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $.Release.Name (add1 .)) }}
{{- end }}
{{- end }}
{{- if $exists }}
{{- (lookup "v1" "ConfigMap" .Release.Namespace .Release.Name).data | default dict | toYaml }}
{{- end }}
{{- end }}

{{/* A size in MiB, of a list of the value's name and the value. */}}
{{- define "quorate.mebibytes" -}}
{{- $size := toString (last .) }}
{{- if not (regexMatch `^[0-9]{1,7}(\.[0-9]{1,3})?[MGT]i?$` $size) }}
{{- fail (printf "%s is %q, but must be a number with one of the units Mi, Gi, Ti, M, G and T, such as 1.5Gi" (first .) $size) }}
{{- end }}
{{- $units := dict "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "M" 1e6 "G" 1e9 "T" 1e12 }}
{{- divf (mulf (regexFind "[0-9.]+" $size) (get $units (regexFind "[MGT]i?" $size))) 1048576 | int64 }}
{{- end }}

{{- define "quorate.memoryMi" -}}
{{ include "quorate.mebibytes" (list "memory" .Values.memory) }}
{{- end }}

{{- define "quorate.storage" -}}
{{ .Values.storage.size }} of {{ .Values.storage.className | default "the default class" }}
{{- end }}
