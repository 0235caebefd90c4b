{{- /* the keys of zoo.cfg that the values tls, jaas, token and serviceMonitor stand for */}}
{{- define "okapi.config" -}}
{{- with .Values.tls }}
{{- if .secret }}
secureClientPort: 2281
ssl.trustStore.location: /secrets/tls/{{ .trustStore }}
client.certReload: true
sslQuorum: true
ssl.quorum.trustStore.location: /secrets/tls/{{ .quorumTrustStore }}
ssl.quorum.hostnameVerification: true
ssl.quorum.allowAnyMemberAddress: true
sslQuorumReloadCertFiles: true
{{- range $prefix := list "ssl" "ssl.quorum" }}
{{ $prefix }}.keyStore.location: /secrets/tls/{{ $.Values.tls.keyStore }}
{{- with $.Values.tls.crl }}
{{ $prefix }}.crl.location: /secrets/tls/{{ . }}
{{- end }}
{{- with $.Values.tls.keyStorePassword }}
{{ $prefix }}.keyStore.passwordPath: /secrets/tls/{{ . }}
{{- end }}
{{- with $.Values.tls.trustStorePassword }}
{{ $prefix }}.trustStore.passwordPath: /secrets/tls/{{ . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if (.Values.jaas).secret }}
authProvider.sasl: org.apache.zookeeper.server.auth.SASLAuthenticationProvider
sessionRequireClientSASLAuth: {{ .Values.jaas.required }}
{{- else if (.Values.jaas).required }}
{{- fail "jaas.required=true: no client could authenticate; set jaas.secret" }}
{{- end }}
{{- if (.Values.token).secret }}
http.tokenFile: /secrets/token/{{ .Values.token.key }}
{{- end }}
{{- if include "okapi.hasMetricsPort" . }}
metricsProvider.httpPort: 7000
{{- end }}
{{- end }}
