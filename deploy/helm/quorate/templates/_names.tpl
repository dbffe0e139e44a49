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

{{/* The names that lead to any node, with commas. deploy/helm/secure has the same list. */}}
{{- define "quorate.sharedHosts" -}}
{{- $hosts := list }}
{{- range list .Release.Name (print .Release.Name "-console") }}
{{- $inNamespace := print . "." $.Release.Namespace }}
{{- $hosts = concat $hosts (list . $inNamespace (print $inNamespace ".svc") (print $inNamespace ".svc.cluster.local")) }}
{{- end }}
{{- concat $hosts (.Values.hosts | default list) | join "," }}
{{- end }}

{{- define "quorate.adminSecret" -}}
{{ .Values.adminSecret | default (print .Release.Name "-admin") }}
{{- end }}

{{/* A Secret whose key ca.crt has the authority. */}}
{{- define "quorate.authoritySecret" -}}
{{ .Release.Name }}-{{ eq .Values.tls.source "cert-manager" | ternary "tls-1" "tls" }}
{{- end }}

{{/* The data of the ConfigMap before this upgrade, as YAML. It is empty at an install, and under `helm template`. */}}
{{- define "quorate.before" -}}
{{ (lookup "v1" "ConfigMap" .Release.Namespace .Release.Name).data | default dict | toYaml }}
{{- end }}

{{- define "quorate.memoryMi" -}}
{{ mul (regexFind "[0-9]+" .Values.memory) (hasSuffix "Gi" .Values.memory | ternary 1024 1) }}
{{- end }}

{{- define "quorate.storage" -}}
{{ .Values.storage.size }} of {{ .Values.storage.className | default "the default class" }}
{{- end }}
