{{- /* Where Helm sees the cluster, these mistakes are refused before anything changes. */}}
{{- $v := include "okapi.values" . | fromJson }}
{{- $set := lookup "apps/v1" "StatefulSet" $v.namespace $v.name }}
{{- $wanted := int $v.replicaCount }}

{{- $volumes := list }}
{{- $logs := list }}
{{- $other := "" }}
{{- range (lookup "v1" "PersistentVolumeClaim" $v.namespace "").items }}
{{- $name := .metadata.name }}
{{- $labels := .metadata.labels | default dict }}
{{- if .metadata.deletionTimestamp }}
{{- else if regexMatch (printf "^data-%s-[0-8]$" $v.name) $name }}{{ $volumes = append $volumes (trunc -1 $name | atoi) }}
{{- else if regexMatch (printf "^data-log-%s-[0-8]$" $v.name) $name }}{{ $logs = append $logs (trunc -1 $name | atoi) }}
{{- else if and (regexMatch "^data-.*-0$" $name) (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (has (get $labels "app.kubernetes.io/name") (list "okapi" "zookeeper" $.Chart.Name)) }}
{{- $other = regexReplaceAll "^data-(log-)?|-0$" $name "" }}
{{- end }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" $v.namespace "").items }}
{{- if and (not $set) (eq (dig "labels" "app.kubernetes.io/instance" "" .metadata) $.Release.Name) }}
{{- $chart := dig "annotations" "okapi/chart" (get .metadata.labels "app.kubernetes.io/name") .metadata }}
{{- if and (eq $chart $.Chart.Name) (eq (dig "annotations" "okapi/path" $.Template.BasePath .metadata) $.Template.BasePath) }}
{{- fail (printf "cannot rename the ensemble %s to %s: it would start on other volumes; set fullnameOverride=%[1]s" .metadata.name $v.name) }}
{{- end }}
{{- if has (first .spec.template.spec.containers).name (list "okapi" "zookeeper") }}{{ $other = .metadata.name }}{{ end }}
{{- end }}
{{- end }}

{{- $restored := dig "metadata" "annotations" "okapi/restore" "" $set }}
{{- if and $other (not (or $set $volumes $v.fullnameOverride $v.restore.source)) }}
{{- fail (printf "cannot start %s on new, empty volumes: this release has the ensemble %s; to continue with its data, set fullnameOverride=%[2]s, or for a second ensemble fullnameOverride=%[1]s" $v.name $other) }}
{{- else if and $set (not (deepEqual (list $set.spec.serviceName $set.spec.selector.matchLabels) (list $v.headless $v.selector))) }}
{{- fail (printf "cannot change the labels or the Service of the members: Kubernetes keeps those of a StatefulSet; set nameOverride=%s and service.headless.servicenameOverride=%s, or see \"Migrating from another chart\" in docs/helm.md" (get $set.spec.selector.matchLabels "app.kubernetes.io/name") $set.spec.serviceName) }}
{{- else if and $volumes (not $set) (not (deepEqual $logs (empty $v.dataLogDir | ternary list $volumes))) }}
{{- fail (printf "cannot start on the claims of %s: dataLogDir does not match the claims data-log-%[1]s-N, which have the latest writes; set it as before, and delete both claims of a member that has lost one" $v.name) }}
{{- else if and $v.restore.source (or $set $volumes) (ne $v.restore.request $restored) }}
{{- fail (printf "cannot restore over the data of %s: a restore begins a new ensemble; remove the values of restore, or uninstall this one and delete its claims data-%[1]s-N" $v.name) }}
{{- else if and $volumes (not $set) (ge (first $volumes) $wanted) }}
{{- fail (printf "cannot start on empty volumes: data-%s-%d has data; set replicaCount to the number that the ensemble had last" $v.name (first $volumes)) }}
{{- end }}

{{- /* Static lines: majorities overlap only if the numbers of lines differ by one at most. */}}
{{- $sizes := list }}
{{- $ready := 0 }}
{{- $isStatic := not (empty $v.staticBy) }}
{{- $mayStep := and $isStatic $set (or (gt $wanted 1) (eq (toString $v.config.standaloneEnabled) "false")) }}
{{- $pods := list (dig "spec" "template" dict $set) }}
{{- range until 9 }}{{ $pods = append $pods (lookup "v1" "Pod" $v.namespace (printf "%s-%d" $v.name .)) }}{{ end }}
{{- range $at, $pod := $pods }}
{{- range dig "spec" "containers" list $pod }}
{{- $env := toJson .env }}
{{- $size := regexFindAll "server\\.[0-9]+=" $env -1 | len }}
{{- if contains "ZOO_CFG_declaredSize" $env }}
{{- $mayStep = false }}
{{- if $isStatic }}{{ $sizes = append $sizes (max $at (dig "spec" "replicas" $wanted $set) | int) }}{{ end }}
{{- else if and $size (not (contains "ZOO_SERVERS" $v.staticBy)) }}
{{- $sizes = append $sizes $size }}
{{- if and (eq $size 1) (not (contains "standaloneEnabled\",\"value\":\"false" $env)) }}{{ $mayStep = false }}{{ end }}
{{- end }}
{{- end }}
{{- if and (le $at $wanted) (contains "\"True\",\"type\":\"Ready\"" (toJson $pod.status)) (not ($pod.metadata).deletionTimestamp) }}{{ $ready = add1 $ready }}{{ end }}
{{- end }}
{{- if and $volumes (not $set) (not $sizes) }}
{{- $record := (lookup "v1" "ConfigMap" $v.namespace (print $v.name "-ensemble")).data | default dict }}
{{- $size := $record.replicaCount | default (last $volumes | add1) | int }}
{{- if and (or $isStatic (not $record.members)) (ne $size $wanted) }}
{{- fail (printf "cannot start %d members on the volumes of %d: a majority could lack the latest writes; begin with the number that the ensemble had last, and if that is not %[2]d, delete the claims of removed members and the ConfigMap %[3]s-ensemble" $wanted $size $v.name) }}
{{- else if and $isStatic (until $wanted | toJson | ne (slice $volumes 0 (min $wanted (len $volumes)) | toJson)) }}
{{- fail "cannot start with static server lines: members without claims could outvote the others; create each missing claim with storageClassName: none, and delete it with its pod when the others are ready; or restore a backup" }}
{{- end }}
{{- end }}
{{- $others := without (uniq $sizes) $wanted }}
{{- range $others }}
{{- $isStep := and $mayStep (eq (len $others) 1) (has (sub . $wanted | int) (list 1 -1)) }}
{{- if not (and $isStep (or (has $wanted $sizes) (ge $ready (min . $wanted)))) }}
{{- $remedy := ternary ", then change by one member at a time; a single member needs config.standaloneEnabled=false" ", then set any number" $isStatic }}
{{- fail (printf "cannot change the number of members from %d to %d: with static server lines, a majority could lack the latest writes; first complete an upgrade with %[1]d ready members%[3]s" . $wanted $remedy) }}
{{- end }}
{{- end }}
