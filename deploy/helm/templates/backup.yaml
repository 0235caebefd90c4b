{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.backup.enabled }}
{{- $name := $v.backup.name }}
{{- range $key := list "http.enabled" "admin.snapshot.enabled" }}
{{- if eq (toString (get $v.config $key)) "false" }}
{{- fail (printf "cannot make backups: with config.%s=false the members send no data; remove that key, or backup.enabled" $key) }}
{{- end }}
{{- end }}
{{- if $v.backup.every }}
{{- $selector := merge (dict "okapi/task" "backup") $v.jobSelector }}
apiVersion: apps/v1
kind: Deployment
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
spec:
  replicas: {{ ternary 0 1 $v.backup.isSuspended }}
  # A backup has one writer.
  strategy: { type: Recreate }
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template: {{- include "okapi.backupPod" (list $v $selector) | nindent 4 }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
spec:
  schedule: {{ quote $v.backup.schedule }}
  suspend: {{ $v.backup.isSuspended }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A run that hangs would prevent all later ones.
      activeDeadlineSeconds: 3600
      template: {{- include "okapi.backupPod" (list $v $v.jobSelector) | nindent 8 }}
{{- end }}
{{- if not (or $v.backup.existingClaim $v.backup.url) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
{{- /* Without the labels of the members' claims, which are deleted by them before a restore. */}}
{{ include "okapi.metadata" (dict "v" $v "name" $name "labels" $v.jobSelector "annotations" (include "okapi.kept" . | fromYaml)) }}
spec: {{- include "okapi.claim" (list $v (merge dict $v.backup (pick $v.persistence "storageClass"))) | nindent 2 }}
{{- if not $v.backup.every }}
{{- $pod := include "okapi.bindingPod" (list $v $name) }}
---
# Most classes bind a claim for its first pod, and `helm --wait` waits until it is bound.
apiVersion: batch/v1
kind: Job
{{- /* A Job cannot change, so another pod gives it another name. */}}
{{ include "okapi.metadata" (dict "v" $v "name" (printf "%s-%s" $name (sha256sum $pod | trunc 6))) }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}

{{- define "okapi.bindingPod" -}}
{{- $v := include "okapi.nearClaim" . | fromJson }}
{{- include "okapi.podMetadata" (list $v $v.jobSelector) }}
spec:
  {{- include "okapi.account" $v | nindent 2 }}
  {{- include "okapi.jobFields" $v | nindent 2 }}
  containers:
    - name: bind
      {{- include "okapi.containerFields" $v | nindent 6 }}
      command: [test, -w, /backup]
      resources: {{ toJson $v.jobResources }}
      volumeMounts: [{ name: backup, mountPath: /backup }]
  volumes: [{ name: backup, persistentVolumeClaim: { claimName: {{ last . }} } }]
{{- end }}
