{{- define "sherd.selector" -}}
app.kubernetes.io/name: sherd
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "sherd.labels" -}}
{{ include "sherd.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The name under which clients reach any ready node. */}}
{{- define "sherd.service" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* A pod's stable name is its own name, a dot, and this. */}}
{{- define "sherd.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "sherd.founders" -}}
{{- $founders := list }}
{{- range $i := until (int .Values.founders) }}
{{- $host := printf "%s-%d.%s" $.Release.Name $i (include "sherd.domain" $) }}
{{- $founders = append $founders (dict "node" (add1 $i) "host" $host "grpc_port" 7433 "raft_port" 7434) }}
{{- end }}
{{- toJson $founders }}
{{- end }}

{{/* Shell commands that set SHERDD_NODE_ID if nodeIds lists the pod. */}}
{{- define "sherd.readNodeId" -}}
id=/etc/sherd/node-ids/${POD_NAME##*-}; [ ! -e "$id" ] || export SHERDD_NODE_ID=$(cat "$id");
{{- end }}

{{/* Shell commands that set the default of node.loops. Without a request for CPU time, the node counts the cores itself. */}}
{{- define "sherd.chooseLoops" -}}
[ "$REQUESTED_CORES" = 0 ] || export SHERD_LOOPS=${SHERD_LOOPS:-$((REQUESTED_CORES < 64 ? REQUESTED_CORES : 64))};
{{- end }}

{{/* Kubernetes refuses a change to a claim template, so an installed one keeps its size. */}}
{{- define "sherd.claimSize" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- (first .spec.volumeClaimTemplates).spec.resources.requests.storage }}
{{- else }}
{{- .Values.storage.size }}
{{- end }}
{{- end }}
