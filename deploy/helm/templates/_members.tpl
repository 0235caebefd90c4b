{{- /* The setting for which the members have static server lines; empty if they follow the scale. */}}
{{- define "okapi.staticBy" -}}
{{- $settings := list }}
{{- if .staticMembers }}{{ $settings = list "staticMembers=true" }}{{ end }}
{{- if not .changeCheck.enabled }}{{ $settings = append $settings "changeCheck.enabled=false" }}{{ end }}
{{- range $key, $value := .config }}{{ $settings = append $settings (printf "%s=%v" $key $value) }}{{ end }}
{{- range .extraEnvVars }}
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
{{- else if dig "updateStrategy" "rollingUpdate" "partition" 0 . }}
{{- fail "cannot recover during a partitioned rollout: the pods below the partition would ignore recovery.pod; add updateStrategy.rollingUpdate.partition=0" }}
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
