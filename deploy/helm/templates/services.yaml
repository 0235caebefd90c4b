{{- $v := include "okapi.values" . | fromJson }}
apiVersion: v1
kind: Service
{{ include "okapi.metadata" (dict "v" $v "annotations" $v.service.annotations) }}
spec:
  {{- include "okapi.fields" (pick $v.service "type" "loadBalancerSourceRanges") | trim | nindent 2 }}
  selector: {{- toYaml $v.selector | nindent 4 }}
  ports:
    {{- if $v.hasPlainPort }}
    - { name: client, port: {{ $v.service.ports.client }}, targetPort: client }
    {{- end }}
    {{- if $v.tls.secret }}
    - { name: secure, port: {{ $v.service.ports.tls }}, targetPort: secure }
    {{- end }}
---
apiVersion: v1
kind: Service
{{ include "okapi.metadata" (dict "v" $v "name" $v.headless "labels" (dict "okapi/job" $v.metrics.serviceMonitor.job) "annotations" $v.service.headless.annotations) }}
spec:
  clusterIP: None
  # Members have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- toYaml $v.selector | nindent 4 }}
  ports:
    {{- if $v.hasPlainPort }}
    - { name: client, port: 2181, targetPort: client }
    {{- end }}
    {{- if $v.tls.secret }}
    - { name: secure, port: 2281, targetPort: secure }
    {{- end }}
    - { name: quorum, port: 2888, targetPort: quorum }
    - { name: election, port: 3888, targetPort: election }
    {{- if $v.metrics.enabled }}
    - { name: metrics, port: 7000, targetPort: metrics }
    {{- end }}
