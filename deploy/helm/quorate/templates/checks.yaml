{{- /* The refusals that the schema cannot express or explain. Nothing has changed when one of them fails. */}}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $nodes := int .Values.nodes }}
{{- $source := .Values.tls.source }}

{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" $name) }}
{{- fail (printf "the release is called %q, but its Services need a name of at most 40 letters, digits and hyphens that begins with a letter" $name) }}
{{- end }}
{{- if not .Values.image }}
{{- fail "image is not set: build one from deploy/Dockerfile, push it, and pass --set image=REGISTRY/quorate:TAG" }}
{{- end }}
{{- if lt (int (include "quorate.memoryMi" .)) 1280 }}
{{- fail (printf "memory is %s, but a node needs at least 1280Mi" .Values.memory) }}
{{- end }}
{{- if gt (int .Values.founders) $nodes }}
{{- fail (printf "founders is %v, but there are only %d nodes; lower it to that" .Values.founders $nodes) }}
{{- end }}
{{- range .Values.stopped }}
{{- if gt (int .) $nodes }}
{{- fail (printf "stopped has %v, but the nodes are 1 to %d" . $nodes) }}
{{- end }}
{{- end }}

{{- if eq $source "none" }}
{{- if ne .Values.service.type "ClusterIP" }}
{{- fail (printf "service.type is %s and tls.source is none, so strangers could read and delete everything; change one of them" .Values.service.type) }}
{{- end }}
{{- if .Values.adminSecret }}
{{- fail "adminSecret is set, but logins need TLS and tls.source is none; change one of them" }}
{{- end }}
{{- else if and .Values.monitoring.scrape (not .Values.monitoring.tokenSecret) }}
{{- fail "monitoring.scrape needs monitoring.tokenSecret, because a secured node shows its metrics only after a login" }}
{{- end }}

{{- $taken := `^(cluster\..*|node\..*|data\.dir|.*\.(listen|advertise)|http\.allowed_hosts|tls\.(mode|cert_file|key_file|ca_file)|auth\.admin_file)$` }}
{{- range $section, $keys := .Values.settings }}
{{- range $key, $_ := $keys }}
{{- if regexMatch $taken (print $section "." $key) }}
{{- fail (printf "settings has %s.%s, which the chart sets itself; values.yaml has the values that decide it" $section $key) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Each namespace has this ConfigMap. Without it, Helm cannot see the namespace, as under `helm template`. */}}
{{- if lookup "v1" "ConfigMap" $namespace "kube-root-ca.crt" }}
{{- $before := include "quorate.before" . | fromYaml }}
{{- if $before.nodes }}
{{- if ne $before.tls $source }}
{{- fail (printf "tls.source is %s, but the cluster runs with %s; a restarted node could not talk to the others" $source $before.tls) }}
{{- end }}
{{- if ne $before.storage (include "quorate.storage" .) }}
{{- fail (printf "storage is %s, but must stay %s; to enlarge the volumes, edit their claims" (include "quorate.storage" .) $before.storage) }}
{{- end }}
{{- range untilStep (int (add1 $before.nodes)) (int (add1 $nodes)) 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-%d" $name .) }}
{{- fail (printf "a new node needs an empty volume, but the claim data-%s-%d is left from an earlier node %d; delete the claim if `quorate node list` does not show that node" $name . .) }}
{{- end }}
{{- end }}
{{- end }}

{{- if eq $source "secret" }}
{{- $files := (lookup "v1" "Secret" $namespace (print $name "-tls")).data | default dict }}
{{- $needed := list "ca.crt" }}
{{- range until $nodes }}
{{- $needed = concat $needed (list (printf "node-%d.crt" (add1 .)) (printf "node-%d.key" (add1 .))) }}
{{- end }}
{{- range $needed }}
{{- if not (hasKey $files .) }}
{{- fail (printf "there is no Secret %s-tls with %s; `deploy/helm/secure %s %s DIRECTORY` makes it" $name . $namespace $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.adminSecret }}
{{- if not (hasKey ((lookup "v1" "Secret" $namespace .).data | default dict) "admin") }}
{{- fail (printf "adminSecret is %s, but there is no such Secret with the key admin" .) }}
{{- end }}
{{- end }}
{{- range .Values.secrets }}
{{- if not (lookup "v1" "Secret" $namespace .) }}
{{- fail (printf "secrets has %s, but there is no such Secret" .) }}
{{- end }}
{{- end }}
{{- end }}
