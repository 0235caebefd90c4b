{{- $v := include "okapi.values" . | fromJson }}
{{- with $v.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "okapi.metadata" (dict "v" $v "namespace" .namespace "labels" .additionalLabels) }}
spec:
  jobLabel: okapi/job
  namespaceSelector:
    matchNames: [{{ quote $.Release.Namespace }}]
  selector:
    matchLabels: {{- toYaml $v.selector | nindent 6 }}
  # Only the Service of the members has this port, so each member is scraped once, ready or not.
  endpoints:
    - port: metrics
      path: /metrics
      {{- include "okapi.fields" (pick . "interval" "scrapeTimeout" "relabelings" "metricRelabelings") | trim | nindent 6 }}
{{- end }}
{{- end }}

{{- with $v.metrics.prometheusRule }}
{{- if .enabled }}
{{- /* Several releases can have one job. The operator adds the other two labels to each target. */}}
{{- $targets := printf "job=%q,namespace=%q,service=%q" $v.metrics.serviceMonitor.job $.Release.Namespace $v.headless }}
{{- $groups := ($.Files.Get "copies/okapi-alerts.yml" | replace "job=\"okapi\"" $targets | fromYaml).groups }}
{{- if $v.backup.enabled }}
{{- $first := first $groups }}
{{- $_ := set $first "rules" (append $first.rules (include "okapi.missingBackup" (list $v.backup $targets) | fromYaml)) }}
{{- end }}
{{- range $groups }}
{{- range .rules }}{{ $_ := merge .labels (dict "namespace" $.Release.Namespace "service" $v.headless) }}{{ end }}
{{- end }}
{{- with .rules }}{{ $groups = append $groups (dict "name" "further" "rules" .) }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "okapi.metadata" (dict "v" $v "namespace" .namespace "labels" .additionalLabels) }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}

{{- with $v.metrics.dashboard }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
{{ include "okapi.metadata" (merge (dict "v" $v "name" (print $v.name "-dashboard")) .) }}
data: {{- ($.Files.Glob "copies/okapi-dashboard.json").AsConfig | nindent 2 }}
{{- end }}
{{- end }}
