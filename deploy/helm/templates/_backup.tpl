{{- /* The pod of `okapi backup`. Takes the values and its labels. */}}
{{- define "okapi.backupPod" -}}
{{- $backup := (first .).backup }}
{{- $claim := empty $backup.url | ternary ($backup.existingClaim | default $backup.name) "" }}
{{- $v := include "okapi.nearClaim" (list (first .) $claim) | fromJson }}
{{- $secrets := pick $v "tls" "token" }}
{{- if $backup.url }}{{ $_ := set $secrets "s3-ca" (dict "secret" $v.s3.caSecret) }}{{ end }}
{{- include "okapi.podMetadata" (list $v (last .) (include "okapi.clientAnnotation" $v | fromYaml)) }}
spec:
  {{- include "okapi.account" $v | nindent 2 }}
  {{- $fields := include "okapi.jobFields" $v }}
  {{- if $backup.every }}{{ $fields = trimPrefix "restartPolicy: Never\n" $fields }}{{ end }}
  {{- $fields | nindent 2 }}
  containers:
    - name: backup
      {{- include "okapi.containerFields" $v | nindent 6 }}
      command: [okapi, backup]
      args:
        - {{ $backup.url | default "/backup" | quote }}
        - --server={{ include "okapi.memberAddresses" $v }}
        - --client-configuration=/client/client.cfg
        - --token-file=/secrets/token/{{ $v.token.key }}
        {{- with $backup.takeOver }}
        - --take-over={{ . }}
        {{- end }}
        - --keep={{ int $backup.keep }}
        {{- with $backup.keepDays }}
        - --keep-days={{ int . }}
        {{- end }}
        {{- if $backup.every }}
        - --every={{ int $backup.every }}
        {{- else }}
        - --snapshots-only
        {{- end }}
        {{- if $backup.maxAge }}
        - --max-age={{ int $backup.maxAge }}
        {{- else if not $backup.every }}
        - --max-age={{ include "okapi.interval" $backup.schedule | mul 2 }}
        {{- end }}
      {{- include "okapi.backupVariables" $v | nindent 6 }}
      resources: {{ toJson $v.jobResources }}
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
        {{- include "okapi.mounts" $secrets | nindent 8 }}
        - { name: okapi-client, mountPath: /client }
        {{- if not $backup.url }}
        - { name: backup, mountPath: /backup }
        {{- end }}
  volumes:
    {{- include "okapi.volumes" $secrets | nindent 4 }}
    {{- include "okapi.clientVolume" . | nindent 4 }}
    {{- if not $backup.url }}
    - name: backup
      persistentVolumeClaim: { claimName: {{ quote $claim }} }
    {{- end }}
{{- end }}

{{- /* The default owner of a backup is the members' address, which is the same in every namespace. */}}
{{- define "okapi.backupVariables" -}}
{{- $fields := empty .backup.url | ternary (dict "env" list) (include "okapi.s3Fields" .s3 | fromYaml) }}
{{- $namespace := dict "name" "OKAPI_POD_NAMESPACE" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.namespace")) }}
{{- $owner := dict "name" "OKAPI_BACKUP_OWNER" "value" (print "$(OKAPI_POD_NAMESPACE)/" .name) }}
{{- set $fields "env" (concat $fields.env (list $namespace $owner)) | toYaml }}
{{- end }}

{{- /*
The values for a pod that mounts a claim of backups, as JSON. All such pods run on one node, because
most claims allow no more. Takes the values, and the name of the claim if there is one.
*/}}
{{- define "okapi.nearClaim" -}}
{{- $v := deepCopy (first .) }}
{{- with last . }}
{{- $label := dict "okapi/claim" (include "okapi.shortName" .) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $label) }}
{{- $_ := merge $v.podLabels $label }}
{{- $_ := set $v "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term)) }}
{{- end }}
{{- toJson $v }}
{{- end }}

{{- /* The client configuration is an annotation, so that a change of it replaces the pod. */}}
{{- define "okapi.clientAnnotation" -}}
okapi/client-configuration: {{ include "okapi.clientConfig" . | trim | quote }}
{{- end }}

{{- define "okapi.clientVolume" -}}
- name: okapi-client
  downwardAPI:
    items:
      - path: client.cfg
        fieldRef: { fieldPath: "metadata.annotations['okapi/client-configuration']" }
{{- end }}

{{- /*
The addresses of all members: the Service for clients would spread the requests of one transfer.
Certificates need not have the name of the headless Service, so TLS takes the names of the pods.
*/}}
{{- define "okapi.memberAddresses" -}}
{{- if .tls.secret }}{{ join ":2281," .hosts }}:2281{{ else }}{{ .headless }}:2181{{ end }}
{{- end }}

{{- /* The variables of a container for AWS's SDK. Takes the value `s3`. */}}
{{- define "okapi.s3Fields" -}}
{{- $own := dict "AWS_ENDPOINT_URL_S3" .endpoint "AWS_REGION" .region }}
{{- if .caSecret }}{{ $_ := set $own "NODE_EXTRA_CA_CERTS" "/secrets/s3-ca/ca.crt" }}{{ end }}
{{- /* With a misspelled key in the Secret, the SDK would use the role of the node. */}}
{{- if .secret }}{{ $_ := set $own "AWS_EC2_METADATA_DISABLED" "true" }}{{ end }}
{{- $variables := .extraEnvVars }}
{{- range $variables }}{{ $_ := unset $own .name }}{{ end }}
{{- range $name, $value := $own }}
{{- if $value }}{{ $variables = append $variables (dict "name" $name "value" $value) }}{{ end }}
{{- end -}}
env: {{ toJson $variables }}
{{- with .secret }}
envFrom: [{ secretRef: { name: {{ quote . }} } }]
{{- end }}
{{- end }}

{{- /* The usual interval of a cron schedule in seconds, rounded up to an hour, day, week and so on. */}}
{{- define "okapi.interval" -}}
{{- $named := dict "@hourly" "0 * * * *" "@daily" "0 0 * * *" "@midnight" "0 0 * * *" "@weekly" "0 0 * * 0" "@monthly" "0 0 1 * *" }}
{{- $schedule := regexReplaceAll "^(CRON_)?TZ=\\S+\\s+" (trim .) "" }}
{{- $fields := regexSplit "\\s+" (get $named $schedule | default $schedule | replace "?" "*") -1 }}
{{- $hours := 1 }}
{{- if eq (first $fields) "@every" }}
{{- $hours = div (toDate "2006-01-02Z07" "1970-01-01Z" | dateModify (last $fields) | unixEpoch | add 3599) 3600 }}
{{- else if ne (len $fields) 5 }}{{ $hours = mul 366 24 }}
{{- else if ne (index $fields 3) "*" }}{{ $hours = mul 366 24 }}
{{- else if ne (index $fields 2) "*" }}{{ $hours = mul 31 24 }}
{{- else if ne (index $fields 4) "*" }}{{ $hours = mul 7 24 }}
{{- else if ne (index $fields 1) "*" }}
{{- $hours = index $fields 1 | regexFind "^\\*/[0-9]+$" | trimPrefix "*/" | atoi | default 24 }}
{{- end }}
{{- mul $hours 3600 }}
{{- end }}

{{- /* A job that has never succeeded has no age. Takes the value `backup`, and labels of metrics. */}}
{{- define "okapi.missingBackup" -}}
{{- $backup := first . -}}
alert: OkapiBackupMissing
expr: {{ printf "absent(okapi_backup_max_age_seconds{%s} > 0)" (last .) | quote }}
for: {{ $backup.every | default (include "okapi.interval" $backup.schedule) | add 1800 }}s
labels: { severity: critical }
annotations:
  summary: No member reports a backup
  runbook: docs/troubleshooting.md#stale-backup
  description: {{ ternary "Upgrade without the values of restore" (print "Read the log of " $backup.name) $backup.isSuspended }}.
{{- end }}
