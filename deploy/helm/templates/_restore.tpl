{{- /* The pod that reads the backup. Takes the root and the values. */}}
{{- define "okapi.restorePod" -}}
{{- $v := include "okapi.nearClaim" (list (last .) (last .).restore.claim) | fromJson }}
{{- $secrets := pick $v "tls" "token" }}
{{- $fields := dict "env" (include "okapi.restoreVariables" $v | fromYamlArray) }}
{{- if $v.restore.url }}
{{- $_ := set $secrets "s3-ca" (dict "secret" $v.s3.caSecret) }}
{{- $s3 := include "okapi.s3Fields" $v.s3 | fromYaml }}
{{- $fields = set $s3 "env" (concat $s3.env $fields.env) }}
{{- else }}
{{- /* So the source is <claim>/<folder>, which chart 0.3.0 has recorded in restored volumes. */}}
{{- $_ := set $fields "workingDir" "/backup" }}
{{- end }}
{{- include "okapi.podMetadata" (list $v $v.restore.selector (include "okapi.clientAnnotation" $v | fromYaml)) }}
spec:
  {{- include "okapi.account" $v | nindent 2 }}
  {{- include "okapi.jobFields" $v | nindent 2 }}
  containers:
    {{- include "okapi.restoreScript" (list (first .) $v "send" "/conf/restored") | nindent 4 }}
      {{- toYaml $fields | nindent 6 }}
      volumeMounts:
        {{- include "okapi.mounts" $secrets | nindent 8 }}
        - { name: okapi-client, mountPath: /client }
        {{- with $v.restore.claim }}
        - { name: backup, mountPath: /backup/{{ . }}, readOnly: true }
        {{- end }}
  volumes:
    {{- include "okapi.volumes" $secrets | nindent 4 }}
    {{- include "okapi.clientVolume" . | nindent 4 }}
    {{- with $v.restore.claim }}
    - { name: backup, persistentVolumeClaim: { claimName: {{ quote . }} } }
    {{- end }}
{{- end }}

{{- /* The init container of a member. Takes the root, the values, and the mounts of its data. */}}
{{- define "okapi.restoreContainer" -}}
{{- $v := index . 1 }}
{{- include "okapi.restoreScript" (list (first .) $v "receive" $v.persistence.dataDir) }}
    {{- with $v.dataLogDir }}
    - --data-log-dir={{ . }}
    {{- end }}
  env: {{- include "okapi.restoreVariables" $v | nindent 4 }}
  volumeMounts:
    {{- toYaml (last .) | nindent 4 }}
    {{- include "okapi.mounts" (pick $v "tls" "token") | nindent 4 }}
    - { name: okapi-client, mountPath: /client }
{{- end }}

{{- /* A container up to its arguments. Takes the root, the values, a role and a directory. */}}
{{- define "okapi.restoreScript" -}}
{{- $v := index . 1 -}}
- name: restore
  {{- include "okapi.containerFields" $v | nindent 2 }}
  resources: {{ $v.resources | default dict | toJson }}
  terminationMessagePolicy: FallbackToLogsOnError
  command: [node, --input-type=module, --eval]
  args:
    - {{ (first .).Files.Get "scripts/restore.mjs" | toYaml | indent 4 | trim }}
    - {{ index . 2 }}
    - {{ quote $v.restore.source }}
    - {{ last . }}
    {{- with $v.restore.to }}
    - {{ print "--to=" . | quote }}
    {{- end }}
    {{- if $v.restore.clientsStopped }}
    - --clients-stopped
    {{- end }}
{{- end }}

{{- /* Declared members wait for the first one. With static lines, the others could do without it. */}}
{{- define "okapi.restoreVariables" -}}
- { name: RECEIVERS, value: {{ empty .staticBy | ternary (first .hosts) (join " " .hosts) | quote }} }
- { name: PORT, value: "2889" }
{{- /* A Service also selects the pods of the previous ensemble, if that has another name. */}}
{{- $port := empty .tls.secret | ternary ":2181" ":2281" }}
- { name: SERVERS, value: "{{ join (print $port ",") .hosts }}{{ $port }}" }
- { name: CLIENT_CONFIGURATION, value: /client/client.cfg }
- { name: KEY_FILE, value: /secrets/token/{{ .token.key }} }
{{- end }}
