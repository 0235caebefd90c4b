{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.networkPolicy.enabled }}
# Without TLS, the ports for members are neither encrypted nor authenticated.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "okapi.metadata" (dict "v" $v) }}
spec:
  podSelector:
    matchLabels: {{- toYaml $v.selector | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- if $v.hasPlainPort }}
        - { port: client }
        {{- end }}
        {{- if $v.tls.secret }}
        - { port: secure }
        {{- end }}
      {{- if not $v.networkPolicy.allowExternal }}
      from:
        {{- range list (dict (print $v.name "-client") "true") $v.selector $v.jobSelector }}
        - podSelector: { matchLabels: {{ toJson . }} }
        {{- end }}
      {{- end }}
    - from:
        - podSelector:
            matchLabels: {{- toYaml $v.selector | nindent 14 }}
      ports:
        - { port: quorum }
        - { port: election }
    {{- if $v.restore.source }}
    - from:
        - podSelector: { matchLabels: {{ toJson $v.restore.selector }} }
      ports:
        - { port: 2889 }
    {{- end }}
    {{- /* Probes need no rule: a node always reaches its pods. */}}
    {{- if $v.metrics.enabled }}
    - ports:
        - { port: metrics }
      {{- with $v.metrics.from }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- with $v.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- else if or (not $v.networkPolicy.allowExternal) $v.metrics.from }}
{{- fail "networkPolicy.allowExternal=false and metrics.from have no effect: there is no policy; set networkPolicy.enabled=true" }}
{{- end }}
