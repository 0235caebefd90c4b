{{- /*
Compares the values with what the cluster has, and refuses a change that could form two quorums or
leave data behind. docs/invariants.md has the argument. Where Helm renders nothing or does not see
the cluster, scripts/check-change.mjs applies the same rules; one table of cases tests both.

Takes the root and the values. Returns the annotations of the StatefulSet.
*/}}
{{- define "okapi.checkChange" -}}
{{- $ := first . }}
{{- $v := last . }}
{{- $namespace := $.Release.Namespace }}
{{- $wanted := int $v.replicaCount }}

{{- $set := dict }}
{{- /* Another ensemble of this release, which may be this one under an earlier alias or chart. */}}
{{- $other := "" }}
{{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- $chart := dig "annotations" "okapi/chart" (get $labels "app.kubernetes.io/name") .metadata }}
{{- if eq .metadata.name $v.name }}
{{- $set = . }}
{{- else if and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (eq $chart $.Chart.Name) (eq (dig "annotations" "okapi/path" $.Template.BasePath .metadata) $.Template.BasePath) }}
{{- fail (printf "cannot rename the ensemble %s to %s: it would start on new, empty volumes; set fullnameOverride=%[1]s" .metadata.name $v.name) }}
{{- else if and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (has (first .spec.template.spec.containers).name (list "okapi" "zookeeper")) }}
{{- $other = .metadata.name }}
{{- end }}
{{- end }}

{{- /* The StatefulSet, then its pods, which also remain after `kubectl delete --cascade=orphan`. */}}
{{- $members := list }}
{{- if $set }}{{ $members = list (include "okapi.member" $set.spec.template | fromJson) }}{{ end }}
{{- $unready := list }}
{{- range $at := until 9 }}
{{- $pod := lookup "v1" "Pod" $namespace (printf "%s-%d" $v.name $at) }}
{{- $member := dict }}
{{- if $pod }}
{{- $member = include "okapi.member" $pod | fromJson }}
{{- $members = append $members $member }}
{{- end }}
{{- if and $members (lt $at (min $wanted (first $members).size)) (not $member.isReady) }}
{{- $unready = append $unready (printf "%s-%d" $v.name $at) }}
{{- end }}
{{- end }}

{{- $claims := list }}
{{- $deleted := list }}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}
{{- $claims = append $claims .metadata.name }}
{{- if .metadata.deletionTimestamp }}{{ $deleted = append $deleted .metadata.name }}{{ end }}
{{- $labels := .metadata.labels | default dict }}
{{- if and (regexMatch "^data-.*-0$" .metadata.name) (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (has (get $labels "app.kubernetes.io/name") (list "okapi" "zookeeper" $.Chart.Name)) }}
{{- $other = $other | default (regexReplaceAll "^data-(log-)?|-0$" .metadata.name "") }}
{{- end }}
{{- end }}
{{- $volumeCount := 0 }}
{{- range $at := until 9 }}
{{- if has (printf "data-%s-%d" $v.name $at) $claims }}{{ $volumeCount = add1 $at }}{{ end }}
{{- end }}
{{- if and (not $v.dataLogDir) $volumeCount (has (printf "data-log-%s-0" $v.name) $claims) }}
{{- fail (printf "cannot start without the volume data-log-%s-0: it has the latest writes; set dataLogDir=/datalog, or delete the claims data-log-%[1]s-N if no member has ever started with them" $v.name) }}
{{- end }}

{{- $present := first $members | default dict }}
{{- $size := int $present.size }}
{{- $restores := print $v.restore.source " " $v.restore.to | trim }}
{{- if and $v.restore.claim (ne $wanted 1) }}
{{- fail "cannot restore into several members: they cannot all mount the backup; install with replicaCount=1, then upgrade without the values of restore to 2 members, and then to 3" }}
{{- else if and $restores (or $members $volumeCount) (ne $restores ($present.restores | default "")) }}
{{- fail (printf "cannot restore over the data of %s: a restore begins a new ensemble; install it under another name, or uninstall this one and delete its claims data-%[1]s-N" $v.name) }}
{{- end }}

{{- if not $members }}
{{- $last := lookup "v1" "ConfigMap" $namespace (print $v.name "-ensemble") | dig "data" "replicaCount" 0 | int }}
{{- if not $volumeCount }}
{{- if and $other (not $v.fullnameOverride) (not $restores) }}
{{- fail (printf "cannot start %s on new, empty volumes: this release has the ensemble %s; to go on with its data, set fullnameOverride=%[2]s, or for a second ensemble fullnameOverride=%[1]s" $v.name $other) }}
{{- end }}
{{- else if and $last (ne $wanted $last) }}
{{- fail (printf "cannot start %d members on the volumes of %d: a majority could lack the latest writes; begin with replicaCount=%[2]d, or delete the ConfigMap %[3]s-ensemble if another chart has changed that number since" $wanted $last $v.name) }}
{{- else if and (not $last) (ne $wanted (int $volumeCount)) }}
{{- fail (printf "cannot start %d members on the volumes of %d: a majority could lack the latest writes; set replicaCount to the number that the ensemble had last, and delete the claims data-%s-N of members that were removed before; for missing claims, see \"Lost volumes\" in docs/helm.md" $wanted $volumeCount $v.name) }}
{{- end }}
{{- else if not $size }}
{{- fail (printf "cannot take over %s: its pods are those of another chart; see \"From another chart\" in docs/helm.md, or choose another name" $v.name) }}
{{- else if and $set (not (deepEqual (list $set.spec.serviceName $set.spec.selector.matchLabels) (list $v.headless $v.selector))) }}
{{- fail (printf "cannot change the labels or the Service of the members: Kubernetes keeps those of a StatefulSet; set nameOverride=%s and service.headless.servicenameOverride=%s" (get $set.spec.selector.matchLabels "app.kubernetes.io/name") $set.spec.serviceName) }}
{{- else if ne (int $present.firstId) (int $v.minServerId) }}
{{- if lt (len $unready) $size }}
{{- fail (printf "cannot change the numbers of the members: their volumes have them; set minServerId=%v" $present.firstId) }}
{{- end }}
{{- end }}

{{- /* Pods can outlive their StatefulSet, and hold claims that are being deleted. */}}
{{- if and (not $set) $volumeCount }}
{{- if and $v.dataLogDir (not (regexMatch (printf " data-log-%s-[0-9] " $v.name) (printf " %s " (join " " $claims)))) }}
{{- fail (printf "cannot start without the claims data-log-%s-N: the latest writes would be missing; remove dataLogDir if the ensemble had none, or restore a backup" $v.name) }}
{{- end }}
{{- $missing := list }}
{{- range $at := min $wanted ($size | default $wanted) | int | until }}
{{- range empty $v.dataLogDir | ternary (list "data") (list "data" "data-log") }}
{{- $claim := printf "%s-%s-%d" . $v.name $at }}
{{- if or (not (has $claim $claims)) (has $claim $deleted) }}{{ $missing = append $missing $claim }}{{ end }}
{{- end }}
{{- end }}
{{- if $missing }}
{{- fail (printf "cannot start without the claims %s: members on empty volumes could outvote those with the data; see \"Lost volumes\" in docs/helm.md" (join ", " $missing)) }}
{{- end }}
{{- end }}

{{- if and $members (ne $size $wanted) }}
{{- $refusal := printf "cannot change the number of members from %d to %d" $size $wanted }}
{{- $steps := splitList " " (seq $size $wanted) | rest }}
{{- if gt (len $steps) 1 }}
{{- $key := empty $.Values.replicas | ternary "replicaCount" "replicas" }}
{{- fail (printf "%s at once: the old and the new members could each have a majority. Nothing was changed. Run `helm upgrade --wait` with %s=%s" $refusal $key (join (printf ", then with %s=" $key) $steps)) }}
{{- end }}
{{- $isUndo := false }}
{{- range $members }}
{{- if eq (int .size) $wanted }}
{{- $isUndo = true }}
{{- else if ne (int .size) $size }}
{{- fail (printf "%s yet: a pod still runs with %v members. Nothing was changed. Wait for `kubectl -n %s rollout status statefulset/%s`" $refusal .size $namespace $v.name) }}
{{- end }}
{{- if and (eq (int .size) 1) .mayStandAlone }}
{{- fail (printf "%s: a standalone server accepts no second member. Nothing was changed. First run `helm upgrade --wait` with one member and config.standaloneEnabled=false" $refusal) }}
{{- end }}
{{- end }}
{{- if and (eq $wanted 1) (ne (toString $v.config.standaloneEnabled) "false") }}
{{- fail (printf "%s: as a standalone server, the last member could reuse zxids that the other one has. Nothing was changed. Add config.standaloneEnabled=false" $refusal) }}
{{- end }}
{{- if and $unready (not $isUndo) }}
{{- fail (printf "%s yet: members that are not ready may lack writes (%s). Nothing was changed. Wait for `kubectl -n %s rollout status statefulset/%s`" $refusal (join ", " $unready) $namespace $v.name) }}
{{- end }}
{{- end }}
okapi/chart: {{ quote $.Chart.Name }}
okapi/path: {{ quote $.Template.BasePath }}

{{- /* A rollback runs the hook of its target. Revisions of earlier charts have none. */}}
{{- $unchecked := dig "metadata" "annotations" "okapi/unchecked" "" $set }}
{{- if and $set (not (dig "metadata" "annotations" "okapi/chart" "" $set)) }}
{{- $unchecked = dict "revision" (sub $.Release.Revision 1) "size" $size | toJson }}
{{- end }}
{{- if $unchecked }}
okapi/unchecked: {{ quote $unchecked }}
{{- $then := fromJson $unchecked }}
{{- if and (ne $size $wanted) (ne $wanted (int $then.size)) (or (ne $size (int $then.size)) (eq $size 1)) }}
{{- range (lookup "v1" "Secret" $namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if and (eq (get $labels "owner") "helm") (eq (get $labels "name") $.Release.Name) (le (int $labels.version) (int $then.revision)) }}
{{- $refusal := printf "cannot change the number of members from %d to %d yet: revision %s is of an earlier chart, and a rollback to it would change the members without a check. Nothing was changed." $size $wanted $labels.version }}
{{- if ne (get $labels "status") "deployed" }}
{{- fail (printf "%s Remove the earlier revisions with `kubectl -n %s delete secret -l 'owner=helm,name=%s,status!=deployed'`" $refusal $namespace $.Release.Name) }}
{{- else if ne $size (int $then.size) }}
{{- /* The upgrade from it has timed out, and its rollout has gone on. */}}
{{- fail (printf "%s First complete an upgrade with %d members" $refusal $size) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* What a pod or its template says about the ensemble, as JSON. Another chart's has no size. */}}
{{- define "okapi.member" -}}
{{- $variables := dict }}
{{- range concat .spec.containers (.spec.initContainers | default list) }}
{{- if has .name (list "okapi" "restore") }}
{{- range .env }}{{ $_ := merge $variables (dict .name .value) }}{{ end }}
{{- end }}
{{- end }}
{{- $ids := regexFindAll "server\\.[0-9]+=" (get $variables "ZOO_SERVERS") -1 }}
{{- $member := dict "size" (len $ids) "firstId" (first $ids | default "" | regexFind "[0-9]+") }}
{{- $_ := set $member "mayStandAlone" (ne (get $variables "ZOO_CFG_standaloneEnabled") "false") }}
{{- range .spec.initContainers }}
{{- if eq (join " " .command) "okapi restore" }}
{{- $to := join " " .args | regexFind " --to=\\S+" | replace "--to=" "" }}
{{- $_ := set $member "restores" (print (first .args) $to) }}
{{- end }}
{{- end }}
{{- /* Chart 0.3.0 names the source in variables. */}}
{{- with $variables.CLAIM }}{{ $_ := set $member "restores" (print . "/" ($variables.FOLDER | default "")) }}{{ end }}
{{- range dig "status" "conditions" list . }}
{{- if and (eq .type "Ready") (eq .status "True") (not $.metadata.deletionTimestamp) }}{{ $_ := set $member "isReady" true }}{{ end }}
{{- end }}
{{- toJson $member }}
{{- end }}
