# This is not part of the pod template, so a new id for one pod restarts no other.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-node-ids
  labels: {{- include "sherd.labels" . | nindent 4 }}
data:
  {{- range $ordinal, $id := .Values.nodeIds }}
  {{ int $ordinal | quote }}: {{ int $id | quote }}
  {{- end }}
