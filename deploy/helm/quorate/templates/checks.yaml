{{- /* The refusals that the schema cannot express or explain. Nothing has changed when one of them fails. */}}
{{- $name := include "quorate.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $nodes := int .Values.nodes }}
{{- $source := .Values.tls.source }}

{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" $name) }}
{{- fail (printf "the cluster is called %q, but its Services need a name of at most 40 letters, digits and hyphens that begins with a letter; fullnameOverride gives it another" $name) }}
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
{{- with .Values.cpuLimit }}
{{- if or (not (regexMatch `^([0-9]+m|[0-9]*\.?[0-9]+)$` (toString .))) (lt (include "quorate.number" . | float64) (include "quorate.number" $cpu | maxf 0.1)) }}
{{- fail (printf "cpuLimit is %q, but must be a number of cores that is at least cpu, %s, and at least 100m" (toString .) $cpu) }}
{{- end }}
{{- end }}
{{- $external := .Values.external | default dict }}
{{- $named := pick .Values "serviceAccountName" "imagePullSecrets" "priorityClassName" "adminSecret" "secrets" "hosts" }}
{{- $_ := set $named "storage.className" .Values.storage.className }}
{{- $_ = set $named "monitoring.tokenSecret" .Values.monitoring.tokenSecret }}
{{- $_ = set $named "archive.secret" (.Values.archive).secret }}
{{- $_ = set $named "links.secret" (.Values.links).secret }}
{{- $_ = set $named "external.domain" $external.domain }}
{{- $_ = set $named "external.host" $external.host }}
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
{{- if and .Values.gitOps (not (and .Values.founders (or .Values.adminSecret (eq $source "none")))) }}
{{- fail "gitOps needs founders and, with TLS, adminSecret: `helm template` remembers neither the first number of nodes nor a password" }}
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
{{- if $external.type }}
{{- fail "external.type is set and tls.source is none, so strangers could read and delete everything; change one of them" }}
{{- end }}
{{- if .Values.podLogins }}
{{- fail "podLogins is set, but logins need TLS and tls.source is none; change one of them" }}
{{- end }}
{{- if .Values.adminSecret }}
{{- fail "adminSecret is set, but logins need TLS and tls.source is none; change one of them" }}
{{- end }}
{{- else if and .Values.monitoring.scrape (not .Values.monitoring.tokenSecret) }}
{{- fail "monitoring.scrape needs monitoring.tokenSecret, because a secured node shows its metrics only after a login" }}
{{- end }}

{{- if eq ($external.type | default "") "NodePort" }}
{{- if or (not $external.host) $external.domain }}
{{- fail "external.type NodePort needs external.host, which leads to the workers, and no external.domain" }}
{{- end }}
{{- else if and $external.type (or (not $external.domain) $external.host) }}
{{- fail (printf "external.type %s needs external.domain, in which each node gets a name, and no external.host" $external.type) }}
{{- else if and (eq ($external.type | default "") "TLSRoute") (not ($external.gateway).name) }}
{{- fail "external.type TLSRoute needs external.gateway.name" }}
{{- end }}

{{- $credentials := include "quorate.archiveCredentials" . }}
{{- if and $credentials (not (regexMatch "^(s3|gs|azure)://" .Values.archive.url)) }}
{{- fail "archive.url must be s3://bucket/prefix, gs://bucket/prefix or azure://account/container/prefix, since the pods share no directory; the address of a store goes into archive.endpoint" }}
{{- else if and (eq $credentials "file") (not .Values.archive.secret) }}
{{- fail "archive.url needs credentials: set archive.secret, or another source in archive.credentials" }}
{{- else if and (.Values.archive).serviceAccountAnnotations (not (include "quorate.hasAccount" .)) }}
{{- fail "archive.serviceAccountAnnotations needs archive.url, workload-identity, web-identity or container in archive.credentials, and no serviceAccountName" }}
{{- end }}

{{- $taken := `^(cluster\..*|node\..*|data\.dir|.*\.(listen|listeners|advertise)|http\.allowed_hosts|tls\.(mode|cert_file|key_file|ca_file)|auth\.admin_file|links\.sources_dir|archive\.(url|endpoint|region|credentials.*|encryption|kms_key|proxy))$` }}
{{- range $section, $keys := .Values.settings }}
{{- range $key, $_ := $keys }}
{{- if regexMatch $taken (print $section "." $key) }}
{{- fail (printf "settings has %s.%s, which the chart sets itself; values.yaml has the values that decide it" $section $key) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Each namespace has this ConfigMap. Without it, Helm cannot see the namespace, as under `helm template`. */}}
{{- $sees := lookup "v1" "ConfigMap" $namespace "kube-root-ca.crt" }}
{{- $before := include "quorate.before" . | fromYaml }}
{{- if and (gt $nodes 9) (not $before.nodes) (or $sees (not .Values.founders)) }}
{{- fail (printf "nodes is %d, but a cluster begins with at most 9; install with 9, and then upgrade" $nodes) }}
{{- end }}

{{- if $sees }}
{{- $kubectl := print "kubectl -n " $namespace }}
{{- $claims := include "quorate.claims" . | fromJson }}
{{- $set := lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- $owner := dig "metadata" "labels" "app.kubernetes.io/instance" $name (lookup "v1" "Service" $namespace $name) }}
{{- if ne $owner $name }}
{{- fail (printf "the Service %s belongs to %s; give this cluster another name, by that of the release or by fullnameOverride" $name $owner) }}
{{- end }}
{{- if and .Release.IsUpgrade (not $set) }}
{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
{{- $is := merge (dict) (.metadata.labels | default dict) (.metadata.annotations | default dict) (dict "quorate.io/chart" $.Chart.Name) }}
{{- if and (eq (get $is "app.kubernetes.io/name") "quorate") (eq (get $is "meta.helm.sh/release-name") $.Release.Name) (eq (get $is "quorate.io/chart") $.Chart.Name) }}
{{- fail (printf "this upgrade would replace the cluster %s by an empty one called %s; set fullnameOverride to %s" .metadata.name $name .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Kubernetes would take the StatefulSet, and then refuse its pods. */}}
{{- if not (or $before.nodes .Values.cpuLimit) }}
{{- $default := "" }}
{{- range (lookup "v1" "LimitRange" $namespace "").items }}
{{- range .spec.limits }}
{{- $default = dig "default" "cpu" $default . }}
{{- end }}
{{- end }}
{{- if and $default (lt (include "quorate.number" $default | float64) (include "quorate.number" $cpu | float64)) }}
{{- fail (printf "a LimitRange gives each container a limit of %s, but cpu is %s; set cpuLimit" $default $cpu) }}
{{- end }}
{{- range (lookup "v1" "ResourceQuota" $namespace "").items }}
{{- if and (dig "hard" "limits.cpu" "" .spec) (not (or $default .spec.scopes .spec.scopeSelector)) }}
{{- fail (printf "the ResourceQuota %s admits no pod without a limit of processor time; set cpuLimit" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A StatefulSet takes a claim of its name as it is, and its own template for claims cannot change. */}}
{{- $size := include "quorate.number" .Values.storage.size | float64 }}
{{- $class := .Values.storage.className | default "" }}
{{- $shrinks := lt $size (splitList " " ($before.storage | default "0") | first | include "quorate.number" | float64) }}
{{- $stuck := list }}
{{- range $claim, $has := $claims }}
{{- if and (not $has.bound) $class (ne ($has.class | default "") $class) }}
{{- $stuck = append $stuck (print "pvc/" $claim) }}
{{- else if and $has.bound $shrinks (lt $size (include "quorate.number" $has.size | float64)) }}
{{- fail (printf "storage.size is %s, but the claim %s has %s, and a volume cannot shrink" $.Values.storage.size $claim $has.size) }}
{{- end }}
{{- end }}
{{- $obstacles := list }}
{{- range dig "spec" "volumeClaimTemplates" list $set }}
{{- if or (ne $size (include "quorate.number" .spec.resources.requests.storage | float64)) (ne $class (.spec.storageClassName | default "")) }}
{{- $obstacles = list (print "statefulset/" $name) }}
{{- end }}
{{- end }}
{{- if or $obstacles (and $stuck (not $set)) }}
{{- fail (printf "storage is %s, but Kubernetes cannot change that in a StatefulSet, nor the class of a claim. Run `%s delete %s --cascade=orphan`, which stops no pod and deletes no volume, and repeat this command" (include "quorate.storage" .) $kubectl (concat $obstacles $stuck | join " ")) }}
{{- end }}

{{- if $before.nodes }}
{{- $otherwise := "" }}
{{- if .Release.IsInstall }}
{{- $otherwise = printf ". The claims data-%s-N are left from an earlier release: install with its values or under another name, or delete the claims with their data" $name }}
{{- if ne (int $before.nodes) $nodes }}
{{- fail (printf "nodes is %d, but the cluster has %s, and only an upgrade can change that%s" $nodes $before.nodes $otherwise) }}
{{- end }}
{{- end }}
{{- if ne $before.tls $source }}
{{- fail (printf "tls.source is %s, but must stay %s, since the cluster was founded with it%s" $source $before.tls $otherwise) }}
{{- end }}
{{- range untilStep (int (add1 $before.nodes)) (int (add1 $nodes)) 1 }}
{{- if dig (printf "data-%s-%d" $name .) "bound" "" $claims }}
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

{{- $files := (lookup "v1" "Secret" $namespace (print $name "-tls")).data | default dict }}
{{- if and (eq $source "secret") (or $files (not (include "quorate.hasParent" .))) }}
{{- $secure := printf "deploy/helm/secure%s" (gt $nodes 9 | ternary (print " -n " $nodes) "") }}
{{- $needed := list "ca.crt" }}
{{- range until $nodes }}
{{- $needed = concat $needed (list (printf "node-%d.crt" (add1 .)) (printf "node-%d.key" (add1 .))) }}
{{- end }}
{{- if $external.type }}
{{- $hosts := concat (.Values.hosts | default list) (list (include "quorate.externalHost" (list . 0)) (include "quorate.externalHost" (list . "{id}"))) }}
{{- $secure = printf "%s -h '%s'" $secure (uniq $hosts | join ",") }}
{{- end }}
{{- $cure := printf "`%s %s %s DIRECTORY` makes it%s" $secure $namespace $name (empty $files | and (empty $before) | ternary "" ", with the DIRECTORY of its first run") }}
{{- range $needed }}
{{- if not (hasKey $files .) }}
{{- fail (printf "there is no Secret %s-tls with %s; %s" $name . $cure) }}
{{- end }}
{{- end }}
{{- /* A certificate has its names as plain text, and its addresses as bytes. */}}
{{- if and $external.type (not (include "quorate.isAddress" ($external.host | default ""))) (not ((.Values.settings).tls).client_cert_file) }}
{{- range $id := untilStep 1 (add1 $nodes | int) 1 }}
{{- $certificate := get $files (printf "node-%d.crt" $id) | b64dec | regexFind `[A-Za-z0-9+/=\s]{200,}` | nospace | b64dec }}
{{- range list (include "quorate.externalHost" (list $ $id)) (include "quorate.externalHost" (list $ 0)) }}
{{- if not (or (contains . $certificate) (contains (regexReplaceAll "^[^.]+" . "*") $certificate)) }}
{{- fail (printf "clients outside need a certificate of node %d that names %s; %s" $id . $cure) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if not (include "quorate.hasParent" .) }}
{{- with include "quorate.missing" . }}
{{- fail (trim .) }}
{{- end }}
{{- end }}
{{- end }}
