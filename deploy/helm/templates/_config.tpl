{{- /* The keys of zoo.cfg that other values than `config` stand for. */}}
{{- define "okapi.config" -}}
# The name of a new pod cannot be resolved at once.
quorumListenOnAllIPs: true
fastleader.maxNotificationInterval: 2000
# Also for `--reuse-values`, which keeps the `config` of the first installation.
readyDelayMs: 30000
{{- $names := list }}
{{- range .domains }}{{ $names = append $names (print $.name .) }}{{ end }}
http.allowedHosts: {{ join "," $names | quote }}
{{- with .tls }}
{{- if .secret }}
{{- $peer := empty $.peer | ternary "tls" "peer" }}
secureClientPort: 2281
ssl.trustStore.location: /secrets/tls/{{ .trustStore }}
client.certReload: true
sslQuorum: true
ssl.quorum.trustStore.location: /secrets/{{ $peer }}/{{ .quorumTrustStore }}
ssl.quorum.hostnameVerification: true
ssl.quorum.allowAnyMemberAddress: true
sslQuorumReloadCertFiles: true
{{- range $prefix, $secret := dict "ssl" "tls" "ssl.quorum" $peer }}
{{ $prefix }}.keyStore.location: /secrets/{{ $secret }}/{{ $.tls.keyStore }}
{{- with $.tls.crl }}
{{ $prefix }}.crl.location: /secrets/tls/{{ . }}
{{- end }}
{{- with $.tls.keyStorePassword }}
{{ $prefix }}.keyStore.passwordPath: /secrets/tls/{{ . }}
{{- end }}
{{- with $.tls.trustStorePassword }}
{{ $prefix }}.trustStore.passwordPath: /secrets/tls/{{ . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if .jaas.secret }}
authProvider.sasl: org.apache.zookeeper.server.auth.SASLAuthenticationProvider
sessionRequireClientSASLAuth: {{ .jaas.required }}
{{- else if .jaas.required }}
{{- fail "jaas.required=true: no client could authenticate; set jaas.secret" }}
{{- end }}
{{- if .token.secret }}
http.tokenFile: /secrets/token/{{ .token.key }}
{{- end }}
{{- if .backup.enabled }}
admin.snapshot.enabled: true
{{- end }}
{{- if .hasMetricsPort }}
metricsProvider.httpPort: 7000
{{- end }}
{{- if regexMatch "^[0-9]+$" (toString .config.declaredSize) }}
{{- fail "config.declaredSize is not accepted: the members would not follow the pods; set replicaCount" }}
{{- else if not .staticBy }}
declaredSize: statefulset/{{ .name }}
{{- else if .restore.source }}
standaloneEnabled: false
{{- end }}
{{- end }}

{{- /*
Adds the keys of zoo.cfg to the values, by the names of their variables: `liveKeys` for those that
reload, and `startKeys` for the others. Takes the root and the values.
*/}}
{{- define "okapi.sortKeys" -}}
{{- $v := last . }}
{{- $reloads := (first .).Files.Get "live-keys.yaml" | fromYaml }}
{{- /* A zoo.cfg of the user's own would not name the file. */}}
{{- $hasOwnFile := list $v.extraVolumeMounts $v.extraEnvVars | toJson | regexMatch "\"(/conf/zoo\\.cfg|ZOO_CONF_DIR|ZOOCFGDIR)\"" }}
{{- $hasOwnFile = or $hasOwnFile (toJson $v.initContainers | contains "\"mountPath\":\"/conf\"") }}
{{- $_ := merge $v (dict "hasLiveKeys" (not $hasOwnFile) "liveKeys" dict "startKeys" dict) }}
{{- range $keys := list (include "okapi.config" $v | fromYaml) $v.config }}
{{- range $key, $value := $keys }}
{{- $name := regexReplaceAll "[.-]" $key "_" | print "ZOO_CFG_" }}
{{- /* Helm would write 4194304 as 4.194304e+06. */}}
{{- $text := kindIs "string" $value | ternary $value (toJson $value) }}
{{- $isLive := and $v.hasLiveKeys (hasKey $reloads $name) }}
{{- if and $isLive (trim $text) }}{{ $_ := set $v.liveKeys $name (trim $text) }}
{{- else if $isLive }}{{ $_ := unset $v.liveKeys $name }}
{{- else }}{{ $_ := set $v.startKeys $name $text }}
{{- end }}
{{- end }}
{{- end }}
{{- range $v.extraEnvVars }}{{ $_ := unset $v.liveKeys .name }}{{ end }}
{{- end }}

{{- /* The variables of a member. Helm 4 refuses a pod that has one twice. */}}
{{- define "okapi.variables" -}}
{{- $config := deepCopy .startKeys }}
{{- if .hasLiveKeys }}
{{- $_ := set $config "ZOO_CFG_liveConfigFile" "/okapi-settings/zoo.cfg" }}
{{- /* An earlier image would ignore that file, and the protections in it. It refuses this value. */}}
{{- $_ := set $config "ZOO_CFG_electionAlg" "needs-an-image-with-liveConfigFile" }}
{{- end }}
{{- if .jaas.secret }}
{{- $_ := set $config "SERVER_JVMFLAGS" (print "-Djava.security.auth.login.config=/secrets/jaas/" .jaas.key) }}
{{- end }}
{{- /* `okapi recover` reads the checkpoint through a temporary directory, and /tmp is read-only. */}}
{{- if .recovery.pod }}{{ $_ := set $config "TMPDIR" "/conf" }}{{ end }}
{{- $hasOwnLines := false }}
{{- with .logLevel }}{{ $_ := set $config "OKAPI_LOG_LEVEL" (lower .) }}{{ end }}
{{- range .extraEnvVars }}{{ if eq .name "ZOO_SERVERS" }}{{ $hasOwnLines = true }}{{ end }}{{ end }}
{{- /* With the port in the server lines, Curator would switch to the pods' names and to plaintext. */}}
{{- if and .hasPlainPort (not $hasOwnLines) }}{{ $_ := merge $config (dict "ZOO_CFG_clientPort" 2181) }}{{ end }}
{{- range .extraEnvVars }}
{{- if and $.jaas.secret (eq .name "SERVER_JVMFLAGS") (not (contains "auth.login.config=" (toString .value))) }}
{{- fail "jaas.secret has no effect: your variable SERVER_JVMFLAGS replaces its flag; name the variable JVMFLAGS" }}
{{- end }}
{{- $_ := unset $config .name }}
{{- end }}
{{- $servers := list }}
{{- range $at, $host := .hosts }}
{{- $servers = append $servers (printf "server.%d=%s:2888:3888" (add $at $.minServerId) $host) }}
{{- end -}}
# A member finds its number by its host name.
{{- if not $hasOwnLines }}
- { name: ZOO_SERVERS, value: {{ join " " $servers | quote }} }
{{- end }}
{{- if ne .persistence.dataDir "/data" }}
- { name: ZOO_DATA_DIR, value: {{ .persistence.dataDir }} }
{{- end }}
- { name: ZOO_DATA_LOG_DIR, value: {{ .dataLogDir | empty | ternary .persistence.dataDir "/datalog" }} }
# HTTP is available on the client port.
{{- /* With a key for port 8080, only admin.enableServer decides whether it is open. */}}
{{- $hasAdminKey := keys $config | join " " | regexMatch "admin_(server|force|port|need)" }}
- { name: ZOO_ADMINSERVER_ENABLED, value: {{ ternary "false" "client-port" $hasAdminKey | quote }} }
{{- range $name, $value := $config }}
- name: {{ $name }}
  value: {{ quote $value }}
{{- end }}
{{- end }}

{{- /* The client configuration of a job. With TLS, it shows the certificate of the members. */}}
{{- define "okapi.clientConfig" -}}
{{- with .tls }}
{{- if .secret }}
okapi.servers={{ include "okapi.memberAddresses" $ }}
zookeeper.client.secure=true
zookeeper.ssl.keyStore.location=/secrets/tls/{{ .keyStore }}
zookeeper.ssl.trustStore.location=/secrets/tls/{{ .quorumTrustStore }}
{{- with .keyStorePassword }}
zookeeper.ssl.keyStore.passwordPath=/secrets/tls/{{ . }}
{{- end }}
{{- with .trustStorePassword }}
zookeeper.ssl.trustStore.passwordPath=/secrets/tls/{{ . }}
{{- end }}
{{- else }}
okapi.servers={{ $.name }}:{{ $.service.ports.client }}
{{- end }}
{{- end }}
{{- end }}
