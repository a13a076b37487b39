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

{{/* Shell commands that set SHERDD_NODE_ID for the pods that nodeIds lists. */}}
{{- define "sherd.newIds" -}}
{{- range $ordinal, $id := .Values.nodeIds }}[ "${POD_NAME##*-}" != {{ int $ordinal }} ] || export SHERDD_NODE_ID={{ int $id }}; {{ end }}
{{- end }}
