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
{{- $tick := $v.config.tickTime | default 2000 | int }}
{{- $min := $v.config.minSessionTimeout | default -1 | int }}
{{- $max := $v.liveKeys.ZOO_CFG_maxSessionTimeout | default -1 | int }}
{{- if lt $min 0 }}{{ $min = mul 2 $tick }}{{ end }}
{{- if lt $max 0 }}{{ $max = mul 20 $tick }}{{ end }}
{{- $mayBeReplaced := or $v.extraEnvVarsCM $v.extraEnvVarsSecret (toJson $v.extraEnvVars | regexMatch "(?i)tick_?time|session_?timeout") }}
{{- if and (lt $max $min) (not $mayBeReplaced) }}
{{- fail (printf "the longest session timeout of %d ms is below the shortest of %d ms; raise config.maxSessionTimeout, or lower config.minSessionTimeout" $max $min) }}
{{- end }}
{{- end }}
