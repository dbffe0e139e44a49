{{- $name := .Release.Name }}
{{- if and (ne .Values.tls.source "none") (not .Values.adminSecret) }}
{{- $existing := (lookup "v1" "Secret" .Release.Namespace (print $name "-admin")).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-admin
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  # The volumes outlive the release, and this is their password.
  annotations: {helm.sh/resource-policy: keep}
data:
  admin: {{ $existing.admin | default (print "admin:" (randAlphaNum 32) | b64enc) }}
{{- end }}
{{- if eq .Values.tls.source "cert-manager" }}
---
# An authority can issue a certificate for any node or user, so the cluster shares none with other programs.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-authority
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: Quorate {{ $name }}
  secretName: {{ $name }}-authority
  duration: 87600h
  # With a new key, the renewed authority would not vouch for the certificates that are in use.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  ca: {secretName: {{ $name }}-authority}
{{- $names := append (include "quorate.sharedHosts" . | splitList ",") "localhost" }}
{{- $addresses := list "127.0.0.1" }}
{{- range .Values.hosts }}
{{- if include "quorate.isAddress" . }}
{{- $addresses = append $addresses . }}
{{- end }}
{{- end }}
{{- /* All nine, because a further volume would restart the pods when the cluster grows. */}}
{{- range untilStep 1 10 1 }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ . }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
spec:
  commonName: node {{ . }}
  secretName: {{ $name }}-tls-{{ . }}
  uris: ["urn:quorate:{{ $name }}:node:{{ . }}"]
  dnsNames: {{ prepend $names (include "quorate.host" (list $ .)) | toJson }}
  ipAddresses: {{ toJson $addresses }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {name: {{ quote $name }}}
{{- end }}
{{- end }}
{{- if include "quorate.hasAccount" . }}
---
# The cloud gives the archive's credentials to the pods of this account. It has no right in Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations: {{ .Values.archive.serviceAccountAnnotations | default dict | toJson }}
{{- end }}
