{{- /* The setting for which the members have static server lines; empty if they follow the scale. */}}
{{- define "okapi.staticBy" -}}
{{- $settings := list }}
{{- if .staticMembers }}{{ $settings = list "staticMembers=true" }}{{ end }}
{{- if not .changeCheck.enabled }}{{ $settings = append $settings "changeCheck.enabled=false" }}{{ end }}
{{- range $key, $value := .config }}{{ $settings = append $settings (printf "%s=%v" $key $value) }}{{ end }}
{{- range concat .extraEnvVars (.env | default list) }}
{{- $settings = append $settings (printf "%s=%v" (trimPrefix "ZOO_CFG_" .name) .value) }}
{{- end }}
{{- range .extraVolumeMounts }}{{ $settings = append $settings .mountPath }}{{ end }}
{{- $switches := "staticMembers=true|changeCheck\\.enabled=false|reconfigEnabled=(?i:true)|peerType=(?i:observer)|/conf/zoo\\.cfg" }}
{{- $keys := "witness|oraclePath|dynamicConfigFile|(server|group|weight)[._][0-9]+|ZOO_SERVERS(_FILE)?|ZOO_CONF_DIR|ZOOCFGDIR" }}
{{- join " " $settings | regexFind (printf "%s|\\b(%s)=\\S+" $switches $keys) }}
{{- end }}

{{- /* The files of the pod's account. Unlike automountServiceAccountToken, no sidecar gets them. */}}
{{- define "okapi.apiVolume" -}}
- name: okapi-api
  projected:
    sources:
      - serviceAccountToken: { path: token }
      - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
      - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
{{- end }}

{{- define "okapi.apiMount" -}}
- { name: okapi-api, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
{{- end }}

{{- /* The init container of scripts/check-name.mjs. Takes the root and the values. */}}
{{- define "okapi.nameContainer" -}}
{{- $ := first . }}
{{- $v := last . -}}
- name: check-name
  {{- include "okapi.containerFields" $v | nindent 2 }}
  command: [node, --input-type=module, --eval]
  args:
    - {{ $.Files.Get "scripts/check-name.mjs" | toYaml | indent 4 | trim }}
  env:
    - { name: NAME, value: {{ quote $v.name }} }
    - { name: RELEASE, value: {{ quote $.Release.Name }} }
    - { name: APPS, value: {{ list $.Chart.Name "okapi" $v.nameOverride | compact | uniq | join " " | quote }} }
    - { name: DATA_DIR, value: {{ $v.persistence.dataDir }} }
    - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
  resources: {{ $v.resources | default dict | toJson }}
  terminationMessagePolicy: FallbackToLogsOnError
  volumeMounts:
    - { name: data, mountPath: /data }
    {{- include "okapi.apiMount" . | nindent 4 }}
{{- end }}

{{- /*
The command of the members while `recovery.pod` is set. That pod runs no server, so that the operator
can run `okapi recover` in it. The chart never does: a value that is left set would repeat it.
*/}}
{{- define "okapi.recoveryCommand" -}}
{{- $pods := list }}
{{- range until (int .replicaCount) }}{{ $pods = append $pods (printf "%s-%d" $.name .) }}{{ end }}
{{- if not (has .recovery.pod $pods) }}
{{- fail (printf "cannot recover on %s: it is not a member; set recovery.pod to one of %s, or correct replicaCount" .recovery.pod (join ", " $pods)) }}
{{- else if not .persistence.enabled }}
{{- fail "cannot recover with persistence.enabled=false: the survivor would lose its data when its pod is replaced; restore a backup" }}
{{- else if .staticBy }}
{{- fail (printf "cannot recover with static members: the emptied ones could start an ensemble of their own; remove %s until all members are ready again, or restore a backup" .staticBy) }}
{{- else if .restore.source }}
{{- fail "cannot recover during a restore: emptied members would wait for the backup; remove the values of restore" }}
{{- end -}}
command: [bash, -c]
args:
  - |
    [ "$HOSTNAME" = {{ .recovery.pod }} ] || exec zkServer.sh start-foreground
    okapi container-start --prepare || exit
    echo 'not starting the server: recovery.pod is set; see "Recovering from quorum loss" in docs/helm.md'
    trap 'exit 0' TERM
    sleep infinity & wait
{{- end }}
