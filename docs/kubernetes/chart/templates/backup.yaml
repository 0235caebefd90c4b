{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.backup.enabled }}
{{- $name := include "okapi.shortName" (print $v.name "-backup") }}
{{- $secrets := pick $v "tls" "token" }}
{{- range $key, $value := $v.config }}
{{- $isOff := and (eq (toString $value) "false") (regexMatch "^(http.enabled|admin.enableServer|(admin.snapshot|serializeLastProcessedZxid).enabled)$" $key) }}
{{- /* The jobs ask the client port. These keys take the AdminServer's commands away from it. */}}
{{- $text := toString $value }}
{{- $isLimited := or (and (eq $key "admin.needClientAuth") (eq $text "true")) (and (eq $key "admin.serverAddress") (not (has $text (list "0.0.0.0" "::" "[::]")))) }}
{{- if $isLimited }}
{{- fail (printf "cannot make backups: with config.%s=%s the client port sends no snapshots; remove that key, or backup.enabled" $key $text) }}
{{- end }}
{{- if and (regexMatch "^admin.(server|force|port|need)" $key) (ne (toString (get $v.config "admin.enableServer")) "true") }}
{{- fail (printf "cannot make backups: with config.%s the members send snapshots only if config.admin.enableServer=true; set that too, or remove backup.enabled" $key) }}
{{- end }}
{{- if and (eq $key "admin.forceHttps") (eq $text "true") (not $v.tls.secret) }}
{{- fail "cannot make backups: with config.admin.forceHttps=true the members send snapshots only over TLS; set tls.secret, or remove that key" }}
{{- end }}
{{- if $isOff }}
{{- fail (printf "cannot make backups: with config.%s=false the members send no snapshots; remove that key, or backup.enabled" $key) }}
{{- end }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
spec:
  schedule: {{ quote $v.backup.schedule }}
  # During a restore, the member has the volume.
  suspend: {{ not (empty $v.restore.claim) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A run that hangs would prevent all later ones.
      activeDeadlineSeconds: 3600
      template:
        {{- include "okapi.podMetadata" (list $v $v.jobSelector) | nindent 8 }}
        spec:
          {{- include "okapi.account" $v | nindent 10 }}
          {{- include "okapi.jobFields" $v | nindent 10 }}
          containers:
            - name: backup
              {{- include "okapi.containerFields" $v | nindent 14 }}
              command: [bash, -c]
              args:
                - {{ .Files.Get "scripts/backup.sh" | toYaml | indent 16 | trim }}
              env:
                - { name: CLIENT_CONFIG, value: {{ include "okapi.clientConfig" $v | trim | quote }} }
                - { name: TOKEN_FILE, value: /secrets/token/{{ $v.token.key }} }
                - { name: ENSEMBLE, value: {{ quote $v.name }} }
                - { name: KEEP, value: {{ int $v.backup.keep | quote }} }
              resources: {{ toJson $v.jobResources }}
              terminationMessagePolicy: FallbackToLogsOnError
              volumeMounts:
                {{- include "okapi.mounts" $secrets | nindent 16 }}
                - { name: backup, mountPath: /backup }
          volumes:
            {{- include "okapi.volumes" $secrets | nindent 12 }}
            - name: backup
              persistentVolumeClaim: { claimName: {{ $v.backup.existingClaim | default $name | quote }} }
{{- if not $v.backup.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
{{- /* Without the labels of the members' claims, which are deleted by them before a restore. */}}
{{ include "okapi.metadata" (dict "v" $v "name" $name "labels" $v.jobSelector "annotations" (include "okapi.kept" . | fromYaml)) }}
spec: {{- include "okapi.claim" (list $v (merge dict $v.backup (pick $v.persistence "storageClass"))) | nindent 2 }}
{{- if ne (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name | dig "status" "phase" "") "Bound" }}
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
{{- if $v.token.isOwn }}
---
apiVersion: v1
kind: Secret
{{ include "okapi.metadata" (dict "v" $v "name" $v.token.secret) }}
data:
  {{ $v.token.key }}: {{ lookup "v1" "Secret" .Release.Namespace $v.token.secret | dig "data" $v.token.key (randAlphaNum 43 | b64enc) }}
{{- end }}
{{- end }}

{{- define "okapi.bindingPod" -}}
{{- $v := first . }}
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
