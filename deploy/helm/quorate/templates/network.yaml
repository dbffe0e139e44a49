{{- $name := include "quorate.name" . }}
{{- /* Istio would take the names of the ports for plain gRPC and HTTP. */}}
{{- $tls := ne .Values.tls.source "none" | ternary ", appProtocol: tls" "" }}
# The first address of clients. It leads to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "quorate.nodeLabels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7400{{ $tls }}}
    - {name: http, port: 7600{{ $tls }}}
    - {name: kafka, port: 9092{{ $tls }}}
---
# It includes the nodes that are not ready, so that a cluster without a majority can be asked why.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-console
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  sessionAffinity: ClientIP
  selector:
    {{- include "quorate.nodeLabels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7400{{ $tls }}}
    - {name: http, port: 7600{{ $tls }}}
{{- range until (int .Values.nodes) }}
---
# The address of one node. Unlike that of a pod it never changes, so no peer or client waits for a cache of DNS after a restart.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ add1 . }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
spec:
  # A node gets ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.nodeLabels" $ | nindent 4 }}
    apps.kubernetes.io/pod-index: {{ add1 . | quote }}
  ports:
    - {name: grpc, port: 7400{{ $tls }}}
    - {name: peer, port: 7500{{ $tls }}}
    - {name: http, port: 7600{{ $tls }}}
    - {name: kafka, port: 9092{{ $tls }}}
{{- end }}
{{- if ne (toString .Values.networkPolicy) "false" }}
{{- $policy := kindIs "map" .Values.networkPolicy | ternary .Values.networkPolicy dict }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.nodeLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7400}, {port: 7600}, {port: 9092}]
      {{- if kindIs "slice" $policy.clients }}
      from:
        # The nodes forward requests to each other, and the Jobs are clients.
        - podSelector:
            matchLabels:
              {{- include "quorate.labels" . | nindent 14 }}
        {{- range $policy.clients }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
    - ports: [{port: 7500}]
      from:
        - podSelector:
            matchLabels:
              {{- include "quorate.nodeLabels" . | nindent 14 }}
    {{- /* A rule with an empty list of sources would admit all. */}}
    {{- if and (.Values.external).type (ne (toJson $policy.externalClients) "[]") }}
    - ports: [{port: 9094}]
      {{- if kindIs "slice" $policy.externalClients }}
      from: {{ toJson $policy.externalClients }}
      {{- end }}
    {{- end }}
{{- if $policy.egress }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-egress
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.labels" . | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "quorate.nodeLabels" . | nindent 14 }}
    # The servers of DNS have other labels and addresses in each distribution.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- with include "quorate.archiveCredentials" . }}
    {{- $store := urlParse ($.Values.archive.proxy | default $.Values.archive.endpoint | default "https://cloud") }}
    # A policy cannot name a host, so these ports are open to any address: that of the store or its proxy, and those of its credentials.
    - ports:
        - port: {{ regexFind ":[0-9]+$" $store.host | trimPrefix ":" | default (eq $store.scheme "http" | ternary 80 443) }}
        {{- if and (eq . "workload-identity") (hasPrefix "gs://" $.Values.archive.url) }}
        # GKE's metadata server has one of these, depending on the network plugin.
        - port: 80
        - port: 988
        {{- else if ne . "file" }}
        - port: {{ hasSuffix "identity" . | ternary 443 80 }}
        {{- end }}
    {{- end }}
    {{- if and (.Values.links).secret (.Values.links).ports }}
    # These ports are open to any address. A node calls only the addresses that the file of a source allows.
    - ports:
        {{- range .Values.links.ports }}
        - port: {{ int . }}
        {{- end }}
    {{- end }}
    {{- with include "quorate.issuerOrigins" . }}
    # The same for the issuers. A policy sees Kubernetes at the port behind its Service, which is mostly 443 or 6443.
    - ports:
        {{- range splitList "," . | compact }}
        - port: {{ regexFind ":[0-9]+/?$" (splitList ";" . | first | trim) | trimAll ":/" | default 443 }}
        {{- end }}
        {{- if $.Values.podLogins }}
        - port: 6443
        {{- end }}
    {{- end }}
{{- end }}
{{- end }}
