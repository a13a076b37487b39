apiVersion: v2
name: sherd
description: A distributed SQL database that speaks PostgreSQL's protocol
type: application
version: 1.0.0-rc.2
appVersion: 1.0.0-rc.2
kubeVersion: ">=1.25.0-0"
