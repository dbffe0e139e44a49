{{- /* The refusals that the schema cannot express or explain. Nothing has changed when one of them fails. */}}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $nodes := int .Values.nodes }}
{{- $source := .Values.tls.source }}

{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" $name) }}
{{- fail (printf "the release is called %q, but its Services need a name of at most 40 letters, digits and hyphens that begins with a letter" $name) }}
{{- end }}
{{- if not .Values.image }}
{{- fail "image is not set: build one from deploy/Dockerfile, push it, and set image to REGISTRY/quorate:TAG" }}
{{- else if regexMatch `\s` .Values.image }}
{{- fail (printf "image is %q, but must have no spaces" .Values.image) }}
{{- end }}
{{- with regexFind `-Xm[xs]\S*|-XX:(MaxHeapSize|MaxDirectMemorySize|MaxRAM)\S*` (.Values.javaOptions | default "") }}
{{- fail (printf "javaOptions has %s, but a node must fit the limit of its pod; set memory instead" .) }}
{{- end }}
{{- if lt (int (include "quorate.memoryMi" .)) 1280 }}
{{- fail (printf "memory is %s, but a node needs at least 1280Mi" .Values.memory) }}
{{- end }}
{{- if lt (int (include "quorate.mebibytes" (list "storage.size" .Values.storage.size))) 1024 }}
{{- fail (printf "storage.size is %s, but a node needs at least 1Gi" .Values.storage.size) }}
{{- end }}
{{- $cpu := toString .Values.cpu }}
{{- if not (and (regexMatch `^([0-9]+m|[0-9]*\.?[0-9]+)$` $cpu) (regexMatch "[1-9]" $cpu)) }}
{{- fail (printf "cpu is %q, but must be a number of cores above 0, such as 2, 0.5 or 500m" $cpu) }}
{{- end }}
{{- $named := pick .Values "imagePullSecrets" "priorityClassName" "adminSecret" "secrets" "hosts" }}
{{- $_ := set $named "storage.className" .Values.storage.className }}
{{- $_ = set $named "monitoring.tokenSecret" .Values.monitoring.tokenSecret }}
{{- $_ = set $named "archive.secret" (.Values.archive).secret }}
{{- range $value, $names := $named }}
{{- range toStrings $names | compact }}
{{- if not (or (regexMatch "^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$" .) (and (eq $value "hosts") (include "quorate.isAddress" .))) }}
{{- fail (printf "%s has %q, but a name has only small letters, digits, and hyphens or dots between them, 253 at most; write it in full, without a wildcard or a port" $value .) }}
{{- end }}
{{- end }}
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

{{- $credentials := include "quorate.archiveCredentials" . }}
{{- if and $credentials (not (hasPrefix "s3://" .Values.archive.url)) }}
{{- fail "archive.url must be s3://bucket/prefix, since the pods share no directory; the address of a store goes into archive.endpoint" }}
{{- else if and (eq $credentials "file") (not .Values.archive.secret) }}
{{- fail "archive.url needs credentials: set archive.secret, or another source in archive.credentials" }}
{{- else if and (.Values.archive).serviceAccountAnnotations (not (include "quorate.hasAccount" .)) }}
{{- fail "archive.serviceAccountAnnotations needs archive.url, and web-identity or container in archive.credentials" }}
{{- end }}

{{- $taken := `^(cluster\..*|node\..*|data\.dir|.*\.(listen|advertise)|http\.allowed_hosts|tls\.(mode|cert_file|key_file|ca_file)|auth\.admin_file|archive\.(url|endpoint|region|credentials.*))$` }}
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
{{- $otherwise := "" }}
{{- if .Release.IsInstall }}
{{- $otherwise = printf ". The claims data-%s-N are left from an earlier release: install with its values, or under another name" $name }}
{{- if ne (int $before.nodes) $nodes }}
{{- fail (printf "nodes is %d, but the cluster has %s, and only an upgrade can change that%s" $nodes $before.nodes $otherwise) }}
{{- end }}
{{- end }}
{{- if ne $before.tls $source }}
{{- fail (printf "tls.source is %s, but must stay %s, since the cluster was founded with it%s" $source $before.tls $otherwise) }}
{{- end }}
{{- if ne $before.storage (include "quorate.storage" .) }}
{{- fail (printf "storage is %s, but must stay %s; to enlarge the volumes, edit their claims%s" (include "quorate.storage" .) $before.storage $otherwise) }}
{{- end }}
{{- range untilStep (int (add1 $before.nodes)) (int (add1 $nodes)) 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $namespace (printf "data-%s-%d" $name .) }}
{{- fail (printf "a new node needs an empty volume, but the claim data-%s-%d is left from an earlier node %d; delete the claim if `quorate node list` does not show that node" $name . .) }}
{{- end }}
{{- end }}

{{- if and (ne $source "none") (not .Values.adminSecret) (not (dig "data" "admin" "" (lookup "v1" "Secret" $namespace (print $name "-admin")))) }}
{{- /* An install takes over only those objects that Helm has made. */}}
{{- $cure := ternary "a Secret of another name, and set adminSecret" "a new Secret of that name" .Release.IsInstall }}
{{- fail (printf "the Secret %s-admin is gone, and the cluster would not know a new password; put an administrator's name:password under the key admin of %s" $name $cure) }}
{{- end }}

{{- /* Helm deletes this Job when it has seen its success. */}}
{{- if and .Release.IsUpgrade (ge $nodes (int $before.nodes)) (lookup "batch/v1" "Job" $namespace (print $name "-shrink")) }}
{{- fail (printf "nodes is %d, but an unfinished upgrade may have removed some; repeat that upgrade. To give it up, delete the Job %s-shrink, wait until `quorate node list` shows no leaving node, and set nodes to the number of members" $nodes $name) }}
{{- end }}

{{- /* Kubernetes replaces the pods from the highest id down. It waits for those that it has replaced, and ignores the others. */}}
{{- if and (ne $before.pod (include "quorate.podDigest" .)) (not .Values.acceptDowntime) }}
{{- $down := "" }}
{{- range until (int (min $nodes $before.nodes)) }}
{{- $podName := printf "%s-%d" $name (add1 .) }}
{{- $pod := lookup "v1" "Pod" $namespace $podName }}
{{- $ready := false }}
{{- range dig "status" "conditions" list $pod }}
{{- $ready = or $ready (and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp)) }}
{{- end }}
{{- if not $ready }}
{{- $down = $podName }}
{{- else if $down }}
{{- fail (printf "this upgrade would stop the pod %s while %s is not ready, so partitions could lose their majority; repair that pod first. If only this upgrade can repair it, add --set acceptDowntime=true" $podName $down) }}
{{- end }}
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
{{- $which := empty $before | ternary "" ", with the DIRECTORY of its first run" }}
{{- fail (printf "there is no Secret %s-tls with %s; `deploy/helm/secure %s %s DIRECTORY` makes it%s" $name . $namespace $name $which) }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.adminSecret }}
{{- if not (hasKey ((lookup "v1" "Secret" $namespace .).data | default dict) "admin") }}
{{- fail (printf "adminSecret is %s, but there is no such Secret with the key admin" .) }}
{{- end }}
{{- end }}
{{- if eq $credentials "file" }}
{{- if not (hasKey ((lookup "v1" "Secret" $namespace .Values.archive.secret).data | default dict) "credentials") }}
{{- fail (printf "archive.secret is %s, but there is no such Secret with the key credentials" .Values.archive.secret) }}
{{- end }}
{{- end }}
{{- range .Values.secrets }}
{{- if not (lookup "v1" "Secret" $namespace .) }}
{{- fail (printf "secrets has %s, but there is no such Secret" .) }}
{{- end }}
{{- end }}
{{- end }}
