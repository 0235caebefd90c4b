{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.hasLiveKeys }}
# The keys that members apply without a restart, as soon as Kubernetes has updated their volumes.
apiVersion: v1
kind: ConfigMap
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-settings")) }}
data:
  zoo.cfg: |
    # Written by Helm; change the values of the release.
    {{- $keys := .Files.Get "live-keys.yaml" | fromYaml }}
    {{- range $name, $value := $v.liveKeys }}
    {{- $key := get $keys $name }}
    {{- $isValid := regexMatch (printf "^(?i:%s)$" $key.form) $value }}
    {{- if hasKey $key "min" }}
    {{- $isValid = and $isValid (ge (float64 $value) (float64 $key.min)) (le (float64 $value) (float64 $key.max)) }}
    {{- end }}
    {{- if not $isValid }}
    {{- fail (printf "config.%s=%s is not accepted; write %s" $key.name $value $key.write) }}
    {{- end }}
    {{ $key.name }}={{ $value }}
    {{- end }}
{{- $min := $v.config.minSessionTimeout | default -1 | int }}
{{- if lt $min 0 }}{{ $min = $v.config.tickTime | default 2000 | int | mul 2 }}{{ end }}
{{- $max := $v.liveKeys.ZOO_CFG_maxSessionTimeout | default -1 | int }}
{{- if and (ge $max 0) (lt $max $min) }}
{{- fail (printf "config.maxSessionTimeout=%d is below the shortest timeout of %d ms; raise it, or lower config.minSessionTimeout" $max $min) }}
{{- end }}
{{- end }}
