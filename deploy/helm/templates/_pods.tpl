{{- /* The fields that all pods have: those of members and those of jobs. */}}
{{- define "okapi.podFields" -}}
{{- $secrets := list }}
{{- range concat (dig "global" "imagePullSecrets" list .) .image.pullSecrets }}
{{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end -}}
enableServiceLinks: false
{{- include "okapi.fields" (dict "imagePullSecrets" (uniq $secrets) "securityContext" .podSecurityContext) }}
{{- include "okapi.fields" (pick . "nodeSelector" "tolerations" "priorityClassName" "schedulerName" "hostAliases" "dnsPolicy" "dnsConfig") }}
{{- end }}

{{- define "okapi.account" -}}
automountServiceAccountToken: {{ .automountServiceAccountToken }}
{{- if or .serviceAccount.create .serviceAccount.name }}
serviceAccountName: {{ .serviceAccount.name | default .name }}
{{- end }}
{{- end }}

{{- define "okapi.containerFields" -}}
image: {{ quote .image.name }}
imagePullPolicy: {{ .image.pullPolicy }}
{{- include "okapi.fields" (dict "securityContext" .containerSecurityContext) }}
{{- end }}

{{- /* Labels and annotations of a pod. Takes the values, the labels that select it, and any annotations. */}}
{{- define "okapi.podMetadata" -}}
{{- $v := first . -}}
metadata:
  labels: {{- merge dict (index . 1) $v.podLabels $v.commonLabels | toYaml | nindent 4 }}
  {{- with merge dict (slice . 2 | first | default dict) $v.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{- /* The fields of the pod of a job. */}}
{{- define "okapi.jobFields" -}}
restartPolicy: Never
{{ include "okapi.podFields" . }}
{{- include "okapi.fields" (dict "affinity" (merge (pick .affinity "nodeAffinity") (pick . "podAffinity"))) }}
{{- end }}

{{- /*
Mounts of /conf and of the Secrets in a map such as (pick $v "tls" "token"). They are whole volumes:
Kubernetes does not update a file that is mounted by subPath.
*/}}
{{- define "okapi.mounts" -}}
- { name: conf, mountPath: /conf }
{{- range $name, $value := . }}
{{- if $value.secret }}
- { name: {{ $name }}, mountPath: /secrets/{{ $name }}, readOnly: true }
{{- end }}
{{- end }}
{{- end }}

{{- define "okapi.volumes" -}}
- { name: conf, emptyDir: {} }
{{- range $name, $value := . }}
{{- if $value.secret }}
- name: {{ $name }}
  # Mode 0440: the files belong to root, and to the group of fsGroup.
  secret:
    secretName: {{ quote $value.secret }}
    defaultMode: 288
    {{- with $value.items }}
    items: {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* `spec` of a claim. Takes the values, and a map with size, storageClass and so on. */}}
{{- define "okapi.claim" -}}
{{- $global := (first .).global | default dict }}
{{- $volume := last . -}}
accessModes: {{ $volume.accessModes | default (list "ReadWriteOnce") | toJson }}
{{- with coalesce $volume.storageClass $global.storageClass $global.defaultStorageClass }}
storageClassName: {{ trimPrefix "-" . | quote }}
{{- end }}
{{- include "okapi.fields" (pick $volume "selector") }}
resources:
  requests:
    storage: {{ $volume.size }}
{{- end }}

{{- /* Where the members run. */}}
{{- define "okapi.placement" -}}
{{- $members := dict "labelSelector" (dict "matchLabels" .selector) }}
{{- $affinity := deepCopy .affinity }}
{{- if not $affinity.podAntiAffinity }}
{{- $term := merge (dict "topologyKey" "kubernetes.io/hostname") $members }}
{{- if eq .podAntiAffinityPreset "hard" }}
{{- $_ := set $affinity "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term)) }}
{{- else if .podAntiAffinityPreset }}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term))) }}
{{- end }}
{{- end }}
{{- /* With DoNotSchedule, no member would run in a cluster without zones. */}}
{{- $zones := dict "maxSkew" 1 "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" "ScheduleAnyway" }}
{{- $spread := list }}
{{- range .topologySpreadConstraints | default (list $zones) }}
{{- $spread = append $spread (merge dict . (hasKey . "labelSelector" | ternary dict $members)) }}
{{- end }}
{{- include "okapi.fields" (dict "affinity" $affinity "topologySpreadConstraints" $spread) | trim }}
{{- end }}
