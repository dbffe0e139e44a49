{{/* The part of a pod's spec that nodes and Jobs share. It meets the Pod Security Standard "restricted". */}}
{{- define "quorate.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  {{- if ne (toString .Values.userId) "assigned" }}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" }}
  {{ . }}: {{ $.Values.userId | default 7400 | int64 }}
  {{- end }}
  {{- end }}
  # Otherwise each start would open the data directory to the group.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "quorate.container" -}}
image: {{ quote .Values.image }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "quorate.limits" -}}
{ {{- with .Values.cpuLimit }}cpu: {{ quote . }}, {{ end }}memory: {{ .Values.memory }}}
{{- end }}

{{- define "quorate.jobMetadata" -}}
labels: {{ merge (include "quorate.labels" . | fromYaml) ((.Values.jobs).labels | default dict) (.Values.podLabels | default dict) | toJson }}
{{- with (.Values.jobs).annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "quorate.jobContainer" -}}
{{ include "quorate.container" . }}
# Only the user 7400 may enter the image's own directory.
workingDir: /tmp
resources:
  requests: {{ merge (dict) ((.Values.jobs).requests | default dict) (dict "cpu" "100m" "memory" "256Mi") | toJson }}
  # The limits are those of a node, since a Job tries the node's javaOptions.
  limits: {{ include "quorate.limits" . }}
{{- end }}

{{/* The mounts and the volumes of the values "secrets", "archive.secret", "links.secret" and "podLogins". */}}
{{- define "quorate.secretMounts" -}}
{{- range $index, $secret := .Values.secrets }}
- {name: secret-{{ $index }}, mountPath: /etc/quorate/secrets/{{ $secret }}, readOnly: true}
{{- end }}
{{- if eq (include "quorate.archiveCredentials" .) "file" }}
- {name: archive, mountPath: /etc/quorate/archive, readOnly: true}
{{- end }}
{{- if (.Values.links).secret }}
- {name: links, mountPath: /etc/quorate/links, readOnly: true}
{{- end }}
{{- if .Values.podLogins }}
- {name: kubernetes, mountPath: /etc/quorate/kubernetes, readOnly: true}
{{- end }}
{{- end }}

{{- define "quorate.secretVolumes" -}}
{{- range $index, $secret := .Values.secrets }}
- {name: secret-{{ $index }}, secret: {secretName: {{ quote $secret }}, defaultMode: 0440}}
{{- end }}
{{- if eq (include "quorate.archiveCredentials" .) "file" }}
- {name: archive, secret: {secretName: {{ quote .Values.archive.secret }}, defaultMode: 0440}}
{{- end }}
{{- with (.Values.links).secret }}
- {name: links, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
{{- end }}
{{- if .Values.podLogins }}
- name: kubernetes
  projected:
    defaultMode: 0440
    sources:
      - serviceAccountToken: {path: token}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- end }}

{{/* The nodes' auth.issuer_origins, separated by commas. */}}
{{- define "quorate.issuerOrigins" -}}
{{- $origins := ((.Values.settings).auth).issuer_origins | default list | toStrings }}
{{- if .Values.podLogins }}
{{- $origins = append $origins "https://kubernetes.default.svc;ca_file=/etc/quorate/kubernetes/ca.crt;token_file=/etc/quorate/kubernetes/token" }}
{{- end }}
{{- join "," $origins }}
{{- end }}

{{/* It changes when the pods would restart. nodes.yaml has their template. */}}
{{- define "quorate.podDigest" -}}
{{ include "quorate.nodePod" . | fromYaml | toJson | sha256sum }}
{{- end }}

{{/* The variables of a node. They need ID before them. A change restarts the pods, so none depends on the number of nodes. */}}
{{- define "quorate.environment" -}}
- {name: QUORATE_CLUSTER_ID, value: {{ include "quorate.name" . | quote }}}
- {name: QUORATE_NODE_ID, value: $(ID)}
# The root of a volume is open to the group, and has lost+found.
- {name: QUORATE_DATA_DIR, value: /var/lib/quorate/data}
- {name: QUORATE_CLIENT_LISTEN, value: "0.0.0.0:7400"}
- {name: QUORATE_CLIENT_ADVERTISE, value: "{{ include "quorate.host" (list . "$(ID)") }}:7400"}
- {name: QUORATE_PEER_LISTEN, value: "0.0.0.0:7500"}
- {name: QUORATE_HTTP_LISTEN, value: "0.0.0.0:7600"}
- {name: QUORATE_HTTP_ALLOWED_HOSTS, value: {{ include "quorate.sharedHosts" . | quote }}}
- {name: QUORATE_KAFKA_LISTEN, value: "0.0.0.0:9092"}
- {name: QUORATE_LOG_FORMAT, value: {{ .Values.logFormat }}}
- {name: QUORATE_JAVA_OPTS, value: {{ .Values.javaOptions | default "" | replace "$" "$$" | quote }}}
{{- if ne .Values.tls.source "none" }}
- {name: QUORATE_TLS_CA_FILE, value: /etc/quorate/tls/ca.crt}
- {name: QUORATE_TLS_CERT_FILE, value: /etc/quorate/tls/node-$(ID).crt}
- {name: QUORATE_TLS_KEY_FILE, value: /etc/quorate/tls/node-$(ID).key}
- {name: QUORATE_AUTH_ADMIN_FILE, value: /etc/quorate/admin/admin}
{{- else }}
- {name: QUORATE_SECURITY_ALLOW_OPEN, value: "true"}
{{- end }}
{{- if (.Values.links).secret }}
- {name: QUORATE_LINKS_SOURCES_DIR, value: /etc/quorate/links}
{{- end }}
{{- with include "quorate.archiveCredentials" . }}
- {name: QUORATE_ARCHIVE_CREDENTIALS, value: {{ . }}}
{{- if eq . "file" }}
- {name: QUORATE_ARCHIVE_CREDENTIALS_FILE, value: /etc/quorate/archive/credentials}
{{- end }}
{{- range $key := list "url" "endpoint" "region" "encryption" "kmsKey" "proxy" }}
{{- with get $.Values.archive $key }}
- {name: QUORATE_ARCHIVE_{{ snakecase $key | upper }}, value: {{ replace "$" "$$" . | quote }}}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The value "settings" as options of `quorate server`, in a JSON array. Kubernetes reads $$ as $, and $(NAME) as a variable. */}}
{{- define "quorate.settings" -}}
{{- $options := list }}
{{- $settings := deepCopy (.Values.settings | default dict) }}
{{- with include "quorate.issuerOrigins" . }}
{{- $settings = mergeOverwrite $settings (dict "auth" (dict "issuer_origins" .)) }}
{{- end }}
{{- range $section, $keys := $settings }}
{{- range $key, $value := $keys }}
{{- if kindIs "slice" $value }}
{{- $value = join "," $value }}
{{- else if not (kindIs "string" $value) }}
{{- /* print would write a large number with an exponent. */}}
{{- $value = toJson $value }}
{{- end }}
{{- $options = append $options (printf "--set=%s.%s=%s" $section $key $value | replace "$" "$$") }}
{{- end }}
{{- end }}
{{- toJson $options }}
{{- end }}

{{/* The template of a Job that gives the cluster its number of nodes. */}}
{{- define "quorate.resize" -}}
{{- $secured := ne .Values.tls.source "none" -}}
metadata:
  {{- include "quorate.jobMetadata" . | nindent 2 }}
spec:
  {{- include "quorate.pod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: resize
      {{- include "quorate.jobContainer" . | nindent 6 }}
      command:
        - sh
        - -ec
        - |
          {{- if $secured }}
          admin=$(cat /etc/quorate/admin)
          export QUORATE_CA_FILE=/etc/quorate/ca.crt QUORATE_USER="${admin%%:*}" QUORATE_PASSWORD="${admin#*:}"
          {{- end }}
          exec quorate cluster resize {{ .Values.nodes }} --peer '{{ include "quorate.host" (list . "{id}") }}:7500' \
            --bootstrap {{ include "quorate.name" . }}.{{ .Release.Namespace }}.svc{{ if .Values.ignoreZones }} --ignore-zones{{ end }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        {{- if $secured }}
        - {name: login, mountPath: /etc/quorate, readOnly: true}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- if $secured }}
    - name: login
      projected:
        defaultMode: 0440
        sources:
          - secret: {name: {{ include "quorate.authoritySecret" . }}, items: [{key: ca.crt, path: ca.crt}]}
          - secret: {name: {{ include "quorate.adminSecret" . | quote }}, items: [{key: admin, path: admin}]}
    {{- end }}
{{- end }}
